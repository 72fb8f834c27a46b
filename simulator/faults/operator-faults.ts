import assert from 'node:assert/strict';
import { copyFiles, dataDirectory, isCheckpoint, isHint, metadataPartition, writeFile } from '../data-files.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import type { Downtime, FaultOf, OperatorFaultKind } from './fault.ts';
import { imitateKafkaCrash } from './kafka-crash.ts';
import type { FaultScheduler } from './nemesis.ts';

type OperatorFaultInjectors = { readonly [K in OperatorFaultKind]: (fault: FaultOf<K>, scheduler: FaultScheduler) => void };

/** Starts each kind of fault in which an operator works on the hosts. */
export const operatorFaultInjectors: OperatorFaultInjectors = {
  'cold-page-cache'({ everyMs, forMs }, scheduler) {
    const { names, world } = scheduler.cluster;
    scheduler.note(`the page caches are evicted every ${everyMs} ms`);
    const evict = (leftMs: number): void => {
      for (const name of names) world.node(name).disk.evictPages();
      if (leftMs > 0) scheduler.runLater(everyMs, () => evict(leftMs - everyMs));
    };
    evict(forMs);
  },

  /** No record may be lost (S8). */
  'lose-hints'(fault, scheduler) {
    const { brokers, share, only, olderByMs } = fault;
    const { world } = scheduler.cluster;
    const random = world.random.fork(`hints ${fault.atMs}`);
    const copyHints = (name: string) => copyFiles(world.node(name).disk, only === 'checkpoints' ? isCheckpoint : isHint);
    const olderHints = new Map(olderByMs === null ? [] : brokers.map((name) => [name, copyHints(name)]));
    const loseHintsOf = (name: string): void => {
      const { disk } = world.node(name);
      const older = olderHints.get(name) ?? new Map<string, Buffer>();
      // Only the recovery point tells lost sectors from corruption. Without it, a torn log stays offline until an operator decides.
      const { mayHaveTornLogs } = scheduler.cluster.members[scheduler.cluster.nodeIdOf(name) - 1]!;
      const paths = [...new Set([...copyHints(name).keys(), ...older.keys()])]
        .filter((path) => disk.stat(path.slice(0, path.lastIndexOf('/'))) !== undefined && random.chance(share))
        .filter((path) => !(mayHaveTornLogs && path.endsWith('/recovery-point-offset-checkpoint')));
      for (const path of paths) {
        if (older.has(path)) writeFile(disk, path, older.get(path)!);
        else disk.remove(path);
      }
      const describe = (path: string) =>
        `${path.slice(dataDirectory.length + 1).replace(/\/0+(?=\d)/, '/')}${older.has(path) ? ' (older)' : ''}`;
      scheduler.note(`${name} loses hints: ${paths.map(describe).join(', ')}`);
    };
    scheduler.runLater(olderByMs ?? 0, () => whileStopped(scheduler, fault, () => brokers.forEach(loseHintsOf)));
  },

  /** No record may be lost (S12). */
  'kafka-crash'({ atMs, brokers, downMs }, scheduler) {
    const { world } = scheduler.cluster;
    const random = world.random.fork(`kafka ${atMs}`);
    whileStopped(scheduler, { brokers, how: 'clean-stop', downMs }, () => {
      for (const name of brokers) {
        const { disk } = world.node(name);
        // After another fault, some records may be only in the journal.
        if (disk.stat(`${dataDirectory}/.kafka_cleanshutdown`) === undefined) continue;
        scheduler.note(`the directory of ${name} looks as if Apache Kafka was killed on it`);
        imitateKafkaCrash(disk, random);
      }
    });
  },

  /** No record may be lost, because the other replicas have all of them (P5). */
  'restore-broker'({ broker, how, afterMs, restartsOthers, downMs }, scheduler) {
    const { cluster } = scheduler;
    whileStopped(scheduler, { brokers: [broker], how, downMs }, () => {
      scheduler.note(`the directory of ${broker} is copied`);
      const backup = copyFiles(cluster.world.node(broker).disk);
      const restore = () =>
        whileStopped(scheduler, { brokers: restartsOthers ? cluster.names : [broker], how: 'kill', downMs }, () => {
          scheduler.note(`${broker} is restored from its copy`);
          cluster.restoreDisk(broker, backup);
        });
      scheduler.runLater(afterMs, () => scheduler.waitUntil(() => canRestore(cluster, broker), Number.POSITIVE_INFINITY, restore));
    });
  },

  /** Everything after the backup is lost. Everything that was committed before the backup must be back. */
  'restore-cluster'({ how, afterMs, downMs }, scheduler) {
    const { cluster, clients } = scheduler;
    assert(clients !== undefined, 'only the storage workload supports the fault restore-cluster');
    const brokers = cluster.names;
    const backUp = () =>
      whileStopped(scheduler, { brokers, how, downMs }, () => {
        scheduler.note('the directories of all brokers are copied');
        const restoreCluster = cluster.backUp();
        const restoreClients = clients.backUp();
        const restore = () => {
          scheduler.note('all brokers are restored from their copies');
          restoreCluster();
          restoreClients();
        };
        scheduler.runLater(afterMs, () => clients.restart(() => whileStopped(scheduler, { brokers, how: 'kill', downMs }, restore)));
      });
    scheduler.waitUntil(() => clients.hasCreatedTopics(), Number.POSITIVE_INFINITY, backUp);
  },
};

