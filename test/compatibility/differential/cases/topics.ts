import { zeroUuid } from '#protocol';
import { createPartitions } from '#protocol/apis/create-partitions.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { describeTopicPartitions } from '#protocol/apis/describe-topic-partitions.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { type ComparisonCase, send } from '../case.ts';

const unknownId = 'bm8tdG9waWMtaGFzLWl0LQ';

function create(
  name: string,
  topic: object | readonly object[],
  options: { validateOnly?: boolean; timeoutMs?: number } = {},
): ComparisonCase {
  const topics = (Array.isArray(topic) ? topic : [topic]).map((each) => ({
    name: 'unnamed',
    numPartitions: 1,
    replicationFactor: 1,
    assignments: [],
    configs: [],
    ...each,
  }));
  return send(`create ${name}`, createTopics, 7, { topics, timeoutMs: 10_000, validateOnly: false, ...options });
}

const withAssignments = (...replicas: readonly (readonly number[])[]) => ({
  numPartitions: -1,
  replicationFactor: -1,
  assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
});

const withConfig = (name: string, value: string | null) => ({ name: 'configured', configs: [{ name, value }] });

function grow(name: string, topic: object, validateOnly = false): ComparisonCase {
  return send(`grow ${name}`, createPartitions, 3, {
    topics: [{ name: 'orders', count: 3, assignments: null, ...topic }],
    timeoutMs: 10_000,
    validateOnly,
  });
}

function remove(name: string, ...topics: readonly { name?: string | null; topicId?: string }[]): ComparisonCase {
  return send(`delete ${name}`, deleteTopics, 6, {
    topics: topics.map((topic) => ({ name: null, topicId: zeroUuid, ...topic })),
    timeoutMs: 10_000,
  });
}

const describeTopics = (name: string, request: object) =>
  send(`describe ${name}`, metadata, 12, { topics: null, allowAutoTopicCreation: false, ...request });

const describePage = (name: string, request: object) =>
  send(`describe ${name}`, describeTopicPartitions, 0, {
    topics: [{ name: 'orders' }, { name: 'bills' }],
    responsePartitionLimit: 100,
    cursor: null,
    ...request,
  });

export const topicCases: readonly ComparisonCase[] = [
  create('a topic', { name: 'orders', numPartitions: 2 }),
  create('a topic with default counts', { name: 'bills', numPartitions: -1, replicationFactor: -1 }),
  create('a topic with its replicas', { name: 'assigned', ...withAssignments([1], [1]) }),
  create('a topic that exists', { name: 'orders' }),
  create('no topic', []),
  create('the same topic twice', [{ name: 'twice' }, { name: 'twice' }, { name: 'once' }]),
  create('a topic only to validate it', { name: 'validated' }, { validateOnly: true }),
  create('a topic without time', { name: 'no-time' }, { timeoutMs: 0 }),
  ...[0, -2].map((numPartitions) => create(`a topic with ${numPartitions} partitions`, { name: 'wrong', numPartitions })),
  ...[0, -2, 2].map((replicationFactor) => create(`a topic with ${replicationFactor} replicas`, { name: 'wrong', replicationFactor })),
  create('a topic with counts and replicas', { name: 'wrong', ...withAssignments([1]), numPartitions: 1 }),
  create('a topic with a replica on an unknown broker', { name: 'wrong', ...withAssignments([7]) }),
  create('a topic with two replicas on one broker', { name: 'wrong', ...withAssignments([1, 1]) }),
  create('a topic with a partition without replicas', { name: 'wrong', ...withAssignments([]) }),
  ...['', '.', '..', 'a b', 'a/b', 'é', 'x'.repeat(250), '__cluster_metadata'].map((name) =>
    create(`a topic named "${name.slice(0, 20)}"`, { name }),
  ),
  create('a topic with a dot', { name: 'dotted.name' }),
  create('a topic whose name collides', { name: 'dotted_name' }),
  create('two topics whose names collide', [{ name: 'a.b' }, { name: 'a_b' }]),
  create('a topic with a null setting', withConfig('retention.ms', null)),
  create('a topic with an unknown setting', withConfig('retention', '1')),
  create('a topic with an unknown cleanup policy', withConfig('cleanup.policy', 'shrink')),
  create('a topic with a small segment', withConfig('segment.bytes', '10')),
  create('a topic with tiered storage', withConfig('remote.storage.enable', 'true')),
  create('a topic that needs more replicas in sync than it has', withConfig('min.insync.replicas', '5')),
  create('a topic with spaces in a list', { name: 'spaces', configs: [{ name: 'cleanup.policy', value: 'compact, delete' }] }),

  grow('a topic', {}),
  grow('a topic to its present size', {}),
  grow('a topic to fewer partitions', { count: 1 }),
  grow('a topic to no partitions', { count: 0 }),
  grow('an unknown topic', { name: 'missing' }),
  grow('a topic with a replica on an unknown broker', { count: 4, assignments: [{ brokerIds: [7] }] }),
  grow('a topic to 100,000 partitions', { count: 100_000 }, true),
  grow('a topic with too few assignments', { count: 5, assignments: [{ brokerIds: [1] }] }),
  grow('a topic with more replicas', { count: 4, assignments: [{ brokerIds: [1, 2] }] }),

  send(
    'describe topics and keep their ids',
    metadata,
    12,
    { topics: [{ name: 'orders' }, { name: 'bills' }, { name: 'once' }], allowAutoTopicCreation: false },
    ({ topics }, side) => {
      for (const { name, topicId } of topics) side.ids.set(name!, topicId);
    },
  ),
  describeTopics('all topics', {}),
  describeTopics('no topics', { topics: [] }),
  describeTopics('a topic twice', { topics: [{ name: 'orders' }, { name: 'orders' }] }),
  describeTopics('missing and illegal topics', { topics: [{ name: 'missing' }, { name: 'a b' }] }),
  describeTopics('a topic by an unknown id', { topics: [{ name: null, topicId: unknownId }] }),
  send('describe a topic by its id', metadata, 12, (side) => ({
    topics: [{ name: null, topicId: side.id('orders') }],
    allowAutoTopicCreation: false,
  })),
  describeTopics('a topic with the operations that are allowed', { topics: [{ name: 'orders' }], includeTopicAuthorizedOperations: true }),
  describePage('partitions', {}),
  describePage('one partition per page', { responsePartitionLimit: 1 }),
  describePage('partitions from a cursor on', { cursor: { topicName: 'orders', partitionIndex: 1 } }),
  describePage('partitions from a negative cursor on', { cursor: { topicName: 'orders', partitionIndex: -1 } }),
  describePage('partitions of missing and illegal topics', { topics: [{ name: 'missing' }, { name: 'a b' }] }),

  remove('an unknown topic', { name: 'missing' }),
  remove('an unknown id', { topicId: unknownId }),
  remove('neither a name nor an id', {}),
  remove('a topic twice', { name: 'twice' }, { name: 'twice' }),
  send('delete a topic by name and id', deleteTopics, 6, (side) => ({
    topics: [{ name: 'once', topicId: side.id('once') }],
    timeoutMs: 10_000,
  })),
  send('delete a topic by its id', deleteTopics, 6, (side) => ({ topics: [{ name: null, topicId: side.id('once') }], timeoutMs: 10_000 })),
  remove('a topic', { name: 'assigned' }),
  describeTopics('a topic that is created on first use', { topics: [{ name: 'first-use' }], allowAutoTopicCreation: true }),
];
