import { describe, expect, test, vi } from 'vitest';
import { NetworkError, silentLogger } from '#platform';
import { RecordBatch, withDefaults } from '#protocol';
import { type FetchRequestInput, type FetchResponse, type FetchResponseInput, fetch } from '#protocol/apis/fetch.ts';
import { defaultLogConfig } from '#storage';
import type { Partition } from './partition.ts';
import { ReplicaFetcher } from './replica-fetcher.ts';
import { ReplicationThrottle } from './replication-throttle.ts';
import { appendTo, batchOf, Host, nodeId, ordersId, readOptions, textsOf } from './testing.ts';

const leaderId = 2;
const leaderEpoch = 5;

describe('fetch requests of a follower', () => {
  test('a fetch request contains the replica id, the broker epoch and the fetch offset', async () => {
    const { leader, host } = await startFetcher();

    await host.advance(1);

    expect(leader.requests[0]).toMatchObject({
      replicaState: { replicaId: nodeId, replicaEpoch: 77n },
      sessionId: 0,
      sessionEpoch: 0,
      topics: [
        { topicId: ordersId, partitions: [{ partition: 0, currentLeaderEpoch: leaderEpoch, fetchOffset: 0n, lastFetchedEpoch: -1 }] },
      ],
    });
  });

  test('a follower appends fetched batches unchanged, and consumers read only committed records', async () => {
    const { leader, host, partition } = await startFetcher();
    const sent = Buffer.concat([buildLogBatch(['a', 'b'], 0n), buildLogBatch(['c'], 2n)]);

    leader.send({ records: sent, highWatermark: 2n });
    await host.advance(100);

    expect(textsOf((await host.finish(partition.read(readOptions(0n)))).records)).toEqual(['0:a', '1:b']);
    expect(await host.finish(partition.read({ ...readOptions(0n), isolationLevel: 'all' }))).toMatchObject({ records: sent });
  });

  test('a follower copies offset gaps although the topic is no longer compacted', async () => {
    const { leader, host, partition } = await startFetcher();
    const response = { records: Buffer.concat([buildLogBatch(['a'], 3n), buildLogBatch(['b'], 9n)]), highWatermark: 10n };

    leader.send(response);
    await host.advance(100);

    expect(textsOf((await host.finish(partition.read(readOptions(0n)))).records)).toEqual(['3:a', '9:b']);
  });

  test('a follower copies a log that starts within a batch and has offset gaps', async () => {
    const { leader, host, partition } = await startFetcher();
    leader.send({ errorCode: 'OFFSET_OUT_OF_RANGE', logStartOffset: 4n });
    await host.advance(100);

    const records = Buffer.concat([buildLogBatch(['deleted', 'a'], 3n), buildLogBatch(['b'], 9n)]);
    leader.send({ records, logStartOffset: 4n, highWatermark: 10n });
    await host.advance(100);

    expect(partition.log).toMatchObject({ logStartOffset: 4n, logEndOffset: 10n });
  });

  test('a follower flushes fetched records before its next fetch, because the fetch offset acknowledges them (P1)', async () => {
    const { leader, host, partition } = await startFetcher();
    await host.advance(1);
    host.disk.setSlowness(1000);

    leader.send({ records: buildLogBatch(['slow'], 0n), highWatermark: 0n });
    await host.advance(50);
    const before = { requests: leader.requests.length, logEndOffset: partition.log.logEndOffset, flushed: partition.log.flushedOffset };
    await host.advance(60_000);

    expect(before).toEqual({ requests: 1, logEndOffset: 1n, flushed: 0n });
    expect(leader.requests[1]?.topics[0]?.partitions[0]).toMatchObject({ fetchOffset: 1n, lastFetchedEpoch: leaderEpoch });
  });

  test.each([
    { work: 'flush', written: [], response: { records: buildLogBatch(['slow'], 0n) }, fetchOffset: 1n },
    {
      work: 'truncation',
      written: [buildLogBatch(['same'], 0n, 1), buildLogBatch(['diverged'], 1n, 3)],
      response: { divergingEpoch: { epoch: 2, endOffset: 1n } },
      fetchOffset: 1n,
    },
  ])('a slow $work of one partition does not delay the fetches of another', async ({ written, response, fetchOffset }) => {
    const { leader, host, fetcher } = await startFetcher({}, { written });
    const other = await createReplica(host, 1);
    other.becomeFollower({ leaderId, leaderEpoch });
    fetcher.add(other);
    await host.advance(10);
    host.disk.stallNext('sync', 20_000);

    leader.send(response);
    await host.advance(150);
    expect(leader.requestedPartitions.slice(1)).toMatchObject([{ partitions: [1] }]);
    await host.advance(30_000);
    leader.sendEmptyResponse(0);
    await host.advance(10);

    expect(leader.requests.at(-1)?.topics[0]?.partitions).toContainEqual(expect.objectContaining({ partition: 0, fetchOffset }));
  });

  test('a fetcher counts as failing from a failed request until the next response, and not while it waits for the disk', async () => {
    const { leader, host, fetcher } = await startFetcher();
    const states = [];

    leader.fail(new NetworkError('ETIMEDOUT', 'no response'));
    await host.advance(1000);
    states.push(fetcher.isFailing);
    host.disk.stallNext('sync', 20_000);
    leader.send({ records: buildLogBatch(['slow'], 0n) });
    await host.advance(15_000);
    states.push(fetcher.isFailing);

    expect(states).toEqual([true, false]);
  });

  test('with flush.mode=os a follower fetches without waiting for an fsync', async () => {
    const { leader, host } = await startFetcher({ flush: 'os' });
    await host.advance(1);
    host.disk.setSlowness(1000);

    leader.send({ records: buildLogBatch(['quick'], 0n), highWatermark: 0n });
    await host.advance(50);

    expect(leader.requests[1]?.topics[0]?.partitions[0]?.fetchOffset).toBe(1n);
  });

  test('a former leader flushes its log before its first fetch as a follower', async () => {
    const { leader, host, partition, fetcher } = await startFetcher({}, { follows: false });
    await host.finish(partition.becomeLeader({ partition: 0, leaderEpoch: 1, partitionEpoch: 0, isr: [1], replicas: [1, 2] }));
    host.disk.setSlowness(1000);
    appendTo(partition, batchOf(['in the page cache']), 0, 1000);

    partition.becomeFollower({ leaderId, leaderEpoch });
    fetcher.add(partition);
    await host.advance(10);
    expect(leader.requests).toEqual([]);
    await host.advance(60_000);

    expect(leader.requests[0]?.topics[0]?.partitions[0]).toMatchObject({ fetchOffset: 1n, lastFetchedEpoch: 1 });
  });

  test('a follower rejects a batch that was corrupted on the network, and fetches it again (S3)', async () => {
    const { leader, host, partition } = await startFetcher();
    const damaged = buildLogBatch(['flipped'], 0n);
    damaged[damaged.length - 3]! ^= 1;

    leader.send({ records: damaged, highWatermark: 1n });
    await host.advance(1000);

    expect([partition.log.logEndOffset, partition.highWatermark]).toEqual([0n, 0n]);
    expect(leader.requests.length).toBeGreaterThan(1);
  });
});

