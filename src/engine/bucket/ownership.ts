/**
 * Decides which cluster may write to a prefix of the bucket; see "One writer" and "The lease" in docs/internals/bucket.md.
 *
 * The *owner* is the cluster that writes the entries. Each entry renews the owner's lease. A *successor* is a new cluster that waits to
 * take over, and announces itself in the bucket. Each entry is a conditional write, so two clusters never both write the same entry.
 */
import { commandLine } from '#util';
import type { Bucket } from './bucket.ts';
import type { Catalog } from './catalog.ts';
import { BucketError } from './errors.ts';
import type { EntryHead } from './format.ts';
import type { BackupSource, Ownership } from './source.ts';
import { findTieredTopics } from './tiering.ts';

/** A successor may take over after this many idle intervals without a new entry. Even an idle owner writes one entry per interval. */
const silentIntervals = 2.5;
/** The owner's lease, in idle intervals. The margin to {@link silentIntervals} covers clock drift and responses in flight. */
const leaseIntervals = 2;
const announcementsPerInterval = 4;
/** How often per idle interval the owner looks for a successor. While a successor waits, the owner also renews its lease this often. */
const checksPerInterval = 2;
/** A process counts as paused after a gap of one idle interval, but at least this long. A successor's gaps include its request latency. */
const minPauseMs = { owner: 1200, successor: 2000 };
/** A check of the bucket has failed if no attempt has succeeded within this time. */
const checkTimeoutMs = 5000;
const never = Number.NEGATIVE_INFINITY;
const maxTokens = 20;

/** The cluster id in the entries of a successor lease. The successor's real cluster does not exist yet. */
export const successorId = 'restore';

/** The previous owner may still be alive. Retry, because the prefix can become available without an operator. */
export class OwnerAliveError extends BucketError {}

/** How long the owner must write no entry before a successor may take over. */
export function takeOverDelayMs({ idleIntervalMs }: Pick<EntryHead, 'idleIntervalMs'>): number {
  return silentIntervals * idleIntervalMs;
}

/** The length of the lease that an entry grants, measured from the start of its write. No successor can take over during the lease. */
export function leaseMsOf({ idleIntervalMs, isReleased }: Pick<EntryHead, 'idleIntervalMs' | 'isReleased'>): number {
  return isReleased ? 0 : leaseIntervals * idleIntervalMs;
}

/** The value of `bucket.take.over` that lets another cluster continue after exactly this entry. */
export function takeOverToken({ writer, sequence }: Pick<EntryHead, 'writer' | 'sequence'>): string {
  return `${writer.clusterId}:${sequence}`;
}

/** Describes the writer of an entry, for use in a message. */
export function describeWriter({ writer }: EntryHead, ownClusterId?: string): string {
  if (writer.clusterId === successorId) return 'a broker that restores it';
  return writer.clusterId === ownClusterId ? 'another copy of this cluster' : `cluster ${writer.clusterId}`;
}

/** Whether the newest entry in a cluster's prefix is from a foreign writer, and is newer than the cluster's stored ownership. */
export function isTakenOver(known: Ownership | undefined, head: EntryHead): boolean {
  return known?.prefixId === head.prefixId && head.sequence > known.sequence && !known.tokens.includes(head.writerToken);
}

