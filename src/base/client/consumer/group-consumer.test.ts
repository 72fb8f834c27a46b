import { afterEach, beforeEach, expect, test } from 'vitest';
import { NetworkError } from '#platform';
import type { ConsumerGroupHeartbeatRequest } from '#protocol/apis/consumer-group-heartbeat.ts';
import type { OffsetCommitRequest } from '#protocol/apis/offset-commit.ts';
import { SimulatedWorld } from '#simulated';
import { FakeCluster, idOf, type Sent } from '../testing.ts';
import { GroupConsumer } from './group-consumer.ts';

/** Partitions that the fake coordinator assigns to the member with its next heartbeat response. */
let assignment: number[] | undefined;
let epoch: number;
let heartbeatError: string | undefined;
let world: SimulatedWorld;
let cluster: FakeCluster;
let delivered: string[];
let notes: string[];
let consumer: GroupConsumer;
let finished: Promise<void>;

beforeEach(() => {
  world = new SimulatedWorld({ seed: 1 });
  cluster = new FakeCluster(world.node('client').platform.clock);
  cluster.addTopic('orders', 2);
  for (const partition of [0, 1])
    for (let i = 0; i < 3; i++) cluster.append('orders', partition, { records: [{ value: Buffer.from(`${partition}/${i}`) }] });
  [assignment, epoch, heartbeatError, delivered, notes] = [[0, 1], 1, undefined, [], []];
  cluster.intercept = ({ api, request }) =>
    api === 'ConsumerGroupHeartbeat' ? heartbeat(request as ConsumerGroupHeartbeatRequest) : undefined;
  consumer = new GroupConsumer({
    cluster,
    groupId: 'readers',
    memberId: 'me',
    topic: 'orders',
    deliver: async (_, { value }) => void delivered.push(value!.toString()),
    note: (line) => notes.push(line),
  });
});
afterEach(async () => {
  await world.finish(consumer.stop());
  await world.finish(finished.catch(() => {}));
});

/** Returns a heartbeat response with a short heartbeat interval, so that the test is fast. */
function heartbeat({ memberEpoch }: ConsumerGroupHeartbeatRequest): object {
  if (heartbeatError !== undefined && memberEpoch > 0) return { errorCode: heartbeatError };
  const newAssignment = assignment === undefined ? null : { topicPartitions: [{ topicId: idOf('orders'), partitions: assignment }] };
  assignment = undefined;
  return { errorCode: 'NONE', memberEpoch: epoch, heartbeatIntervalMs: 20, assignment: newAssignment };
}

const startConsumer = () => {
  finished = consumer.run();
  // The consumer may fail before a test waits for it.
  finished.catch(() => {});
};
const sentBy = (api: string): Sent[] => cluster.sent.filter((sent) => sent.api === api);
const heartbeats = () => sentBy('ConsumerGroupHeartbeat').map(({ request }) => request as ConsumerGroupHeartbeatRequest);
const committed = () => Object.fromEntries(cluster.offsets.get('readers') ?? []);
/** Runs the simulation until the expectations pass. */
async function until(expectations: () => void): Promise<void> {
  for (const deadline = world.nowMs + 10_000; ;) {
    await world.run({ forMs: 20 });
    try {
      return expectations();
    } catch (error) {
      if (world.nowMs > deadline) throw error;
    }
  }
}

test('a new group member consumes its partitions from the log start and commits their offsets', async () => {
  startConsumer();

  await until(() => expect(delivered.toSorted()).toEqual(['0/0', '0/1', '0/2', '1/0', '1/1', '1/2']));
  await until(() => expect(committed()).toEqual({ 'orders-0': 3n, 'orders-1': 3n }));
  expect(heartbeats().find(({ topicPartitions }) => topicPartitions?.length === 1)?.topicPartitions).toEqual([
    { topicId: idOf('orders'), partitions: [0, 1] },
  ]);
  expect(sentBy('OffsetCommit')[0]!.request).toMatchObject({ memberId: 'me', generationIdOrMemberEpoch: 1 });
  expect(notes).toEqual(['Group readers assigned orders-0, orders-1 to this consumer.']);
});

test('a group member starts to consume at the committed offset', async () => {
  cluster.offsets.set('readers', new Map([['orders-0', 2n]]));
  startConsumer();

  await until(() => expect(delivered.toSorted()).toEqual(['0/2', '1/0', '1/1', '1/2']));
});

test('a group member continues at the log start offset if the record at the committed offset was deleted', async () => {
  cluster.offsets.set('readers', new Map([['orders-0', 0n]]));
  cluster.topics.get('orders')![0]!.start = 2n;
  startConsumer();

  await until(() => expect(delivered.toSorted()).toEqual(['0/2', '1/0', '1/1', '1/2']));
  expect(notes).toContain('orders-0: offset 0 was deleted, continuing at the log start offset 2.');
});

test('a group member warns that its committed offset is beyond the log end, and does not report deleted records', async () => {
  cluster.offsets.set('readers', new Map([['orders-0', 100n]]));
  startConsumer();

  await until(() => expect(delivered).toHaveLength(6));
  expect(notes).toContain('orders-0: offset 100 is after the end of the log (offset 3), continuing at the log start offset 0.');
});

