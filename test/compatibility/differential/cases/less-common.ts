import { zeroUuid } from '#protocol';
import { addOffsetsToTxn } from '#protocol/apis/add-offsets-to-txn.ts';
import { alterConfigs } from '#protocol/apis/alter-configs.ts';
import { alterPartitionReassignments } from '#protocol/apis/alter-partition-reassignments.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { describeConfigs } from '#protocol/apis/describe-configs.ts';
import { describeProducers } from '#protocol/apis/describe-producers.ts';
import { describeTopicPartitions } from '#protocol/apis/describe-topic-partitions.ts';
import { describeTransactions } from '#protocol/apis/describe-transactions.ts';
import { electLeaders } from '#protocol/apis/elect-leaders.ts';
import { endTxn } from '#protocol/apis/end-txn.ts';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { listPartitionReassignments } from '#protocol/apis/list-partition-reassignments.ts';
import { listTransactions } from '#protocol/apis/list-transactions.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { txnOffsetCommit } from '#protocol/apis/txn-offset-commit.ts';
import { writeTxnMarkers } from '#protocol/apis/write-txn-markers.ts';
import { type ComparisonCase, poll, send } from '../case.ts';
import type { Side } from '../side.ts';

const topic = 'moved';
const producer = (side: Side) => ({
  transactionalId: 'committer',
  producerId: BigInt(side.id('committer')),
  producerEpoch: Number(side.id('committer.epoch')),
});
const keep = ({ producerId, producerEpoch }: { producerId: bigint; producerEpoch: number }, side: Side) => {
  if (producerId < 0n) return;
  side.ids.set('committer', String(producerId));
  side.ids.set('committer.epoch', String(producerEpoch));
};
const commit = (name: string, request: object = {}, partition: object = {}, version = 5) =>
  send(`commit offsets in a transaction ${name}`, txnOffsetCommit, version, (side) => ({
    ...producer(side),
    groupId: 'copiers',
    topics: [
      { name: topic, topicId: zeroUuid, partitions: [{ partitionIndex: 0, committedOffset: 5n, committedMetadata: '', ...partition }] },
    ],
    ...request,
  }));
const offsets = (name: string, requireStable = true) =>
  send(`fetch the offsets ${name}`, offsetFetch, 8, {
    groups: [{ groupId: 'copiers', topics: [{ name: topic, partitionIndexes: [0, 1] }] }],
    requireStable,
  });
/** Ends the transaction, and waits until its markers are written. */
const end = (name: string, committed: boolean) => [
  send(name, endTxn, 5, (side) => ({ ...producer(side), committed }), keep),
  poll(`${name} and wait`, describeTransactions, 0, { transactionalIds: ['committer'] }, ({ transactionStates: [state] }) =>
    /^Complete/.test(state?.transactionState ?? ''),
  ),
];
const reassign = (name: string, partitionIndex: number, replicas: number[] | null, request: object = {}) =>
  send(`reassign ${name}`, alterPartitionReassignments, 1, {
    topics: [{ name: topic, partitions: [{ partitionIndex, replicas }] }],
    ...request,
  });
const elect = (name: string, request: object) =>
  send(`elect ${name}`, electLeaders, 2, { electionType: 0, topicPartitions: [{ topic, partitions: [0] }], ...request });
const alter = (name: string, configs: { name: string; value: string | null }[], request: object = {}, resource: object = {}) =>
  send(`replace configs ${name}`, alterConfigs, 2, {
    resources: [{ resourceType: 2, resourceName: topic, configs, ...resource }],
    validateOnly: false,
    ...request,
  });
const dynamic = (name: string) =>
  send(`describe configs ${name}`, describeConfigs, 4, {
    resources: [{ resourceType: 2, resourceName: topic, configurationKeys: ['retention.ms', 'cleanup.policy'] }],
  });
const marker = (name: string, request: object) =>
  send(`write markers ${name}`, writeTxnMarkers, 1, (side) => ({
    markers: [
      { ...producer(side), transactionResult: false, topics: [{ name: topic, partitionIndexes: [0] }], coordinatorEpoch: 0, ...request },
    ],
  }));

