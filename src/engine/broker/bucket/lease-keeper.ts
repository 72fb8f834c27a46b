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
/** A larger jump of the wall clock can mean that the machine was suspended. */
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
  /** Stores `Ownership.isContested`. Only the active controller calls it. @throws KafkaError */
  readonly saveContested: (isContested: boolean) => Promise<void>;
}

/**
 * Does the I/O for a broker's {@link OwnerLease}. Each broker looks for a successor itself, because a partition leader can acknowledge
 * records without a controller. Only the controller writes entries, so the other brokers ask the controller how long the lease lasts.
 */
export class LeaseKeeper {
  readonly #options: LeaseKeeperOptions;
  readonly #lease: OwnerLease;
  readonly #exchange = new SingleFlight(() => (this.#isController ? this.#publish() : this.#askController()).catch(ignoreError));
  #known: Ownership | undefined;
  #timer: Timer | undefined;
  #loggedState: OwnerState = 'uncontested';
  /** How far the wall clock and `Clock.elapsed` are ahead of the monotonic clock. */
  #ahead = { wallMs: Number.NEGATIVE_INFINITY, elapsedMs: 0 };

  /** @param announcement the announcement that the broker has read just before its start, if any */
  constructor(options: LeaseKeeperOptions, announcement: string | undefined) {
    this.#options = options;
    this.#lease = new OwnerLease(this.#now(), options.idleIntervalMs(), announcement);
    this.#scheduleTick();
  }

  /** Why this broker must not acknowledge a record right now; undefined if it may. `BackupService` reports the state `displaced` itself. */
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

  /** Extends the lease. @param endsAt a time of `Clock.elapsed` */
  renew(endsAt: number): void {
    this.#lease.renew(this.#now(), endsAt);
  }

  /** Applies the stored ownership. Call this after each change of the metadata. */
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
   * Returns the time of `Clock.elapsed`, because a lease must also expire while the machine is suspended. That clock is too slow for each
   * append. So this method caches its distance from the monotonic clock, until the wall clock jumps.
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
    // Ask for the lease even while no successor is known. Otherwise a new announcement would block producers until the response.
    if (depth !== undefined || state !== 'uncontested') background(this.#exchange.run(), log, 'renew the lease of the bucket');
  }

  async #check(startedAt: number, readsHead: boolean): Promise<void> {
    const { bucket } = this.#options;
    const known = this.#known;
    try {
      // Read the announcement before the newest entry. A successor writes its entry and then deletes the announcement, so one read finds
      // it.
      const announcement = known && (await readAnnouncement(bucket, known.prefixId));
      const head = known && readsHead ? await bucket.readHead() : undefined;
      // Treat a foreign entry only as a sign of a successor, and let the uploader decide whether the cluster is displaced.
      // This broker's metadata may be stale, and an entry of a new controller then looks foreign too.
      const foreignWriter = head !== undefined && isTakenOver(known, head) && isTakenOver(this.#known, head) ? head.writerToken : undefined;
      this.#lease.finishCheck(this.#now(), startedAt, foreignWriter ?? announcement);
    } catch (error) {
      this.#lease.failCheck(startedAt);
      if (!(error instanceof ObjectStoreError || error instanceof BucketError)) throw error;
    }
  }

  /** Stores in the metadata log whether a successor waits. Every broker then knows, even if it restarts during an outage of the bucket. */
  async #publish(): Promise<void> {
    const { bucket, saveContested } = this.#options;
    const known = this.#known;
    const { expectsSuccessor } = this.#lease;
    if (known === undefined || expectsSuccessor === (known.isContested ?? false)) return;
    await saveContested(expectsSuccessor);
    if (!expectsSuccessor) await deleteAnnouncement(bucket, known.prefixId);
  }

  /** Asks the controller for the rest of the lease. Counts that time from the request, because the response can be delayed. */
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
