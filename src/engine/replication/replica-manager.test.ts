import { describe, expect, test, vi } from 'vitest';
import { configRecord, createUuid, newLeaderRecord, partitionChangeRecord, removeTopicRecord, topicRecords } from '#metadata/testing.ts';
import { withDefaults } from '#protocol';
import { type FetchResponse, type FetchResponseInput, fetch } from '#protocol/apis/fetch.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { defaultLogConfig } from '#storage';
import { Partition } from './partition.ts';
import type { ReplicaManager, ReplicaManagerOptions } from './replica-manager.ts';
import {
  appendTo,
  batchOf,
  billsId,
  Host,
  nodeId,
  ObservedPromise,
  ordersId,
  readOptions,
  recreatedOrdersId,
  TestMetadataLog,
  textsOf,
} from './testing.ts';

const otherBroker = 2;
const minuteMs = 60_000;

describe('topic creation', () => {
  test('a broker reports a new topic as created only when it has created the logs and started the leaders of its partitions', async () => {
    const { host, manager, metadata } = await startBroker();
    const applied: bigint[] = [];
    manager.onApplied((offset) => applied.push(offset));

    metadata.commit(...topicRecords('orders', ordersId, [nodeId, otherBroker, nodeId]));
    expect([manager.appliedOffset, applied]).toEqual([-1n, []]);
    await waitUntilApplied(host, manager, metadata);

    expect(applied).toEqual([metadata.offset]);
    expect(manager.partitions.all().map(({ name, leaderEpoch }) => [name, leaderEpoch])).toEqual([
      ['orders-0', 0],
      ['orders-2', 0],
    ]);
    expect(host.directory.partitions().map(({ topicId }) => topicId)).toEqual([ordersId, ordersId]);
  });

  test.each([
    { topic: 'bills', partition: 0, expected: 'UNKNOWN_TOPIC_OR_PARTITION', because: 'the topic does not exist' },
    { topic: 'orders', partition: 7, expected: 'UNKNOWN_TOPIC_OR_PARTITION', because: 'the topic has fewer partitions' },
    { topic: 'orders', partition: 1, expected: 'NOT_LEADER_OR_FOLLOWER', because: 'another broker is the leader' },
    {
      topic: '__proto__',
      partition: 0,
      expected: 'UNKNOWN_TOPIC_OR_PARTITION',
      because: 'it is not confused with a property of JavaScript objects',
    },
  ])('finding the local leader of $topic-$partition fails with $expected: $because', async ({ topic, partition, expected }) => {
    const { host, manager, metadata } = await startBroker();
    metadata.commit(...topicRecords('orders', ordersId, [nodeId, otherBroker]));
    await waitUntilApplied(host, manager, metadata);

    expect(errorNameOf(manager, topic, partition)).toBe(expected);
  });

  test('a closed replica manager applies no metadata changes and has no timers', async () => {
    const { host, manager, metadata } = await startBroker();

    await host.finish(manager.close());
    metadata.commit(...topicRecords('orders', ordersId, [nodeId]));
    await host.advance(10_000);
    const events = host.world.eventCount;
    await host.advance(60_000);

    expect(manager.appliedOffset).toBe(-1n);
    expect(host.world.eventCount).toBe(events);
  });
});

