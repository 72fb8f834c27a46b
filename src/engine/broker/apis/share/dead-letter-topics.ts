import type { Cluster } from '#client';
import { createWriter } from '#client/producer/partition-writer.ts';
import { isRetriableFailure } from '#client/retry.ts';
import type { DeadLetters, SharePartitionKey } from '#coordinators';
import { type EffectiveConfigs, isInternalTopic, type MetadataImage, type TopicImage } from '#metadata';
import { Backoff, backoffs, type Clock, type Logger, sleep } from '#platform';
import {
  asKafkaError,
  batchesIn,
  buildRecordBatch,
  type DecompressionAccount,
  InvalidRecordsError,
  isTooLargeError,
  KafkaError,
  type LogRecord,
  type MemoryLease,
  type RecordBatch,
  type RecordInput,
  withMemory,
} from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import type { Authorizer } from '#security';
import type { Steps } from '#util';
import { findIndirectReader } from './dead-letter-access.ts';

const requestTimeoutMs = 10_000;
/** Limit for the keys and values of one request, even if max.message.bytes is higher. */
const maxContentBytes = 16 * 1024 * 1024;
/**
 * How long a batch of dead letters waits for a partition leader. After this timeout, the group's settings and permissions are checked
 * again.
 */
const leaderTimeoutMs = 1_000;
const maxRecords = 500;

export interface DeadLetterTopicsOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly decompression: DecompressionAccount;
  readonly configs: EffectiveConfigs;
  readonly image: () => MetadataImage;
  readonly authorizer: Authorizer;
  /** Returns a client that sends requests with the rights of this broker. */
  readonly client: () => Cluster;
}

/** Records that a share group could not process, and the partition that contains them. */
export interface DeadLetterSource {
  readonly key: SharePartitionKey;
  readonly letters: readonly DeadLetters[];
  /** Reads whole record batches, starting with the one that contains the offset. */
  read(offset: bigint): Promise<Buffer>;
  /** Whether this broker is still responsible for the records. */
  isActive(): boolean;
}

interface DeadLetter {
  readonly offset: bigint;
  readonly deliveryCount: number;
  readonly isRejected: boolean;
}

/**
 * Writes records that a share group could not process to its dead-letter topic (KIP-1191). Each record has headers with its origin. With
 * errors.deadletterqueue.copy.record.enable, it also has the original key, value and headers. Apache Kafka copies no headers.
 */
export class DeadLetterTopics {
  readonly #options: DeadLetterTopicsOptions;

  constructor(options: DeadLetterTopicsOptions) {
    this.#options = options;
  }

  /**
   * Writes one dead letter for each record. Retries while the dead-letter topic is unavailable. Resolves when all dead letters are written,
   * or when this broker is no longer responsible for the records. Also resolves if they can never be written, for example because of the
   * topic's settings.
   */
  async write(source: DeadLetterSource): Promise<void> {
    const { clock, logger } = this.#options;
    const { groupId, partition } = source.key;
    let pending = source.letters.flatMap(offsetsOf);
    const backoff = new Backoff(backoffs.external);
    while (pending.length > 0 && source.isActive()) {
      try {
        const written = await this.#writeBatch(source, pending.slice(0, maxRecords));
        pending = pending.slice(written);
        backoff.reset();
      } catch (thrown) {
        const error = asKafkaError(thrown);
        const details = { group: groupId, partition, records: pending.length, error: error.message };
        // Also retry if the source records are corrupt, because the next leader of their partition may have an intact copy.
        if (!isRetriableFailure(thrown) && error.errorName !== 'CORRUPT_MESSAGE') {
          logger.error(details, 'could not write records of a share group to its dead-letter topic, archiving them');
          return;
        }
        if (backoff.failures === 0) logger.warn(details, 'could not write records of a share group to its dead-letter topic; will retry');
        await sleep(clock, backoff.nextDelayMs());
      }
    }
  }

