/** Decides which cluster may write to a prefix. The conditional write of each entry then excludes a second writer. */
import type { Clock } from '#platform';
import type { Bucket } from './bucket.ts';
import type { Catalog } from './catalog.ts';
import { BucketError } from './errors.ts';
import type { EntryHead } from './format.ts';
import type { BackupSource, Ownership } from './source.ts';
import { findTieredTopics } from './tiering.ts';

/** An idle cluster writes an entry once per idle interval. Another cluster may take over after this many missed entries. */
const silentIntervals = 2.5;
const maxTokens = 20;

/** A claim has this in place of a cluster id, because its cluster does not exist yet. */
export const claimantId = 'restore';

/** The prefix is not available yet, but will be without an operator. */
export class OwnerAliveError extends BucketError {}

/** How long the owner must be silent before another cluster continues its backup. */
export function takeOverDelayMs({ idleIntervalMs }: Pick<EntryHead, 'idleIntervalMs'>): number {
  return silentIntervals * idleIntervalMs;
}

/** The value of `bucket.take.over` that lets another cluster continue after this entry, and after no other one. */
export function takeOverToken({ writer, sequence }: Pick<EntryHead, 'writer' | 'sequence'>): string {
  return `${writer.clusterId}:${sequence}`;
}

/** Names the writer of an entry in a sentence. */
export function describeWriter({ writer }: EntryHead, ownClusterId?: string): string {
  if (writer.clusterId === claimantId) return 'a broker that restores it';
  return writer.clusterId === ownClusterId ? 'another copy of this cluster' : `cluster ${writer.clusterId}`;
}

/** Whether a stranger has written to the prefix of a cluster after the last entry that the cluster has written or continued. */
export function isTakenOver(known: Ownership | undefined, head: EntryHead): boolean {
  return known?.prefixId === head.prefixId && head.sequence > known.sequence && !known.tokens.includes(head.writerToken);
}

/** Says why a cluster with tiered topics must not use a prefix. */
export function explainOtherPrefix(location: string, topics: readonly string[], problem = 'is another bucket'): string {
  return (
    `the old records of ${topics.slice(0, 3).join(', ')}${topics.length > 3 ? ' and other topics' : ''} are only in the bucket of this cluster, and ${location} ${problem}. ` +
    'Use the previous --bucket. To change the bucket or the key, run `kafka-lite-cluster backup copy`. ' +
    'If that bucket is lost, start without --bucket, and turn off remote.storage.enable'
  );
}

/** Measures how long the newest entry of a prefix stays the same. */
export class Silence {
  readonly #clock: Clock;
  #seen = { sequence: -1, at: 0 };

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * The time until the writer of the newest entry counts as gone; 0 if it does, or if it has released the prefix.
   * An entry that cannot be read may be from anybody, and from just now.
   */
  remainingMs({ head, unknownSequence }: Catalog): number {
    const sequence = Math.max(head?.sequence ?? 0, unknownSequence);
    const isKnown = sequence === head?.sequence;
    if (head === undefined || (isKnown && head.isReleased)) return 0;
    const now = this.#clock.monotonic();
    if (this.#seen.sequence !== sequence) this.#seen = { sequence, at: now };
    return Math.max(0, takeOverDelayMs(head) - Math.max(now - this.#seen.at, isKnown ? this.#clock.now() - head.writtenAtMs : 0));
  }
}

/**
 * The right of one uploader to write. Before its first entry, it stores a random token in the metadata log, and each entry repeats it. So
 * the next controller recognizes the entries of its cluster, even if a snapshot has replaced the log.
 */
export class Tenure {
  readonly #bucket: Bucket;
  readonly #source: BackupSource;
  readonly #silence: Silence;
  readonly #token: string;
  readonly #newPrefixId: string;
  #isConfirmed = false;

  constructor(bucket: Bucket, source: BackupSource) {
    this.#bucket = bucket;
    this.#source = source;
    this.#silence = new Silence(bucket.clock);
    this.#token = bucket.random.uuid();
    this.#newPrefixId = bucket.random.uuid();
  }

  /**
   * Checks that this cluster may write the next entry. If another one has taken over, the metadata log says so afterwards.
   * @param takeOver the value of `bucket.take.over`
   * @throws BucketError, OwnerAliveError, KafkaError
   */
  async check(catalog: Catalog, takeOver: string): Promise<void> {
    const { head, damage, unknownSequence } = catalog;
    const source = this.#source;
    const known = source.ownership();
    const waitMs = this.#silence.remainingMs(catalog);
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
    if (isCurrent && known.displacedBy === undefined) await source.saveOwnership?.({ ...known, displacedBy: owner });
    throw new BucketError(
      `the bucket belongs to ${owner}, which wrote to it at ${new Date(head.writtenAtMs).toISOString()}. Use an empty prefix in --bucket. ` +
        'If that cluster is gone and you need its data, stop this one, and run the command restore with an empty data directory. ' +
        `To continue without its data, run \`kafka-lite-cluster config set broker default bucket.take.over=${takeOverToken(head)}\``,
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
    if (writer.clusterId === claimantId) return hasToken;
    if (writer.clusterId !== source.clusterId || writer.metadataOffset > source.image().offset) return false;
    const batch = await source.findMetadataBatch(writer.metadataOffset);
    // A snapshot has replaced the batch. A copy that was locked out must not displace its original after that.
    if (batch === undefined || batch.baseOffset > writer.metadataOffset) return hasToken && known.displacedBy === undefined;
    return batch.leaderEpoch === writer.metadataEpoch && batch.appendTimestamp === writer.metadataTimeMs;
  }
}
