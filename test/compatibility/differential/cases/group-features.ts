import { consumerGroupDescribe } from '#protocol/apis/consumer-group-describe.ts';
import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { describeShareGroupOffsets } from '#protocol/apis/describe-share-group-offsets.ts';
import { listGroups } from '#protocol/apis/list-groups.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { offsetCommit } from '#protocol/apis/offset-commit.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { shareAcknowledge } from '#protocol/apis/share-acknowledge.ts';
import { shareFetch } from '#protocol/apis/share-fetch.ts';
import { shareGroupDescribe } from '#protocol/apis/share-group-describe.ts';
import { shareGroupHeartbeat } from '#protocol/apis/share-group-heartbeat.ts';
import { streamsGroupDescribe } from '#protocol/apis/streams-group-describe.ts';
import { streamsGroupHeartbeat } from '#protocol/apis/streams-group-heartbeat.ts';
import { type ComparisonCase, send } from '../case.ts';
import type { Side } from '../side.ts';
import { setFeature } from './administration.ts';

const groups = ['leveled-consumer', 'leveled-share', 'leveled-streams'] as const;
const [consumer, share, streams] = groups;
const memberId = 'member-of-a-level';

const keepEpoch = (group: string) => (response: { readonly memberEpoch: number }, side: Side) => {
  if (response.memberEpoch > 0) side.ids.set(group, String(response.memberEpoch));
};
const epochOf = (group: string, side: Side, isNew: boolean) => (isNew ? 0 : Number(side.id(group)));

const subtopology = {
  subtopologyId: '0',
  sourceTopics: ['records'],
  sourceTopicRegex: [],
  stateChangelogTopics: [],
  repartitionSinkTopics: [],
  repartitionSourceTopics: [],
  copartitionGroups: [],
};

/** Heartbeats of one member of each group. */
const heartbeats = (when: string, isNew = false): ComparisonCase[] => [
  send(
    `consumer group heartbeat ${when}`,
    consumerGroupHeartbeat,
    1,
    (side) => ({
      ...{ groupId: consumer, memberId, memberEpoch: epochOf(consumer, side, isNew) },
      ...(isNew ? { rebalanceTimeoutMs: 10_000, subscribedTopicNames: ['records'], topicPartitions: [] } : {}),
    }),
    keepEpoch(consumer),
  ),
  send(
    `share group heartbeat ${when}`,
    shareGroupHeartbeat,
    1,
    (side) => ({
      ...{ groupId: share, memberId, memberEpoch: epochOf(share, side, isNew) },
      subscribedTopicNames: isNew ? ['records'] : null,
    }),
    keepEpoch(share),
  ),
  send(
    `streams group heartbeat ${when}`,
    streamsGroupHeartbeat,
    0,
    (side) => ({
      ...{ groupId: streams, memberId, memberEpoch: epochOf(streams, side, isNew), endpointInformationEpoch: 0 },
      ...(isNew
        ? {
            ...{ rebalanceTimeoutMs: 10_000, processId: 'process', topology: { epoch: 0, subtopologies: [subtopology] } },
            ...{ activeTasks: [], standbyTasks: [], warmupTasks: [] },
          }
        : {}),
    }),
    keepEpoch(streams),
  ),
];

/** Requests about the groups that are not heartbeats. */
const others = (when: string): ComparisonCase[] => [
  send(`list groups ${when}`, listGroups, 5, { statesFilter: [], typesFilter: [] }),
  send(`describe a consumer group ${when}`, consumerGroupDescribe, 1, { groupIds: [consumer], includeAuthorizedOperations: false }),
  send(`describe a share group ${when}`, shareGroupDescribe, 1, { groupIds: [share], includeAuthorizedOperations: false }),
  send(`describe a streams group ${when}`, streamsGroupDescribe, 0, { groupIds: [streams], includeAuthorizedOperations: false }),
  send(`describe the offsets of a share group ${when}`, describeShareGroupOffsets, 1, { groups: [{ groupId: share, topics: null }] }),
  ...[consumer, streams].flatMap((groupId) => [
    send(`commit for ${groupId} ${when}`, offsetCommit, 9, (side) => ({
      ...{ groupId, memberId, generationIdOrMemberEpoch: Number(side.id(groupId)) },
      topics: [{ name: 'records', partitions: [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: '' }] }],
    })),
    send(`read committed offsets of ${groupId} ${when}`, offsetFetch, 9, { groups: [{ groupId, topics: null }] }),
  ]),
  send(`share fetch ${when}`, shareFetch, 2, (side) => ({
    ...{ groupId: share, memberId, shareSessionEpoch: 0, maxWaitMs: 300, minBytes: 1, maxBytes: 1000, maxRecords: 1, batchSize: 1 },
    topics: [{ topicId: side.id('records'), partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }],
    forgottenTopicsData: [],
  })),
  send(`share acknowledge ${when}`, shareAcknowledge, 2, { groupId: share, memberId, shareSessionEpoch: -1, topics: [] }),
];

const features = ['group.version', 'share.version', 'streams.version'];

/** Groups of each type while the feature that allows them is at level 0, and afterwards. */
export const groupFeatureCases: readonly ComparisonCase[] = [
  send('keep the topic id', metadata, 12, { topics: [{ name: 'records' }], allowAutoTopicCreation: false }, ({ topics }, side) => {
    side.ids.set('records', topics[0]!.topicId);
  }),
  ...heartbeats('before a downgrade', true),
  ...others('before a downgrade'),
  ...features.map((feature) => setFeature('downgrade', feature, 0)),
  ...heartbeats('after a downgrade'),
  ...heartbeats('of a new member after a downgrade', true),
  ...others('after a downgrade'),
  ...features.map((feature) => setFeature('upgrade', feature, 1)),
  ...heartbeats('after an upgrade'),
  ...others('after an upgrade'),
];
