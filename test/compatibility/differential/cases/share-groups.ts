import { deleteGroups } from '#protocol/apis/delete-groups.ts';
import { deleteShareGroupOffsets } from '#protocol/apis/delete-share-group-offsets.ts';
import { describeShareGroupOffsets } from '#protocol/apis/describe-share-group-offsets.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { shareAcknowledge } from '#protocol/apis/share-acknowledge.ts';
import { type ShareFetchRequestInput, shareFetch } from '#protocol/apis/share-fetch.ts';
import { shareGroupDescribe } from '#protocol/apis/share-group-describe.ts';
import { type ShareGroupHeartbeatRequestInput, shareGroupHeartbeat } from '#protocol/apis/share-group-heartbeat.ts';
import { type ComparisonCase, poll, send } from '../case.ts';
import { topic as transactionTopic } from './transactions.ts';

const member = { groupId: 'sharing', memberId: 'worker-1' };
const [accept, release, renew, unknown] = [1, 2, 4, 9] as const;

const heartbeat = (name: string, request: Partial<ShareGroupHeartbeatRequestInput>) =>
  send(`share group heartbeat ${name}`, shareGroupHeartbeat, 1, { ...member, memberEpoch: 2, ...request });

const join = (name: string, request: Partial<ShareGroupHeartbeatRequestInput> = {}) =>
  heartbeat(`that joins ${name}`, { memberEpoch: 0, subscribedTopicNames: ['records'], ...request });

type Acknowledgements = readonly (readonly [first: number, last: number, ...types: number[]])[];

const topicsOf = (topicId: string, acknowledgements: Acknowledgements, partitionIndex = 0) => [
  {
    topicId,
    partitions: [
      {
        partitionIndex,
        acknowledgementBatches: acknowledgements.map(([first, last, ...acknowledgeTypes]) => ({
          firstOffset: BigInt(first),
          lastOffset: BigInt(last),
          acknowledgeTypes,
        })),
      },
    ],
  },
];

const fetch = (
  name: string,
  shareSessionEpoch: number,
  request: Partial<ShareFetchRequestInput> = {},
  acknowledgements: Acknowledgements = [],
  topic = 'records',
) =>
  send(`share fetch ${name}`, shareFetch, 2, (side) => ({
    ...member,
    shareSessionEpoch,
    maxWaitMs: 300,
    minBytes: 1,
    maxBytes: 1 << 20,
    maxRecords: 2,
    batchSize: 2,
    shareAcquireMode: 1,
    forgottenTopicsData: [],
    topics: shareSessionEpoch === 0 || acknowledgements.length > 0 ? topicsOf(side.id(topic), acknowledgements) : [],
    ...request,
  }));

const acknowledge = (name: string, shareSessionEpoch: number, acknowledgements: Acknowledgements, partition = 0) =>
  send(`share acknowledge ${name}`, shareAcknowledge, 2, (side) => ({
    ...member,
    shareSessionEpoch,
    isRenewAck: acknowledgements.some(([, , type]) => type === renew),
    topics: topicsOf(side.id('records'), acknowledgements, partition),
  }));

const reader = { groupId: 'marker-readers' };

/** A group that may not renew locks reads a committed record and its transaction marker. */
const markerCases: readonly ComparisonCase[] = [
  send('configure a share group', incrementalAlterConfigs, 1, {
    resources: [
      {
        resourceType: 32,
        resourceName: reader.groupId,
        configs: [
          { name: 'share.auto.offset.reset', configOperation: 0, value: 'earliest' },
          { name: 'share.renew.acknowledge.enable', configOperation: 0, value: 'false' },
        ],
      },
    ],
    validateOnly: false,
  }),
  send(
    'keep the id of the topic with markers',
    metadata,
    12,
    { topics: [{ name: transactionTopic }], allowAutoTopicCreation: false },
    ({ topics }, side) => {
      side.ids.set(transactionTopic, topics[0]!.topicId);
    },
  ),
  poll(
    'wait for the partitions of a share group',
    shareGroupHeartbeat,
    1,
    { ...member, ...reader, memberEpoch: 0, subscribedTopicNames: [transactionTopic] },
    ({ assignment }) => assignment?.topicPartitions.length === 1,
  ),
  fetch('of a transaction marker', 0, { ...reader, maxWaitMs: 3_000 }, [], transactionTopic),
  send('share acknowledge with a forbidden renewal', shareAcknowledge, 2, (side) => ({
    ...member,
    ...reader,
    shareSessionEpoch: 1,
    isRenewAck: true,
    topics: topicsOf(side.id(transactionTopic), [[0, 0, renew]]),
  })),
  heartbeat('that leaves after the marker', { ...reader, memberEpoch: -1 }),
  send('delete the share group that read the marker', deleteGroups, 2, { groupsNames: [reader.groupId] }),
];

/** Requests of a member of a share group, in the order in which it could send them. */
export const shareGroupCases: readonly ComparisonCase[] = [
  send('keep the topic id', metadata, 12, { topics: [{ name: 'records' }], allowAutoTopicCreation: false }, ({ topics }, side) => {
    side.ids.set('records', topics[0]!.topicId);
  }),
  join('without a group', { groupId: '' }),
  join('without a member id', { memberId: '' }),
  join('without a subscription', { subscribedTopicNames: null }),
  join('with an empty rack', { rackId: '' }),
  heartbeat('of a group that does not exist', { groupId: 'missing' }),
  heartbeat('with an invalid epoch', { memberEpoch: -2 }),
  join('a new group'),
  heartbeat('of an unknown member', { memberId: 'somebody' }),
  heartbeat('with a later epoch', { memberEpoch: 99 }),
  send('describe share groups', shareGroupDescribe, 1, { groupIds: ['missing', 'readers'], includeAuthorizedOperations: true }),

  fetch('without a session', 5),
  fetch('without a group', 0, { groupId: '' }),
  fetch('without a member', 0, { memberId: '' }),
  fetch('with acknowledgements in its first request', 0, {}, [[0, 0, accept]]),
  fetch('that opens a session', 0),
  fetch('with a wrong epoch', 7),
  fetch('that acknowledges records that the member has not locked', 1, {}, [[900, 900, accept]]),
  fetch('with an invalid acknowledgement', 2, {}, [[0, 0, unknown]]),
  acknowledge('without a session', 0, [[0, 0, accept]]),
  acknowledge('of records that the member has not locked', 3, [[900, 901, accept]]),
  acknowledge('of records in the wrong order', 4, [
    [3, 3, accept],
    [1, 1, release],
  ]),
  acknowledge('with too many types', 5, [[0, 0, accept, accept]]),
  acknowledge('of a partition that does not exist', 6, [[0, 0, accept]], 77),
  acknowledge('that renews locks that the member does not have', 7, [[900, 900, renew]]),
  acknowledge('that ends the session', -1, []),
  acknowledge('that ends it again', -1, []),

  heartbeat('that leaves', { memberEpoch: -1 }),
  heartbeat('that leaves again', { memberEpoch: -1 }),
  send('describe the offsets of a share group', describeShareGroupOffsets, 1, { groups: [{ groupId: 'missing', topics: null }] }),
  send('delete offsets of a missing share group', deleteShareGroupOffsets, 0, { groupId: 'missing', topics: [{ topicName: 'records' }] }),
  send('delete a share group', deleteGroups, 2, { groupsNames: ['sharing'] }),
  ...markerCases,
  send('describe the share group offset of a partition that does not exist', describeShareGroupOffsets, 1, {
    groups: [{ groupId: 'missing', topics: [{ topicName: 'records', partitions: [77] }] }],
  }),
];
