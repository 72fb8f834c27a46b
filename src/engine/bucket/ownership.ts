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
 * Time without a new entry from the owner, after which another cluster may take over the prefix. It is a multiple of
 * `bucket.idle.interval.ms`. A live owner writes at least one entry per interval, even if nothing changes.
 */
const silentIntervals = 2.5;
/**
 * The length of the owner's lease, as a multiple of `bucket.idle.interval.ms`. It is shorter than the time that another cluster waits
 * before a take-over ({@link silentIntervals}). The difference allows for clock drift and for responses in flight.
 */
const leaseIntervals = 2;
const announcementsPerInterval = 4;
/**
 * How many times per `bucket.idle.interval.ms` the owner of a prefix checks whether another cluster is waiting to take over. While a
 * cluster is waiting, the owner also renews its lease at this rate.
 */
const checksPerInterval = 2;
/**
 * The owner and the successor each run a polling loop. A long gap between two iterations suggests that the process was paused. The gap must
 * exceed both `bucket.idle.interval.ms` and this minimum.
 * The successor has a higher minimum, because its loop also waits for responses from the bucket.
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
 * Whether another cluster has taken over this cluster's prefix. The sign of a takeover is a new entry with an unknown writer token.
 * @param known what this cluster's metadata log says about the prefix
 * @param head the newest entry in the bucket
 */
export function isTakenOver(known: Ownership | undefined, head: EntryHead): boolean {
  return known?.prefixId === head.prefixId && head.sequence > known.sequence && !known.tokens.includes(head.writerToken);
}

