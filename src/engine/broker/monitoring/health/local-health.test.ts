import { expect, test, vi } from 'vitest';
import { emptyImage, type MetadataImage } from '#metadata';
import { LocalHealth, type LocalHealthOptions } from './local-health.ts';

const dayMs = 86_400_000;

/** Builds metadata with three brokers, and a topic whose partitions have three replicas. */
function buildImage(partitions: readonly object[], { fenced = [] as number[], full = [] as number[] } = {}): MetadataImage {
  const images = partitions.map((each, partition) => ({
    partition,
    replicas: [1, 2, 3],
    addingReplicas: [],
    removingReplicas: [],
    ...each,
  }));
  const brokers = [1, 2, 3].map((id) => ({
    id,
    rack: null,
    fenced: fenced.includes(id),
    directories: [`directory ${id}`],
    cordonedDirectories: full.includes(id) ? [`directory ${id}`] : [],
  }));
  return {
    ...emptyImage,
    configs: emptyImage.configs,
    brokers: { all: () => brokers, get: (id: number) => brokers[id - 1] },
    topics: { all: vi.fn(() => [{ name: 'orders', id: 'id', partitions: images }]) },
  } as unknown as MetadataImage;
}

function createHealth(image: MetadataImage, more: object = {}): LocalHealth {
  return new LocalHealth({
    nodeId: 1,
    image: () => image,
    clock: { now: () => 100 * dayMs },
    servers: [],
    raft: { committedVoters: [], silentVoters: [], isVoter: true },
    configs: { minInsyncReplicasWith: () => 2 },
    logDirectory: { quarantine: { losses: [] }, retention: {}, retentionClock: {}, monitor: { state: 'ok' } },
    replicaManager: { partitions: { offline: new Map() }, repairs: { describe() {} }, describeRecordsMissingOnLeaders() {} },
    status: { findController: () => ({ state: 'found', id: 1 }) },
    clientProblems: { refusals: () => [] },
    ...more,
  } as unknown as LocalHealthOptions);
}

const inSync = { leader: 1, isr: [1, 2, 3] };

test('a healthy cluster has no problems', () => {
  const health = createHealth(buildImage([inSync, inSync]));

  expect([health.trouble, health.ofBroker(), health.ofCluster([])]).toEqual([undefined, [], []]);
});

test('partitions with a problem are counted, and three of them are named', () => {
  const leaderless = Array.from({ length: 4 }, () => ({ leader: -1, isr: [] }));
  const health = createHealth(buildImage([...leaderless, { leader: 1, isr: [1] }, { leader: 1, isr: [1, 2] }, inSync], { fenced: [3] }));

  expect(health.trouble!.split('; ')).toEqual([
    '4 partitions have no leader (orders-0, orders-1, orders-2, ...): "topic recover" shows the ways back',
    '1 partition has fewer replicas in sync than min.insync.replicas (orders-4)',
    'broker 3 is fenced: it has stopped, or is still starting',
    '6 partitions have out-of-sync replicas (orders-0, orders-1, orders-2, ...)',
  ]);
  expect(health.counts()).toMatchObject({ partitionsWithoutLeader: 4, partitionsBelowMinIsr: 1, partitionsUnderReplicated: 6 });
});

test('a replica that a reassignment is still adding is not reported as a problem, but a missing original replica is', () => {
  const troubleOf = (isr: number[]) => createHealth(buildImage([{ leader: 1, replicas: [1, 2, 3, 4], addingReplicas: [4], isr }])).trouble;

  expect(troubleOf([1, 2, 3])).toBeUndefined();
  expect(troubleOf([1, 2])).toBe('1 partition has out-of-sync replicas (orders-0)');
});

test('without a controller, the health report names the missing brokers, and shows the partition state as unknown', () => {
  const status = { findController: () => ({ state: 'missing', why: 'the cluster has no controller' }) };
  const health = createHealth(buildImage([{ leader: 1, isr: [1, 2] }], { fenced: [3] }), { status });

  expect(health.ofCluster([2, 3])).toMatchObject([
    { kind: 'no-controller' },
    { kind: 'broker-down', broker: 2, text: 'broker 2 does not respond' },
    { kind: 'broker-down', broker: 3 },
  ]);
  expect(health.counts()).toMatchObject({ partitionsWithoutLeader: null, partitionsBelowMinIsr: null, partitionsUnderReplicated: null });
});

test('a full disk is reported as a single problem, with the description from the affected broker', () => {
  const logDirectory = {
    quarantine: { losses: [] },
    retention: {},
    retentionClock: {},
    monitor: { state: 'full', problem: 'the disk of /data is full' },
  };

  expect(createHealth(buildImage([], { full: [1, 2] }), { logDirectory }).trouble).toBe(
    'on broker 1, the disk of /data is full; broker 2 cannot store new records because its disk is full or hangs',
  );
});

test('the health check scans the partitions only once per metadata image, because anyone may request /readyz', () => {
  const image = buildImage(Array.from({ length: 100 }, () => ({ leader: 1, isr: [1] })));
  const minInsyncReplicasWith = vi.fn(() => 2);
  const health = createHealth(image, { configs: { minInsyncReplicasWith } });
  const read = () => [health.ofCluster([2]), health.ofCluster([]), health.counts()];
  read();
  vi.mocked(image.topics.all).mockClear();

  read();

  expect(image.topics.all).not.toHaveBeenCalled();
  expect(minInsyncReplicasWith).toHaveBeenCalledTimes(1);
});

test('each certificate that expires within 30 days is a problem', () => {
  const servers = [undefined, 99, 112.5, 131].map((day) => ({ listener: { name: `L${day}` }, certificateExpiresAt: day && day * dayMs }));

  expect(createHealth(buildImage([]), { servers }).ofBroker()).toMatchObject([
    { text: 'on broker 1, the certificate of listener L99 has expired' },
    { text: 'on broker 1, the certificate of listener L112.5 expires in 12 days' },
  ]);
});
