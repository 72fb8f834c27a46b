/** Decides which cluster may write to a prefix. The conditional write of each entry then excludes a second writer. */
import { commandLine } from '#platform/command-line.ts';
import type { Bucket } from './bucket.ts';
import type { Catalog } from './catalog.ts';
import { BucketError } from './errors.ts';
import type { EntryHead } from './format.ts';
import type { BackupSource, Ownership } from './source.ts';
import { findTieredTopics } from './tiering.ts';

/** An idle cluster writes an entry once per idle interval. Another cluster may take over after this many missed entries. */
const silentIntervals = 2.5;
/** A lease ends earlier. The margin covers clock rates that differ, and responses on their way. */
const leaseIntervals = 2;
const announcementsPerInterval = 4;
/** An owner looks for a successor this often. While it knows of one, it also renews its lease this often. */
const checksPerInterval = 2;
/** A process counts as paused after one idle interval, but never after less than this. The time of a successor includes its requests. */
const minPauseMs = { owner: 1200, successor: 2000 };
/** A check of the bucket has failed if no attempt has succeeded within this time. */
const checkTimeoutMs = 5000;
const never = Number.NEGATIVE_INFINITY;
const maxTokens = 20;

/** A successor lease has this in place of a cluster id, because its cluster does not exist yet. */
export const successorId = 'restore';

/** The prefix is not available yet, but will be without an operator. */
export class OwnerAliveError extends BucketError {}

/** How long the owner must be silent before another cluster continues its backup. */
export function takeOverDelayMs({ idleIntervalMs }: Pick<EntryHead, 'idleIntervalMs'>): number {
  return silentIntervals * idleIntervalMs;
}

/** How long no successor can take over, from the start of the write of this entry. */
export function leaseMsOf({ idleIntervalMs, isReleased }: Pick<EntryHead, 'idleIntervalMs' | 'isReleased'>): number {
  return isReleased ? 0 : leaseIntervals * idleIntervalMs;
}

/** The value of `bucket.take.over` that lets another cluster continue after this entry, and after no other one. */
export function takeOverToken({ writer, sequence }: Pick<EntryHead, 'writer' | 'sequence'>): string {
  return `${writer.clusterId}:${sequence}`;
}

/** Names the writer of an entry in a sentence. */
export function describeWriter({ writer }: EntryHead, ownClusterId?: string): string {
  if (writer.clusterId === successorId) return 'a broker that restores it';
  return writer.clusterId === ownClusterId ? 'another copy of this cluster' : `cluster ${writer.clusterId}`;
}

/** Whether a foreign writer has written to the prefix of a cluster after the last entry that the cluster has written or continued. */
export function isTakenOver(known: Ownership | undefined, head: EntryHead): boolean {
  return known?.prefixId === head.prefixId && head.sequence > known.sequence && !known.tokens.includes(head.writerToken);
}

/** Says why a cluster with tiered topics must not use a prefix. */
export function explainOtherPrefix(location: string, topics: readonly string[], problem = 'is another bucket'): string {
  return (
    `the old records of ${topics.slice(0, 3).join(', ')}${topics.length > 3 ? ' and other topics' : ''} are only in the bucket of this cluster, and ${location} ${problem}. ` +
    'Use the previous --bucket. To change the bucket or the key, see `kafka-lite-cluster backup copy --help`. ' +
    'If that bucket is lost, start without --bucket, and turn off remote.storage.enable'
  );
}

/** What a {@link Catalog} knows about the newest entry. */
interface Newest {
  readonly head: Pick<EntryHead, 'sequence' | 'isReleased' | 'idleIntervalMs'> | undefined;
  readonly unknownSequence: number;
}

/** Measures how long the newest entry of a prefix stays the same. It uses only monotonic time, because wall clocks differ. */
export class Silence {
  #seen = { sequence: -1, at: 0 };