describe('leadership changes', () => {
  test('a restarted broker becomes the leader only after the metadata contains its new registration', async () => {
    let isRegistered = false;
    const host = await Host.start();
    const manager = host.createManager({}, { isCurrentIncarnation: () => isRegistered });
    const metadata = new TestMetadataLog(host, [manager]);
    metadata.commit(...topicRecords('orders', ordersId, [nodeId, nodeId]));
    await host.advance(1000);
    expect(errorNameOf(manager, 'orders', 0)).toBe('NOT_LEADER_OR_FOLLOWER');
    expect(manager.appliedOffset).toBe(-1n);

    isRegistered = true;
    metadata.commit(newLeaderRecord(ordersId, 1, nodeId));
    await waitUntilApplied(host, manager, metadata);

    expect([0, 1].map((partition) => manager.partitions.leader('orders', partition).leaderEpoch)).toEqual([0, 1]);
  });

  test('a leader resigns as soon as the metadata names another leader', async () => {
    const { host, manager, metadata } = await startBrokerWithOrdersTopic();
    const waiting = new ObservedPromise(appendTo(manager.partitions.leader('orders', 0), batchOf(['?']), -1, minuteMs).committed);

    metadata.commit(newLeaderRecord(ordersId, 0, -1));

    expect(errorNameOf(manager, 'orders', 0)).toBe('NOT_LEADER_OR_FOLLOWER');
    await Promise.resolve();
    expect(waiting.errorName).toBe('NOT_LEADER_OR_FOLLOWER');
    await waitUntilApplied(host, manager, metadata);
  });

  test('a broker that loses the leadership of many partitions at once resigns over several iterations of the event loop', async () => {
    const { host, manager, metadata } = await startBroker();
    const partitions = Array.from({ length: 300 }, (_, index) => index);
    metadata.commit(
      ...topicRecords(
        'orders',
        ordersId,
        partitions.map(() => nodeId),
      ),
    );
    await waitUntilApplied(host, manager, metadata);
    const countLeaders = () => manager.partitions.all().filter(({ leader }) => leader !== undefined).length;
    expect(countLeaders()).toBe(300);

    metadata.commit(...partitions.map((partition) => newLeaderRecord(ordersId, partition, otherBroker)));
    expect(countLeaders()).toBeGreaterThan(200);
    expect(countLeaders()).toBeLessThan(300);
    await waitUntilApplied(host, manager, metadata);

    expect(countLeaders()).toBe(0);
  });

  test('a newly elected leader never serves requests if it loses leadership before its log is open (P11)', async () => {
    const { host, manager, metadata } = await startBroker();
    const epochs = new Set<number | undefined>();
    metadata.commit(...topicRecords('orders', ordersId, [nodeId]));
    metadata.commit(newLeaderRecord(ordersId, 0, -1));
    await host.world.run({
      forMs: 1000,
      until: () => {
        epochs.add(manager.partitions.replica('orders', 0)?.leaderEpoch);
        return manager.appliedOffset === metadata.offset;
      },
    });

    expect([...epochs]).toEqual([undefined]);
  });

  test('a re-elected leader has the new leader epoch and keeps all records', async () => {
    const { host, manager, metadata } = await startBrokerWithOrdersTopic();
    await host.finish(appendTo(manager.partitions.leader('orders', 0), batchOf(['kept']), -1, minuteMs).committed!);

    metadata.commit(newLeaderRecord(ordersId, 0, -1));
    metadata.commit(newLeaderRecord(ordersId, 0, nodeId));
    await waitUntilApplied(host, manager, metadata);

    const leader = manager.partitions.leader('orders', 0, 2);
    expect(textsOf((await host.finish(leader.read(readOptions(0n)))).records)).toEqual(['0:kept']);
  });
});

