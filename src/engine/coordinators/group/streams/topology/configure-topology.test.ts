import { expect, test, vi } from 'vitest';
import { createTopics } from '../../testing.ts';
import { statusCodes } from '../status.ts';
import { createSubtopology } from '../testing.ts';
import { configureTopology } from './configure-topology.ts';
import { type Subtopology, validateTopology } from './topology.ts';

function configure(subtopologies: Subtopology[], topics: Record<string, number>) {
  return configureTopology({ epoch: 0, subtopologies }, createTopics(topics));
}

/** The partition counts of the topics that the coordinator would create. */
function countsOf(subtopologies: Subtopology[], topics: Record<string, number>) {
  return Object.fromEntries(configure(subtopologies, topics).topicsToCreate.map(({ name, numPartitions }) => [name, numPartitions]));
}

test('a changelog topic has one partition per task, and a repartition topic has as many as its largest upstream topic', () => {
  const subtopologies = [
    createSubtopology('0', { sources: ['small', 'large'], sinks: ['r1'] }),
    createSubtopology('1', { repartitioned: ['r1'], changelogs: ['store'], sinks: ['r2'] }),
    createSubtopology('2', { repartitioned: ['r2'], changelogs: ['last'] }),
  ];

  expect(countsOf(subtopologies, { small: 2, large: 6 })).toEqual({ r1: 6, store: 6, r2: 6, last: 6 });
});

test('the configured topology does not depend on the order of the subtopologies', () => {
  const subtopologies = [
    createSubtopology('2', { sources: ['small'], repartitioned: ['r2'], changelogs: ['last'] }),
    createSubtopology('1', { sources: ['small'], repartitioned: ['r1'], sinks: ['r2'] }),
    createSubtopology('0', { sources: ['large'], sinks: ['r1'] }),
  ];

  expect(countsOf(subtopologies, { small: 2, large: 6 })).toEqual({ r1: 6, r2: 6, last: 6 });
});

test('a partition count that the application sets for a repartition topic also applies to downstream topics', () => {
  const subtopologies = [
    createSubtopology('0', { sources: ['large'], sinks: ['r1'] }),
    createSubtopology('1', { repartitioned: [['r1', 3]], sinks: ['r2'] }),
    createSubtopology('2', { repartitioned: ['r2'] }),
  ];

  expect(countsOf(subtopologies, { large: 6 })).toEqual({ r1: 3, r2: 3 });
});

test('a topology with a loop gets the partition count of its source topic', () => {
  expect(countsOf([createSubtopology('0', { sources: ['in'], repartitioned: ['again'], sinks: ['again'] })], { in: 4 })).toEqual({
    again: 4,
  });
});

test.each([
  { problem: 'is never written to', subtopologies: [createSubtopology('0', { repartitioned: ['r'] })] },
  { problem: 'only gets its own records', subtopologies: [createSubtopology('0', { repartitioned: ['r'], sinks: ['r'] })] },
])('a topology is invalid if a repartition topic $problem', ({ subtopologies }) => {
  expect(() => configure(subtopologies, {})).toThrow('no source topic determines the number of partitions of repartition topic r');
});

test('a repartition topic gets the partition count of the topic that it is joined with', () => {
  const subtopologies = [
    createSubtopology('0', { sources: ['large'], sinks: ['r'] }),
    createSubtopology('1', { sources: ['table'], repartitioned: ['r'], copartitioned: { sources: [0], repartitioned: [0] } }),
  ];

  expect(countsOf(subtopologies, { large: 6, table: 4 })).toEqual({ r: 4 });
});

test('two repartition topics that are joined get the larger partition count', () => {
  const subtopologies = [
    createSubtopology('0', { sources: ['large'], sinks: ['a'] }),
    createSubtopology('1', { sources: ['small'], sinks: ['b'] }),
    createSubtopology('2', { repartitioned: ['a', 'b'], copartitioned: { sources: [], repartitioned: [0, 1] } }),
  ];

  expect(countsOf(subtopologies, { large: 6, small: 2 })).toEqual({ a: 6, b: 6 });
});

