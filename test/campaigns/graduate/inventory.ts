import { createHash } from 'node:crypto';
import { describeSettings, findAcls, findQuotas, findUsers, quotasToJson, toAclFilters } from '#admin';
import {
  type Cluster,
  committedOffsets,
  findOffsetsOrThrow,
  type KnownTopic,
  latestTimestamp,
  listGroupStates,
  readMetadata,
  readPartition,
  storedBatchesOf,
} from '#client';
import { KafkaError, type RecordBatch } from '#protocol';
import { describeProducers } from '#protocol/apis/describe-producers.ts';
import { describeTransactions } from '#protocol/apis/describe-transactions.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { listTransactions } from '#protocol/apis/list-transactions.ts';

/** Everything that a cluster stores, as text by name. */
export type Inventory = ReadonlyMap<string, string>;

/**
 * Reads all records, settings, offsets, users and producers of a cluster with the Kafka protocol, so that two programs can be compared.
 * @param isIncluded selects topics, groups and transactional ids by name, to leave out those that clients are using
 */
export async function takeInventory(cluster: Cluster, isIncluded: (name: string) => boolean, { hasUsers = true } = {}): Promise<Inventory> {
  const inventory = new Map<string, string>();
  const note = (name: string, value: unknown) =>
    inventory.set(
      name,
      JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? String(part) : part)),
    );
  const { topics, brokers } = await readMetadata(cluster, null);
  for (const topic of [...topics.values()].filter(({ name }) => isIncluded(name))) {
    note(`topic ${topic.name}`, { id: topic.id, replicas: topic.partitions.map(({ replicas }) => replicas) });
    const settings = await ownSettings(cluster, 'topic', topic.name);
    note(`settings of topic ${topic.name}`, settings);
    for (const { partition, leader } of topic.partitions) {
      if (settings['cleanup.policy'] === 'compact') {
        note(`latest values of ${topic.name}-${partition}`, await latestValuesOf(cluster, topic, partition, leader));
        continue;
      }
      note(`records of ${topic.name}-${partition}`, await checksumOf(cluster, topic, partition, leader));
      note(`producers of ${topic.name}-${partition}`, await producersOf(cluster, topic.name, partition, leader));
    }
  }
  for (const { groupId, type } of (await listGroupStates(cluster)).filter((group) => isIncluded(group.groupId)))
    note(`offsets of ${type} group ${groupId}`, await committedOffsets(cluster, groupId));
  for (const user of hasUsers ? await findUsers(cluster, []) : [])
    note(
      `user ${user.name}`,
      user.credentials.toSorted((a, b) => a.code - b.code),
    );
  for (const quotas of await findQuotas(cluster, [], { isExact: false })) {
    const { clients, quotas: values } = quotasToJson(quotas);
    note(`quotas of ${JSON.stringify(clients)}`, Object.entries(values).sort());
  }
  note('settings of all brokers', await ownSettings(cluster, 'broker', ''));
  const acls = await findAcls(cluster, toAclFilters({}, { withPatterns: false })).catch((error: { errorName?: string }) => {
    // Without an authorizer, there are no ACLs.
    if (error.errorName !== 'SECURITY_DISABLED') throw error;
    return [];
  });
  for (const acl of acls) note(`ACL ${Object.values(acl).join(' ')}`, true);
  // A coordinator that has not started yet would look like a loss of its transactions.
  const logs = topics.get('__transaction_state')?.partitions.map(({ partition }) => ({ topic: '__transaction_state', partition })) ?? [];
  if (topics.get('__transaction_state')?.partitions.some(({ leader }) => !brokers.has(leader)))
    throw new KafkaError('COORDINATOR_NOT_AVAILABLE', 'a partition of __transaction_state has no leader');
  await findOffsetsOrThrow(cluster, logs, latestTimestamp);
  for (const broker of brokers.keys())
    for (const { transactionalId } of await transactionsOf(cluster, broker)) {
      if (!isIncluded(transactionalId)) continue;
      const { transactionStates } = await cluster.send(broker, describeTransactions, { transactionalIds: [transactionalId] });
      const { errorCode, transactionState, transactionTimeoutMs, producerId, producerEpoch, topics: written } = transactionStates[0]!;
      if (errorCode !== 'NONE') throw new KafkaError(errorCode, `cannot describe transaction ${transactionalId}`);
      note(`transaction ${transactionalId}`, { transactionState, transactionTimeoutMs, producerId, producerEpoch, written });
    }
  return inventory;
}