  /** @returns the number of records that were written @throws KafkaError, NetworkError */
  async #writeBatch(source: DeadLetterSource, letters: readonly DeadLetter[]): Promise<number> {
    const { clock, configs, image, client, logger } = this.#options;
    const { groupId, topicId, partition } = source.key;
    const topic = await this.#findTopic(groupId);
    const maxBytes = configs.topic(image(), topic.name, 'max.message.bytes');
    const origin = { groupId, topic: image().topics.byId(topicId)?.name ?? topicId, partition };
    const mayCopy = this.#mayCopy(groupId, origin.topic, topic.name);
    const contents = mayCopy
      ? await readContents(source, letters, Math.min(maxBytes, maxContentBytes), this.#options)
      : { byOffset: new Map(), count: letters.length };
    const toRecords = (count: number) =>
      letters.slice(0, count).map((letter) => toRecord(letter, origin, contents.byOffset.get(letter.offset)));
    const fits = (count: number) => buildRecordBatch({ records: toRecords(count), timestamp: clock.now() }).length <= maxBytes;
    let { count } = contents;
    while (count > 0 && !fits(count)) count >>= 1;
    const records = count > 0 ? toRecords(count) : [toRecord(letters[0]!, origin, undefined)];
    // Write without a producer id, although a retry can then duplicate a dead letter. Duplicates are possible anyway, because the next
    // leader of the source partition could write the dead letter again.
    const retryTimeouts = { leaderMs: leaderTimeoutMs, outcomeMs: requestTimeoutMs };
    const writer = createWriter(client(), topic, partition % topic.partitions.length, { retryTimeouts, newIdentity: 'never' });
    for (;;) {
      try {
        await writer.write(records);
        return records.length;
      } catch (error) {
        // Drop the values that failed schema validation, which is common for dead letters. A dead letter without a value is valid, so the
        // batch can then be written.
        const errors = error instanceof InvalidRecordsError ? error.recordErrors : [];
        const invalid = errors.filter(({ batchIndex }) => records[batchIndex]?.value);
        if (invalid.length === 0) throw error;
        for (const { batchIndex } of invalid) records[batchIndex] = { ...records[batchIndex]!, value: null };
        logger.warn(
          { group: groupId, deadLetterTopic: topic.name, records: invalid.length, reason: invalid[0]!.message },
          'writing dead letters without values, because the dead-letter topic rejects them',
        );
      }
    }
  }

  /** Whether dead letters get the keys and values of their records. */
  #mayCopy(groupId: string, source: string, target: string): boolean {
    const { configs, image, authorizer, logger } = this.#options;
    if (!configs.group(image(), groupId, 'errors.deadletterqueue.copy.record.enable')) return false;
    const principal = findIndirectReader(authorizer, image().acls, { groupId, source, target });
    if (principal === undefined) return true;
    logger.warn(
      { group: groupId, topic: source, deadLetterTopic: target, principal },
      'writing dead letters without keys and values, because a user may configure the group and read them, but may not read their topic',
    );
    return false;
  }

  /** Finds the dead-letter topic of a group, and creates it if that is allowed. @throws KafkaError INVALID_CONFIG */
  async #findTopic(groupId: string): Promise<TopicImage> {
    const { configs, image, client } = this.#options;
    const name = configs.group(image(), groupId, 'errors.deadletterqueue.topic.name');
    const refuse = (problem: string) =>
      new KafkaError('INVALID_CONFIG', `errors.deadletterqueue.topic.name=${name} of group ${groupId}: ${problem}`);
    if (name === '') throw refuse('the group has no dead-letter topic');
    const prefix = configs.broker(image(), 'errors.deadletterqueue.topic.name.prefix');
    if (!name.startsWith(prefix)) throw refuse(`the name must start with ${prefix} (errors.deadletterqueue.topic.name.prefix)`);
    if (isInternalTopic(name)) throw refuse('this is an internal topic');
    const topic = image().topics.byName(name);
    if (topic !== undefined) {
      if (!configs.topic(image(), name, 'errors.deadletterqueue.group.enable'))
        throw refuse('the topic does not accept dead letters; set errors.deadletterqueue.group.enable=true for it');
      return topic;
    }
    if (!configs.broker(image(), 'errors.deadletterqueue.auto.create.topics.enable'))
      throw refuse('the topic does not exist; create it, or set errors.deadletterqueue.auto.create.topics.enable=true');
    const settings = [
      { name: 'errors.deadletterqueue.group.enable', value: 'true' },
      { name: 'message.timestamp.type', value: 'CreateTime' },
    ];
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments: [], configs: settings }];
    const response = await client().send(
      'controller',
      createTopics,
      { topics, timeoutMs: requestTimeoutMs },
      { timeoutMs: requestTimeoutMs },
    );
    const { errorCode = 'UNKNOWN_SERVER_ERROR', errorMessage } = response.topics[0] ?? {};
    if (errorCode !== 'NONE' && errorCode !== 'TOPIC_ALREADY_EXISTS') throw new KafkaError(errorCode, errorMessage ?? undefined);
    const created = image().topics.byName(name);
    if (created === undefined) throw new KafkaError('LEADER_NOT_AVAILABLE', `topic ${name} is being created`);
    return created;
  }
}

