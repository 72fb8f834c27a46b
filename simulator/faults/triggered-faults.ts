import type { Partition } from '#replication';
import type { CapturedRequest } from './captured-requests.ts';
import type { FaultOf, TriggeredFaultKind } from './fault.ts';
import { cutBothWays, cutOneWay } from './links.ts';
import type { FaultScheduler } from './nemesis.ts';
import { cutAllPower } from './power.ts';

const [produceKey, alterPartitionKey] = [0, 56];
/** The delay between resetting the connections to a leader and cutting the link, in milliseconds. */
const linkCutDelayMs = 3;

type TriggeredFaultInjectors = { readonly [K in TriggeredFaultKind]: (fault: FaultOf<K>, scheduler: FaultScheduler) => void };

/** Starts each kind of fault that waits for a specific situation. */
export const triggeredFaultInjectors: TriggeredFaultInjectors = {
  /**
   * Disconnects a follower while it joins the ISR. Until the controller responds, the leader must not commit records that this follower
   * lacks (P3, P6; KAFKA-7128, KAFKA-9672).
   */
  'joiner-cut-off'({ isAnswered, armedMs, forMs }, scheduler) {
    waitForRequest(scheduler, alterPartitionKey, armedMs, ({ from, to }) => {
      const joiners = findReplicasJoiningIsr(scheduler, from.host);
      if (joiners.length === 0) return false;
      for (const joiner of joiners) cutBothWays(scheduler, from.host, joiner, forMs);
      if (!isAnswered) cutOneWay(scheduler, to.host, from.host, forMs);
      return true;
    });
  },

  /**
   * Disconnects a broker from the leader to which it has forwarded a produce request, after the leader has appended the record. The HTTP
   * response of the disconnected broker must say that the outcome is unknown (P16, H1).
   */
  'produce-unanswered'({ afterMs, armedMs, forMs }, scheduler) {
    const { names, world } = scheduler.cluster;
    waitForRequest(scheduler, produceKey, armedMs, ({ from, to }) => {
      if (!names.includes(from.host)) return false;
      scheduler.runLater(afterMs, () => {
        scheduler.note(`connections of ${from.host} to ${to.host} are reset`);
        world.network.reset(from.host, to.host);
        scheduler.runLater(linkCutDelayMs, () => cutBothWays(scheduler, from.host, to.host, forMs));
      });
      return true;
    });
  },

  /**
   * Crashes two leaders in a row. The second leader and the third replica then have different records at the same offsets. The third
   * replica becomes leader. When the second leader restarts, it must truncate the records that differ from the new leader's log. A
   * comparison of the end offsets is not enough to find these records (KIP-279).
   */
  'two-failovers'({ downMs }, scheduler) {
    const { cluster } = scheduler;
    const found = findPartitionWithThreeReplicas(scheduler);
    if (found === undefined) return;
    const { first, second, third, topic, index } = found;
    const copy = (name: string): Partition | undefined => cluster.broker(name)?.partitions.replica(topic, index);
    const end = (name: string) => copy(name)?.log.logEndOffset ?? -1n;
    scheduler.note(`${first} will crash, then ${second}; ${third} will lead ${topic}-${index}`);
    cutBothWays(scheduler, first, second, 1500);
    cutBothWays(scheduler, second, third, 4000);
    const { leaderEpoch } = copy(first)!;
    const isAhead = () => end(third) > end(second);
    const hasDiverged = () => {
      const epoch = copy(second)?.leaderEpoch;
      return epoch !== undefined && epoch > leaderEpoch! && copy(second)!.log.lastEpoch === epoch;
    };
    scheduler.waitUntil(isAhead, 450, () => {
      crashBroker(scheduler, first, downMs[0]);
      scheduler.waitUntil(hasDiverged, 6000, () => crashBroker(scheduler, second, downMs[1]));
    });
  },

  /**
   * Resends the fetch requests that a broker sent before its restart. The offsets in these requests do not prove that the records are still
   * on the broker's disk (P6; KAFKA-15221).
   */
  'former-fetches'({ laterMs }, scheduler) {
    scheduler.resendFetchesAfterRestart(laterMs);
  },

  /**
   * Flips the last bit of a fully flushed log, and cuts the power of all brokers. The broker must not mistake the corrupt batch for a torn
   * write and truncate the log. The replica with the corrupt batch must not become leader (S4, P5).
   */
  'rotten-end'({ broker, where, mode, downMs }, scheduler) {
    const { cluster } = scheduler;
    const flippedPartition = cluster.flipLastBit(broker, where);
    if (flippedPartition === undefined) return;
    scheduler.note(`the last bit of ${flippedPartition} on ${broker} flips`);
    cutAllPower(scheduler, mode, downMs);
  },
};

/** Calls `action` for each request with this API key, until it returns true or `armedMs` have passed. */
function waitForRequest(scheduler: FaultScheduler, apiKey: number, armedMs: number, action: (request: CapturedRequest) => boolean): void {
  const stop = scheduler.captured!.listen((request) => {
    if (request.apiKey !== apiKey) return;
    if (scheduler.areFaultsOver || action(request)) stop();
  });
  scheduler.runLater(armedMs, stop);
}

/** Returns the hosts of the replicas that a leader has asked the controller to add to the ISR. */
function findReplicasJoiningIsr(scheduler: FaultScheduler, name: string): string[] {
  const { cluster } = scheduler;
  const joiners = new Set<string>();
  const sender = cluster.running.find((running) => running.name === name);
  for (const { leader } of sender?.broker.partitions.all() ?? []) {
    for (const { brokerId } of leader?.proposal?.isr ?? []) if (!leader!.isr.includes(brokerId)) joiners.add(cluster.hostNameOf(brokerId)!);
  }
  return [...joiners];
}

/**
 * Finds a partition with three in-sync replicas. Returns their hosts: the leader, and the followers in the order in which they would become
 * leader. No follower is the active controller, because the fault disconnects the followers.
 */
function findPartitionWithThreeReplicas({ cluster }: FaultScheduler) {
  const { controller } = cluster;
  for (const { name: topic, partitions } of cluster.latestImage?.topics.all() ?? []) {
    for (const { partition: index, leader, replicas, isr } of partitions) {
      const [second, third] = replicas.filter((id) => id !== leader && isr.includes(id)).map((id) => cluster.hostNameOf(id)!);
      const first = cluster.hostNameOf(leader);
      if (first === undefined || second === undefined || third === undefined || [second, third].includes(controller ?? '')) continue;
      if (cluster.broker(first)?.partitions.replica(topic, index)?.leaderEpoch === undefined) continue;
      return { first, second, third, topic, index };
    }
  }
  return undefined;
}

function crashBroker(scheduler: FaultScheduler, name: string, downMs: number): void {
  if (scheduler.cluster.isUp(name)) scheduler.cluster.kill(name);
  scheduler.restartHost(name, downMs);
}