/** Builds an error message: the cluster has moved old records to a bucket, but `--bucket` points to a prefix without them. */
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
   * the prefix. Each new entry restarts the countdown. An unreadable entry counts too, because a live owner may have written it.
   */
  remainingMs(now: number, { head, unknownSequence }: Newest): number {
    const sequence = Math.max(head?.sequence ?? 0, unknownSequence);
    if (head === undefined || (sequence === head.sequence && head.isReleased)) return 0;
    if (this.#seen.sequence !== sequence) this.#seen = { sequence, at: now };
    return Math.max(0, takeOverDelayMs(head) - (now - this.#seen.at));
  }
}

/**
 * Decides when a successor (a new cluster) may take over a bucket prefix. Times are monotonic.
 * - The successor announces the takeover by regularly writing an object to the bucket.
 * - It may take over once the current owner has written no entry for {@link takeOverDelayMs}.
 * - If an announcement fails, the bucket may be down. Even a live owner cannot write then, so the wait restarts.
 */
export class SuccessorWait {
  /**
   * Measures how long the current owner has written no entry. Undefined until this cluster has announced its takeover.
   * {@link restart} makes it undefined again.
   */
  #silence: Silence | undefined;
  #announcedAt = never;

  isAnnouncementDue(now: number, idleIntervalMs: number): boolean {
    return this.#silence === undefined || now - this.#announcedAt >= idleIntervalMs / announcementsPerInterval;
  }

  /** Called after this cluster has written its takeover request to the bucket. */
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
   * Restarts the wait if this successor's last announcement is too old, for example because its process was paused. The bucket may have
   * been down in the meantime. So the owner may be alive, even if it has written nothing.
   */
  #noticePause(now: number, idleIntervalMs: number): void {
    if (now - this.#announcedAt > Math.max(idleIntervalMs, minPauseMs.successor)) this.restart();
  }
}

/**
 * This cluster owns a bucket prefix, and a new cluster (a successor) may want to take it over. This type is one broker's view of that.
 *
 * The broker acknowledges records in these states:
 * - `uncontested`: the broker knows of no successor, so the owner lease does not matter.
 * - `contested`: a successor is waiting, but the lease is still valid.
 *
 * It acknowledges no records in these states:
 * - `lapsed`: a successor is waiting, and the lease has expired. This cluster can renew the lease by writing an entry.
 * - `checking`: the broker's process was paused. The broker must check whether a successor appeared during the pause.
 * - `displaced`: a successor has taken over.
 */
export type OwnerState = 'uncontested' | 'contested' | 'lapsed' | 'checking' | 'displaced';

type RecordedState = Extract<OwnerState, 'uncontested' | 'contested' | 'displaced'>;

/**
 * Computes the {@link OwnerState} of one broker, without I/O. Times are monotonic, in milliseconds.
 * The caller must call {@link state} several times per `bucket.idle.interval.ms`. After a long gap between two calls, this class assumes
 * that the process was paused.
 */
export class OwnerLease {
  #idleIntervalMs: number;
  #recorded: RecordedState = 'uncontested';
  #endsAt = never;
  /**
   * The latest evidence of a successor that this broker has read from the bucket. It is one of:
   * - The content of the successor's takeover announcement.
   * - The writer token of the newest entry, if this broker does not recognize that token.
   */
  #lastSign: string | undefined;
  /**
   * This broker forgets a successor that stays silent for too long. This field holds the start time of that timeout.
   * Undefined if no successor seems to be waiting.
   */
  #quietSince: number | undefined;
  #awakeAt: number;
  /** The latest attempt to read the bucket in order to detect a takeover. */
  #attempt = { startedAt: never, isRunning: false };
  /**
   * The broker regularly reads the bucket to check for a takeover. A check stays open until one of its read attempts succeeds.
   * Undefined if no check is open.
   */
  #openCheck: { readonly since: number; readonly isAfterPause: boolean } | undefined;

  /**
   * @param sign a successor's takeover announcement, read from the bucket just before this broker started. Undefined if there was none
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

  /**
   * Updates this lease with the current values from the metadata log.
   * @param recorded whether a successor is waiting (`contested`) or has taken over (`displaced`), according to that log
   * @param idleIntervalMs the value of `bucket.idle.interval.ms`
   */
  configure(now: number, recorded: RecordedState, idleIntervalMs: number): void {
    if (recorded === 'contested' && this.#recorded !== 'contested') this.#quietSince = now;
    // The successor has taken over, so it is no longer waiting. Forget it, because this cluster may own a prefix again later.
    if (recorded === 'displaced') this.#quietSince = undefined;
    this.#recorded = recorded;
    this.#idleIntervalMs = idleIntervalMs;
  }

  /**
   * Extends the lease.
   * @param endsAt the new end of the lease: the time when the owner began to write its latest entry, plus {@link leaseMsOf}
   */
  renew(now: number, endsAt: number): void {
    // The lease may have expired because the bucket was down. During an outage, even a live successor cannot write.
    // So measure the successor's inactivity from now.
    if (now >= this.#endsAt && this.expectsSuccessor) this.#quietSince = now;
    this.#endsAt = endsAt;
  }

  /**
   * Starts an attempt to check the bucket for a takeover by another cluster. The caller must end the attempt with {@link finishCheck} or
   * {@link failCheck}.
   * @returns what the caller must do:
   * - undefined: nothing, because no attempt is due.
   * - `routine`: read the takeover announcement.
   * - `thorough`: also read the newest entry. This broker was paused or its last attempt failed, so it may have missed a takeover.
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
   * Records the result of a check that {@link startCheck} began.
   * @param sign the evidence of a successor: its takeover announcement, or the writer token in its entry. Undefined if there was none
   */
  finishCheck(now: number, startedAt: number, sign: string | undefined): void {
    this.#noticePause(now);
    if (startedAt !== this.#attempt.startedAt) return;
    this.#attempt.isRunning = false;
    this.#openCheck = undefined;
    if (sign !== undefined && sign !== this.#lastSign) [this.#lastSign, this.#quietSince] = [sign, now];
    // A waiting successor regularly changes its announcement. If the checks find no change for long enough, assume that it is gone.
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
   * Detects whether this process was paused. Another cluster may have taken over during the pause, so the broker must read the bucket
   * again. The broker ignores any read that began before the pause, because the result may be outdated.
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
 * Checks whether the controller's uploader may write entries to the bucket.
 *
 * Before its first write, the uploader stores a random writer token in the metadata log. Each of its entries carries this token.
 * So a later controller can recognize the entries that its own cluster wrote.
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
    // An earlier controller may still have a write to the bucket in flight. Keep the earlier writer tokens, so that this cluster
    // recognizes that entry as its own.
    const tokens = [...new Set([writerToken, ...(isOwn ? [head.writerToken] : []), ...earlier])].slice(0, maxTokens);
    this.#isConfirmed = false;
    await saveOwnership({ ...known, prefixId, sequence: head?.sequence ?? 0, tokens, displacedBy: undefined });
    return { prefixId, writerToken };
  }

  /**
   * Stores the sequence number of this uploader's first bucket entry in the metadata log. If the bucket later lacks that entry, the cluster
   * knows that the bucket is a stale copy.
   * Call this method after writing each entry. Only the first successful call has an effect.
   * @throws KafkaError if the metadata log cannot be written
   */
  async confirm({ prefixId, sequence }: EntryHead): Promise<void> {
    if (!this.#isConfirmed) await this.#source.saveOwnership?.({ prefixId, sequence, tokens: [this.#token] });
    this.#isConfirmed = true;
  }

  /**
   * Whether this cluster wrote the given bucket entry.
   *
   * An operator may have started a clone of this cluster from copied data directories. A clone has the same cluster id and writer tokens.
   * But its metadata log diverges. So each entry refers to a batch in the writer's metadata log, and this method looks for that batch in
   * the local metadata log.
   * @param known the ownership record in the metadata log. Pass undefined if that record describes another prefix or a later entry
   */
  async #isOwnEntry({ writer, writerToken }: EntryHead, known: Ownership | undefined): Promise<boolean> {
    const source = this.#source;
    const hasToken = known?.tokens.includes(writerToken) === true;
    if (writer.clusterId === successorId) return hasToken;
    if (writer.clusterId !== source.clusterId || writer.metadataOffset > source.image().offset) return false;
    const batch = await source.findMetadataBatch(writer.metadataOffset);
    // A snapshot may have replaced the batch that the entry names. Then only the writer token can show who wrote the entry.
    // If the prefix was taken over (`displacedBy`), the token proves nothing: the new owner may be a clone with the same tokens.
    if (batch === undefined || batch.baseOffset > writer.metadataOffset) return hasToken && known.displacedBy === undefined;
    // Compare the timestamp too, because a clone of this cluster can reach the same offset in the same epoch.
    return batch.leaderEpoch === writer.metadataEpoch && batch.appendTimestamp === writer.metadataTimeMs;
  }
}
