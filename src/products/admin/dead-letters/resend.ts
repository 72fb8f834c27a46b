import {
  type Cluster,
  committedOffsets,
  createWriter,
  earliestTimestamp,
  estimateRecordSize,
  findOffsetsOrThrow,
  ifAvailable,
  isFenced,
  type KnownTopic,
  latestTimestamp,
  type PartitionWriter,
  type Turn,
  takeTurn,
  UnknownOutcomeError,
} from '#client';
import { type ErrorName, KafkaError } from '#protocol';
import { resendGroupOf } from '#text';
import { commandLine } from '#util';
import { OffsetSet, type Span } from './offset-set.ts';
import { type Original, Originals, type Refusal, readSpan } from './originals.ts';

const maxBatchBytes = 256 * 1024;
/** Dead letters per transaction. The number is small, because read_uncommitted consumers also get the records of an aborted one. */
const maxTransactionLetters = 100;
/** After a crash, the open transaction blocks read_committed consumers of the original topics for this long. */
const transactionTimeoutMs = 30_000;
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
  /** Called before each transaction, with the number of dead letters that were read. If it returns false, the rest remains. */
  readonly shouldContinue?: (read: number) => boolean;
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
  /** The ranges that were not read because of the limit, or because the resend was stopped. */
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
 * dead letters are not deleted. Instead, each transaction commits records together with the progress, as offsets of the group {@link
 * resendGroupOf}. The transactional id has the same name, so a resend stops the one before it, wherever that runs.
 * @throws KafkaError PRODUCER_FENCED if another resend has started; other KafkaError, NetworkError, UnknownOutcomeError
 */
export async function resendDeadLetters(cluster: Cluster, topic: KnownTopic, options: ResendOptions = {}): Promise<ResendResult> {
  try {
    return await resendSelected(cluster, topic, options);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    if (isFenced(error))
      throw new KafkaError(
        'PRODUCER_FENCED',
        `this resend has stopped, because another resend of ${topic.name} has started or its transaction has ended. Resend again for the dead letters that remain`,
      );
    if (error.errorName !== 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED') throw error;
    const command = commandLine`acl add --user=NAME --allow=write --transactional-id=${`${resendGroupOf(topic.name)}*`} --bootstrap-server=HOST:PORT`;
    throw new KafkaError(error.errorName, `a resend needs WRITE on its transactional ids. An administrator can allow it with "${command}"`);
  }
}

async function resendSelected(cluster: Cluster, topic: KnownTopic, options: ResendOptions): Promise<ResendResult> {
  const partitions = topic.partitions.map(({ partition }) => ({ topic: topic.name, partition }));
  const unknown = options.ranges?.find(({ partition }) => partition >= partitions.length);
  if (unknown !== undefined)
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic.name} has no partition ${unknown.partition}`);
  const name = resendGroupOf(topic.name);
  // Fence an earlier resend before reading its progress.
  const turn = options.isDryRun || options.limit === 0 ? undefined : await takeTurn(cluster, name, transactionTimeoutMs);
  const [starts, ends, committed] = await Promise.all([
    findOffsetsOrThrow(cluster, partitions, earliestTimestamp),
    // Read the end offsets once, at the start. Otherwise, a record that fails again at once would be resent forever.
    findOffsetsOrThrow(cluster, partitions, latestTimestamp, 'read_committed'),
    committedOffsets(cluster, name, { requireStable: turn !== undefined }),
  ]);
  const commits = new Map(committed.filter((each) => each.topic === topic.name).map((each) => [each.partition, each]));
  const resend = new Resend(cluster, topic, turn, options);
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
  /** Undefined in a dry run. */
  readonly #turn: Turn | undefined;
  readonly #options: ResendOptions;
  readonly #originals: Originals;
  /** The writers know the sequence numbers of their partitions, so none may be evicted. */
  readonly #writers = new Map<string, PartitionWriter>();
  /** Number of dead letters that were read. */
  #read = 0;

  constructor(cluster: Cluster, topic: KnownTopic, turn: Turn | undefined, options: ResendOptions) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.#turn = turn;
    this.#options = options;
    this.#originals = new Originals(cluster, topic.name, options.allowedTopics ?? []);
  }

  /** Resends the dead letters of one partition, in order, and adds them to `done`. */
  async run(partition: number, spans: readonly Span[], done: OffsetSet): Promise<void> {
    const { limit = Number.POSITIVE_INFINITY, shouldContinue } = this.#options;
    for (const { from, until } of spans) {
      let next = from;
      while (next < until && this.#read < limit && shouldContinue?.(this.#read) !== false) {
        const count = Math.min(limit - this.#read, this.#turn === undefined ? limit : maxTransactionLetters);
        next = await this.#inTransaction(partition, done, () => this.#resendSome(partition, { from: next, until }, done, count));
      }
      if (next < until) this.result.remaining.push({ partition, from: next, until });
    }
  }

  /** Commits the records that `write` has written together with `done`, also if `write` fails. Aborts only if a write may be missing in `done`. */
  async #inTransaction(partition: number, done: OffsetSet, write: () => Promise<bigint>): Promise<bigint> {
    if (this.#turn === undefined) return write();
    const { transactions, check } = this.#turn;
    const { name } = this.#topic;
    const addProgress = () => transactions.commitOffsets(resendGroupOf(name), [{ topic: name, partition, ...done.toCommit() }]);
    const commit = () => addProgress().then(() => transactions.end('commit'));
    try {
      // Open the transaction with the progress so far, to fail before the first write if progress cannot be stored.
      await addProgress();
      await check();
      const next = await write().catch(async (error: unknown) => {
        if (!(error instanceof UnknownOutcomeError)) await commit();
        throw error;
      });
      await commit();
      return next;
    } finally {
      await ifAvailable(() => transactions.end('abort'));
    }
  }

  /** Fetches dead letters once, and resends up to `count` of them. @returns the offset at which to continue */
  async #resendSome(partition: number, span: Span, done: OffsetSet, count: number): Promise<bigint> {
    let next = span.from;
    let pending: Pending[] = [];
    let bytes = 0;
    const flush = async () => {
      if (pending.length > 0) await this.#write(partition, pending, done);
      [pending, bytes] = [[], 0];
    };
    const batches = await readSpan(this.#cluster, this.#topic, partition, span);
    for (const [index, letter] of batches.flatMap(({ records }) => records).entries()) {
      if (index === count) return flush().then(() => next);
      this.#read++;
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
      if (this.#turn !== undefined) {
        this.#checkRoom(partition, done);
        await this.#turn.transactions.addPartition(first.topic.name, first.partition);
        await this.#writerOf(first, this.#turn).write(records.map(({ record }) => record));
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

  #writerOf({ topic, partition }: Original, { transactions: { transactionalId, identity } }: Turn): PartitionWriter {
    const name = `${topic.id}:${topic.name}:${partition}`;
    const writer =
      this.#writers.get(name) ?? createWriter(this.#cluster, topic, partition, { transactionalId, identity, newIdentity: 'never' });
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
}