describe('topic deletion', () => {
  test('deleting a topic removes its directories, wakes waiting fetches and fails waiting producers', async () => {
    const { host, manager, metadata } = await startBrokerWithOrdersTopic();
    const partition = manager.partitions.leader('orders', 0);
    let woken = 0;
    partition.changes.watch(() => woken++);
    const waiting = new ObservedPromise(appendTo(partition, batchOf(['?']), -1, minuteMs).committed);

    metadata.commit(removeTopicRecord(ordersId));
    await waitUntilApplied(host, manager, metadata);
    await host.advance(70_000);

    expect(waiting.state).toBe('rejected');
    expect(woken).toBeGreaterThan(0);
    expect(errorNameOf(manager, 'orders', 0)).toBe('UNKNOWN_TOPIC_OR_PARTITION');
    expect(host.disk.list('/data').filter((name) => name.startsWith('orders'))).toEqual([]);
  });

  test('deleting a topic during an fsync does not take the data directory offline', async () => {
    const { host, manager, metadata } = await startBrokerWithOrdersTopic(12);
    for (let index = 0; index < 12; index++) appendTo(manager.partitions.leader('orders', index), batchOf(['?']), 0, minuteMs);

    metadata.commit(removeTopicRecord(ordersId));
    for (let index = 0; index < 4; index++)
      manager.partitions
        .replica('orders', index)
        ?.log.flush()
        .catch(() => {});
    await waitUntilApplied(host, manager, metadata);
    await host.advance(1000);

    expect(host.directory.state).toBe('online');
  });

  test('a recreated topic is empty, even if one metadata change both deletes and creates it (M3)', async () => {
    const { host, manager, metadata } = await startBrokerWithOrdersTopic();
    await host.finish(appendTo(manager.partitions.leader('orders', 0), batchOf(['from the old topic']), -1, minuteMs).committed!);

    metadata.commit(removeTopicRecord(ordersId), ...topicRecords('orders', recreatedOrdersId, [nodeId]));
    expect(errorNameOf(manager, 'orders', 0, recreatedOrdersId)).toBe('NOT_LEADER_OR_FOLLOWER');
    await waitUntilApplied(host, manager, metadata);

    const partition = manager.partitions.leader('orders', 0, -1, recreatedOrdersId);
    expect([partition.log.logEndOffset, partition.log.topicId]).toEqual([0n, recreatedOrdersId]);
    expect(errorNameOf(manager, 'orders', 0, ordersId)).toBe('NOT_LEADER_OR_FOLLOWER');
  });

  test('a topic that was recreated while this broker was down is empty (M3)', async () => {
    const { host, manager } = await startBrokerWithOrdersTopic();
    await host.finish(appendTo(manager.partitions.leader('orders', 0), batchOf(['from the old topic']), -1, minuteMs).committed!);

    const restarted = await restart(host);
    restarted.metadata.commit(...topicRecords('orders', recreatedOrdersId, [nodeId]));
    await waitUntilApplied(host, restarted.manager, restarted.metadata);

    expect(restarted.manager.partitions.leader('orders', 0).log.logEndOffset).toBe(0n);
  });

  test('a topic that was deleted while this broker was down is removed from disk after the broker has caught up (M7)', async () => {
    const { host, manager } = await startBrokerWithOrdersTopic();
    await host.finish(appendTo(manager.partitions.leader('orders', 0), batchOf(['deleted']), -1, minuteMs).committed!);

    let isRegistered = false;
    const restarted = await restart(host, undefined, { isCurrentIncarnation: () => isRegistered });
    restarted.metadata.commit(...topicRecords('orders', ordersId, [nodeId]));
    restarted.metadata.commit(removeTopicRecord(ordersId));
    isRegistered = true;
    restarted.metadata.commit(...topicRecords('bills', billsId, [nodeId]));
    await host.finish(restarted.manager.removeDeletedTopics());

    expect(host.directory.partitions().map(({ name }) => name)).toEqual(['bills-0']);
    expect(host.directory.quarantine.items).toEqual([]);
  });

  test.each([
    { topic: 'bills', topicId: billsId },
    { topic: 'orders', topicId: recreatedOrdersId },
  ])(
    'a log on disk is quarantined if its topic was never in the metadata, and a new topic $topic is created',
    async ({ topic, topicId }) => {
      const { host, manager } = await startBrokerWithOrdersTopic();
      await host.finish(appendTo(manager.partitions.leader('orders', 0), batchOf(['kept']), -1, minuteMs).committed!);

      const restarted = await restart(host);
      restarted.metadata.commit(...topicRecords(topic, topicId, [nodeId]));
      await host.finish(restarted.manager.removeDeletedTopics());

      expect(host.directory.partitions().map((log) => log.topicId)).toEqual([topicId]);
      const [item] = host.directory.quarantine.items;
      expect(host.disk.readFile(`${item!.path}/00000000000000000000.log`).includes('kept')).toBe(true);
    },
  );

  test('a log is quarantined if the metadata was rolled back and no longer assigns the partition to this broker (C3)', async () => {
    const { host, manager } = await startBrokerWithOrdersTopic();
    await host.finish(appendTo(manager.partitions.leader('orders', 0), batchOf(['kept']), -1, minuteMs).committed!);

    const restarted = await restart(host);
    restarted.metadata.commit(...topicRecords('bills', billsId, [nodeId]));
    restarted.metadata.commit(...topicRecords('orders', ordersId, [otherBroker]));
    await host.finish(restarted.manager.removeDeletedTopics());

    expect(host.directory.quarantine.items).toMatchObject([{ partition: 'orders-0' }]);
  });

  test('a deleted topic is removed from disk even if its log is corrupt', async () => {
    const { host, manager } = await startBrokerWithOrdersTopic();
    await host.finish(appendTo(manager.partitions.leader('orders', 0), batchOf(['truncated later']), -1, minuteMs).committed!);
    await host.finish(host.directory.partition('orders', 0)!.syncFiles());
    await host.finish(host.directory.checkpoint());

    const restarted = await restart(host, () => corruptFile(host, '/data/orders-0/00000000000000000000.log'));
    expect(host.directory.failedPartitions()).toHaveLength(1);
    restarted.metadata.commit(...topicRecords('bills', billsId, [nodeId]));
    await host.finish(restarted.manager.removeDeletedTopics());

    expect(host.directory.failedPartitions()).toEqual([]);
  });

  test('a restart keeps the records of an existing topic', async () => {
    const { host, manager } = await startBrokerWithOrdersTopic();
    await host.finish(appendTo(manager.partitions.leader('orders', 0), batchOf(['kept']), -1, minuteMs).committed!);

    const restarted = await restart(host);
    restarted.metadata.commit(...topicRecords('orders', ordersId, [nodeId]));
    await waitUntilApplied(host, restarted.manager, restarted.metadata);
    await host.finish(restarted.manager.removeDeletedTopics());

    expect(restarted.manager.partitions.leader('orders', 0).highWatermark).toBe(1n);
  });

  test('a restarted broker that replays the deletion and recreation of a topic keeps the records of the new topic (P1)', async () => {
    const { host, manager, metadata } = await startBrokerWithOrdersTopic();
    metadata.commit(removeTopicRecord(ordersId));
    metadata.commit(...topicRecords('orders', recreatedOrdersId, [nodeId]));
    await waitUntilApplied(host, manager, metadata);
    await host.finish(appendTo(manager.partitions.leader('orders', 0), batchOf(['from the new topic']), -1, minuteMs).committed!);

    let isRegistered = false;
    const restarted = await restart(host, undefined, { isCurrentIncarnation: () => isRegistered });
    restarted.metadata.commit(...topicRecords('orders', ordersId, [nodeId]));
    restarted.metadata.commit(removeTopicRecord(ordersId));
    restarted.metadata.commit(...topicRecords('orders', recreatedOrdersId, [nodeId]));
    await host.advance(1000);
    isRegistered = true;
    restarted.metadata.commit(...topicRecords('bills', billsId, [otherBroker]));
    await waitUntilApplied(host, restarted.manager, restarted.metadata);

    expect(restarted.manager.partitions.leader('orders', 0, -1, recreatedOrdersId).highWatermark).toBe(1n);
    expect(host.directory.partitions().map(({ name }) => name)).toEqual(['orders-0']);
  });
});