describe('truncation of a diverging follower log', () => {
  test('a follower truncates diverging records before its high watermark advances (P9)', async () => {
    const { leader, host, partition } = await startFetcher(
      {},
      { written: [buildLogBatch(['same'], 0n, 1), buildLogBatch(['only', 'here'], 1n, 3)] },
    );

    leader.send({ divergingEpoch: { epoch: 1, endOffset: 1n }, highWatermark: 3n });
    await host.advance(100);
    // It first tells the leader that it has all of its records, because the leader may have lost the others.
    expect(leader.requests[1]?.topics[0]?.partitions[0]).toMatchObject({ fetchOffset: 3n, commonEndOffset: 1n });
    leader.send({ divergingEpoch: { epoch: 1, endOffset: 1n }, highWatermark: 3n });
    await host.advance(100);

    expect([partition.log.logEndOffset, partition.highWatermark]).toEqual([1n, 0n]);
    expect(leader.requests[2]?.topics[0]?.partitions[0]).toMatchObject({ fetchOffset: 1n, lastFetchedEpoch: 1 });
  });

  test('a follower quarantines diverging records above its high watermark, because they may be committed (C3)', async () => {
    const written = [buildLogBatch(['same'], 0n, 1), buildLogBatch(['last copy'], 1n, 3)];
    const { leader, host, partition } = await startFetcher({}, { written });

    leader.send({ divergingEpoch: { epoch: 2, endOffset: 1n } });
    await host.advance(100);

    const quarantined = host.disk.files().filter(({ path }) => path.includes('-stray/'));
    expect(partition.log.logEndOffset).toBe(1n);
    expect(quarantined.filter(({ path }) => host.disk.readFile(path).includes('last copy'))).toHaveLength(1);
  });

  test('a follower truncates only later epochs if the leader has more records of the last common epoch (KIP-279)', async () => {
    // The follower has epochs 1 and 2. The leader has three records of epoch 1, followed by epoch 3.
    const { leader, host, partition } = await startFetcher(
      {},
      { written: [buildLogBatch(['both'], 0n, 1), ...[1n, 2n, 3n].map((offset) => buildLogBatch(['only here'], offset, 2))] },
    );

    leader.send({ divergingEpoch: { epoch: 1, endOffset: 3n } });
    await host.advance(100);

    expect(partition.log.logEndOffset).toBe(1n);
    expect(leader.requests[1]?.topics[0]?.partitions[0]).toMatchObject({ fetchOffset: 1n, lastFetchedEpoch: 1 });
  });

  test('a follower backs off if its leader reports a divergence that no truncation resolves', async () => {
    const { leader, host, partition } = await startFetcher({}, { written: [buildLogBatch(['same'], 0n, 1)] });

    leader.send({ divergingEpoch: { epoch: 1, endOffset: 1n } });
    await host.advance(50);
    const early = leader.requests.length;
    await host.advance(1000);

    expect([early, leader.requests.length, partition.log.logEndOffset]).toEqual([1, 2, 1n]);
  });

  test('if the leader lacks committed records, a follower truncates nothing and goes offline with an error that names the leader', async () => {
    const { leader, host, partition, failed } = await startFetcher(
      {},
      { written: [buildLogBatch(['committed'], 0n, 1), buildLogBatch(['too'], 1n, 3)] },
    );
    leader.send({ highWatermark: 2n });
    await host.advance(10);

    leader.send({ divergingEpoch: { epoch: 1, endOffset: 1n }, highWatermark: 1n });
    await host.advance(1000);

    expect(partition.log.logEndOffset).toBe(2n);
    expect(failed).toHaveLength(1);
    expect(failed[0]).toMatch(/orders-0: .* below the high watermark 2.*unclean.leader.election.enable/);
  });

  test('a follower copies the whole log again if the logs diverge in a compaction gap below the high watermark (S10)', async () => {
    const written = [0n, 1n, 2n].map((offset) => buildLogBatch([`${offset}`], offset, 1));
    const { leader, host, partition, failed } = await startFetcher({}, { written });
    leader.send({ highWatermark: 3n });
    await host.advance(10);

    leader.send({
      divergingEpoch: { epoch: 1, endOffset: 1n },
      highWatermark: 9n,
      logStartOffset: 0n,
      compactionGapEnd: 8n,
    });
    await host.advance(100);

    expect([partition.log.logStartOffset, partition.log.logEndOffset, failed]).toEqual([0n, 0n, []]);
    expect(leader.requests.at(-1)?.topics[0]?.partitions[0]).toMatchObject({ fetchOffset: 0n, lastFetchedEpoch: -1 });
  });

  test('a follower truncates only uncommitted records if the logs diverge in a compaction gap above the high watermark', async () => {
    const written = [0n, 1n, 2n].map((offset) => buildLogBatch([`${offset}`], offset, 1));
    const { leader, host, partition } = await startFetcher({}, { written });
    leader.send({ highWatermark: 2n });
    await host.advance(10);

    leader.send({
      divergingEpoch: { epoch: 1, endOffset: 2n },
      highWatermark: 9n,
      logStartOffset: 0n,
      compactionGapEnd: 8n,
    });
    await host.advance(100);

    expect(partition.log.logEndOffset).toBe(2n);
  });

  test('a diverging follower truncates even committed records if the topic allows unclean leader elections', async () => {
    const { leader, host, partition } = await startFetcher(
      {},
      { written: [buildLogBatch(['old record'], 0n, 3)], allowsUncleanLeaders: true },
    );
    leader.send({ highWatermark: 1n });
    await host.advance(10);

    leader.send({ divergingEpoch: { epoch: 1, endOffset: 0n }, highWatermark: 0n });
    await host.advance(100);

    expect([partition.log.logEndOffset, partition.highWatermark]).toEqual([0n, 0n]);
  });

  test('a follower whose log ends below the log start offset of its leader restarts its log at that offset', async () => {
    const { leader, host, partition } = await startFetcher({}, { written: [buildLogBatch(['deleted on the leader'], 0n, 1)] });

    leader.send({ errorCode: 'OFFSET_OUT_OF_RANGE', logStartOffset: 40n, highWatermark: 50n });
    await host.advance(100);

    expect([partition.log.logStartOffset, partition.log.logEndOffset]).toEqual([40n, 40n]);
  });

  test.each([
    { kind: 'an empty follower', written: [], errorCode: 'OFFSET_OUT_OF_RANGE' as const },
    { kind: 'a follower with records', written: [buildLogBatch(['a'], 0n), buildLogBatch(['b'], 1n)], errorCode: 'NONE' as const },
  ])('$kind remembers that its leader has only guessed the log start offset (C3)', async ({ written, errorCode }) => {
    const { leader, host, partition } = await startFetcher({}, { written });

    leader.send({ errorCode, logStartOffset: 1n, highWatermark: 2n, isLogStartGuessed: true });
    await host.advance(100);

    expect(partition.log).toMatchObject({ logStartOffset: 1n, isStartGuessed: true });
  });

  test.each([
    { logStartOffset: 1n, offers: true },
    { logStartOffset: 0n, offers: false },
  ])('a follower with the guessed start 1 offers ($offers) to replace a leader that starts at $logStartOffset', async (row) => {
    const { leader, host, partition } = await startFetcher({}, { written: [0n, 1n, 2n].map((offset) => buildLogBatch(['a'], offset)) });
    leader.send({ logStartOffset: 1n, highWatermark: 1n, isLogStartGuessed: true });
    await host.advance(100);

    leader.send({ divergingEpoch: { epoch: leaderEpoch, endOffset: 2n }, logStartOffset: row.logStartOffset });
    await host.advance(100);

    expect(partition.following!.commonEndOffset).toBe(row.offers ? 2n : -1n);
  });

  test('a follower copies the leader’s whole log again if it missed a tombstone that compaction has removed (S10)', async () => {
    const { leader, host, partition } = await startFetcher({}, { written: [buildLogBatch(['deleted in the meantime'], 0n, 1)] });
    const purged = (purge: number) => ({ highWatermark: 9n, logStartOffset: 0n, purgedTombstones: { endOffset: 5n, sequence: purge } });
    const ends: bigint[] = [];
    const respond = async (response: PartitionResponse) => {
      leader.send(response);
      await host.advance(100);
      ends.push(partition.log.logEndOffset);
    };

    await respond({ records: buildLogBatch(['after the purge'], 1n), ...purged(3) });
    await respond({ records: buildLogBatch(['a', 'b'], 0n), ...purged(3) });
    await respond({ records: buildLogBatch(['c'], 2n), ...purged(3) });
    await respond({ records: buildLogBatch(['d', 'e'], 3n), ...purged(4) });
    await respond({ records: buildLogBatch(['a', 'b', 'c', 'd', 'e'], 0n), ...purged(4) });

    // The follower empties its log twice: first because of its old records, then because the leader removed another tombstone during the copy.
    expect(ends).toEqual([0n, 2n, 3n, 0n, 5n]);
    expect(partition.log.purgedTombstones.endOffset).toBe(5n);
  });

  test('a new follower copies a compacted log once, although the leader keeps purging tombstones that were copied', async () => {
    const { leader, host, partition } = await startFetcher();
    const leaderLog = await host.finish(host.directory.createPartition('bills', 0, 'YmlsbHMtYmlsbHMtYmlsbA'));
    await host.finish(leaderLog.compaction.saveTombstonePurge(3n));

    for (let offset = 0n; offset < 5n; offset++) {
      if (offset > 0n) await host.finish(leaderLog.compaction.saveTombstonePurge(offset));
      const { purgedTombstones: purged } = leaderLog;
      const purgedTombstones = { endOffset: purged.endOffset, sequence: purged.latestPurgeAbove(offset) };
      leader.send({ records: buildLogBatch(['a'], offset), highWatermark: 5n, purgedTombstones });
      await host.advance(100);

      expect([partition.log.logStartOffset, partition.log.logEndOffset]).toEqual([0n, offset + 1n]);
    }
  });

  test('an empty follower copies the whole first batch even if the leader’s log start offset is within that batch', async () => {
    const { leader, host, partition } = await startFetcher();
    leader.send({ errorCode: 'OFFSET_OUT_OF_RANGE', logStartOffset: 41n, highWatermark: 43n });
    await host.advance(100);

    leader.send({ records: buildLogBatch(['deleted', 'kept', 'too'], 40n), logStartOffset: 41n, highWatermark: 43n });
    await host.advance(100);

    expect([partition.log.logStartOffset, partition.log.logEndOffset, partition.highWatermark]).toEqual([41n, 43n, 43n]);
    expect(textsOf((await host.finish(partition.read(readOptions(41n)))).records)).toEqual(['40:deleted', '41:kept', '42:too']);
    expect(leader.requests.at(-1)?.topics[0]?.partitions[0]).toMatchObject({ fetchOffset: 43n, logStartOffset: 41n });
  });

  test('a follower whose log ends within the leader’s first batch deletes its own records and copies the whole batch (P9)', async () => {
    const { leader, host, partition } = await startFetcher({}, { written: [buildLogBatch(['mine', 'mine too'], 0n, 1)] });

    leader.send({ records: buildLogBatch(['deleted', 'kept', 'too'], 1n), logStartOffset: 2n, highWatermark: 4n });
    await host.advance(100);

    expect([partition.log.logStartOffset, partition.log.logEndOffset, partition.highWatermark]).toEqual([2n, 4n, 4n]);
  });

  test('a follower ignores a fetch response of its previous leader (P11)', async () => {
    const { leader, host, partition, fetcher } = await startFetcher();
    await host.advance(1);

    fetcher.remove(partition);
    partition.becomeFollower({ leaderId: 3, leaderEpoch: leaderEpoch + 1 });
    leader.send({ records: buildLogBatch(['from the old leader'], 0n), highWatermark: 1n });
    await host.advance(100);

    expect(partition.log.logEndOffset).toBe(0n);
  });
});