/** Builds the error message for a cluster whose tiered records are not in the configured prefix. */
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
   * Returns the time until the owner counts as dead; 0 if the owner already does, or has released the prefix. An unreadable entry also
   * restarts the wait, because a live owner may have written it.
   */
  remainingMs(now: number, { head, unknownSequence }: Newest): number {
    const sequence = Math.max(head?.sequence ?? 0, unknownSequence);
    if (head === undefined || (sequence === head.sequence && head.isReleased)) return 0;
    if (this.#seen.sequence !== sequence) this.#seen = { sequence, at: now };
    return Math.max(0, takeOverDelayMs(head) - (now - this.#seen.at));
  }
}

/**
 * Decides when a successor may take over. The owner's silence counts only while the successor keeps writing its announcement. These writes
 * prove that the bucket works, so a live owner could renew its lease and read the announcement. Times are monotonic.
 */
export class SuccessorWait {
  /** Undefined until the next successful announcement, which starts the count. */
  #silence: Silence | undefined;
  #announcedAt = never;

  isAnnouncementDue(now: number, idleIntervalMs: number): boolean {
    return this.#silence === undefined || now - this.#announcedAt >= idleIntervalMs / announcementsPerInterval;
  }

  /** Records a successful write of the announcement. */
  recordAnnouncement(now: number, idleIntervalMs: number): void {
    this.#noticePause(now, idleIntervalMs);
    this.#silence ??= new Silence();
    this.#announcedAt = now;
  }

  /** Restarts the wait after a failed request, because an outage of the bucket may silence the owner too. */
  restart(): void {
    this.#silence = undefined;
  }

  /** See {@link Silence.remainingMs}. */
  remainingMs(now: number, newest: Newest): number {
    this.#noticePause(now, newest.head?.idleIntervalMs ?? 0);
    return (this.#silence ?? new Silence()).remainingMs(now, newest);
  }

  /** Restarts the wait after a pause of this process or a hanging request. Either can hide an outage of the bucket. */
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
 * Decides the {@link OwnerState} of one broker, without I/O. Times are monotonic, in milliseconds. `LeaseKeeper` calls {@link state}
 * several times per idle interval, so a longer gap means that the process was paused.
 *
 * A *check* reads the bucket to look for a *sign* of a successor. A sign is the content of an announcement, or a foreign writer's token.
 */
export class OwnerLease {
  #idleIntervalMs: number;
  #recorded: RecordedState = 'uncontested';
  #endsAt = never;
  #lastSign: string | undefined;
  /** When the broker last saw a new sign, or regained its lease. Undefined unless the broker expects a successor. */
  #quietSince: number | undefined;
  #awakeAt: number;
  /** The latest attempt to check the bucket. */
  #attempt = { startedAt: never, isRunning: false };
  /** The check in progress. A check stays open, across retries, until one attempt succeeds. */
  #openCheck: { readonly since: number; readonly isAfterPause: boolean } | undefined;

  /** @param sign the announcement that the broker has read before its start, if any */
  constructor(now: number, idleIntervalMs: number, sign?: string) {
    this.#idleIntervalMs = idleIntervalMs;
    this.#awakeAt = now;
    this.#lastSign = sign;
    if (sign !== undefined) this.#quietSince = now;
  }

  /** Whether a successor seems to be waiting. The controller stores this value as `Ownership.isContested`. */
  get expectsSuccessor(): boolean {
    return this.#quietSince !== undefined;
  }

  state(now: number): OwnerState {
    this.#noticePause(now);
    if (this.#recorded === 'displaced') return 'displaced';
    if (this.#recorded === 'contested' || this.expectsSuccessor) return now < this.#endsAt ? 'contested' : 'lapsed';
    return this.#openCheck?.isAfterPause && !this.isBlind(now) ? 'checking' : 'uncontested';
  }

  /** Whether the open check has timed out. The broker then cannot notice a successor. */
  isBlind(now: number): boolean {
    return this.#openCheck !== undefined && now - this.#openCheck.since >= checkTimeoutMs;
  }

  remainingMs(now: number): number {
    return Math.max(0, this.#endsAt - now);
  }

  /** Whether the uploader should write an entry now, even without changes. */
  isRenewalDue(now: number): boolean {
    return this.expectsSuccessor && this.remainingMs(now) <= (leaseIntervals - 1 / checksPerInterval) * this.#idleIntervalMs;
  }

  /** Applies the state and the idle interval from the metadata log. */
  configure(now: number, recorded: RecordedState, idleIntervalMs: number): void {
    if (recorded === 'contested' && this.#recorded !== 'contested') this.#quietSince = now;
    // Stop expecting the successor, because it has taken over. If this cluster owns a prefix again, it starts as uncontested.
    if (recorded === 'displaced') this.#quietSince = undefined;
    this.#recorded = recorded;
    this.#idleIntervalMs = idleIntervalMs;
  }

  /** Extends the lease. @param endsAt the start time of the last successful write, plus {@link leaseMsOf} for that entry */
  renew(now: number, endsAt: number): void {
    // Restart the quiet period after a lapse. The same outage may have kept the successor from announcing itself.
    if (now >= this.#endsAt && this.expectsSuccessor) this.#quietSince = now;
    this.#endsAt = endsAt;
  }

  /**
   * Starts an attempt to check the bucket. End the attempt with {@link finishCheck} or {@link failCheck}.
   * @returns undefined if no attempt is due. `thorough`, after a pause or a failure, means that the caller must also read the newest entry.
   * Only that entry shows whether a successor has taken over meanwhile
   */
  startCheck(now: number): 'routine' | 'thorough' | undefined {
    const { startedAt, isRunning } = this.#attempt;
    const isRoutine = this.#openCheck === undefined;
    if (isRunning || (isRoutine && now - startedAt < this.#idleIntervalMs / checksPerInterval)) return undefined;
    this.#attempt = { startedAt: now, isRunning: true };
    this.#openCheck ??= { since: now, isAfterPause: false };
    return isRoutine ? 'routine' : 'thorough';
  }

  /** Ends a successful attempt. Forgets a successor whose sign has not changed during 2.5 idle intervals of unbroken lease. */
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

  /** Opens a new check after a pause. Discards the running attempt, because its response may be from before the pause. */
  #noticePause(now: number): void {
    if (now - this.#awakeAt > this.#pauseMs) {
      this.#openCheck = { since: now, isAfterPause: true };
      this.#attempt = { startedAt: never, isRunning: false };
    }
    this.#awakeAt = now;
  }
}

/**
 * The right of one uploader to write entries. Before its first entry, the uploader stores a random token in the metadata log. Each entry
 * repeats the token. So the next controller recognizes its cluster's entries, even after a snapshot has replaced the metadata log.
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
   * Checks that this cluster may write the next entry. If a foreign writer has taken over, records that in the metadata log.
   * @param takeOver the value of `bucket.take.over`
   * @param backedUpAtMs see {@link Ownership.backedUpAtMs}
   * @throws OwnerAliveError if this cluster must first wait for the previous writer's silence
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
    // Keep the earlier tokens, because a write of an earlier uploader may still be in flight.
    const tokens = [...new Set([writerToken, ...(isOwn ? [head.writerToken] : []), ...earlier])].slice(0, maxTokens);
    this.#isConfirmed = false;
    await saveOwnership({ ...known, prefixId, sequence: head?.sequence ?? 0, tokens, displacedBy: undefined });
    return { prefixId, writerToken };
  }

  /**
   * Stores the sequence number of this uploader's first entry. The cluster then detects a stale copy of the bucket, which lacks that entry.
   * Call this after each entry.
   * @throws KafkaError if the metadata log cannot be written
   */
  async confirm({ prefixId, sequence }: EntryHead): Promise<void> {
    if (!this.#isConfirmed) await this.#source.saveOwnership?.({ prefixId, sequence, tokens: [this.#token] });
    this.#isConfirmed = true;
  }

  /**
   * Whether this cluster has written an entry. The cluster id and the tokens are not enough, because a copy of the data directories has
   * both. Such a copy can even reach the same metadata offsets and epochs. So the timestamp of the metadata batch must match too.
   * @param known the stored ownership; undefined if that is for another prefix, or is newer than the entry
   */
  async #isOwnEntry({ writer, writerToken }: EntryHead, known: Ownership | undefined): Promise<boolean> {
    const source = this.#source;
    const hasToken = known?.tokens.includes(writerToken) === true;
    if (writer.clusterId === successorId) return hasToken;
    if (writer.clusterId !== source.clusterId || writer.metadataOffset > source.image().offset) return false;
    const batch = await source.findMetadataBatch(writer.metadataOffset);
    // Fall back to the token if a snapshot has replaced the batch. Exclude a displaced cluster, which may be a copy with the same token.
    if (batch === undefined || batch.baseOffset > writer.metadataOffset) return hasToken && known.displacedBy === undefined;
    return batch.leaderEpoch === writer.metadataEpoch && batch.appendTimestamp === writer.metadataTimeMs;
  }
}
