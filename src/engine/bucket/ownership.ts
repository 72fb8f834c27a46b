/**
 * Decides which cluster may write to a prefix of the bucket; see "One writer" and "The lease" in docs/internals/bucket.md.
 *
 * A backup is a sequence of numbered objects, called *entries*. The *owner* is the cluster that writes the entries. Each new entry renews
 * the owner's lease. Entries are created with conditional writes, so only one cluster can write a given entry.
 *
 * A *successor* is a new cluster that is waiting to take over the prefix. It signals this by writing an *announcement* object to the
 * bucket.
 */
import { commandLine } from '#util';
import type { Bucket } from './bucket.ts';
import type { Catalog } from './catalog.ts';
import { BucketError } from './errors.ts';
import type { EntryHead } from './format.ts';
import type { BackupSource, Ownership } from './source.ts';
import { findTieredTopics } from './tiering.ts';

/**
 * How long the owner must go without writing an entry before another cluster may take over the prefix. The unit is
 * `bucket.idle.interval.ms`. A live owner writes at least one entry per interval, even if nothing changes.
 */
const silentIntervals = 2.5;
/**
 * The length of the owner's lease, as a multiple of `bucket.idle.interval.ms`. The lease ends before another cluster may take over ({@link
 * silentIntervals}). The margin allows for clock drift and for responses in flight.
 */
const leaseIntervals = 2;
const announcementsPerInterval = 4;
/**
 * How many times per `bucket.idle.interval.ms` the owner checks whether another cluster is waiting to take over. While a cluster is
 * waiting, the owner renews its lease at the same rate.
 */
const checksPerInterval = 2;
/**
 * A process assumes that it was paused if too much time passes between two runs of its periodic lease work. The limit is
 * `bucket.idle.interval.ms`, but at least the value given here. A successor gets a higher minimum, because its runs also wait for bucket
 * requests.
 */
const minPauseMs = { owner: 1200, successor: 2000 };
/**
 * The timeout for checking the bucket for a takeover. Failed reads are retried, and the check counts as failed if no read succeeds within
 * this time.
 */
const checkTimeoutMs = 5000;
const never = Number.NEGATIVE_INFINITY;
const maxTokens = 20;

/**
 * The placeholder cluster id that a broker writes into bucket entries while it restores a backup. The restored cluster does not exist yet
 * at that time.
 */
export const successorId = 'restore';

/**
 * This cluster cannot write to the bucket prefix yet, because the previous owner may still be alive. The caller should retry, because the
 * prefix can become available without an operator's help.
 */
export class OwnerAliveError extends BucketError {}

/** Returns how long the owner of a prefix must go without writing an entry before another cluster may take over. */
export function takeOverDelayMs({ idleIntervalMs }: Pick<EntryHead, 'idleIntervalMs'>): number {
  return silentIntervals * idleIntervalMs;
}

/**
 * Returns the length of the lease that the owner gets by writing a bucket entry. The lease runs from the moment the write starts. No other
 * cluster can take over during the lease.
 */
export function leaseMsOf({ idleIntervalMs, isReleased }: Pick<EntryHead, 'idleIntervalMs' | 'isReleased'>): number {
  return isReleased ? 0 : leaseIntervals * idleIntervalMs;
}

/**
 * Returns the token that an operator sets in `bucket.take.over` to let another cluster take over the prefix. The token expires as soon as
 * the bucket has a newer entry than the given entry.
 */
export function takeOverToken({ writer, sequence }: Pick<EntryHead, 'writer' | 'sequence'>): string {
  return `${writer.clusterId}:${sequence}`;
}

/** Describes the writer of an entry, for use in a message. */
export function describeWriter({ writer }: EntryHead, ownClusterId?: string): string {
  if (writer.clusterId === successorId) return 'a broker that restores it';
  return writer.clusterId === ownClusterId ? 'another copy of this cluster' : `cluster ${writer.clusterId}`;
}

/**
 * Whether another cluster has taken over this cluster's prefix. Two conditions must hold for the newest bucket entry (`head`). Its writer
 * token is not one of this cluster's tokens, and its sequence number is higher than `known.sequence`.
 */
export function isTakenOver(known: Ownership | undefined, head: EntryHead): boolean {
  return known?.prefixId === head.prefixId && head.sequence > known.sequence && !known.tokens.includes(head.writerToken);
}