describe('fetch sessions and retries of a follower', () => {
  test('after a connection error, a follower closes its old fetch session and fetches all partitions again', async () => {
    const { leader, host } = await startFetcher();
    leader.send({ highWatermark: 0n }, 9);
    await host.advance(10);

    leader.fail(new NetworkError('ECONNRESET', 'gone'));
    await host.advance(1000);

    expect(leader.requestedPartitions).toEqual([
      { session: [0, 0], partitions: [0] },
      { session: [9, 1], partitions: [] },
      { session: [9, 0], partitions: [0] },
    ]);
  });

  test('a new partition is added to the open fetch session while the previous fetch request is still waiting', async () => {
    const { leader, host, fetcher } = await startFetcher();
    leader.send({ highWatermark: 0n }, 9);
    await host.advance(10);
    const other = await createReplica(host, 1);
    other.becomeFollower({ leaderId, leaderEpoch });

    fetcher.add(other);
    await host.advance(10);
    leader.sendEmptyResponse(9); // the leader responds to the waiting fetch because the next request of the session has arrived
    leader.sendEmptyResponse(9);
    await host.advance(10);

    expect(leader.requestedPartitions).toEqual([
      { session: [0, 0], partitions: [0] },
      { session: [9, 1], partitions: [] },
      { session: [9, 2], partitions: [] },
      { session: [9, 3], partitions: [1] },
    ]);
    expect(leader.requests.map(({ maxWaitMs }) => maxWaitMs)).toEqual([0, 500, 0, 500]);
  });

  test('after a fetch response, a follower processes only the partitions in that response', async () => {
    const { leader, host, partition, fetcher } = await startFetcher();
    for (let index = 1; index < 50; index++) {
      const idle = await createReplica(host, index);
      idle.becomeFollower({ leaderId, leaderEpoch });
      fetcher.add(idle);
    }
    leader.send({ highWatermark: 0n }, 9);
    await host.advance(10);
    leader.sendEmptyResponse(9);
    await host.advance(10);
    const processed = new Set<Partition>();
    const role = Object.getOwnPropertyDescriptor(Object.getPrototypeOf(partition), 'following')!;
    vi.spyOn(Object.getPrototypeOf(partition), 'following', 'get').mockImplementation(function (this: Partition) {
      processed.add(this);
      return role.get!.call(this);
    });

    leader.send({ records: buildLogBatch(['new'], 0n), highWatermark: 0n }, 9);
    await host.advance(10);
    vi.restoreAllMocks();

    expect(leader.requestedPartitions.at(-1)?.partitions).toEqual([0]);
    expect([...processed]).toEqual([partition]);
  });

  test('a follower tells the leader when retention has raised its log start offset, even if it has fetched no records', async () => {
    const { leader, host, partition } = await startFetcher();
    leader.send({ records: buildLogBatch(['old'], 0n), highWatermark: 1n }, 9);
    await host.advance(10);
    leader.sendEmptyResponse(9);
    await host.advance(10);

    await host.finish(partition.log.incrementLogStartOffset(1n));
    leader.sendEmptyResponse(9);
    await host.advance(10);

    expect(leader.requests.at(-1)?.topics).toMatchObject([{ partitions: [{ partition: 0, fetchOffset: 1n, logStartOffset: 1n }] }]);
  });

  test('a follower closes its fetch session when it stops fetching', async () => {
    const { leader, host, fetcher } = await startFetcher();
    leader.send({ highWatermark: 0n }, 9);
    await host.advance(10);

    fetcher.close();
    await host.advance(10);

    expect(leader.requestedPartitions.at(-1)).toEqual({ session: [9, -1], partitions: [] });
  });

  test('a partition whose fetch has failed is fetched again after the backoff', async () => {
    const { leader, host } = await startFetcher();

    leader.send({ errorCode: 'NOT_LEADER_OR_FOLLOWER', highWatermark: -1n });
    await host.advance(50);
    const soon = leader.requests.length;
    await host.advance(200);

    expect([soon, leader.requests.length]).toEqual([1, 2]);
  });

  test('the backoff of a partition with repeated errors doubles up to 0.8 s', async () => {
    const { leader, host } = await startFetcher();
    const requestTimes: number[] = [];
    for (let i = 0; i < 6; i++) {
      leader.send({ errorCode: 'NOT_LEADER_OR_FOLLOWER', highWatermark: -1n });
      while (leader.requests.length === i) await host.advance(10);
      requestTimes.push(host.platform.clock.monotonic());
    }

    const pauses = requestTimes.slice(1).map((time, i) => Math.round((time - requestTimes[i]!) / 100) * 100);

    expect(pauses).toEqual([100, 200, 400, 800, 800]);
  });
});