/**
 * Stops brokers, calls `work` while all of them are down, makes its changes durable, and restarts the brokers in random order. With
 * `how: 'kill'`, it calls `work` immediately. Does not call `work` after the faults have ended.
 */
function whileStopped(scheduler: FaultScheduler, { brokers, how, downMs }: Downtime, work: () => void): void {
  const { cluster } = scheduler;
  if (scheduler.areFaultsOver) return;
  const finish = (): void => {
    // Another fault may have paused or restarted a broker.
    for (const name of brokers) if (cluster.isUp(name)) cluster.kill(name);
    work();
    for (const name of brokers) cluster.world.node(name).disk.syncAll();
    const random = cluster.world.random.fork(`restart ${cluster.world.nowMs}`);
    for (const name of brokers) scheduler.restartHost(name, downMs + random.below(500));
  };
  if (how === 'kill') {
    finish();
    return;
  }
  const running = brokers.filter((name) => cluster.isUp(name) && !cluster.world.node(name).isPaused);
  for (const name of running) void cluster.stop(name).then(() => scheduler.areFaultsOver && scheduler.restartHost(name, 0));
  const incarnations = () => running.map((name) => cluster.members[cluster.nodeIdOf(name) - 1]!.incarnation);
  const before = incarnations();
  const stopped = () => incarnations().every((now, index) => now !== before[index]);
  scheduler.waitUntil(stopped, Number.POSITIVE_INFINITY, finish);
}

/**
 * Whether a broker can start from a stale data directory without a loss; see docs/operating/lost-disks.md. It must have registered since the
 * copy. Each of its partitions needs another eligible replica. All other voters must have flushed the metadata that it is about to forget.
 */
function canRestore(cluster: SimulatedCluster, name: string): boolean {
  const restored = cluster.broker(name);
  if (restored === undefined || !restored.status.readiness().ready || !cluster.canLoseDisk(name)) return false;
  return cluster.names.every((other) => {
    const raft = cluster.broker(other)?.raft;
    if (raft?.leader.leaderEpoch !== restored.raft.leader.leaderEpoch || raft.highWatermark < restored.raft.logEndOffset) return false;
    const logs = cluster.world
      .node(other)
      .disk.files()
      .filter(({ path }) => path.includes(metadataPartition) && path.endsWith('.log'));
    return logs.every(({ size, syncedBytes }) => size === syncedBytes);
  });
}
