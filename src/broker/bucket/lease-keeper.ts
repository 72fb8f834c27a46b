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
import { background, ignoreError, type Logger, ObjectStoreError, SingleFlight, type Timer } from '#platform';
import { awaitBackup } from '#protocol/extensions/backup.ts';
import type { Raft } from '#raft';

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
 * The shell of a broker's {@link OwnerLease}. Each broker looks for a successor itself, because a leader can acknowledge records without a
 * controller. Only the controller writes entries, so the others ask it for the lease.
 */
export class LeaseKeeper {
  readonly #options: LeaseKeeperOptions;
  readonly #lease: OwnerLease;
  readonly #exchange = new SingleFlight(() => (this.#isController ? this.#publish() : this.#askController()).catch(ignoreError));
  #known: Ownership | undefined;
  #timer: Timer | undefined;
  #loggedState: OwnerState = 'uncontested';
  /** How far two other clocks are ahead of the monotonic one. */
  #ahead = { wallMs: Number.NEGATIVE_INFINITY, elapsedMs: 0 };

  /** @param announcement as read just before the start */
  constructor(options: LeaseKeeperOptions, announcement: string | undefined) {
    this.#options = options;
    this.#lease = new OwnerLease(this.#now(), options.idleIntervalMs(), announcement);
    this.#scheduleTick();
  }

  /** Why this broker must not acknowledge a record at this instant. A displacement has its own message. */
  get refusal(): string | undefined {
    return refusals[this.#lease.state(this.#now())];
  }

  /** Everyone may read it. */
  get trouble(): string | undefined {
    return this.#lease.isBlind(this.#now()) ? 'this broker cannot read its bucket, so it would not notice a successor' : undefined;
  }

  get remainingMs(): number {
    return this.#lease.remainingMs(this.#now());
  }

  get isRenewalDue(): boolean {
    return this.#lease.isRenewalDue(this.#now());
  }

  /** @param endsAt by `Clock.elapsed` */
  renew(endsAt: number): void {
    this.#lease.renew(this.#now(), endsAt);
  }

  /** Call it after each change of the metadata. */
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

  /** `Clock.elapsed`, because a lease also ends while the machine is suspended. Reading that clock is too slow for each append. */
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
    // Also ask without a known successor, so that its announcement interrupts no producer.
    if (depth !== undefined || state !== 'uncontested') background(this.#exchange.run(), log, 'renew the lease of the bucket');
  }

  async #check(startedAt: number, readsHead: boolean): Promise<void> {
    const { bucket } = this.#options;
    const known = this.#known;
    try {
      // Read the announcement first, because a successor deletes it after it takes the lease.
      const announcement = known && (await readAnnouncement(bucket, known.prefixId));
      const head = known && readsHead ? await bucket.readHead() : undefined;
      // Only the uploader declares a displacement. With old metadata, the entry of a new controller looks like that of a foreign writer.
      const foreignWriter = head !== undefined && isTakenOver(known, head) && isTakenOver(this.#known, head) ? head.writerToken : undefined;
      this.#lease.finishCheck(this.#now(), startedAt, foreignWriter ?? announcement);
    } catch (error) {
      this.#lease.failCheck(startedAt);
      if (!(error instanceof ObjectStoreError || error instanceof BucketError)) throw error;
    }
  }

  /** Stores whether a successor waits, so that all brokers know it, even after a restart without the bucket. */
  async #publish(): Promise<void> {
    const { bucket, saveContested } = this.#options;
    const known = this.#known;
    const { expectsSuccessor } = this.#lease;
    if (known === undefined || expectsSuccessor === (known.isContested ?? false)) return;
    await saveContested(expectsSuccessor);
    if (!expectsSuccessor) await deleteAnnouncement(bucket, known.prefixId);
  }

  /** The lease counts from the request, because the response can be late. */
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