async function startFetcher(
  config: { flush?: 'os' } = {},
  state: { written?: readonly Buffer[]; allowsUncleanLeaders?: boolean; follows?: boolean } = {},
) {
  const host = await Host.start();
  const leader = new FakeLeader();
  const failed: string[] = [];
  const partition = await createReplica(host, 0, config, state.allowsUncleanLeaders);
  const fetcher = new ReplicaFetcher(leaderId, {
    nodeId,
    brokerEpoch: () => 77n,
    send: (_leaderId, request) => leader.fetch(request),
    onFailed: (_partition, error) => failed.push(error.message),
    onFatalError: (error) => failed.push(String(error)),
    settings: { maxWaitMs: 500, maxBytes: 1 << 20, maxResponseBytes: 10 << 20, backoffMs: 100 },
    throttle: new ReplicationThrottle(() => host.platform.clock.monotonic()),
    clock: host.platform.clock,
    logger: silentLogger,
  });
  for (const records of state.written ?? []) partition.log.appendAsFollower(records);
  await host.finish(partition.log.flush());
  if (state.follows !== false) {
    partition.becomeFollower({ leaderId, leaderEpoch });
    fetcher.add(partition);
  }
  return { host, leader, partition, fetcher, failed };
}

async function createReplica(host: Host, index: number, config: { flush?: 'os' } = {}, allowsUncleanLeaders = false): Promise<Partition> {
  const log = await host.finish(host.directory.createPartition('orders', index, ordersId, { ...defaultLogConfig, ...config }));
  return host.createPartition(log, { allowsUncleanLeaders: () => allowsUncleanLeaders });
}