/** Returns one line for each entry that is missing, new or different. */
export function compareInventories(before: Inventory, after: Inventory): string[] {
  const names = new Set([...before.keys(), ...after.keys()]);
  return [...names].flatMap((name) => {
    const [old, now] = [before.get(name), after.get(name)];
    if (old === now) return [];
    return [old === undefined ? `${name} is new: ${now}` : now === undefined ? `${name} is lost` : `${name} was ${old} and is ${now}`];
  });
}

async function ownSettings(cluster: Cluster, kind: 'topic' | 'broker', name: string): Promise<Record<string, string | null>> {
  const source = kind === 'topic' ? 'topic' : 'all brokers';
  const settings = (await describeSettings(cluster, { kind, name })).filter((setting) => setting.source === source);
  // Apache Kafka keeps our own settings, but hides the values of those that it does not know.
  const hidden = /^cluster\.(init\.|super\.users$)/;
  return Object.fromEntries(settings.map((setting) => [setting.name, hidden.test(setting.name) ? null : setting.value]));
}

/** The bytes of all batches as they are on the disk, including control batches, with the offsets that clients see. */
async function checksumOf(cluster: Cluster, topic: KnownTopic, partition: number, leader: number) {
  const [start, end] = await offsetsOf(cluster, topic, partition, leader);
  const [, stable] = await offsetsOf(cluster, topic, partition, leader, 1);
  const hash = createHash('sha256');
  let records = 0;
  for await (const batch of batchesOf(cluster, topic, partition, leader)) {
    hash.update(`${batch.baseOffset} ${batch.partitionLeaderEpoch} ${batch.crc} ${batch.sizeInBytes}\n`);
    records += batch.recordCount;
  }
  return { start, end, stable, records, checksum: hash.digest('hex') };
}

/** Compaction may remove records at any time, but not the latest value of a key. */
async function latestValuesOf(cluster: Cluster, topic: KnownTopic, partition: number, leader: number) {
  const values = new Map<string, string>();
  for await (const batch of batchesOf(cluster, topic, partition, leader))
    for (const { key, value } of batch.records()) {
      if (value === null) values.delete(String(key));
      else values.set(String(key), String(value));
    }
  return [...values].sort();
}

/** Reads all batches of a partition, also those of open transactions. */
export async function* batchesOf(
  cluster: Cluster,
  topic: KnownTopic,
  partition: number,
  leader: number,
): AsyncGenerator<RecordBatch, void> {
  const [start, end] = await offsetsOf(cluster, topic, partition, leader);
  for (let offset = start; offset < end;) {
    const position = { topic: topic.name, topicId: topic.id, partition, offset, leaderEpoch: -1 };
    const outcome = await readPartition(cluster, position, { isolation: 'read_uncommitted', maxBytes: 2 ** 22 });
    if (outcome.type === 'gap') throw new KafkaError('OFFSET_OUT_OF_RANGE', `cannot fetch ${topic.name}-${partition}`);
    for (const batch of storedBatchesOf(outcome.fetched)) {
      yield batch;
      offset = batch.lastOffset + 1n;
    }
  }
}

/** The first offset and the end of a partition. */
async function offsetsOf(
  cluster: Cluster,
  { name }: KnownTopic,
  partition: number,
  leader: number,
  isolationLevel = 0,
): Promise<[bigint, bigint]> {
  const find = async (timestamp: bigint) => {
    const partitions = [{ partitionIndex: partition, timestamp }];
    const { topics } = await cluster.send(leader, listOffsets, { replicaId: -1, isolationLevel, topics: [{ name, partitions }] });
    const { errorCode, offset } = topics[0]!.partitions[0]!;
    if (errorCode !== 'NONE') throw new KafkaError(errorCode, `no offsets of ${name}-${partition}`);
    return offset;
  };
  return [await find(-2n), await find(-1n)];
}

async function producersOf(cluster: Cluster, topic: string, partition: number, leader: number) {
  const { topics } = await cluster.send(leader, describeProducers, { topics: [{ name: topic, partitionIndexes: [partition] }] });
  const { errorCode, activeProducers } = topics[0]!.partitions[0]!;
  if (errorCode !== 'NONE') throw new KafkaError(errorCode, `no producers of ${topic}-${partition}`);
  const producers = activeProducers.map(({ producerId, producerEpoch, lastSequence, currentTxnStartOffset }) => [
    producerId,
    producerEpoch,
    lastSequence,
    currentTxnStartOffset,
  ]);
  return producers.sort(([a], [b]) => Number(a) - Number(b));
}

async function transactionsOf(cluster: Cluster, broker: number) {
  const { errorCode, transactionStates } = await cluster.send(broker, listTransactions, { stateFilters: [], producerIdFilters: [] });
  if (errorCode !== 'NONE') throw new KafkaError(errorCode, `cannot list the transactions of broker ${broker}`);
  return transactionStates;
}
