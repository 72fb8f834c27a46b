import { encodeAssignment, encodeSubscription } from '#coordinators/group/testing.ts';
import { consumerGroupDescribe } from '#protocol/apis/consumer-group-describe.ts';
import { type ConsumerGroupHeartbeatRequestInput, consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { joinGroup } from '#protocol/apis/join-group.ts';
import { leaveGroup } from '#protocol/apis/leave-group.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { offsetCommit } from '#protocol/apis/offset-commit.ts';
import { syncGroup } from '#protocol/apis/sync-group.ts';
import { type ComparisonCase, poll, send } from '../case.ts';

const topic = 'migrated';
const protocol = { protocolType: 'consumer', protocolName: 'range' };

const join = (name: string, groupId: string, groupInstanceId = 'classic') =>
  send(
    `join ${name}`,
    joinGroup,
    9,
    {
      ...{ groupId, groupInstanceId, memberId: '', sessionTimeoutMs: 300_000, rebalanceTimeoutMs: 300_000, protocolType: 'consumer' },
      protocols: [{ name: 'range', metadata: encodeSubscription({ topics: [topic] }) }],
    },
    ({ memberId }, side) => side.ids.set(groupId, memberId),
  );

const sync = (name: string, groupId: string, generationId: number, userData: Buffer | null = null) =>
  send(`sync ${name}`, syncGroup, 5, (side) => {
    const memberId = side.id(groupId);
    const assignment = encodeAssignment(topic, [0, 1], userData);
    return { ...protocol, groupId, memberId, generationId, assignments: [{ memberId, assignment }] };
  });

/** Creates a stable classic group. After its conversion, both brokers have the same epochs. */
const createClassicGroup = (groupId: string, userData?: Buffer) => [join(groupId, groupId), sync(groupId, groupId, 1, userData)];

const beat = (name: string, groupId: string, request: Partial<ConsumerGroupHeartbeatRequestInput> = {}) =>
  send(`consumer group heartbeat ${name}`, consumerGroupHeartbeat, 1, {
    ...{ groupId, memberId: 'modern', memberEpoch: 0, rebalanceTimeoutMs: 300_000, subscribedTopicNames: [topic], topicPartitions: [] },
    ...request,
  });

const describeGroup = (when: string, groupId: string) =>
  send(`describe a consumer group ${when}`, consumerGroupDescribe, 1, { groupIds: [groupId], includeAuthorizedOperations: false });

const byRegex = (subscribedTopicRegex: string) => ({ subscribedTopicNames: null, subscribedTopicRegex });

/** Consumer groups whose members change their protocol, assignor or subscription. */
export const groupChangeCases: readonly ComparisonCase[] = [
  send('create the topic of the groups', createTopics, 4, {
    topics: [{ name: topic, numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 10_000,
  }),
  poll(
    'wait for the topic',
    metadata,
    12,
    { topics: [{ name: topic }], allowAutoTopicCreation: false },
    ({ topics }) => topics[0]!.errorCode === 'NONE',
  ),

  ...createClassicGroup('custom-assignor', Buffer.from('state')),
  beat('in a group with user data', 'custom-assignor'),

  ...createClassicGroup('upgraded'),
  beat('that converts a group', 'upgraded', { subscribedTopicNames: ['never-created'] }),
  join('a converted group', 'upgraded'),
  sync('a converted group', 'upgraded', 2),
  beat('that names the default assignor', 'upgraded', { memberEpoch: 2, subscribedTopicNames: null, serverAssignor: 'uniform' }),
  beat('with another assignor', 'upgraded', { memberEpoch: 2, subscribedTopicNames: null, serverAssignor: 'range' }),
  send('commit for a consumer group in an old version', offsetCommit, 8, {
    ...{ groupId: 'upgraded', memberId: 'modern', generationIdOrMemberEpoch: 3 },
    topics: [{ name: topic, partitions: [{ partitionIndex: 0, committedOffset: 0n, committedMetadata: '' }] }],
  }),
  send('remove a member with the consumer protocol', leaveGroup, 5, { groupId: 'upgraded', members: [{ memberId: 'modern' }] }),
  describeGroup('that was converted back', 'upgraded'),

  ...createClassicGroup('rolled-back'),
  beat('of a static member', 'rolled-back', { instanceId: 'static' }),
  join('in place of the last member with the consumer protocol', 'rolled-back', 'static'),
  describeGroup('that was rolled back', 'rolled-back'),

  ...createClassicGroup('revoking'),
  beat('that replaces a classic member', 'revoking', { instanceId: 'classic', subscribedTopicNames: [topic, 'never-created'] }),
  beat('that unsubscribes', 'revoking', { memberEpoch: 2, subscribedTopicNames: [], topicPartitions: null }),
  describeGroup('during a revocation', 'revoking'),

  // librdkafka's second heartbeat lists no partitions. If another member joins before it arrives, it counts as a revocation.
  ...createClassicGroup('overtaken'),
  beat('that gets all partitions', 'overtaken', { instanceId: 'classic', subscribedTopicNames: [topic, 'never-created'] }),
  beat('that overtakes the next one of the owner', 'overtaken', { memberId: 'second' }),
  beat('that lists none of its partitions', 'overtaken', { memberEpoch: 2, subscribedTopicNames: null }),
  beat('that gets an unlisted partition', 'overtaken', { memberId: 'second', memberEpoch: 3, subscribedTopicNames: null }),

  beat('with an empty regular expression', 'unsubscribed', byRegex('')),
  beat('with a new regular expression', 'matching', byRegex('migrate.')),
];
