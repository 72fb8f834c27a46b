import {
  type Bucket,
  BucketError,
  deleteAnnouncement,
  isTakenOver,
  OwnerLease,
  type OwnerState,
  type Ownership,
  readAnnouncement,
} from '#bucket';
import type { Cluster } from '#client';
import { background, ignoreError, type Logger, ObjectStoreError, type Timer } from '#platform';
import { awaitBackup } from '#protocol/extensions/backup.ts';
import type { Raft } from '#raft';
import { SingleFlight } from '#util';

const ticksPerIdleInterval = 8;
const minTickMs = 50;
const maxTickMs = 1000;
const requestTimeoutMs = 1000;
/** If the wall clock jumps by more than this, the machine may have been suspended. */
const maxClockJumpMs = 100;

const refusals: Partial<Record<OwnerState, string>> = {
  lapsed: 'this broker accepts no records until its cluster can write to the bucket again, because a successor waits to take over',
  checking: 'this broker was paused, and accepts records when it has checked that no successor has taken over its bucket',
};

export interface LeaseKeeperOptions {
  readonly nodeId: number;
  readonly bucket: Bucket;
  readonly log: Logger;
  readonly raft: Pick<Raft, 'leader'>;
  readonly cluster: () => Pick<Cluster, 'send'>;
  readonly idleIntervalMs: () => number;
  /**
   * Stores in the metadata log whether another cluster is waiting to take over the bucket (`Ownership.isContested`). Only the active
   * controller calls this function.
   * @throws KafkaError
   */
  readonly saveContested: (isContested: boolean) => Promise<void>;
}

/**
 * Does the I/O for a broker's {@link OwnerLease}, the cluster's lease on its bucket.
 *
 * Every broker checks the bucket for a successor: a new cluster that is waiting to take over. Brokers cannot leave this check to the
 * controller, because a partition leader can acknowledge records without a controller.
 *
 * Only the controller renews the lease, by writing entries to the bucket. So the other brokers ask the controller how long the lease lasts.
 */
export class LeaseKeeper {
  readonly #options: LeaseKeeperOptions;
  readonly #lease: OwnerLease;
  readonly #exchange = new SingleFlight(() => (this.#isController ? this.#publish() : this.#askController()).catch(ignoreError));
  #known: Ownership | undefined;
  #timer: Timer | undefined;
  #loggedState: OwnerState = 'uncontested';
  /**
   * Cached differences between clocks. {@link #now} measures them again when the wall clock jumps.
   * - `wallMs`: the wall clock minus the monotonic clock.
   * - `elapsedMs`: `Clock.elapsed` minus the monotonic clock.
   */
  #ahead = { wallMs: Number.NEGATIVE_INFINITY, elapsedMs: 0 };

  /**
   * @param announcement another cluster's request to take over the bucket prefix, as read from the bucket just before this broker started.
   * Undefined if there was no such request
   */
  constructor(options: LeaseKeeperOptions, announcement: string | undefined) {
    this.#options = options;
    this.#lease = new OwnerLease(this.#now(), options.idleIntervalMs(), announcement);
    this.#scheduleTick();
  }

  /**
   * An error message if this broker must not acknowledge records now, because a successor could take over the bucket. Otherwise undefined.
   * This getter ignores a completed takeover, which `BackupService` reports.
   */
  get refusal(): string | undefined {
    return refusals[this.#lease.state(this.#now())];
  }

  /** A warning for `/readyz`. The text must contain no secrets, because unauthenticated clients can read it. */
  get trouble(): string | undefined {
    return this.#lease.isBlind(this.#now()) ? 'this broker cannot read its bucket, so it would not notice a successor' : undefined;
  }

  get remainingMs(): number {
    return this.#lease.remainingMs(this.#now());
  }

  get isRenewalDue(): boolean {
    return this.#lease.isRenewalDue(this.#now());
  }

  /**
   * Extends this cluster's lease on the bucket.
   * @param endsAt the new end of the lease, measured with `Clock.elapsed`
   */
  renew(endsAt: number): void {
    this.#lease.renew(this.#now(), endsAt);
  }

  /** Updates the lease state from the bucket ownership that is stored in the metadata log. Call this after each metadata change. */
  update(known: Ownership | undefined, isDisplaced: boolean): void {
    this.#known = known;
    const recorded = isDisplaced ? 'displaced' : known?.isContested ? 'contested' : 'uncontested';
    this.#lease.configure(this.#now(), recorded, this.#options.idleIntervalMs());
  }

  close(): void {
    this.#timer?.cancel();
  }

  get #isController(): boolean {
    return this.#options.raft.leader.leaderId === this.#options.nodeId;
  }

