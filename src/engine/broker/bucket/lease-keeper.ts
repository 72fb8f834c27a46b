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
  /** How far the wall clock and `Clock.elapsed` were ahead of the monotonic clock when {@link #now} last measured them. */
  #ahead = { wallMs: Number.NEGATIVE_INFINITY, elapsedMs: 0 };

  /**
   * @param announcement the content of another cluster's takeover announcement, read from the bucket just before this broker started.
   * Undefined if the bucket had no announcement
   */
  constructor(options: LeaseKeeperOptions, announcement: string | undefined) {
    this.#options = options;
    this.#lease = new OwnerLease(this.#now(), options.idleIntervalMs(), announcement);
    this.#scheduleTick();
  }

  /**
   * Explains why this broker must not acknowledge records now, according to the bucket lease. Undefined if the lease allows
   * acknowledgements. Also undefined after another cluster has taken over the bucket, because `BackupService` reports that case.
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
   * Returns the current time according to `Clock.elapsed`. That clock keeps running while the machine is suspended, so a lease can expire
   * during a suspend.
   * Reading `Clock.elapsed` for each append would be too slow. So this method reads the monotonic clock, and adds the cached difference
   * between the two clocks. It measures the difference again when the wall clock jumps.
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
    // A successor can appear at any time. From then on, this broker accepts records only until the lease ends. An outdated end time
    // would block producers until the controller sends a new one. So refresh the end time even while there is no successor.
    if (depth !== undefined || state !== 'uncontested') background(this.#exchange.run(), log, 'renew the lease of the bucket');
  }

  async #check(startedAt: number, readsHead: boolean): Promise<void> {
    const { bucket } = this.#options;
    const known = this.#known;
    try {
      // Read the takeover announcement first, and the newest bucket entry second. A cluster that takes over writes its entry before it
      // deletes its announcement. So in this order, at least one of the two reads detects that cluster.
      const announcement = known && (await readAnnouncement(bucket, known.prefixId));
      const head = known && readsHead ? await bucket.readHead() : undefined;
      // The newest entry may have a writer that this broker does not know. That does not prove a takeover: the writer could be this
      // cluster's new controller, if the local metadata lags. So treat the writer only as a waiting successor.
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
