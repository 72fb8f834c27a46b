import { describe, expect, test } from 'vitest';
import { lostDirectory } from '#metadata';
import { configRecord, partitionChangeRecord, removeTopicRecord, replicatedTopicRecords, unfencedBrokerRecord } from '#metadata/testing.ts';
import { withDefaults } from '#protocol';
import type { AlterPartitionRequestInput } from '#protocol/apis/alter-partition.ts';
import {
  type AssignReplicasToDirsRequestInput,
  type AssignReplicasToDirsResponse,
  assignReplicasToDirs,
} from '#protocol/apis/assign-replicas-to-dirs.ts';
import type { FetchRequestInput } from '#protocol/apis/fetch.ts';
import { CorruptLogError } from '#storage';
import type { ReplicaManager, ReplicaManagerOptions } from './replica-manager.ts';
import { appendTo, batchOf, directoryOf, Host, nodeId, ObservedPromise, ordersId, TestMetadataLog } from './testing.ts';

const minuteMs = 60_000;
const own = directoryOf(nodeId);
const otherDirectories = [directoryOf(2), directoryOf(3)];
const directories = [own, ...otherDirectories];

describe('followers and leaders on this broker', () => {
  test('a follower fetches from its leader with the current leader epoch', async () => {
    const { host, peers, metadata, manager } = await startBroker();

    metadata.commit(...replicatedTopicRecords('orders', ordersId, [2, nodeId, 3], { leaderEpoch: 4 }));
    await waitUntilApplied(host, manager, metadata);
    await host.advance(10);

    expect(peers.fetches).toMatchObject([
      { leaderId: 2, request: { topics: [{ partitions: [{ currentLeaderEpoch: 4, fetchOffset: 0n }] }] } },
    ]);
  });

  test('a follower fetches from a new leader as soon as the metadata names it', async () => {
    const { host, peers, metadata, manager } = await startBroker();
    metadata.commit(...replicatedTopicRecords('orders', ordersId, [2, nodeId, 3]));
    await waitUntilApplied(host, manager, metadata);

    metadata.commit(partitionChangeRecord(ordersId, { leader: 3, isr: [nodeId, 3] }));
    await host.advance(10);

    expect(manager.partitions.replica('orders', 0)!.following).toMatchObject({ leaderId: 3, leaderEpoch: 1 });
    expect(peers.fetches.at(-1)).toMatchObject({ leaderId: 3, request: { topics: [{ partitions: [{ currentLeaderEpoch: 1 }] }] } });
  });

  test('a follower stops fetching when it becomes the leader', async () => {
    const { host, metadata, manager } = await startBroker();
    metadata.commit(...replicatedTopicRecords('orders', ordersId, [2, nodeId]));
    await waitUntilApplied(host, manager, metadata);

    metadata.commit(partitionChangeRecord(ordersId, { leader: nodeId, isr: [nodeId] }));
    await waitUntilApplied(host, manager, metadata);

    const partition = manager.partitions.leader('orders', 0);
    expect([partition.following, partition.leader!.isr]).toEqual([undefined, [nodeId]]);
  });

  test('when the ISR becomes smaller than min.insync.replicas, new writes fail at once, and earlier ones after a grace period', async () => {
    const { host, metadata, manager } = await startBroker({ minInsyncReplicasOf: () => 2 });
    metadata.commit(...replicatedTopicRecords('orders', ordersId, [nodeId, 2, 3]));
    await waitUntilApplied(host, manager, metadata);
    const waiting = new ObservedPromise(appendTo(manager.partitions.leader('orders', 0), batchOf(['?']), -1, minuteMs).committed);

    metadata.commit(partitionChangeRecord(ordersId, { isr: [nodeId] }));
    await Promise.resolve();

    expect(waiting.state).toBe('waiting');
    expect(() => appendTo(manager.partitions.leader('orders', 0), batchOf(['!']), -1, minuteMs)).toThrow(
      expect.objectContaining({ errorName: 'NOT_ENOUGH_REPLICAS' }),
    );
    await host.advance(2500);
    expect(waiting.state).toBe('waiting');
    await host.advance(1000);
    expect(waiting.errorName).toBe('NOT_ENOUGH_REPLICAS_AFTER_APPEND');
  });

  test('a leader applies a higher min.insync.replicas as soon as it receives the metadata change', async () => {
    let minimum = 1;
    const { host, metadata, manager } = await startBroker({ minInsyncReplicasOf: () => minimum });
    metadata.commit(...replicatedTopicRecords('orders', ordersId, [nodeId, 2], { isr: [nodeId] }));
    await waitUntilApplied(host, manager, metadata);
    const append = () => appendTo(manager.partitions.leader('orders', 0), batchOf(['a']), -1, minuteMs);
    const accepted = new ObservedPromise(append().committed);
    await host.advance(100);
    expect(accepted.errorName).toBeUndefined();

    minimum = 2;
    metadata.commit(configRecord(2, 'orders', 'min.insync.replicas', '2'));
    await waitUntilApplied(host, manager, metadata);

    expect(append).toThrow(expect.objectContaining({ errorName: 'NOT_ENOUGH_REPLICAS' }));
  });

  test('a follower joins the ISR only after a fetch with its current broker epoch (P6)', async () => {
    const proposedIsrs: unknown[] = [];
    const alterPartition = (request: AlterPartitionRequestInput) => {
      proposedIsrs.push(request.topics[0]!.partitions[0]!.newIsrWithEpochs);
      return new Promise<never>(() => {});
    };
    const { host, metadata, manager } = await startBroker({
      peers: { fetch: () => new Promise(() => {}), alterPartition, assignReplicasToDirs: async (request) => acceptedResponse(request) },
    });
    metadata.commit(unfencedBrokerRecord(2, 20n), ...replicatedTopicRecords('orders', ordersId, [nodeId, 2], { isr: [nodeId] }));
    await waitUntilApplied(host, manager, metadata);
    const fetched = (brokerEpoch: bigint) => {
      const fetch = { replicaId: 2, brokerEpoch, currentLeaderEpoch: 0, fetchOffset: 0n, lastFetchedEpoch: -1, logStartOffset: 0n };
      manager.partitions.leader('orders', 0).handleFollowerFetch({ ...fetch, session: { lastUsed: 0 } });
      return host.advance(5000);
    };

    await fetched(-1n);
    expect(proposedIsrs).toEqual([]);
    await fetched(20n);

    expect(proposedIsrs[0]).toMatchObject([{ brokerId: nodeId }, { brokerId: 2, brokerEpoch: 20n }]);
  });

  test('a follower that has lost acknowledged records leaves the ISR when it fetches these records again', async () => {
    const proposedIsrs: unknown[] = [];
    const alterPartition = (request: AlterPartitionRequestInput) => {
      proposedIsrs.push(request.topics[0]!.partitions[0]!.newIsrWithEpochs);
      return new Promise<never>(() => {});
    };
    const { host, metadata, manager } = await startBroker({
      peers: { fetch: () => new Promise(() => {}), alterPartition, assignReplicasToDirs: async (request) => acceptedResponse(request) },
    });
    metadata.commit(unfencedBrokerRecord(2, 20n), ...replicatedTopicRecords('orders', ordersId, [nodeId, 2]));
    await waitUntilApplied(host, manager, metadata);
    const partition = manager.partitions.leader('orders', 0);
    const fetched = (fetchOffset: bigint) => {
      const fetch = { replicaId: 2, brokerEpoch: 20n, currentLeaderEpoch: 0, fetchOffset, lastFetchedEpoch: -1, logStartOffset: 0n };
      partition.handleFollowerFetch({ ...fetch, session: { lastUsed: 0 } });
    };
    appendTo(partition, batchOf(['committed']), 0, minuteMs);
    await host.finish(partition.log.flush());
    fetched(1n);

    fetched(0n);
    await host.advance(10);

    expect([partition.highWatermark, proposedIsrs]).toMatchObject([1n, [[{ brokerId: nodeId }]]]);
  });

  test('a broker deletes its replica from disk after the partition is reassigned to another broker', async () => {
    const { host, metadata, manager } = await startBroker();
    metadata.commit(...replicatedTopicRecords('orders', ordersId, [nodeId, 2]));
    await waitUntilApplied(host, manager, metadata);

    metadata.commit(partitionChangeRecord(ordersId, { replicas: [2, 3], isr: [2, 3], leader: 2 }));
    await waitUntilApplied(host, manager, metadata);

    expect([manager.partitions.replica('orders', 0), host.directory.partitions()]).toEqual([undefined, []]);
  });
});