test('a group member commits the offset of a revoked partition before it confirms the revocation (G1, G2)', async () => {
  startConsumer();
  await until(() => expect(delivered).toHaveLength(6));

  assignment = [0];
  await until(() => expect(heartbeats().some(({ topicPartitions }) => topicPartitions?.[0]?.partitions.join() === '0')).toBe(true));
  const released = cluster.sent.findIndex(
    ({ api, request }) =>
      api === 'ConsumerGroupHeartbeat' && (request as ConsumerGroupHeartbeatRequest).topicPartitions?.[0]?.partitions.join() === '0',
  );
  const commits = cluster.sent.slice(0, released).filter(({ api }) => api === 'OffsetCommit');
  expect(
    commits
      .flatMap(({ request }) => (request as OffsetCommitRequest).topics[0]!.partitions)
      .some((each) => each.partitionIndex === 1 && each.committedOffset === 3n),
  ).toBe(true);

  cluster.append('orders', 0, { records: [{ value: Buffer.from('0/3') }] });
  cluster.append('orders', 1, { records: [{ value: Buffer.from('1/3') }] });
  await until(() => expect(delivered).toContain('0/3'));
  expect(delivered).not.toContain('1/3');
});

test.each(['UNKNOWN_MEMBER_ID', 'FENCED_MEMBER_EPOCH'])(
  'after %s a group member stops consuming, rejoins the group, and continues at the committed offsets',
  async (error) => {
    startConsumer();
    await until(() => expect(committed()).toEqual({ 'orders-0': 3n, 'orders-1': 3n }));
    const before = heartbeats().length;

    heartbeatError = error;
    await until(() =>
      expect(
        heartbeats()
          .slice(before)
          .some(({ memberEpoch }) => memberEpoch === 0),
      ).toBe(true),
    );
    [heartbeatError, assignment, epoch] = [undefined, [1], 5];
    cluster.offsets.get('readers')!.set('orders-1', 1n);
    await until(() => expect(delivered.slice(6)).toEqual(['1/1', '1/2']));
    expect(notes).toContain('Group readers removed this consumer. Rejoining.');
  },
);

test('a fenced group member does not commit offsets, because other members may own its partitions (G2)', async () => {
  const respond = cluster.intercept!;
  cluster.intercept = (sent) => {
    if (sent.api === 'OffsetCommit' && epoch < 5) throw new NetworkError('ECONNREFUSED', 'refused');
    return respond(sent);
  };
  startConsumer();
  await until(() => expect(delivered).toHaveLength(6));
  heartbeatError = 'FENCED_MEMBER_EPOCH';
  await until(() => expect(notes).toContain('Group readers removed this consumer. Rejoining.'));

  [heartbeatError, assignment, epoch] = [undefined, [1], 5];
  await until(() => expect(committed()['orders-1']).toBe(3n));
  await world.run({ forMs: 1_100 });

  expect(committed()).toEqual({ 'orders-1': 3n });
});

test('if a partition is revoked in the middle of a batch, the member does not consume the rest of the batch (G1)', async () => {
  cluster.addTopic('orders', 2);
  cluster.append('orders', 0, { records: [0, 1, 2].map((i) => ({ value: Buffer.from(`${i}`) })) });
  let finishDelivery: (() => void) | undefined;
  const handed: bigint[] = [];
  consumer = new GroupConsumer({
    cluster,
    groupId: 'readers',
    memberId: 'me',
    topic: 'orders',
    deliver: (_, { offset }) => {
      handed.push(offset);
      return new Promise((resolve) => {
        finishDelivery = resolve;
      });
    },
    note: (line) => notes.push(line),
  });
  startConsumer();
  await until(() => expect(finishDelivery).toBeDefined());

  assignment = [1];
  await until(() => expect(assignment).toBeUndefined());
  finishDelivery!();
  await until(() => expect(notes).toContain('Group readers revoked orders-0 from this consumer.'));

  expect(handed).toEqual([0n]);
  expect(committed()).toEqual({ 'orders-0': 1n });
});

test('a stopping group member commits the offsets of all consumed records and then leaves the group (G3)', async () => {
  startConsumer();
  await until(() => expect(delivered).toHaveLength(6));

  await world.finish(consumer.stop());

  expect(committed()).toEqual({ 'orders-0': 3n, 'orders-1': 3n });
  expect(cluster.sent.at(-1)).toMatchObject({ api: 'ConsumerGroupHeartbeat', request: { memberEpoch: -1, memberId: 'me' } });
  await world.finish(finished);
});