describe('partitions that cannot be opened', () => {
  test('a corrupt log takes only its own partition offline, and the error names the cause', async () => {
    const { host, manager } = await startBrokerWithOrdersTopic(2);
    for (const index of [0, 1]) {
      for (let i = 0; i < 3; i++) {
        await host.finish(appendTo(manager.partitions.leader('orders', index), batchOf(['some text to damage']), -1, minuteMs).committed!);
      }
    }
    await host.finish(host.directory.checkpoint());

    const restarted = await restart(host, () => corruptFile(host, '/data/orders-0/00000000000000000000.log'));
    expect(host.directory.failedPartitions()).toHaveLength(1);
    restarted.metadata.commit(...topicRecords('orders', ordersId, [nodeId, nodeId]));
    await waitUntilApplied(host, restarted.manager, restarted.metadata);

    expect(errorNameOf(restarted.manager, 'orders', 0)).toBe('KAFKA_STORAGE_ERROR');
    expect(restarted.manager.partitions.leader('orders', 1).highWatermark).toBe(3n);

    restarted.metadata.commit(removeTopicRecord(ordersId));
    await waitUntilApplied(host, restarted.manager, restarted.metadata);
    expect(host.directory.failedPartitions()).toEqual([]);
  });

  test('a compacted partition that could not be opened on a full disk is opened once there is free space (S6)', async () => {
    const host = await Host.start();
    const manager = host.createManager({ cleanupPolicy: ['compact'] });
    const metadata = new TestMetadataLog(host, [manager]);
    host.disk.setCapacity(1);
    metadata.commit(...topicRecords('orders', ordersId, [nodeId]));
    await waitUntilApplied(host, manager, metadata);
    expect(errorNameOf(manager, 'orders', 0)).toBe('KAFKA_STORAGE_ERROR');

    host.disk.setCapacity(undefined);
    await host.advance(3000);

    expect(manager.partitions.leader('orders', 0).leaderEpoch).toBe(0);
  });
});

