import {
  alterSettings,
  type Cluster,
  ClusterWithTimeouts,
  createTopic,
  createWriter,
  decodeBatches,
  findOffsetsOrThrow,
  isRetriableFailure,
  latestTimestamp,
  lookUpTopic,
  readPartition,
  TopicDeletedError,
  UnknownOutcomeError,
} from '#client';
import { type EffectiveConfigs, isManagedByRegistry, type MetadataImage, managedByRegistry } from '#metadata';
import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import type { EncodedRecord, SchemaLog, SchemaLogReader, SchemasTopic } from '#schemas';
import { RegistryError } from '#schemas/model/errors.ts';
import { schemasTopic } from '#schemas/model/subjects.ts';

/** Header that marks the records written by the built-in registry. Other registries ignore headers. */
const writeIdHeader = 'kafka-lite-cluster.write';
/** Timeout of a request for `_schemas`. The Kafka client does not retry a request, because the registry retries the whole operation. */
const requestTimeoutMs = 5_000;
const readBytes = 1024 * 1024;
const place = { topic: schemasTopic, partition: 0 };

/** Disable unclean elections, because they would lose schemas and reuse their ids. */
const managedConfigs = { 'cleanup.policy': 'compact', 'unclean.leader.election.enable': 'false', [managedByRegistry]: 'true' };
/** A schema of the maximum length needs more than 1 MiB, because its quotes are escaped. */
const maxMessageBytes = 4 * 1024 * 1024;

export interface SchemasTopicOptions {
  /** Sends requests with the rights of this broker. */
  readonly cluster: Cluster;
  readonly configs: EffectiveConfigs;
  readonly image: () => MetadataImage;
  readonly hasBrokerSession: () => boolean;
}

/** Reads and writes `_schemas` for the registry. It uses Kafka requests, like any other client. */
export class SchemasTopicLog implements SchemaLog {
  readonly #options: SchemasTopicOptions;
  readonly #cluster: Cluster;

  constructor(options: SchemasTopicOptions) {
    this.#options = options;
    this.#cluster = new ClusterWithTimeouts(options.cluster, 0, requestTimeoutMs);
  }

  topic(): SchemasTopic | undefined {
    const image = this.#options.image();
    const topic = image.topics.byName(schemasTopic);
    if (topic === undefined) return undefined;
    const isManaged = isManagedByRegistry(image.configs.of('topic', schemasTopic));
    return {
      id: topic.id,
      isManaged,
      tombstoneRetentionMs: Number(this.#options.configs.logConfig(image, schemasTopic).deleteRetentionMs),
    };
  }

  hasSession(): boolean {
    return this.#options.hasBrokerSession();
  }

  create(): Promise<void> {
    const { configs, image } = this.#options;
    const replicationFactor = configs.broker(image(), 'offsets.topic.replication.factor');
    const settings = { ...managedConfigs, 'max.message.bytes': String(maxMessageBytes) };
    return asRegistryErrors(async () => {
      await createTopic(this.#cluster, { name: schemasTopic, partitions: 1, replicationFactor, settings }).catch((error: unknown) => {
        if (!(error instanceof KafkaError && error.errorName === 'TOPIC_ALREADY_EXISTS')) throw error;
      });
      await lookUpTopic(this.#cluster, schemasTopic);
    });
  }

  manage(): Promise<void> {
    const partitions = this.#options.image().topics.byName(schemasTopic)?.partitions.length ?? 1;
    if (partitions > 1)
      throw new RegistryError('OPERATION_NOT_PERMITTED', `The topic ${schemasTopic} has ${partitions} partitions, but a registry has one.`);
    return asRegistryErrors(() => alterSettings(this.#cluster, { kind: 'topic', name: schemasTopic }, managedConfigs));
  }

  findEndOffset(): Promise<bigint> {
    return asRegistryErrors(async () => (await findOffsetsOrThrow(this.#cluster, [place], latestTimestamp, 'read_committed'))[0]!.offset);
  }

  open(topicId: string): SchemaLogReader {
    const position = { ...place, topicId, offset: 0n, leaderEpoch: -1 };
    const read: SchemaLogReader['read'] = async () => {
      const wasAtStart = position.offset === 0n;
      const outcome = await readPartition(this.#cluster, position, { maxBytes: readBytes, channel: schemasTopic });
      if (outcome.type === 'gap') return wasAtStart ? [{ records: [], nextOffset: position.offset }] : undefined;
      const batches = await decodeBatches(this.#cluster, outcome.fetched, position.offset);
      if (batches.some(({ isTooLarge }) => isTooLarge))
        throw new RegistryError('STORE_ERROR', `The topic ${schemasTopic} has a batch that is too large for this broker.`);
      const last = batches.at(-1);
      if (last !== undefined) Object.assign(position, { offset: last.nextOffset, leaderEpoch: last.leaderEpoch });
      return batches.map(({ records, nextOffset }) => ({
        nextOffset,
        records: records.map((record) => ({
          ...record,
          writeId: record.headers.find(({ key }) => key === writeIdHeader)?.value?.toString(),
        })),
      }));
    };
    return { read: () => asRegistryErrors(read) };
  }

  append(topicId: string, offset: bigint, records: readonly EncodedRecord[], writeId: string): Promise<void> {
    // No producer id is needed, because each append is conditional on the end offset.
    const writer = createWriter(this.#cluster, { name: schemasTopic, id: topicId }, 0, {
      channel: `${schemasTopic}-append`,
      retryTimeouts: { leaderMs: 0, outcomeMs: requestTimeoutMs },
      newIdentity: 'never',
    });
    const headers = [{ key: writeIdHeader, value: writeId }];
    return asRegistryErrors(async () => {
      await writer.write(
        records.map((record) => ({ ...record, headers })),
        undefined,
        offset,
      );
    });
  }
}

async function asRegistryErrors<Result>(work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof KafkaError || error instanceof NetworkError)) throw error;
    const name = error instanceof KafkaError ? error.errorName : undefined;
    if (name === 'MESSAGE_TOO_LARGE' || name === 'RECORD_LIST_TOO_LARGE')
      throw new RegistryError('SCHEMA_TOO_LARGE', `The change is too large for the topic ${schemasTopic}: ${error.message}`);
    const isTemporary =
      name === 'OFFSET_OUT_OF_RANGE' ||
      error instanceof TopicDeletedError ||
      error instanceof UnknownOutcomeError ||
      isRetriableFailure(error);
    const message = `The schema registry cannot use its topic ${schemasTopic}: ${(error as Error).message}`;
    throw new RegistryError(isTemporary ? 'UNKNOWN_LEADER' : 'STORE_ERROR', message, { cause: error });
  }
}