test('a stopping group member sends its last heartbeat to the new coordinator if the coordinator has moved (G9)', async () => {
  startConsumer();
  await until(() => expect(delivered).toHaveLength(6));
  const respond = cluster.intercept!;
  let coordinator = 1;
  cluster.intercept = (sent) => {
    if (sent.api === 'FindCoordinator') return { coordinators: [{ key: 'readers', nodeId: coordinator, host: 'localhost', port: 1 }] };
    const isLeave = sent.api === 'ConsumerGroupHeartbeat' && (sent.request as ConsumerGroupHeartbeatRequest).memberEpoch < 0;
    if (!isLeave || sent.to !== 1) return respond(sent);
    coordinator = 2;
    return { errorCode: 'NOT_COORDINATOR' };
  };

  await world.finish(consumer.stop());

  expect(cluster.sent.at(-1)).toMatchObject({ to: 2, api: 'ConsumerGroupHeartbeat', request: { memberEpoch: -1 } });
});

test('stop() fails if the coordinator rejects the heartbeat that removes the member from the group', async () => {
  startConsumer();
  await until(() => expect(delivered).toHaveLength(6));
  const respond = cluster.intercept!;
  let answer: string = 'COORDINATOR_LOAD_IN_PROGRESS';
  cluster.intercept = (sent) =>
    sent.api === 'ConsumerGroupHeartbeat' && (sent.request as ConsumerGroupHeartbeatRequest).memberEpoch < 0
      ? { errorCode: answer }
      : respond(sent);

  await expect(world.finish(consumer.stop())).rejects.toMatchObject({ errorName: 'COORDINATOR_LOAD_IN_PROGRESS' });
  answer = 'UNKNOWN_MEMBER_ID';
  await world.finish(consumer.stop());
});

test('the offset of a record is not committed if the application failed to process the record', async () => {
  let failDelivery: (() => void) | undefined;
  consumer = new GroupConsumer({
    cluster,
    groupId: 'readers',
    memberId: 'me',
    topic: 'orders',
    deliver: (place, { offset }) =>
      place.partition === 0 && offset === 1n
        ? new Promise((_, reject) => {
            failDelivery = () => reject(new Error('delivery failed'));
          })
        : Promise.resolve(),
    note: () => {},
  });
  assignment = [0];
  startConsumer();
  await until(() => expect(failDelivery).toBeDefined());
  failDelivery!();

  await expect(world.finish(finished)).rejects.toThrow('delivery failed');
  await world.finish(consumer.stop());
  expect(committed()).toEqual({ 'orders-0': 1n });
});

test('a group member retries a commit that fails with STALE_MEMBER_EPOCH, and only then confirms the revocation', async () => {
  startConsumer();
  await until(() => expect(delivered).toHaveLength(6));
  let refused = 0;
  const respond = cluster.intercept!;
  cluster.intercept = (sent) => {
    if (sent.api === 'OffsetCommit' && refused++ < 2)
      return { topics: [{ topicId: idOf('orders'), partitions: [{ partitionIndex: 1, errorCode: 'STALE_MEMBER_EPOCH' }] }] };
    return respond(sent);
  };

  assignment = [];
  await until(() => expect(notes.some((note) => note.includes('revoked'))).toBe(true));

  expect(refused).toBeGreaterThan(2);
  expect(committed()).toEqual({ 'orders-0': 3n, 'orders-1': 3n });
});

test('after a leader election a group member continues with the new leader and consumes no record twice', async () => {
  startConsumer();
  await until(() => expect(delivered).toHaveLength(6));
  const [, log] = cluster.topics.get('orders')!;

  log!.leader = -1;
  cluster.append('orders', 1, { records: [{ value: Buffer.from('1/3') }] });
  const respond = cluster.intercept!;
  cluster.intercept = (sent) => {
    if (sent.api === 'Fetch' && sent.to === 2) throw new NetworkError('ECONNRESET', 'reset');
    return respond(sent);
  };
  await world.run({ forMs: 300 });
  expect(delivered).toHaveLength(6);
  log!.leader = 3;

  await until(() => expect(delivered.slice(6)).toEqual(['1/3']));
});

test('a group member fails if its topic is deleted', async () => {
  startConsumer();
  await until(() => expect(delivered).toHaveLength(6));
  const respond = cluster.intercept!;
  cluster.intercept = (sent) => {
    if (sent.api === 'Fetch') throw new NetworkError('ECONNRESET', 'reset');
    return respond(sent);
  };
  cluster.topics.delete('orders');

  await expect(world.finish(finished)).rejects.toMatchObject({ errorName: 'UNKNOWN_TOPIC_OR_PARTITION' });
});

test('a group member fails if a heartbeat returns a fatal error', async () => {
  startConsumer();
  await until(() => expect(delivered).toHaveLength(6));
  heartbeatError = 'GROUP_AUTHORIZATION_FAILED';

  await expect(world.finish(finished)).rejects.toMatchObject({ errorName: 'GROUP_AUTHORIZATION_FAILED' });
});

test('a group member that is stopped while it fetches committed offsets consumes no records', async () => {
  const respond = cluster.intercept!;
  let stopped: Promise<void> | undefined;
  cluster.intercept = (sent) => {
    if (sent.api === 'OffsetFetch') stopped ??= consumer.stop();
    return respond(sent);
  };

  startConsumer();

  await until(() => expect(stopped).toBeDefined());
  await world.finish(stopped!);
  await world.finish(finished);
  expect(delivered).toEqual([]);
});