describe('disk failures', () => {
  test('a failed disk takes all partitions offline, including partitions created later (S5)', async () => {
    const { host, manager, metadata } = await startBrokerWithOrdersTopic();
    host.disk.failNext('sync', 'EIO', { path: 'orders-0' });
    const waiting = new ObservedPromise(appendTo(manager.partitions.leader('orders', 0), batchOf(['?']), -1, minuteMs).committed);
    await host.advance(100);

    expect(waiting.errorName).toBe('KAFKA_STORAGE_ERROR');
    expect(errorNameOf(manager, 'orders', 0)).toBe('KAFKA_STORAGE_ERROR');

    metadata.commit(newLeaderRecord(ordersId, 0, nodeId), ...topicRecords('bills', billsId, [nodeId]));
    await host.advance(1000);
    expect([errorNameOf(manager, 'orders', 0), errorNameOf(manager, 'bills', 0)]).toEqual(['KAFKA_STORAGE_ERROR', 'KAFKA_STORAGE_ERROR']);
  });
});

test('a changed topic config also applies to logs that are already open', async () => {
  const { host, manager, metadata } = await startBrokerWithOrdersTopic();

  metadata.commit(configRecord(2, 'orders', 'retention.ms', '1234'));
  await waitUntilApplied(host, manager, metadata);

  expect(manager.partitions.leader('orders', 0).log.config.retentionMs).toBe(1234);
});

test('a changed topic config also applies to a replica that is offline because the leader lacks its committed records', async () => {
  const host = await Host.start();
  const partition = { partitionIndex: 0, errorCode: 'NONE', highWatermark: 0n, divergingEpoch: { epoch: 0, endOffset: 0n }, records: null };
  const diverging = withDefaults(fetch.response, {
    throttleTimeMs: 0,
    responses: [{ topicId: ordersId, partitions: [partition] }],
  } as FetchResponseInput);
  const never = () => new Promise<never>(() => {});
  const peers = { fetch: async () => diverging as FetchResponse, alterPartition: never, assignReplicasToDirs: never };
  const { manager, metadata } = startReplicaManager(host, { peers });
  metadata.commit(...topicRecords('orders', ordersId, [nodeId]));
  await waitUntilApplied(host, manager, metadata);
  await host.finish(appendTo(manager.partitions.leader('orders', 0), batchOf(['the only copy']), -1, minuteMs).committed!);
  metadata.commit(partitionChangeRecord(ordersId, { replicas: [nodeId, otherBroker], isr: [otherBroker], leader: otherBroker }));
  await host.advance(1000);
  expect(manager.partitions.offline.size).toBe(1);

  metadata.commit(configRecord(2, 'orders', 'retention.ms', '-1'));
  await waitUntilApplied(host, manager, metadata);

  expect(host.directory.partition('orders', 0)!.config.retentionMs).toBe(-1);
});

test('a changed broker config applies to the logs of all topics, a few topics in each iteration of the event loop', async () => {
  const host = await Host.start();
  const turns: number[] = [];
  const logConfigOf: ReplicaManagerOptions['logConfigOf'] = (_topic, image) => {
    const retentionMs = Number(image.configs.of('broker', '').get('log.retention.ms') ?? 1);
    if (retentionMs === 1234) turns[turns.length - 1]!++;
    return { ...defaultLogConfig, retentionMs };
  };
  const { manager, metadata } = startReplicaManager(host, { logConfigOf });
  metadata.commit(...Array.from({ length: 300 }, (_, index) => topicRecords(`topic-${index}`, createUuid(index + 1), [nodeId])).flat());
  await waitUntilApplied(host, manager, metadata);

  host.platform.clock.every(0, () => turns.push(0));
  metadata.commit(configRecord(4, '', 'log.retention.ms', '1234'));
  await waitUntilApplied(host, manager, metadata);

  expect(manager.partitions.all().map(({ log }) => log.config.retentionMs)).toEqual(Array(300).fill(1234));
  expect(Math.max(...turns)).toBeLessThan(150);
});