/** Starts a leader, marks its log as corrupt, and reads it. */
async function startLeaderWithCorruptLog({ duringFlush = false } = {}) {
  const host = await Host.start();
  const log = await host.finish(host.directory.createPartition('orders', 0, ordersId));
  log.append(batchOf(['not damaged yet']), { leaderEpoch: 0, origin: 'client' });
  await host.finish(log.flush());
  await host.finish(host.directory.checkpoint());
  host.world.node('broker').kill();
  await host.openDirectory();
  const { metadata, manager, peers } = startReplicaManager(host);
  metadata.commit(...replicatedTopicRecords('orders', ordersId, [nodeId, 2], { directories: directories.slice(0, 2) }));
  await waitUntilApplied(host, manager, metadata);

  if (duringFlush) {
    appendTo(manager.partitions.leader('orders', 0), batchOf(['being flushed']), 0, minuteMs);
    for (let turn = 0; turn < 10; turn++) await Promise.resolve();
    appendTo(manager.partitions.leader('orders', 0), batchOf(['for the next flush']), 0, minuteMs);
  }
  host.directory.partition('orders', 0)!.markCorrupt(new CorruptLogError('/data/orders-0', 'no copy fits into this log'));
  const read = async () =>
    manager.partitions.leader('orders', 0).read({ fetchOffset: 0n, maxBytes: 1000, atLeastOne: true, isolationLevel: 'all' });
  const reading = new ObservedPromise(read());
  await host.advance(1000);
  return { host, metadata, manager, peers, reading };
}