test.each<{
  readonly problem: string;
  readonly subtopology: Subtopology;
  readonly topics: Record<string, number>;
  readonly status: number;
  readonly detail: string;
}>([
  {
    problem: 'joined source topics have different partition counts',
    subtopology: createSubtopology('0', { sources: ['a', 'b'], copartitioned: { sources: [0, 1], repartitioned: [] } }),
    topics: { a: 2, b: 3 },
    status: statusCodes.incorrectlyPartitionedTopics,
    detail: 'a has 2 partitions, and b has 3 partitions',
  },
  {
    problem: 'the application sets another partition count than that of the joined topic',
    subtopology: createSubtopology('0', {
      sources: ['a'],
      repartitioned: [['r', 5]],
      copartitioned: { sources: [0], repartitioned: [0] },
    }),
    topics: { a: 2 },
    status: statusCodes.incorrectlyPartitionedTopics,
    detail: 'a has 2 partitions, and r has 5 partitions',
  },
  {
    problem: 'a source topic is missing',
    subtopology: createSubtopology('0', { sources: ['a', 'b'] }),
    topics: { a: 2 },
    status: statusCodes.missingSourceTopics,
    detail: 'Source topics are missing: b',
  },
  {
    problem: 'an existing changelog topic has another partition count',
    subtopology: createSubtopology('0', { sources: ['a'], changelogs: ['store'] }),
    topics: { a: 2, store: 1 },
    status: statusCodes.incorrectlyPartitionedTopics,
    detail: 'store has 1 partitions, but needs 2',
  },
])('a streams group has no tasks if $problem', ({ subtopology, topics, status, detail }) => {
  const { problem, taskGroups } = configure([subtopology], topics);

  expect(problem).toEqual({ statusCode: status, statusDetail: expect.stringContaining(detail) });
  expect(taskGroups).toEqual([]);
});

test('the topology is ready when all topics exist', () => {
  const subtopologies = [createSubtopology('0', { sources: ['in'], changelogs: ['store'] }), createSubtopology('1', { sources: ['in'] })];

  const { problem, taskGroups } = configure(subtopologies, { in: 3, store: 3 });

  expect(problem).toBeUndefined();
  expect(taskGroups).toEqual([
    { subtopologyId: '0', tasks: 3, isStateful: true },
    { subtopologyId: '1', tasks: 3, isStateful: false },
  ]);
});

test('the time to configure a topology grows linearly, even if its subtopologies are in reverse order', () => {
  const chain = Array.from({ length: 1000 }, (_, i) => createSubtopology(String(i), { repartitioned: [`r${i}`], sinks: [`r${i + 1}`] }));
  const subtopologies = [...chain.toReversed(), createSubtopology('first', { sources: ['in'], sinks: ['r0'] })];
  const topics = createTopics({ in: 2 });
  const byName = vi.fn(topics.byName);

  expect(configureTopology({ epoch: 0, subtopologies }, { ...topics, byName }).topicsToCreate).toHaveLength(1000);
  expect(byName.mock.calls.length).toBeLessThan(5000);
});

test('a topology with more than 20,000 tasks is not ready, and its topics are not created', () => {
  const withTasks = (count: number) =>
    configure([createSubtopology('0', { sources: ['in'] }), createSubtopology('1', { repartitioned: [['r', count - 2]] })], { in: 2 });

  expect(withTasks(20_000).topicsToCreate).toHaveLength(1);
  expect(withTasks(20_001)).toMatchObject({
    problem: { statusCode: statusCodes.incorrectlyPartitionedTopics, statusDetail: expect.stringContaining('has 20001 tasks') },
    topicsToCreate: [],
  });
});

const names = (length: number) => Array.from({ length }, (_, index) => String(index));

test.each([
  { subtopologies: names(1001).map((id) => createSubtopology(id, { sources: ['in'] })), says: 'more than 1000 subtopologies' },
  { subtopologies: [createSubtopology('0', { sources: names(5000), sinks: names(5001) })], says: 'uses 10001 topics' },
  { subtopologies: [createSubtopology('x'.repeat(250), { sources: ['in'] })], says: 'id has more than 249 characters' },
])('a topology above a limit is rejected: $says', ({ subtopologies, says }) => {
  expect(() => validateTopology({ epoch: 0, subtopologies })).toThrow(says);
});

test('a topology may have 1,000 subtopologies with 10 topics each', () => {
  const subtopologies = names(1000).map((id) => createSubtopology(id, { sources: names(10).map((name) => `${id}-${name}`) }));

  expect(() => validateTopology({ epoch: 0, subtopologies })).not.toThrow();
});