type RecordContents = Pick<LogRecord, 'key' | 'value' | 'headers'>;

const originPrefix = '__dlq.errors.';

/** The original keys and values of records, by offset. Records that are missing here are too large, or were deleted from the log. */
interface Contents {
  readonly byOffset: ReadonlyMap<bigint, RecordContents>;
  /** How many of the records were looked up, starting with the first. The remaining records go into a later batch. */
  readonly count: number;
}

/** @param maxBytes limit for the result, and for the content of a compressed batch */
async function readContents(
  source: DeadLetterSource,
  letters: readonly DeadLetter[],
  maxBytes: number,
  { clock, decompression }: DeadLetterTopicsOptions,
): Promise<Contents> {
  const byOffset = new Map<bigint, RecordContents>();
  let count = 0;
  for (let bytes = 0; count < letters.length && bytes < maxBytes;) {
    const first = count;
    for (const batch of batchesIn(await readOrEmpty(source, letters[first]!.offset))) {
      while (count < letters.length && letters[count]!.offset < batch.baseOffset) count++;
      const wanted = new Set<bigint>();
      for (; count < letters.length && letters[count]!.offset <= batch.lastOffset; count++) wanted.add(letters[count]!.offset);
      if (wanted.size === 0) continue;
      const decoding = withMemory(decompression, (memory) => decodeWanted(batch, wanted, maxBytes, memory));
      for (const { offset, key, value, headers } of await clock.scheduler.run(decoding)) {
        bytes += (key?.length ?? 0) + (value?.length ?? 0);
        for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0);
        byOffset.set(offset, { key, value, headers });
      }
      if (bytes >= maxBytes) break;
    }
    if (count === first) count++;
  }
  return { byOffset, count };
}

async function readOrEmpty(source: DeadLetterSource, offset: bigint): Promise<Buffer> {
  try {
    return await source.read(offset);
  } catch (error) {
    if (asKafkaError(error).errorName === 'OFFSET_OUT_OF_RANGE') return Buffer.alloc(0);
    throw error;
  }
}

/** Decodes the wanted records of a batch. Yields no records if the batch is larger than `maxBytes` after decompression. */
function* decodeWanted(batch: RecordBatch, wanted: ReadonlySet<bigint>, maxBytes: number, memory: MemoryLease): Steps<LogRecord[]> {
  const reader = batch.read(memory, maxBytes);
  const records: LogRecord[] = [];
  try {
    while (yield* reader.next()) {
      if (!wanted.has(reader.offset)) continue;
      memory.add(reader.size);
      records.push(yield* reader.decode());
    }
    return records;
  } catch (error) {
    if (isTooLargeError(error)) return [];
    throw error;
  }
}

function toRecord(
  { offset, deliveryCount, isRejected }: DeadLetter,
  { groupId, topic, partition }: { readonly groupId: string; readonly topic: string; readonly partition: number },
  contents: RecordContents | undefined,
): RecordInput {
  const headers = {
    topic,
    partition,
    offset,
    group: groupId,
    'delivery.count': deliveryCount,
    message: isRejected ? 'Offset rejected by client.' : 'Offset delivery count exceeded the threshold.',
  };
  return {
    key: contents?.key ?? null,
    value: contents?.value ?? null,
    headers: [
      // Drop the origin headers of the source record, so that a producer cannot forge the origin. The origin matters, because resending a
      // dead letter writes to the topic named in these headers.
      ...(contents?.headers ?? []).filter(({ key }) => !key.startsWith(originPrefix)),
      ...Object.entries(headers).map(([name, value]) => ({ key: originPrefix + name, value: String(value) })),
    ],
  };
}

function offsetsOf({ firstOffset, lastOffset, deliveryCount, isRejected }: DeadLetters): DeadLetter[] {
  return Array.from({ length: Number(lastOffset - firstOffset) + 1 }, (_, index) => ({
    offset: firstOffset + BigInt(index),
    deliveryCount,
    isRejected,
  }));
}