describe('corrupt replica logs (S3)', () => {
  test('a log that is corrupt at startup is reported to the controller, and kept until the metadata marks the replica as LOST', async () => {
    const { host, metadata, manager, peers } = await startWithCorruptLog();
    metadata.commit(
      ...replicatedTopicRecords('orders', ordersId, [2, nodeId, 3], { directories: [otherDirectories[0]!, own, otherDirectories[1]!] }),
    );
    await waitUntilApplied(host, manager, metadata);
    await host.advance(1000);

    expect(peers.assigned).toEqual([lostDirectory]);
    expect(host.directory.failedPartitions()).toHaveLength(1);
  });

  test('a log is not reported or replaced because too many files were open at startup', async () => {
    const host = await Host.start();
    const log = await host.finish(host.directory.createPartition('orders', 0, ordersId));
    log.append(batchOf(['intact']), { leaderEpoch: 0, origin: 'client' });
    await host.finish(log.flush());
    await host.finish(host.directory.checkpoint());
    host.world.node('broker').kill();
    host.disk.failNext('open', 'EMFILE', { path: 'orders-0/00000000000000000000.log' });
    await host.openDirectory();
    const { metadata, manager, peers } = startReplicaManager(host);

    metadata.commit(...replicatedTopicRecords('orders', ordersId, [2, nodeId], { directories: [otherDirectories[0]!, own] }));
    await waitUntilApplied(host, manager, metadata);
    await host.advance(1000);

    expect(host.directory.failedPartitions()).toHaveLength(1);
    expect([peers.assigned, host.directory.quarantine.items]).toEqual([[], []]);
    host.world.node('broker').kill();
    expect((await host.openDirectory()).partition('orders', 0)!.logEndOffset).toBe(1n);
  });

  test('a corrupt log outside the ISR and ELR is replaced once the metadata marks the replica as LOST', async () => {
    const { host, metadata, manager, peers } = await startWithCorruptLog();
    metadata.commit(
      ...replicatedTopicRecords('orders', ordersId, [2, nodeId, 3], { directories: [otherDirectories[0]!, own, otherDirectories[1]!] }),
    );
    await waitUntilApplied(host, manager, metadata);

    metadata.commit(
      partitionChangeRecord(ordersId, { directories: [otherDirectories[0]!, lostDirectory, otherDirectories[1]!], isr: [2, 3] }),
    );
    await waitUntilApplied(host, manager, metadata);
    await host.advance(1000);

    expect(host.directory.failedPartitions()).toEqual([]);
    expect(manager.partitions.replica('orders', 0)!.following?.leaderId).toBe(2);
    expect(peers.fetches.at(-1)).toMatchObject({ leaderId: 2, request: { topics: [{ partitions: [{ fetchOffset: 0n }] }] } });
    expect(peers.assigned).toEqual([lostDirectory, own]);
  });

  test('a replica with an offset gap before its last batch can still lead, but its log is replaced once another broker leads', async () => {
    const host = await Host.start();
    const log = await host.finish(host.directory.createPartition('orders', 0, ordersId));
    for (const text of ['a', 'b', 'c']) {
      log.roll();
      log.append(batchOf([text]), { leaderEpoch: 0, origin: 'client' });
    }
    await host.finish(host.directory.close());
    host.disk.append('/data/orders-0/00000000000000000002.log', batchOf(['d'], { baseOffset: 4n, leaderEpoch: 0 }));
    await host.openDirectory();
    const { metadata, manager, peers } = startReplicaManager(host);
    const commit = async (...records: Parameters<typeof metadata.commit>) => {
      metadata.commit(...records);
      await waitUntilApplied(host, manager, metadata);
      await host.advance(10_000);
    };

    await commit(...replicatedTopicRecords('orders', ordersId, [nodeId, 2], { directories: [own, otherDirectories[0]!] }));
    expect([manager.partitions.leader('orders', 0).log.logEndOffset, peers.assigned]).toEqual([5n, []]);
    await commit(partitionChangeRecord(ordersId, { leader: 2 }));
    expect(peers.assigned).toEqual([lostDirectory]);
    await commit(partitionChangeRecord(ordersId, { directories: [lostDirectory, otherDirectories[0]!], isr: [2] }));

    expect(manager.partitions.replica('orders', 0)!.log.logEndOffset).toBe(0n);
    expect(host.directory.quarantine.items).toMatchObject([{ reason: expect.stringContaining('offsets 3 to 3 are missing') }]);
  });

  test('the corrupt log of the only replica is never replaced with an empty log', async () => {
    const { host, metadata, manager } = await startWithCorruptLog();

    metadata.commit(
      ...replicatedTopicRecords('orders', ordersId, [nodeId], { directories: [lostDirectory], leader: -1, isr: [], elr: [nodeId] }),
    );
    await waitUntilApplied(host, manager, metadata);
    await host.advance(1000);

    expect(host.directory.failedPartitions()).toHaveLength(1);
  });

  test.each([{ duringFlush: false }, { duringFlush: true }])(
    'a replica goes offline and is reported if its open log turns out to be corrupt (during a flush: $duringFlush)',
    async (how) => {
      const { manager, peers, reading } = await startLeaderWithCorruptLog(how);

      expect(reading.errorName).toBe('KAFKA_STORAGE_ERROR');
      expect(() => manager.partitions.leader('orders', 0)).toThrow(expect.objectContaining({ errorName: 'KAFKA_STORAGE_ERROR' }));
      expect(peers.assigned).toEqual([lostDirectory]);
    },
  );

  test('a log that was found corrupt while it was open is deleted when its replica moves to another broker (M7)', async () => {
    const { host, metadata, manager } = await startLeaderWithCorruptLog();

    metadata.commit(partitionChangeRecord(ordersId, { replicas: [2, 3], isr: [2], leader: 2 }));
    await waitUntilApplied(host, manager, metadata);

    expect(host.directory.partitions()).toEqual([]);
  });
});