type PartitionResponse = Partial<NonNullable<FetchResponseInput['responses'][number]['partitions']>[number]>;

/** A leader that sends responses prepared by the test, in the order of the requests. A request waits until its response is prepared. */
class FakeLeader {
  readonly requests: FetchRequestInput[] = [];
  readonly #waiting: { resolve(response: FetchResponse): void; reject(error: Error): void }[] = [];
  readonly #responses: (FetchResponse | Error)[] = [];

  /** The session id, the session epoch and the partitions of each request. */
  get requestedPartitions() {
    return this.requests.map(({ sessionId, sessionEpoch, topics }) => ({
      session: [sessionId, sessionEpoch],
      partitions: topics.flatMap(({ partitions }) => partitions.map(({ partition }) => partition)),
    }));
  }

  fetch(request: FetchRequestInput): Promise<FetchResponse> {
    this.requests.push(request);
    const response = this.#responses.shift();
    if (response !== undefined) return response instanceof Error ? Promise.reject(response) : Promise.resolve(response);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
    });
  }

  send(response: PartitionResponse, sessionId = 0): void {
    const partition = { partitionIndex: 0, errorCode: 'NONE' as const, highWatermark: 0n, logStartOffset: 0n, records: null, ...response };
    this.#respond({ throttleTimeMs: 0, sessionId, responses: [{ topicId: ordersId, partitions: [partition] }] });
  }

  sendEmptyResponse(sessionId: number): void {
    this.#respond({ throttleTimeMs: 0, sessionId, responses: [] });
  }

  #respond(input: FetchResponseInput): void {
    const response = withDefaults(fetch.response, input) as FetchResponse;
    const waiting = this.#waiting.shift();
    if (waiting === undefined) this.#responses.push(response);
    else waiting.resolve(response);
  }

  fail(error: Error): void {
    const waiting = this.#waiting.shift();
    if (waiting === undefined) this.#responses.push(error);
    else waiting.reject(error);
  }
}

/** Builds a batch with a base offset and a leader epoch, as in a leader's log. */
function buildLogBatch(texts: readonly string[], baseOffset: bigint, epoch = leaderEpoch): Buffer {
  const bytes = batchOf(texts);
  new RecordBatch(bytes, 0).assignOffsets(baseOffset, epoch);
  return bytes;
}