test('a waiting producer fails with REQUEST_TIMED_OUT within 1 s after its timeout', async () => {
  const { host, manager } = await startBrokerWithOrdersTopic();
  host.disk.setSlowness(100_000);
  const waiting = new ObservedPromise(appendTo(manager.partitions.leader('orders', 0), batchOf(['slow']), -1, 1000).committed);

  await host.advance(1900);

  expect(waiting.errorName).toBe('REQUEST_TIMED_OUT');
});

test('idle partitions are checked for timeouts every 4 s, but not all at the same time', async () => {
  const { host, manager, metadata } = await startBroker();
  metadata.commit(...topicRecords('orders', ordersId, Array(32).fill(nodeId)));
  await waitUntilApplied(host, manager, metadata);
  const checked: string[] = [];
  vi.spyOn(Partition.prototype, 'tick').mockImplementation(function (this: Partition) {
    checked.push(this.name);
  });

  await host.advance(1000);
  const first = checked.length;
  await host.advance(3000);
  vi.restoreAllMocks();

  expect([first, checked.length, new Set(checked).size]).toEqual([8, 32, 32]);
});

test('a broker starts to fetch the partitions of a new topic only when it has opened all of them', async () => {
  const host = await Host.start();
  const openAtFetch: number[] = [];
  const fetch = () => {
    openAtFetch.push(manager.partitions.all().length);
    return new Promise<never>(() => {});
  };
  const noResponse = () => new Promise<never>(() => {});
  const { manager, metadata } = startReplicaManager(host, {
    peers: { fetch, alterPartition: noResponse, assignReplicasToDirs: noResponse },
  });
  const replicas = [otherBroker, nodeId];
  const records = topicRecords('orders', ordersId, Array(200).fill(otherBroker)).map(
    (record): MetadataRecord =>
      record.name === 'PartitionRecord' ? { ...record, value: { ...record.value, replicas, isr: replicas } } : record,
  );
  metadata.commit(...records);
  await waitUntilApplied(host, manager, metadata);
  await host.advance(10);

  expect(openAtFetch).toEqual([200]);
});

test('closing the replica manager fails waiting produce requests', async () => {
  const { host, manager } = await startBrokerWithOrdersTopic();
  host.disk.setSlowness(100_000);
  const waiting = new ObservedPromise(appendTo(manager.partitions.leader('orders', 0), batchOf(['?']), -1, minuteMs).committed);

  void manager.close();
  await host.advance(1);

  expect(waiting.errorName).toBe('NOT_LEADER_OR_FOLLOWER');
});

async function startBroker() {
  const host = await Host.start();
  return { host, ...startReplicaManager(host) };
}

function startReplicaManager(host: Host, options: Partial<ReplicaManagerOptions> = {}) {
  const manager = host.createManager({}, options);
  return { manager, metadata: new TestMetadataLog(host, [manager]) };
}

async function startBrokerWithOrdersTopic(partitions = 1) {
  const { host, manager, metadata } = await startBroker();
  metadata.commit(...topicRecords('orders', ordersId, Array(partitions).fill(nodeId)));
  await waitUntilApplied(host, manager, metadata);
  return { host, manager, metadata };
}

/** Kills the broker process and starts a new one on the same disk. */
async function restart(host: Host, whileDown: () => void = () => {}, options: Partial<ReplicaManagerOptions> = {}) {
  host.world.node('broker').kill();
  whileDown();
  await host.openDirectory();
  return startReplicaManager(host, options);
}

/** Overwrites a log file, so that its offsets are unknown and the log counts as corrupt. */
function corruptFile(host: Host, path: string): void {
  const file = host.disk.open(path, 'write');
  file.write([Buffer.alloc(file.size, 'garbage')], 0);
  file.close();
}

async function waitUntilApplied(host: Host, manager: ReplicaManager, metadata: TestMetadataLog): Promise<void> {
  const outcome = await host.world.run({ forMs: 10_000, until: () => manager.appliedOffset === metadata.offset });
  expect(outcome).toBe('until');
}

function errorNameOf(manager: ReplicaManager, topic: string, partition: number, topicId?: string): string | undefined {
  try {
    manager.partitions.leader(topic, partition, -1, topicId);
    return undefined;
  } catch (error) {
    return (error as { errorName: string }).errorName;
  }
}