test('a log whose last leader epoch is above the current leader epoch counts as corrupt (S3)', async () => {
  const host = await Host.start();
  const log = await host.finish(host.directory.createPartition('orders', 0, ordersId));
  log.append(batchOf(['only the epoch is damaged']), { leaderEpoch: 0, origin: 'client' });
  await host.finish(log.flush());
  host.world.node('broker').kill();
  host.disk.flipBit('/data/orders-0/00000000000000000000.log', 13, 5);
  await host.openDirectory();
  const { metadata, manager, peers } = startReplicaManager(host);

  metadata.commit(
    ...replicatedTopicRecords('orders', ordersId, [2, nodeId, 3], { directories: [otherDirectories[0]!, own, otherDirectories[1]!] }),
  );
  await waitUntilApplied(host, manager, metadata);
  await host.advance(1000);

  expect([manager.partitions.replica('orders', 0), peers.assigned]).toEqual([undefined, [lostDirectory]]);
  metadata.commit(
    partitionChangeRecord(ordersId, { directories: [otherDirectories[0]!, lostDirectory, otherDirectories[1]!], isr: [2, 3] }),
  );
  await waitUntilApplied(host, manager, metadata);
  await host.advance(1000);

  expect(manager.partitions.replica('orders', 0)!.log.logEndOffset).toBe(0n);
  expect(peers.assigned).toEqual([lostDirectory, own]);
});

