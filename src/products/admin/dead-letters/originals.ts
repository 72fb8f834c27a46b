import {
  type Cluster,
  decodeBatches,
  isRetriableFailure,
  type KnownTopic,
  partitionForRecordKey,
  type ReadBatch,
  readMetadata,
  readPartition,
  shareGroupOffsets,
  withRetry,
} from '#client';
import { KafkaError, type LogRecord, type RecordInput } from '#protocol';
import { keptPartition, originOfDeadLetter } from '#text';
import { BoundedMap } from '#util';
import { describeSettings } from '../describe-settings.ts';
import { isSystemTopic } from '../list-topics.ts';
import type { Span } from './offset-set.ts';

const readBytes = 256 * 1024;
/** How far a producer's clock may be ahead of the clock of the broker that wrote the dead letter. */
const maxClockSkewMs = 60_000n;
const maxGroupLength = 1_000;
const maxOffset = 2n ** 63n - 1n;

/** Why a dead letter cannot be resent. */
export interface Refusal {
  readonly reason: string;
  /** The topic named in the dead letter's headers. Set only if the resend needs the user to allow this topic. */
  readonly unconfirmedTopic?: string;
}

/** The record from which a dead letter was made, and where it belongs. */
export interface Original {
  readonly topic: KnownTopic;
  readonly partition: number;
  readonly record: RecordInput;
}

/**
 * Reads the first committed batches of an offset range. Offsets that were deleted are returned as an empty batch.
 * @returns no batches if the range starts at the end of the log
 * @throws KafkaError, NetworkError
 */
export function readSpan(cluster: Cluster, topic: KnownTopic, partition: number, { from, until }: Span) {
  return withRetry(cluster, 'read', async (): Promise<Pick<ReadBatch, 'records' | 'nextOffset' | 'isTooLarge'>[]> => {
    const position = { topic: topic.name, topicId: topic.id, partition, offset: from, leaderEpoch: -1 };
    const outcome = await readPartition(cluster, position, { maxBytes: readBytes });
    if (outcome.type === 'batches') return decodeBatches(cluster, outcome.fetched, from, { end: until, maxBytes: readBytes });
    const { reason, to } = outcome.gap;
    return reason === 'deleted' ? [{ records: [], nextOffset: to < until ? to : until }] : [];
  });
}

/**
 * Returns a function that chooses the partition for a copy of a record; see {@link keptPartition}. The function reads the original record
 * from its source partition. The copy alone is not reliable: its key may have been edited, or it may come from another cluster. If
 * compaction has removed the original, a later record with the same key is used instead.
 */
export function createPartitionFinder(cluster: Cluster, topic: KnownTopic) {
  const lastReads = new BoundedMap<number, Span & { readonly byKey: ReadonlyMap<string | undefined, LogRecord> }>(100);
  return async (partition: number, from: bigint, key: Buffer | null): Promise<number | undefined> => {
    let read = lastReads.get(partition);
    if (partition < topic.partitions.length && (read === undefined || from < read.from || from >= read.until)) {
      const batches = await readSpan(cluster, topic, partition, { from, until: maxOffset }).catch(withoutEvidence);
      const byKey = new Map(batches.flatMap(({ records }) => records.map((each) => [each.key?.toString('latin1'), each] as const)));
      lastReads.set(partition, (read = { from, until: batches.at(-1)?.nextOffset ?? maxOffset, byKey }));
    }
    const original = read?.byKey.get(key?.toString('latin1'));
    return original && keptPartition({ topic: topic.name, partition, key: original.key }, { topic: topic.name, key });
  };
}

/** Restores the original records of dead letters. */
export class Originals {
  readonly #cluster: Cluster;
  /** For each topic name: the topic, or the reason why the topic cannot be used. */
  readonly #topics = new BoundedMap<string, KnownTopic | string>(100);
  /** The topics that each share group reads, by group name. Contains only the groups that use this dead-letter topic. */
  readonly #topicsOfGroups = new BoundedMap<string, ReadonlySet<string>>(100);
  readonly #letterTopic: string;
  readonly #namedTopics: readonly string[];

  /** @param namedTopics the topics that the user has allowed as targets */
  constructor(cluster: Cluster, letterTopic: string, namedTopics: readonly string[]) {
    this.#cluster = cluster;
    this.#letterTopic = letterTopic;
    this.#namedTopics = namedTopics;
  }

