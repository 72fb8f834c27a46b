import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { NetworkError, sleep } from '#platform';
import type { FetchRequest } from '#protocol/apis/fetch.ts';
import { readMetadata } from '../read-metadata.ts';
import { isRetriableFailure } from '../retry.ts';
import { FakeCluster } from '../testing.ts';
import { FetchLoops } from './fetch-loops.ts';
import { type LogPosition, positionAfterFetch, readPartition, readPartitions } from './partition-reader.ts';

const settings = { maxBytes: 1024 };
let cluster: FakeCluster;
let topicId: string;

beforeEach(async () => {
  cluster = new FakeCluster();
  cluster.addTopic('orders', 6);
  for (let partition = 0; partition < 6; partition++)
    for (const value of ['a', 'b', 'c']) cluster.append('orders', partition, { records: [{ value }] });
  topicId = (await readMetadata(cluster, ['orders'])).topics.get('orders')!.id;
});

const positionIn = (partition: number, offset = 0n, leaderEpoch = -1): LogPosition => ({
  topic: 'orders',
  topicId,
  partition,
  offset,
  leaderEpoch,
});
const fetches = () => cluster.sent.filter(({ api }) => api === 'Fetch');

test('a read sends one request to each leader, and a leader that fails affects only its own partitions', async () => {
  cluster.intercept = ({ api, to }) => {
    if (api === 'Fetch' && to === 2) throw new NetworkError('ECONNRESET', 'reset');
  };
  const positions = [0, 1, 2, 3, 4, 5].map((partition) => positionIn(partition));

  const outcomes = await readPartitions(cluster, positions, settings);

  expect(fetches().map(({ to }) => to)).toEqual([1, 2, 3]);
  expect(positions.map((each) => outcomes.get(each)!.type)).toEqual(['batches', 'failure', 'batches', 'batches', 'failure', 'batches']);
});

test.each([
  { offset: 0n, gap: { from: 0n, to: 1n, reason: 'deleted' }, next: 1n },
  { offset: 100n, gap: { from: 3n, to: 100n, reason: 'truncated' }, next: 3n },
])(
  'if a log has the offsets 1 to 3, a read at offset $offset reports a gap and continues at offset $next',
  async ({ offset, gap, next }) => {
    cluster.topics.get('orders')![0]!.start = 1n;
    const position = positionIn(0, offset);

    expect(await readPartition(cluster, position, settings)).toMatchObject({ type: 'gap', gap, logStartOffset: 1n });
    expect(position.offset).toBe(next);
  },
);

test('a read sends the leader epoch of the last record, and rewinds to the offset at which the log diverged (KIP-320)', async () => {
  const partitions = [{ partitionIndex: 0, errorCode: 'NONE', records: null, divergingEpoch: { epoch: 4, endOffset: 1n } }];
  cluster.intercept = () => ({ errorCode: 'NONE', responses: [{ topicId, partitions }] });
  const position = positionIn(0, 3n, 5);

  const outcome = await readPartition(cluster, position, settings);

  expect((fetches()[0]!.request as FetchRequest).topics[0]!.partitions).toMatchObject([{ currentLeaderEpoch: 5, lastFetchedEpoch: 5 }]);
  expect(outcome).toEqual({ type: 'gap', gap: { topic: 'orders', partition: 0, from: 1n, to: 3n, reason: 'truncated' } });
  expect(position).toMatchObject({ offset: 1n, leaderEpoch: 4 });
});

test('a read of a deleted topic fails with an error that is not retried', async () => {
  cluster.topics.delete('orders');
  cluster.intercept = ({ api }) => (api === 'Fetch' ? { errorCode: 'UNKNOWN_TOPIC_ID', responses: [] } : undefined);

  const error = await readPartitions(cluster, [positionIn(0)], settings).catch((thrown: unknown) => thrown);

  expect(error).toMatchObject({ errorName: 'UNKNOWN_TOPIC_OR_PARTITION' });
  expect(isRetriableFailure(error)).toBe(false);
});

test('a read that waits for records ends when its signal aborts', async () => {
  const stopping = new AbortController();
  const reading = readPartition(cluster, positionIn(0, 3n), { ...settings, maxWaitMs: 60_000, signal: stopping.signal });

  stopping.abort();

  await expect(reading).rejects.toMatchObject({ name: 'AbortError' });
});

describe('fetch loops', () => {
  /** @param beforeAdvance delays the processing of a response */
  function follow(positions: LogPosition[], beforeAdvance?: (position: LogPosition) => unknown): FetchLoops<LogPosition> {
    const stopping = new AbortController();
    onTestFinished(() => stopping.abort());
    const loops = new FetchLoops<LogPosition>({
      cluster,
      settings: { ...settings, signal: stopping.signal },
      async handle(outcomes) {
        for (const [position, outcome] of outcomes) {
          await beforeAdvance?.(position);
          if (outcome.type === 'batches') Object.assign(position, positionAfterFetch(position, outcome.fetched));
        }
      },
      failed: (error) => expect.unreachable(String(error)),
    });
    loops.add(positions);
    return loops;
  }

  test('a partition without a leader does not delay the others, and is read after an election', async () => {
    const log = cluster.topics.get('orders')![0]!;
    log.leader = -1;
    await cluster.refresh(['orders']);
    const positions = [positionIn(0), positionIn(3)];

    follow(positions);

    await expect.poll(() => positions.map(({ offset }) => offset)).toEqual([0n, 3n]);
    log.leader = 2;
    await expect.poll(() => positions[0]!.offset).toBe(3n);
  });

  test("a partition is not fetched from its new leader while the old leader's response is being processed", async () => {
    const processing = Promise.withResolvers<void>();
    const positions = [positionIn(0), positionIn(1)];
    follow(positions, ({ partition }) => partition === 0 && processing.promise);
    await expect.poll(() => positions[1]!.offset).toBe(3n);

    cluster.topics.get('orders')![0]!.leader = 2;
    await cluster.refresh(['orders']);
    await sleep(cluster.clock, 50);

    const requested = fetches().flatMap(({ request }) => (request as FetchRequest).topics[0]!.partitions);
    expect(requested.filter(({ partition }) => partition === 0)).toHaveLength(1);
    processing.resolve();
    await expect.poll(() => positions[0]!.offset).toBe(3n);
  });

  test('a position that is removed during a fetch stays unchanged', async () => {
    const position = positionIn(0, 100n);
    const loops = follow([position]);
    cluster.intercept = () => void loops.remove([position]);

    await expect.poll(() => cluster.sent.filter(({ api }) => api === 'ListOffsets')).toHaveLength(2);
    await sleep(cluster.clock, 10);

    expect(position.offset).toBe(100n);
  });
});