describe('replaced data directories', () => {
  test('after a disk replacement, a broker does not report the new directory of a replica in the ELR', async () => {
    const { host, metadata, manager, peers } = await startBroker();

    metadata.commit(
      ...replicatedTopicRecords('orders', ordersId, [nodeId, 2], {
        leader: -1,
        isr: [],
        elr: [nodeId],
        directories: [directoryOf(9), otherDirectories[0]!],
      }),
    );
    await waitUntilApplied(host, manager, metadata);
    await host.advance(1000);

    expect(peers.assigned).toEqual([]);
  });

  test('after a disk replacement, a broker reports the new directory of a follower that is not in the ISR', async () => {
    const { host, metadata, manager, peers } = await startBroker();

    metadata.commit(
      ...replicatedTopicRecords('orders', ordersId, [2, nodeId], { isr: [2], directories: [otherDirectories[0]!, directoryOf(9)] }),
    );
    await waitUntilApplied(host, manager, metadata);
    await host.advance(1000);

    expect(peers.assigned).toEqual([own]);
  });
});

test('followers stop fetching a deleted topic', async () => {
  const { host, peers, metadata, manager } = await startBroker();
  metadata.commit(...replicatedTopicRecords('orders', ordersId, [2, nodeId]));
  await waitUntilApplied(host, manager, metadata);

  metadata.commit(removeTopicRecord(ordersId));
  await waitUntilApplied(host, manager, metadata);
  const before = peers.fetches.length;
  await host.advance(minuteMs);

  expect(peers.fetches.length).toBe(before);
});

interface SentRequests {
  readonly fetches: { leaderId: number; request: FetchRequestInput }[];
  /** The directory ids that were reported to the controller, in order. */
  readonly assigned: string[];
}

async function startBroker(options: Partial<ReplicaManagerOptions> = {}) {
  const host = await Host.start();
  return { host, ...startReplicaManager(host, options) };
}

/** Starts a replica manager. Its leaders never respond, and its controller remembers the reported directories. */
function startReplicaManager(host: Host, options: Partial<ReplicaManagerOptions> = {}) {
  const peers: SentRequests = { fetches: [], assigned: [] };
  const manager = host.createManager(
    {},
    {
      peers: {
        fetch: (leaderId, request) => {
          peers.fetches.push({ leaderId, request });
          return new Promise(() => {});
        },
        alterPartition: () => new Promise(() => {}),
        assignReplicasToDirs: async (request) => {
          peers.assigned.push(...request.directories.map(({ id }) => id));
          return acceptedResponse(request);
        },
      },
      ...options,
    },
  );
  return { manager, peers, metadata: new TestMetadataLog(host, [manager]) };
}

function acceptedResponse(request: AssignReplicasToDirsRequestInput): AssignReplicasToDirsResponse {
  const directories = request.directories.map(({ id, topics }) => ({
    id,
    topics: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: 'NONE' as const })),
    })),
  }));
  return withDefaults(assignReplicasToDirs.response, { throttleTimeMs: 0, errorCode: 'NONE', directories }) as AssignReplicasToDirsResponse;
}

/** Starts a broker whose log of orders-0 is corrupt at startup. */
async function startWithCorruptLog() {
  const host = await Host.start();
  const log = await host.finish(host.directory.createPartition('orders', 0, ordersId));
  for (let i = 0; i < 3; i++) log.append(batchOf(['some text to damage']), { leaderEpoch: 0, origin: 'client' });
  await host.finish(log.syncFiles());
  await host.finish(host.directory.checkpoint());
  host.world.node('broker').kill();
  const file = host.disk.open('/data/orders-0/00000000000000000000.log', 'write');
  file.write([Buffer.alloc(file.size, 'garbage')], 0);
  file.close();
  await host.openDirectory();
  return { host, ...startReplicaManager(host) };
}

async function waitUntilApplied(host: Host, manager: ReplicaManager, metadata: TestMetadataLog): Promise<void> {
  expect(await host.world.run({ forMs: 10_000, until: () => manager.appliedOffset === metadata.offset })).toBe('until');
}
