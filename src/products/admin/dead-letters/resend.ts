import {
  type Cluster,
  committedOffsets,
  createWriter,
  earliestTimestamp,
  estimateRecordSize,
  findOffsetsOrThrow,
  type KnownTopic,
  latestTimestamp,
  type PartitionWriter,
} from '#client';
import { type ErrorName, KafkaError } from '#protocol';
import { resendGroupOf } from '#text';
import { BoundedMap } from '#util';
import { commitAsNonMember } from '../groups/reset.ts';
import { OffsetSet, type Span } from './offset-set.ts';
import { type Original, Originals, type Refusal, readSpan } from './originals.ts';

const maxBatchBytes = 256 * 1024;
/**
 * Maximum length of the metadata of a committed offset. It is slightly below the default of offset.metadata.max.bytes, to leave room for
 * one more offset range.
 */
const maxMetadataLength = 4_000;
/** Errors caused by a single dead letter: either its content is invalid, or the topic name in its headers is invalid. */
const recordErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'INVALID_RECORD',
  'INVALID_TOPIC_EXCEPTION',
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
]);

/** Offsets of one partition of a dead-letter topic. */
export interface LetterRange extends Span {
  readonly partition: number;
}

export interface ResendOptions {
  /** The dead letters to resend. Default: all that exist at the start. */
  readonly ranges?: readonly LetterRange[] | undefined;
  /** Maximum number of dead letters to read. Default: no limit. */
  readonly limit?: number | undefined;
  /** Whether to include dead letters that were resent before. */
  readonly again?: boolean | undefined;
  /** Further topics to which records may be resent. The topics read by the share groups of this dead-letter topic are always allowed. */
  readonly allowedTopics?: readonly string[] | undefined;
  readonly isDryRun?: boolean | undefined;
}

/** The result of a resend, or the prediction of a dry run. */
export interface ResendResult {
  /** Number of records for each original topic. */
  readonly resent: { readonly topic: string; records: number }[];
  /**
   * The dead letters that cannot be resent, with one entry per reason. Each entry names the first dead letter with that reason. A later
   * resend tries these dead letters again.
   */
  readonly skipped: (Refusal & { records: number; readonly partition: number; readonly offset: bigint })[];
  /** Number of selected offsets that were left out, because they were resent before. */
  resentBefore: number;
  /** The ranges that were not read because of the limit. */
  readonly remaining: LetterRange[];
}

/**
 * A record to resend. After the write, the offsets in `span` are marked as done in the dead-letter topic. They are the dead letter's
 * offset, and any gap before it.
 */
interface Pending extends Original {
  readonly span: Span;
}

/**
 * Sends dead letters back to the topic and partition in their headers. A share group must read that topic, or the user must allow it. The
 * dead letters are not deleted. Instead, the progress is committed after each write, as offsets of the group {@link resendGroupOf}.
 * Records can be written twice if a resend is killed before a commit, or if two resends run at once. Transactions would not help, because
 * share groups read aborted records by default.
 * @throws KafkaError, NetworkError, UnknownOutcomeError
 */