export const lessCommonCases: readonly ComparisonCase[] = [
  poll('find the group coordinator', findCoordinator, 4, { keyType: 0, coordinatorKeys: ['copiers'] }, ({ coordinators }) =>
    coordinators.every(({ errorCode }) => errorCode === 'NONE'),
  ),
  send('create a topic', createTopics, 7, {
    topics: [{ name: topic, numPartitions: 3, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 10_000,
  }),
  send('get a producer id', initProducerId, 5, { transactionalId: 'committer', transactionTimeoutMs: 60_000 }, keep),
  commit('without adding the group', {}, {}, 4),
  commit('that starts with it'),
  offsets('while the transaction is open'),
  offsets('before the transaction', false),
  commit('of an unknown partition', {}, { partitionIndex: 77 }),
  commit('of an unknown topic', {
    topics: [{ name: 'missing', partitions: [{ partitionIndex: 0, committedOffset: 5n, committedMetadata: '' }] }],
  }),
  commit('with long metadata', {}, { committedMetadata: 'x'.repeat(5000) }),
  commit('with a negative offset', {}, { partitionIndex: 1, committedOffset: -1n }),
  commit('as an unknown member', { memberId: 'somebody', generationIdOrMemberEpoch: 3 }),
  commit('with a generation only', { generationIdOrMemberEpoch: 3 }),
  commit('as an unknown instance', { groupInstanceId: 'somebody' }),
  commit('in an old epoch', { producerEpoch: -1 }),
  commit('in a newer epoch', { producerEpoch: 99 }),
  commit('without a group', { groupId: '' }),
  commit('with an unknown transactional id', { transactionalId: 'nobody' }),
  commit('without a transactional id', { transactionalId: '' }),
  ...end('commit the offsets', true),
  offsets('after the transaction'),
  send('add offsets without a group', addOffsetsToTxn, 3, (side) => ({ ...producer(side), groupId: '' })),
  send('add offsets of an unknown transactional id', addOffsetsToTxn, 3, (side) => ({
    ...producer(side),
    transactionalId: 'nobody',
    groupId: 'copiers',
  })),
  send('add offsets', addOffsetsToTxn, 3, (side) => ({ ...producer(side), groupId: 'copiers' })),
  commit('after adding the group', {}, { committedOffset: 9n }, 4),
  ...end('abort the offsets', false),
  offsets('after an abort'),

  send('list transactions', listTransactions, 2, { stateFilters: [], producerIdFilters: [] }),
  send('list transactions in an unknown state', listTransactions, 2, { stateFilters: ['Bogus', 'Ongoing'], producerIdFilters: [] }),
  send('list transactions by pattern', listTransactions, 2, { stateFilters: [], producerIdFilters: [], transactionalIdPattern: 'comm.*' }),
  send('list transactions by an invalid pattern', listTransactions, 2, {
    stateFilters: [],
    producerIdFilters: [],
    transactionalIdPattern: '(',
  }),
  send('list transactions by an empty pattern', listTransactions, 2, {
    stateFilters: [],
    producerIdFilters: [],
    transactionalIdPattern: '',
  }),
  send('list transactions with a duration', listTransactions, 2, { stateFilters: [], producerIdFilters: [], durationFilter: 0n }),
  send('describe producers', describeProducers, 0, {
    topics: [
      { name: topic, partitionIndexes: [0, 77] },
      { name: 'missing', partitionIndexes: [0] },
    ],
  }),
  marker('without a transaction', {}),
  marker('to unknown partitions', {
    topics: [
      { name: topic, partitionIndexes: [77] },
      { name: 'missing', partitionIndexes: [0] },
    ],
  }),

  reassign('to the same replicas', 0, [1]),
  reassign('to an unknown broker', 0, [9]),
  reassign('to more replicas', 0, [1, 9], { allowReplicationFactorChange: false }),
  reassign('to no replicas', 0, []),
  reassign('to a repeated replica', 0, [1, 1]),
  reassign('to a negative replica', 0, [-1]),
  reassign('an unknown partition', 77, [1]),
  reassign('nothing to cancel', 0, null),
  send('list reassignments', listPartitionReassignments, 0, {}),
  send('list reassignments of unknown topics', listPartitionReassignments, 0, {
    topics: [
      { name: 'missing', partitionIndexes: [0] },
      { name: topic, partitionIndexes: [77, 0] },
    ],
  }),
  elect('the preferred leader', {}),
  elect('an unclean leader', { electionType: 1 }),
  elect('a leader of an unknown type', { electionType: 7 }),
  elect('leaders of unknown partitions', {
    topicPartitions: [
      { topic: 'missing', partitions: [0] },
      { topic, partitions: [77] },
    ],
  }),

  alter('of a topic', [
    { name: 'retention.ms', value: '1000000' },
    { name: 'cleanup.policy', value: 'compact' },
  ]),
  dynamic('after replacing them'),
  alter('with fewer', [{ name: 'retention.ms', value: '2000000' }]),
  dynamic('after replacing them with fewer'),
  alter('with null', [{ name: 'retention.ms', value: null }]),
  alter('with an invalid value', [{ name: 'retention.ms', value: 'x' }]),
  alter('with an unknown name', [{ name: 'nope', value: 'x' }]),
  alter('with a repeated name', [
    { name: 'retention.ms', value: '1' },
    { name: 'retention.ms', value: '2' },
  ]),
  alter('in a dry run', [], { validateOnly: true }),
  dynamic('after a dry run'),
  alter('of an unknown topic', [], {}, { resourceName: 'missing' }),
  alter('of an unknown type', [], {}, { resourceType: 77 }),
  alter('of no topic', [], {}, { resourceName: '' }),
  alter('with nothing', []),
  dynamic('after removing them'),

  send('describe partitions from a cursor', describeTopicPartitions, 0, {
    topics: [{ name: topic }],
    responsePartitionLimit: 1,
    cursor: { topicName: topic, partitionIndex: 1 },
  }),
  send('describe partitions with limit 0', describeTopicPartitions, 0, { topics: [{ name: topic }], responsePartitionLimit: 0 }),
];