  /**
   * The time until the writer of the newest entry counts as gone; 0 if it does, or if it has released the prefix.
   * An entry that cannot be read may be from anybody.
   */
  remainingMs(now: number, { head, unknownSequence }: Newest): number {
    const sequence = Math.max(head?.sequence ?? 0, unknownSequence);
    if (head === undefined || (sequence === head.sequence && head.isReleased)) return 0;
    if (this.#seen.sequence !== sequence) this.#seen = { sequence, at: now };
    return Math.max(0, takeOverDelayMs(head) - (now - this.#seen.at));
  }
}

/**
 * The wait of a successor. Silence counts only while the successor keeps writing its announcement. These writes show that the owner could
 * have written too, and could know of the successor. Times are monotonic.
 */
export class SuccessorWait {
  /** Undefined while no silence counts. */
  #silence: Silence | undefined;
  #announcedAt = never;

  isAnnouncementDue(now: number, idleIntervalMs: number): boolean {
    return this.#silence === undefined || now - this.#announcedAt >= idleIntervalMs / announcementsPerInterval;
  }

  /** Call it when a write of the announcement has succeeded. */
  recordAnnouncement(now: number, idleIntervalMs: number): void {
    this.#noticePause(now, idleIntervalMs);
    this.#silence ??= new Silence();
    this.#announcedAt = now;
  }

  /** Call it when a request has failed. */
  restart(): void {
    this.#silence = undefined;
  }

  /** See {@link Silence.remainingMs}. */
  remainingMs(now: number, newest: Newest): number {
    this.#noticePause(now, newest.head?.idleIntervalMs ?? 0);
    return (this.#silence ?? new Silence()).remainingMs(now, newest);
  }

  /** A pause of this process, or a request that hangs, can hide an outage. */
  #noticePause(now: number, idleIntervalMs: number): void {
    if (now - this.#announcedAt > Math.max(idleIntervalMs, minPauseMs.successor)) this.restart();
  }
}

/**
 * Whether a broker may acknowledge records. It may in the first two states.
 * - `uncontested`: no successor is known, so the lease does not matter.
 * - `contested`: a successor is known, but cannot take over before the lease ends.
 * - `lapsed`: a successor is known, and the lease has ended. The next entry renews it.
 * - `checking`: the broker was paused, and may have missed a successor.
 * - `displaced`: a successor has taken over.
 */
export type OwnerState = 'uncontested' | 'contested' | 'lapsed' | 'checking' | 'displaced';

type RecordedState = Extract<OwnerState, 'uncontested' | 'contested' | 'displaced'>;

/**
 * Decides the {@link OwnerState} of one broker. Times are monotonic. The shell calls {@link state} several times per idle interval, so a
 * longer gap is a pause. A *sign* of a successor is the content of its announcement, or the token of its entry.
 */
export class OwnerLease {
  #idleIntervalMs: number;
  #recorded: RecordedState = 'uncontested';
  #endsAt = never;
  #lastSign: string | undefined;
  /** Since when the bucket has worked without a new sign; undefined unless this broker expects a successor. */
  #quietSince: number | undefined;
  #awakeAt: number;
  /** The latest attempt to check the bucket. */
  #attempt = { startedAt: never, isRunning: false };
  /** A check that no attempt has completed yet. */
  #openCheck: { readonly since: number; readonly isAfterPause: boolean } | undefined;

  /** @param sign from before the start */
  constructor(now: number, idleIntervalMs: number, sign?: string) {
    this.#idleIntervalMs = idleIntervalMs;
    this.#awakeAt = now;
    this.#lastSign = sign;
    if (sign !== undefined) this.#quietSince = now;
  }

  /** What the metadata log should say. */
  get expectsSuccessor(): boolean {
    return this.#quietSince !== undefined;
  }

  state(now: number): OwnerState {
    this.#noticePause(now);
    if (this.#recorded === 'displaced') return 'displaced';
    if (this.#recorded === 'contested' || this.expectsSuccessor) return now < this.#endsAt ? 'contested' : 'lapsed';
    return this.#openCheck?.isAfterPause && !this.isBlind(now) ? 'checking' : 'uncontested';
  }

  /** Whether the check of the bucket has failed, and no later attempt has succeeded. */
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

  /** Applies the metadata. */
  configure(now: number, recorded: RecordedState, idleIntervalMs: number): void {
    if (recorded === 'contested' && this.#recorded !== 'contested') this.#quietSince = now;
    // The successor no longer waits. If this cluster gets a prefix again, it starts without one.
    if (recorded === 'displaced') this.#quietSince = undefined;
    this.#recorded = recorded;
    this.#idleIntervalMs = idleIntervalMs;
  }

  /** @param endsAt the start of the last successful write, plus {@link leaseMsOf} its entry */
  renew(now: number, endsAt: number): void {
    // The successor may have been unable to write too.
    if (now >= this.#endsAt && this.expectsSuccessor) this.#quietSince = now;
    this.#endsAt = endsAt;
  }

  /**
   * Starts an attempt to check the bucket, if one is due. End it with {@link finishCheck} or {@link failCheck}.
   * @returns `thorough` after a pause or a failure. A successor may have taken over by then, which only the newest entry shows
   */
  startCheck(now: number): 'routine' | 'thorough' | undefined {
    const { startedAt, isRunning } = this.#attempt;
    const isRoutine = this.#openCheck === undefined;
    if (isRunning || (isRoutine && now - startedAt < this.#idleIntervalMs / checksPerInterval)) return undefined;
    this.#attempt = { startedAt: now, isRunning: true };
    this.#openCheck ??= { since: now, isAfterPause: false };
    return isRoutine ? 'routine' : 'thorough';
  }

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

  /** A pause also voids the running attempt, because its response can be from before. */
  #noticePause(now: number): void {
    if (now - this.#awakeAt > this.#pauseMs) {
      this.#openCheck = { since: now, isAfterPause: true };
      this.#attempt = { startedAt: never, isRunning: false };
    }
    this.#awakeAt = now;
  }
}

/**
 * The right of one uploader to write. Before its first entry, it stores a random token in the metadata log, and each entry repeats it. So
 * the next controller recognizes the entries of its cluster, even if a snapshot has replaced the log.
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
   * Checks that this cluster may write the next entry. If another one has taken over, the metadata log says so afterwards.
   * @param takeOver the value of `bucket.take.over`
   * @param backedUpAtMs see {@link Ownership.backedUpAtMs}
   * @throws BucketError, OwnerAliveError, KafkaError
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
   * Call it after {@link check}, and before the first write.
   * @returns the fields for the next entries
   * @throws BucketError, KafkaError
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
    // The write of an earlier uploader can still arrive.
    const tokens = [...new Set([writerToken, ...(isOwn ? [head.writerToken] : []), ...earlier])].slice(0, maxTokens);
    this.#isConfirmed = false;
    await saveOwnership({ ...known, prefixId, sequence: head?.sequence ?? 0, tokens, displacedBy: undefined });
    return { prefixId, writerToken };
  }

  /** Call it after each entry. After the first one, a copy of the bucket that lacks it is known to be outdated. @throws KafkaError */
  async confirm({ prefixId, sequence }: EntryHead): Promise<void> {
    if (!this.#isConfirmed) await this.#source.saveOwnership?.({ prefixId, sequence, tokens: [this.#token] });
    this.#isConfirmed = true;
  }

  /**
   * A copy of the data directories has the same cluster id, and the tokens from before the copy. It also elects controllers in the same
   * epochs, and appends metadata at the same offsets, but at other times.
   * @param known undefined unless it is about this prefix, and not newer than the entry
   */
  async #isOwnEntry({ writer, writerToken }: EntryHead, known: Ownership | undefined): Promise<boolean> {
    const source = this.#source;
    const hasToken = known?.tokens.includes(writerToken) === true;
    if (writer.clusterId === successorId) return hasToken;
    if (writer.clusterId !== source.clusterId || writer.metadataOffset > source.image().offset) return false;
    const batch = await source.findMetadataBatch(writer.metadataOffset);
    // A snapshot has replaced the batch. A copy that was locked out must not displace its original after that.
    if (batch === undefined || batch.baseOffset > writer.metadataOffset) return hasToken && known.displacedBy === undefined;
    return batch.leaderEpoch === writer.metadataEpoch && batch.appendTimestamp === writer.metadataTimeMs;
  }
}