/** Builds the error message for the case that the configured bucket prefix lacks this cluster's tiered records. */
export function explainOtherPrefix(location: string, topics: readonly string[], problem = 'is another bucket'): string {
  return (
    `the old records of ${topics.slice(0, 3).join(', ')}${topics.length > 3 ? ' and other topics' : ''} are only in the bucket of this cluster, and ${location} ${problem}. ` +
    'Use the previous --bucket. To change the bucket or the key, see `kafka-lite-cluster backup copy --help`. ' +
    'If that bucket is lost, start without --bucket, and turn off remote.storage.enable'
  );
}

/** The fields of a {@link Catalog} that describe the newest entry. */
interface Newest {
  readonly head: Pick<EntryHead, 'sequence' | 'isReleased' | 'idleIntervalMs'> | undefined;
  readonly unknownSequence: number;
}

/** Measures how long a prefix has had no new entry. Times are monotonic, because the wall clocks of two clusters may differ. */
export class Silence {
  #seen = { sequence: -1, at: 0 };

  /**
   * Returns the time left until the owner of the prefix is considered dead. Returns 0 if that time has passed, or if the owner has released
   * the prefix. Each new entry restarts the countdown. This includes an unreadable entry, because a live owner may have written it.
   */
  remainingMs(now: number, { head, unknownSequence }: Newest): number {
    const sequence = Math.max(head?.sequence ?? 0, unknownSequence);
    if (head === undefined || (sequence === head.sequence && head.isReleased)) return 0;
    if (this.#seen.sequence !== sequence) this.#seen = { sequence, at: now };
    return Math.max(0, takeOverDelayMs(head) - (now - this.#seen.at));
  }
}

/**
 * Decides when a successor (a new cluster) may take over a bucket prefix. The successor waits until the owner has written no entry for some
 * time.
 * While it waits, the successor regularly writes an object to the bucket to announce the takeover. The wait restarts if these writes fail,
 * because a bucket outage may also keep a live owner from renewing its lease. Times are monotonic.
 */
export class SuccessorWait {
  /**
   * Measures how long the owner has written no entry. The measurement starts when this cluster has announced its takeover in the bucket.
   * Undefined before that, and reset by {@link restart}.
   */
  #silence: Silence | undefined;
  #announcedAt = never;

  isAnnouncementDue(now: number, idleIntervalMs: number): boolean {
    return this.#silence === undefined || now - this.#announcedAt >= idleIntervalMs / announcementsPerInterval;
  }

  /** Records that this cluster has successfully written its takeover announcement to the bucket. */
  recordAnnouncement(now: number, idleIntervalMs: number): void {
    this.#noticePause(now, idleIntervalMs);
    this.#silence ??= new Silence();
    this.#announcedAt = now;
  }

  /**
   * Restarts the wait for the takeover. Call this after a bucket request has failed, because the same outage may have kept a live owner
   * from writing.
   */
  restart(): void {
    this.#silence = undefined;
  }

  /** See {@link Silence.remainingMs}. */
  remainingMs(now: number, newest: Newest): number {
    this.#noticePause(now, newest.head?.idleIntervalMs ?? 0);
    return (this.#silence ?? new Silence()).remainingMs(now, newest);
  }

  /**
   * Restarts the wait for the takeover if this cluster has not written its takeover announcement for too long. That happens if the process
   * was paused, or if a request hung. The bucket may have been down in the meantime without this cluster noticing.
   */
  #noticePause(now: number, idleIntervalMs: number): void {
    if (now - this.#announcedAt > Math.max(idleIntervalMs, minPauseMs.successor)) this.restart();
  }
}

/**
 * The lease state of one of the owner's brokers. The broker acknowledges records only in the first two states.
 * - `uncontested`: the broker knows of no successor, so the lease does not matter.
 * - `contested`: a successor waits, but cannot take over before the lease ends.
 * - `lapsed`: a successor waits, and the lease has ended. The owner's next entry renews the lease.
 * - `checking`: the broker was paused, and must look for a successor that it may have missed.
 * - `displaced`: a successor has taken over.
 */
export type OwnerState = 'uncontested' | 'contested' | 'lapsed' | 'checking' | 'displaced';

type RecordedState = Extract<OwnerState, 'uncontested' | 'contested' | 'displaced'>;

/**
 * Computes the {@link OwnerState} of one broker, without I/O. Times are monotonic, in milliseconds.
 * The class also detects process pauses. `LeaseKeeper` calls {@link state} several times per `bucket.idle.interval.ms`. A gap of more than
 * that interval between two calls indicates a pause.
 * A *check* reads the bucket to find out whether another cluster wants to take over. A *sign* is what a check finds of that cluster: the
 * content of its takeover announcement, or the writer token in its bucket entry.
 */
export class OwnerLease {
  #idleIntervalMs: number;
  #recorded: RecordedState = 'uncontested';
  #endsAt = never;
  #lastSign: string | undefined;
  /**
   * The start of the timeout after which the broker forgets a successor (a cluster waiting to take over). The timeout restarts when the
   * successor shows activity, or when an expired lease is renewed. Undefined if no successor seems to be waiting.
   */
  #quietSince: number | undefined;
  #awakeAt: number;
  /** The latest attempt to read the bucket in order to detect a takeover. */
  #attempt = { startedAt: never, isRunning: false };
  /**
   * The check for a takeover that is in progress, if any. A check stays in progress until a read of the bucket succeeds, so it can span
   * several attempts.
   */
  #openCheck: { readonly since: number; readonly isAfterPause: boolean } | undefined;

  /**
   * @param sign the content of the bucket object that announces a takeover by another cluster. The object is read before this broker
   * starts. Undefined if the object did not exist
   */
  constructor(now: number, idleIntervalMs: number, sign?: string) {
    this.#idleIntervalMs = idleIntervalMs;
    this.#awakeAt = now;
    this.#lastSign = sign;
    if (sign !== undefined) this.#quietSince = now;
  }

  /** Whether another cluster seems to be waiting to take over the bucket. The controller stores this value as `Ownership.isContested`. */
  get expectsSuccessor(): boolean {
    return this.#quietSince !== undefined;
  }

  state(now: number): OwnerState {
    this.#noticePause(now);
    if (this.#recorded === 'displaced') return 'displaced';
    if (this.#recorded === 'contested' || this.expectsSuccessor) return now < this.#endsAt ? 'contested' : 'lapsed';
    return this.#openCheck?.isAfterPause && !this.isBlind(now) ? 'checking' : 'uncontested';
  }

  /**
   * Whether the broker has been trying to read the bucket for too long without success. Such a broker would not notice that another cluster
   * is taking over.
   */
  isBlind(now: number): boolean {
    return this.#openCheck !== undefined && now - this.#openCheck.since >= checkTimeoutMs;
  }

  remainingMs(now: number): number {
    return Math.max(0, this.#endsAt - now);
  }

  /** Whether the uploader should renew the lease now by writing a bucket entry, even if it has nothing to upload. */
  isRenewalDue(now: number): boolean {
    return this.expectsSuccessor && this.remainingMs(now) <= (leaseIntervals - 1 / checksPerInterval) * this.#idleIntervalMs;
  }

  /** Updates this lease with two values from the metadata log: the recorded ownership state and `bucket.idle.interval.ms`. */
  configure(now: number, recorded: RecordedState, idleIntervalMs: number): void {
    if (recorded === 'contested' && this.#recorded !== 'contested') this.#quietSince = now;
    // Forget the waiting successor, because it has now taken over. If this cluster ever owns a prefix again, it must start in the state
    // `uncontested`.
    if (recorded === 'displaced') this.#quietSince = undefined;
    this.#recorded = recorded;
    this.#idleIntervalMs = idleIntervalMs;
  }

  /**
   * Extends the lease.
   * @param endsAt the new end of the lease. The lease starts when the write of a bucket entry starts, and its length is {@link leaseMsOf}
   */
  renew(now: number, endsAt: number): void {
    // If the lease had expired, keep assuming for another full timeout that a cluster is waiting to take over. The bucket may have been
    // down, so that the waiting cluster could not announce its takeover again.
    if (now >= this.#endsAt && this.expectsSuccessor) this.#quietSince = now;
    this.#endsAt = endsAt;
  }

  /**
   * Starts an attempt to check the bucket for a takeover by another cluster. The caller must end the attempt with {@link finishCheck} or
   * {@link failCheck}.
   * @returns what the caller must read, or undefined if no attempt is due. `routine` means only the object that announces a takeover.
   * `thorough` also includes the newest entry, which shows whether a takeover has already happened. A check is `thorough` after a process
   * pause or a failed attempt
   */
  startCheck(now: number): 'routine' | 'thorough' | undefined {
    const { startedAt, isRunning } = this.#attempt;
    const isRoutine = this.#openCheck === undefined;
    if (isRunning || (isRoutine && now - startedAt < this.#idleIntervalMs / checksPerInterval)) return undefined;
    this.#attempt = { startedAt: now, isRunning: true };
    this.#openCheck ??= { since: now, isAfterPause: false };
    return isRoutine ? 'routine' : 'thorough';
  }

  /**
   * Records a successful attempt to check the bucket for a takeover. The broker forgets a waiting successor once `sign` has not changed for
   * 2.5 times `bucket.idle.interval.ms`. The lease must have been valid for that whole time.
   * @param sign what the attempt found from another cluster, if anything: the content of the object that announces a takeover, or a writer
   * token
   */
  finishCheck(now: number, startedAt: number, sign: string | undefined): void {
    this.#noticePause(now);
    if (startedAt !== this.#attempt.startedAt) return;
    this.#attempt.isRunning = false;
    this.#openCheck = undefined;
    if (sign !== undefined && sign !== this.#lastSign) [this.#lastSign, this.#quietSince] = [sign, now];
    const quietMs = startedAt - (this.#quietSince ?? now);
    if (now < this.#endsAt && quietMs >= silentIntervals * this.#pauseMs) this.#quietSince = undefined;
  }

  failCheck(startedAt: number): void {
    if (startedAt === this.#attempt.startedAt) this.#attempt.isRunning = false;
  }

  get #pauseMs(): number {
    return Math.max(this.#idleIntervalMs, minPauseMs.owner);
  }

  /**
   * Detects whether this process was paused. After a pause, the broker must check the bucket for a takeover again. A bucket read that is
   * still in flight does not count, because its result may be from before the pause.
   */
  #noticePause(now: number): void {
    if (now - this.#awakeAt > this.#pauseMs) {
      this.#openCheck = { since: now, isAfterPause: true };
      this.#attempt = { startedAt: never, isRunning: false };
    }
    this.#awakeAt = now;
  }
}

/**
 * Checks and records that an uploader may write entries to the bucket. Before its first write, the uploader stores a random token in the
 * metadata log. Each entry that it writes carries this token. A later controller uses the token to recognize its own cluster's entries,
 * even after a snapshot has replaced the old metadata batches.
 */
export class Tenure {
  readonly #bucket: Bucket;
  readonly #source: BackupSource;
  readonly #silence = new Silence();
  readonly #token: string;
  readonly #newPrefixId: string;
  #isConfirmed = false;

  constructor(bucket: Bucket, source: BackupSource) {
    this.#bucket = bucket;
    this.#source = source;
    this.#token = bucket.random.uuid();
    this.#newPrefixId = bucket.random.uuid();
  }

  /**
   * Checks that this cluster may write the next entry to the bucket. If another cluster has taken over the prefix, records the takeover in
   * the metadata log.
   * @param takeOver the value of `bucket.take.over`
   * @param backedUpAtMs see {@link Ownership.backedUpAtMs}
   * @throws OwnerAliveError if this cluster must wait, because the previous writer may still be alive
   * @throws BucketError if the prefix has another owner, lacks this cluster's tiered records, or has lost its entries
   * @throws KafkaError if the metadata log cannot be read or written
   */
  async check(catalog: Catalog, takeOver: string, backedUpAtMs: number | undefined): Promise<void> {
    const { head, damage, unknownSequence } = catalog;
    const source = this.#source;
    const known = source.ownership();
    const waitMs = this.#silence.remainingMs(this.#bucket.clock.monotonic(), catalog);
    const seconds = Math.ceil(waitMs / 1000);
    if (unknownSequence > 0 && catalog.savedSequence === 0)
      throw new BucketError(`${damage[0]}, and no catalog replaces it. Put these objects back, or use another prefix`);
    if (unknownSequence > catalog.sequence && waitMs > 0)
      throw new OwnerAliveError(`${damage.at(-1)}. The backup continues without that entry in ${seconds} s`);
    const isPermitted = head !== undefined && takeOver === takeOverToken(head);
    const isSamePrefix = known !== undefined && known.prefixId === head?.prefixId;
    const isCurrent = isSamePrefix && head.sequence >= known.sequence;
    const tiered = known === undefined || isCurrent || (isSamePrefix && isPermitted) ? [] : findTieredTopics(source.image());
    if (tiered.length > 0)
      throw new BucketError(explainOtherPrefix(this.#bucket.store.location, tiered, isSamePrefix ? 'lacks its newest entries' : undefined));
    if (head === undefined || (await this.#isOwnEntry(head, isCurrent ? known : undefined))) return;
    const owner = describeWriter(head, source.clusterId);
    if (isPermitted && waitMs === 0) return;
    if (isPermitted) throw new OwnerAliveError(`this cluster takes over the bucket in ${seconds} s, unless ${owner} writes to it again`);
    if (isCurrent && known.displacedBy === undefined) await source.saveOwnership?.({ ...known, displacedBy: owner, backedUpAtMs });
    throw new BucketError(
      `the bucket belongs to ${owner}, which wrote to it at ${new Date(head.writtenAtMs).toISOString()}. Use an empty prefix in --bucket. ` +
        'If that cluster is gone and you need its data, stop this one, and run the command restore with an empty data directory. ' +
        `To continue without its data, run \`${commandLine`config set broker default bucket.take.over=${takeOverToken(head)} --bootstrap-server=HOST:PORT`}\``,
    );
  }

  /**
   * Stores this uploader's token in the metadata log. Call this after {@link check}, and before the first write.
   * @returns the fields that identify the writer in the next entries
   * @throws BucketError if there is no controller, and the newest entry is not from this cluster
   * @throws KafkaError if the metadata log cannot be written
   */
  async begin(head: EntryHead | undefined): Promise<Pick<EntryHead, 'prefixId' | 'writerToken'>> {
    const { saveOwnership } = this.#source;
    const known = this.#source.ownership();
    const earlier = known?.tokens ?? [];
    const isOwn = head !== undefined && earlier.includes(head.writerToken);
    if (saveOwnership === undefined) {
      if (isOwn) return { prefixId: head.prefixId, writerToken: head.writerToken };
      throw new BucketError('the cluster has no controller');
    }
    const [prefixId, writerToken] = [head?.prefixId || this.#newPrefixId, this.#token];
    if (known?.prefixId === prefixId && earlier[0] === writerToken && known.displacedBy === undefined) return { prefixId, writerToken };
    // Keep the writer tokens of this cluster's earlier uploaders too. Such an uploader may still have a write in flight, which must not be
    // mistaken for a write by another cluster.
    const tokens = [...new Set([writerToken, ...(isOwn ? [head.writerToken] : []), ...earlier])].slice(0, maxTokens);
    this.#isConfirmed = false;
    await saveOwnership({ ...known, prefixId, sequence: head?.sequence ?? 0, tokens, displacedBy: undefined });
    return { prefixId, writerToken };
  }

  /**
   * After this uploader has written its first bucket entry, stores the entry's sequence number in the metadata log. A bucket that lacks
   * this entry can then be recognized as a stale copy. Call this after every entry; only the first successful call has an effect.
   * @throws KafkaError if the metadata log cannot be written
   */
  async confirm({ prefixId, sequence }: EntryHead): Promise<void> {
    if (!this.#isConfirmed) await this.#source.saveOwnership?.({ prefixId, sequence, tokens: [this.#token] });
    this.#isConfirmed = true;
  }

  /**
   * Whether this cluster wrote the given bucket entry. The cluster id and the writer token do not prove that, because a clone (a cluster
   * started from copied data directories) has the same values. A clone can even reach the same metadata offsets and epochs. So this method
   * also compares the timestamp of the metadata batch that the entry refers to.
   * @param known the bucket ownership, as stored in the metadata log. Undefined if the stored ownership is for another prefix, or is newer
   * than the entry
   */
  async #isOwnEntry({ writer, writerToken }: EntryHead, known: Ownership | undefined): Promise<boolean> {
    const source = this.#source;
    const hasToken = known?.tokens.includes(writerToken) === true;
    if (writer.clusterId === successorId) return hasToken;
    if (writer.clusterId !== source.clusterId || writer.metadataOffset > source.image().offset) return false;
    const batch = await source.findMetadataBatch(writer.metadataOffset);
    // The metadata batch is gone, because a snapshot has replaced it. So compare only the writer token. But return false if another cluster
    // has already taken over the prefix, because that cluster may be a clone with the same token.
    if (batch === undefined || batch.baseOffset > writer.metadataOffset) return hasToken && known.displacedBy === undefined;
    return batch.leaderEpoch === writer.metadataEpoch && batch.appendTimestamp === writer.metadataTimeMs;
  }
}