  /**
   * Returns the current time for the lease. The lease must run out even while the machine is suspended.
   *
   * `Clock.elapsed` counts suspended time, but is too slow to read for each append. So this method computes the same value from the
   * monotonic clock and a cached difference.
   */
  #now(): number {
    const { clock } = this.#options.bucket;
    const now = clock.monotonic();
    const wallMs = clock.now() - now;
    if (Math.abs(wallMs - this.#ahead.wallMs) > maxClockJumpMs) this.#ahead = { wallMs, elapsedMs: clock.elapsed() - now };
    return now + this.#ahead.elapsedMs;
  }

  #scheduleTick(): void {
    const { bucket, idleIntervalMs } = this.#options;
    this.#timer = bucket.clock.after(Math.min(maxTickMs, Math.max(minTickMs, idleIntervalMs() / ticksPerIdleInterval)), () => {
      this.#scheduleTick();
      this.#tick();
    });
  }

  #tick(): void {
    const { log } = this.#options;
    const now = this.#now();
    const state = this.#lease.state(now);
    if (state === 'displaced') return;
    this.#logChange(state);
    const depth = this.#lease.startCheck(now);
    if (depth !== undefined) background(this.#check(now, depth === 'thorough'), log, 'look for a successor');
    // A successor can appear at any time. From then on, this broker needs a valid lease to accept records. So renew the lease even while
    // there is no successor. Otherwise producers would have to wait for the first renewal.
    if (depth !== undefined || state !== 'uncontested') background(this.#exchange.run(), log, 'renew the lease of the bucket');
  }

  async #check(startedAt: number, readsHead: boolean): Promise<void> {
    const { bucket } = this.#options;
    const known = this.#known;
    try {
      // Read the takeover request first, and the newest bucket entry second. A cluster that takes over writes an entry before it deletes
      // its request. So at least one of the two reads detects the takeover.
      const announcement = known && (await readAnnouncement(bucket, known.prefixId));
      const head = known && readsHead ? await bucket.readHead() : undefined;
      // The newest entry may have a writer token that this broker does not know. That does not prove a takeover: this broker's metadata
      // may lag, and the token may belong to this cluster's new controller. So treat the writer as a successor that is still waiting.
      // The controller's uploader decides whether a takeover has happened.
      const foreignWriter = head !== undefined && isTakenOver(known, head) && isTakenOver(this.#known, head) ? head.writerToken : undefined;
      this.#lease.finishCheck(this.#now(), startedAt, foreignWriter ?? announcement);
    } catch (error) {
      this.#lease.failCheck(startedAt);
      if (!(error instanceof ObjectStoreError || error instanceof BucketError)) throw error;
    }
  }

  /**
   * Stores in the metadata log whether another cluster is waiting to take over the bucket. A restarted broker can then learn this from the
   * metadata, even if the bucket is unreachable.
   */
  async #publish(): Promise<void> {
    const { bucket, saveContested } = this.#options;
    const known = this.#known;
    const { expectsSuccessor } = this.#lease;
    if (known === undefined || expectsSuccessor === (known.isContested ?? false)) return;
    await saveContested(expectsSuccessor);
    if (!expectsSuccessor) await deleteAnnouncement(bucket, known.prefixId);
  }

  /**
   * Asks the controller how much time is left on the bucket lease. A delayed response must not make the lease seem longer. So this broker
   * counts the remaining time from the moment when it sent the request.
   */
  async #askController(): Promise<void> {
    const { nodeId, raft, cluster } = this.#options;
    const { leaderId } = raft.leader;
    if (leaderId < 0) return;
    const askedAt = this.#now();
    const { leaseMs } = await cluster().send(leaderId, awaitBackup, { brokerId: nodeId, timeoutMs: 0 }, { timeoutMs: requestTimeoutMs });
    if (leaseMs > 0) this.renew(askedAt + leaseMs);
  }

  #logChange(state: OwnerState): void {
    const { log } = this.#options;
    if (state === this.#loggedState) return;
    this.#loggedState = state;
    const refusal = refusals[state];
    if (refusal !== undefined) log.warn({}, refusal);
    else if (state === 'contested')
      log.info({}, 'a successor waits for the bucket. This broker accepts records while its cluster can write there');
    else log.info({}, 'no successor is known, and this broker accepts records');
  }
}