  /**
   * Returns the original record of a dead letter, without the dead-letter headers. A share group's dead letter may lack the value, for
   * example if errors.deadletterqueue.copy.record.enable is off. The record is then read from its original topic, so that it is not resent
   * as a tombstone.
   * @returns the original record, or the reason why it cannot be resent
   * @throws KafkaError, NetworkError
   */
  async of(letter: LogRecord): Promise<Original | Refusal> {
    const origin = originOfDeadLetter(letter.headers.map(({ key, value }) => [key, value]));
    if (origin === undefined) return { reason: 'the headers name no original topic' };
    const topic = await this.#findTopic(origin.topic);
    if (typeof topic === 'string') return { reason: topic };
    // Accept the topic named in the headers only if the user has allowed it, or the share group reads it. Otherwise, a forged dead letter
    // could write to any topic with the rights of the resending user.
    const isNamed = this.#namedTopics.includes(topic.name);
    const unconfirmed = { reason: `only their headers say that they are from ${topic.name}`, unconfirmedTopic: topic.name };
    if (!isNamed && !(origin.group && (await this.#findTopicsOfGroup(origin.group)).has(topic.name))) return unconfirmed;
    const count = topic.partitions.length;
    const kept = keptPartition({ ...origin, key: letter.key }, { topic: topic.name, key: letter.key }, count);
    const partition = kept ?? (letter.key === null ? 0 : partitionForRecordKey(letter.key, count));
    if (isNamed && (letter.value !== null || origin.offset === undefined)) {
      const headers = letter.headers.filter(({ key }) => !origin.isAdded(key));
      return { topic, partition, record: { key: letter.key, value: letter.value, headers } };
    }
    if (origin.offset === undefined) return unconfirmed;
    // Check that the dead letter has the same value as the original record. A malicious worker can subscribe its group to any topic, so the
    // subscription proves nothing. With this check, only real records are resent, never forged records.
    const span = { from: origin.offset, until: origin.offset + 1n };
    const batches = kept === undefined ? [] : await readSpan(this.#cluster, topic, kept, span).catch(withoutEvidence);
    const source = batches.flatMap(({ records }) => records)[0];
    if (letter.value !== null && !source?.value?.equals(letter.value)) return unconfirmed;
    // If the record is newer than its dead letter, it is not the original: the topic has been recreated with the same name.
    if (source === undefined || (letter.value === null && source.timestamp > letter.timestamp + maxClockSkewMs))
      return { reason: `the dead letter has no value, and its record cannot be read from ${topic.name}` };
    return { topic, partition, record: { key: source.key, value: source.value, headers: source.headers } };
  }

  async #findTopicsOfGroup(group: string): Promise<ReadonlySet<string>> {
    const read = async () => {
      const settings = await describeSettings(this.#cluster, { kind: 'group', name: group });
      const isOwn = settings.some(({ name, value }) => name === 'errors.deadletterqueue.topic.name' && value === this.#letterTopic);
      return isOwn ? (await shareGroupOffsets(this.#cluster, group)).map(({ topic }) => topic) : [];
    };
    if (!this.#topicsOfGroups.has(group))
      this.#topicsOfGroups.set(group, new Set(group.length > maxGroupLength ? [] : await read().catch(withoutEvidence)));
    return this.#topicsOfGroups.get(group)!;
  }

  async #findTopic(name: string): Promise<KnownTopic | string> {
    if (!/^[\w.-]{1,249}$/.test(name)) return 'the headers name an invalid topic';
    if (isSystemTopic(name)) return `${name} is an internal topic`;
    let topic = this.#topics.get(name);
    if (topic !== undefined) return topic;
    try {
      topic = (await readMetadata(this.#cluster, [name])).topics.get(name) ?? `topic ${name} does not exist`;
    } catch (error) {
      if (!(error instanceof KafkaError && error.errorName === 'TOPIC_AUTHORIZATION_FAILED')) throw error;
      topic = `you may not access topic ${name}`;
    }
    this.#topics.set(name, topic);
    return topic;
  }
}

/** Error handler for `catch`. Returns an empty array for a permanent Kafka error, such as a denied read. Rethrows all other errors. */
function withoutEvidence(error: unknown): never[] {
  if (!(error instanceof KafkaError) || isRetriableFailure(error)) throw error;
  return [];
}