export async function resendDeadLetters(cluster: Cluster, topic: KnownTopic, options: ResendOptions = {}): Promise<ResendResult> {
  const partitions = topic.partitions.map(({ partition }) => ({ topic: topic.name, partition }));
  const unknown = options.ranges?.find(({ partition }) => partition >= partitions.length);
  if (unknown !== undefined)
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic.name} has no partition ${unknown.partition}`);
  const [starts, ends, committed] = await Promise.all([
    findOffsetsOrThrow(cluster, partitions, earliestTimestamp),
    // Read the end offsets once, at the start. Otherwise, a record that fails again at once would be resent forever.
    findOffsetsOrThrow(cluster, partitions, latestTimestamp, 'read_committed'),
    committedOffsets(cluster, resendGroupOf(topic.name)),
  ]);
  const commits = new Map(committed.filter((each) => each.topic === topic.name).map((each) => [each.partition, each]));
  const resend = new Resend(cluster, topic, options);
  for (const { partition } of partitions) {
    const [start, end] = [starts[partition]!.offset, ends[partition]!.offset];
    const done = OffsetSet.fromCommit(commits.get(partition) ?? { offset: 0n, metadata: '' });
    done.add({ from: 0n, until: start });
    const selected = new OffsetSet();
    for (const { from, until } of options.ranges?.filter((range) => range.partition === partition) ?? [{ from: start, until: end }])
      selected.add({ from: from < start ? start : from, until: until > end ? end : until });
    const spans = options.again ? selected.spans : selected.spans.flatMap((span) => done.missingIn(span));
    resend.result.resentBefore += countOffsets(selected.spans) - countOffsets(spans);
    if (spans.length > 0) await resend.run(partition, spans, done);
  }
  return resend.result;
}

/** The number of offsets in spans. */
export function countOffsets(spans: readonly Span[]): number {
  return spans.reduce((sum, { from, until }) => sum + Number(until - from), 0);
}

/** The state of one call of {@link resendDeadLetters}. */
class Resend {
  readonly result: ResendResult = { resent: [], skipped: [], resentBefore: 0, remaining: [] };
  readonly #cluster: Cluster;
  readonly #topic: KnownTopic;
  readonly #isDryRun: boolean;
  readonly #originals: Originals;
  readonly #writers = new BoundedMap<string, PartitionWriter>(1_000);
  /** Number of dead letters that this resend may still read before it reaches its limit. */
  #allowance: number;

  constructor(
    cluster: Cluster,
    topic: KnownTopic,
    { limit = Number.POSITIVE_INFINITY, isDryRun = false, allowedTopics = [] }: ResendOptions,
  ) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.#isDryRun = isDryRun;
    this.#originals = new Originals(cluster, topic.name, allowedTopics);
    this.#allowance = limit;
  }

  /** Resends the dead letters of one partition, in order, and adds them to `done`. */
  async run(partition: number, spans: readonly Span[], done: OffsetSet): Promise<void> {
    // Fail before the first write if the progress cannot be stored.
    if (this.#allowance > 0) await this.#commit(partition, done);
    for (const { from, until } of spans) {
      let next = from;
      while (next < until && this.#allowance > 0)
        try {
          next = await this.#resendSome(partition, { from: next, until }, done);
        } finally {
          await this.#commit(partition, done);
        }
      if (next < until) this.result.remaining.push({ partition, from: next, until });
    }
  }

  /** Fetches dead letters once, and resends them. @returns the offset at which to continue */
  async #resendSome(partition: number, span: Span, done: OffsetSet): Promise<bigint> {
    let next = span.from;
    let pending: Pending[] = [];
    let bytes = 0;
    const flush = async () => {
      if (pending.length > 0) await this.#write(partition, pending, done);
      [pending, bytes] = [[], 0];
    };
    const batches = await readSpan(this.#cluster, this.#topic, partition, span);
    for (const letter of batches.flatMap(({ records }) => records)) {
      if (this.#allowance === 0) return flush().then(() => next);
      this.#allowance--;
      const original = await this.#originals.of(letter);
      const isSameTarget = 'topic' in original && original.topic === pending[0]?.topic && original.partition === pending[0].partition;
      if (!isSameTarget || bytes >= maxBatchBytes) await flush();
      if ('reason' in original) this.#skip(original, partition, letter.offset);
      else {
        pending.push({ ...original, span: { from: next, until: letter.offset + 1n } });
        bytes += estimateRecordSize(original.record);
      }
      next = letter.offset + 1n;
    }
    await flush();
    const last = batches.at(-1);
    if (last?.isTooLarge)
      throw new KafkaError('MESSAGE_TOO_LARGE', `a batch of ${this.#topic.name}-${partition} is too large for HTTP, use "topic resend"`);
    // A new leader can have a lower high watermark for a moment.
    if (last === undefined) throw new KafkaError('OFFSET_NOT_AVAILABLE', `${this.#topic.name}-${partition} has no offset ${next} yet`);
    // Mark the remaining offsets as done, too. They are transaction markers, or records that compaction has removed.
    done.add({ from: next, until: last.nextOffset });
    return last.nextOffset;
  }

  /** Writes records to one partition. Skips records that the leader rejects, so that they do not block the others. */
  async #write(partition: number, records: readonly Pending[], done: OffsetSet): Promise<void> {
    const first = records[0]!;
    try {
      if (!this.#isDryRun) {
        this.#checkRoom(partition, done);
        await this.#writerOf(first).write(records.map(({ record }) => record));
      }
    } catch (error) {
      if (!(error instanceof KafkaError && recordErrors.has(error.errorName))) throw error;
      if (records.length === 1)
        return this.#skip({ reason: `${first.topic.name} rejects the record (${error.errorName})` }, partition, first.span.until - 1n);
      await this.#write(partition, records.slice(0, records.length >> 1), done);
      return this.#write(partition, records.slice(records.length >> 1), done);
    }
    done.add({ from: first.span.from, until: records.at(-1)!.span.until });
    const counted = this.result.resent.find(({ topic }) => topic === first.topic.name);
    if (counted === undefined) this.result.resent.push({ topic: first.topic.name, records: records.length });
    else counted.records += records.length;
  }

  #skip(refusal: Refusal, partition: number, offset: bigint): void {
    const counted = this.result.skipped.find((each) => each.reason === refusal.reason);
    if (counted === undefined) this.result.skipped.push({ ...refusal, records: 1, partition, offset });
    else counted.records++;
  }

  #writerOf({ topic, partition }: Original): PartitionWriter {
    const name = `${topic.id}:${topic.name}:${partition}`;
    const writer = this.#writers.get(name) ?? createWriter(this.#cluster, topic, partition);
    this.#writers.set(name, writer);
    return writer;
  }

  /**
   * Checks that the resend progress will still fit into the metadata of a committed offset after the next write.
   * @throws KafkaError OFFSET_METADATA_TOO_LARGE if it may not fit
   */
  #checkRoom(partition: number, done: OffsetSet): void {
    if (done.toCommit().metadata.length > maxMetadataLength)
      throw new KafkaError(
        'OFFSET_METADATA_TOO_LARGE',
        `too many dead letters of ${this.#topic.name}-${partition} were left out to remember them all. ` +
          `Delete the old dead letters, or move group ${resendGroupOf(this.#topic.name)} past them with "group reset"`,
      );
  }

  async #commit(partition: number, done: OffsetSet): Promise<void> {
    const { name } = this.#topic;
    if (!this.#isDryRun) await commitAsNonMember(this.#cluster, resendGroupOf(name), [{ topic: name, partition, ...done.toCommit() }]);
  }
}
