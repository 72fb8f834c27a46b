import { bucketFaultInjectors } from './bucket-faults.ts';
import type { Fault, FaultKind, FaultOf } from './fault.ts';
import { cutBothWays, cutOneWay, isolateHost } from './links.ts';
import { nameFaultInjectors } from './name-faults.ts';
import { type FaultScheduler, normalNetworkConditions } from './nemesis.ts';
import { operatorFaultInjectors } from './operator-faults.ts';
import { cutAllPower } from './power.ts';
import { triggeredFaultInjectors } from './triggered-faults.ts';

/**
 * Maximum time that a broker may need to detect a disk failure. Some failures are only detected at the next retention check or during a
 * restart.
 */
const maxDetectionMs = 30_000;
const stallMs = 10_000;

type FaultInjectors = { readonly [K in FaultKind]: (fault: FaultOf<K>, scheduler: FaultScheduler) => void };

export function injectFault(fault: Fault, scheduler: FaultScheduler): void {
  (faultInjectors[fault.kind] as (fault: Fault, scheduler: FaultScheduler) => void)(fault, scheduler);
}

/** Starts each kind of fault, and ends it after its duration. */
const faultInjectors: FaultInjectors = {
  kill({ broker, downMs }, scheduler) {
    const name = scheduler.resolveTarget(broker);
    if (scheduler.cluster.isUp(name)) scheduler.cluster.kill(name);
    scheduler.restartHost(name, downMs);
  },

  'power-cut'({ broker, mode, downMs }, scheduler) {
    const name = scheduler.resolveTarget(broker);
    if (scheduler.cluster.isUp(name)) scheduler.cluster.cutPower(name, mode);
    scheduler.restartHost(name, downMs);
  },

  'power-cut-during-fsync'({ atMs, broker, of, syncMs, afterMs, mode, downMs }, scheduler) {
    const name = scheduler.resolveTarget(broker);
    scheduler.note(`the fsyncs of the ${of} of ${name} take ${syncMs} ms`);
    const path = of === 'logs' ? /^(?!.*__cluster_metadata).*\.log$/ : /journal\.\d$/;
    scheduler.cluster.world.node(name).disk.stallNext('sync', syncMs, { path, times: 3 });
    scheduler.runLater(afterMs, () => faultInjectors['power-cut']({ atMs, kind: 'power-cut', broker: name, mode, downMs }, scheduler));
  },

  'all-power'({ mode, downMs }, scheduler) {
    cutAllPower(scheduler, mode, downMs);
  },

  'clean-stop'({ broker, downMs }, scheduler) {
    stop(scheduler, scheduler.resolveTarget(broker), downMs);
  },

  'rolling-restart'({ gapMs, downMs }, scheduler) {
    const next = ([name, ...others]: readonly string[]): void => {
      if (name === undefined || scheduler.areFaultsOver) return;
      stop(scheduler, name, downMs, () => scheduler.runLater(downMs + gapMs, () => next(others)));
    };
    next(scheduler.cluster.names);
  },

  'crash-loop'({ broker, mode, times, upMs }, scheduler) {
    const name = scheduler.resolveTarget(broker);
    const { cluster } = scheduler;
    const crash = (left: number): void => {
      if (cluster.isUp(name)) {
        if (left % 2 === 0) cluster.kill(name);
        else cluster.cutPower(name, mode);
      }
      if (left === 0) {
        scheduler.restartHost(name, 500);
        return;
      }
      scheduler.runLater(20, () => {
        cluster.startIfDown(name);
        scheduler.runLater(upMs, () => crash(left - 1));
      });
    };
    crash(times);
  },

  pause({ broker, forMs }, scheduler) {
    const name = scheduler.resolveTarget(broker);
    const node = scheduler.cluster.world.node(name);
    if (!scheduler.cluster.isUp(name) || node.isPaused) return;
    scheduler.note(`${name} is paused`);
    node.pause();
    scheduler.runLater(forMs, () => {
      if (!node.isPaused) return;
      scheduler.note(`${name} resumes`);
      node.resume();
    });
  },

  cut({ from, to, oneWay, forMs }, scheduler) {
    const [one, other] = [scheduler.resolveTarget(from), scheduler.resolveTarget(to)];
    if (one === other) return;
    if (oneWay) cutOneWay(scheduler, one, other, forMs);
    else cutBothWays(scheduler, one, other, forMs);
  },

  isolate({ broker, forMs }, scheduler) {
    isolateHost(scheduler, scheduler.resolveTarget(broker), forMs);
  },

  flap({ broker, times, everyMs }, scheduler) {
    const name = scheduler.resolveTarget(broker);
    for (let turn = 0; turn < times; turn++) scheduler.runLater(2 * turn * everyMs, () => isolateHost(scheduler, name, everyMs));
  },

  halves({ left, bridge, forMs }, scheduler) {
    const right = scheduler.cluster.names.filter((name) => !left.includes(name));
    for (const one of left) {
      for (const other of right) {
        if (one === bridge || other === bridge) continue;
        cutBothWays(scheduler, one, other, forMs);
      }
    }
  },

  'bad-links'({ extraMs, loss, forMs }, scheduler) {
    const { network } = scheduler.cluster.world;
    scheduler.startFault(
      'links',
      forMs,
      () => {
        scheduler.note(`all links lose ${Math.round(loss * 100)} % of the packets and are ${extraMs} ms slower`);
        network.setConditions({ minDelayMs: 1, meanExtraDelayMs: extraMs, lossProbability: loss });
      },
      () => {
        scheduler.note('links are normal again');
        network.setConditions(normalNetworkConditions);
      },
    );
  },

  resets({ probability, forMs }, scheduler) {
    const { network } = scheduler.cluster.world;
    scheduler.startFault(
      'resets',
      forMs,
      () => {
        scheduler.note('connections are reset at random');
        network.setConditions({ resetProbability: probability });
      },
      () => network.setConditions({ resetProbability: 0 }),
    );
  },

  replay({ count, laterMs }, scheduler) {
    scheduler.resendRequests(count, laterMs);
  },

  'clock-jump'({ broker, byMs }, scheduler) {
    const name = scheduler.resolveTarget(broker);
    scheduler.note(`the clock of ${name} jumps by ${(byMs / 1000).toFixed(0)} s`);
    scheduler.cluster.world.node(name).jumpClock(byMs);
  },

  'clock-drift'({ broker, rate, forMs }, scheduler) {
    const name = scheduler.resolveTarget(broker);
    const node = scheduler.cluster.world.node(name);
    scheduler.startFault(
      `clock ${name}`,
      forMs,
      () => {
        scheduler.note(`the clock of ${name} runs at ${rate}`);
        node.setClockRate(rate);
      },
      () => node.setClockRate(1),
    );
  },

  'slow-disk'({ broker, factor, forMs }, scheduler) {
    slow(scheduler, scheduler.resolveTarget(broker), factor, forMs);
  },

  'disk-stall'({ broker, forMs }, scheduler) {
    const name = scheduler.resolveTarget(broker);
    const disk = () => scheduler.cluster.world.node(name).disk;
    scheduler.startFault(
      `stall ${name}`,
      forMs,
      () => {
        scheduler.note(`the disk of ${name} stalls`);
        for (const operation of ['sync', 'read'] as const) disk().stallNext(operation, stallMs, { times: Number.POSITIVE_INFINITY });
      },
      () => {
        scheduler.note(`the disk of ${name} responds again`);
        disk().clearFailures();
      },
    );
  },

  'full-disk'({ broker, freeBytes, forMs }, scheduler) {
    const name = scheduler.resolveTarget(broker);
    const disk = () => scheduler.cluster.world.node(name).disk;
    scheduler.expectDiskFailure(name, forMs + maxDetectionMs);
    scheduler.startFault(
      `room ${name}`,
      forMs,
      () => {
        scheduler.note(`the disk of ${name} has only ${freeBytes} bytes left`);
        disk().setFreeBytes(freeBytes);
      },
      () => {
        scheduler.note(`the disk of ${name} has free space again`);
        disk().setFreeBytes(undefined);
      },
    );
  },

  'io-error'({ broker, operation, restarts, downMs }, scheduler) {
    const name = scheduler.resolveTarget(broker);
    scheduler.note(`the next ${operation} on the disk of ${name} fails`);
    scheduler.expectDiskFailure(name, downMs + maxDetectionMs);
    scheduler.failedDisks.add(name);
    if (restarts === 'process') scheduler.keptPageCaches.add(name);
    scheduler.cluster.world.node(name).disk.failNext(operation, 'EIO');
  },

  'read-error'({ broker }, scheduler) {
    scheduler.note(`the next read on the disk of ${broker} fails`);
    scheduler.expectDiskFailure(broker, maxDetectionMs);
    scheduler.failedDisks.add(broker);
    scheduler.cluster.world.node(broker).disk.failNext('read', 'EIO');
  },

  'bit-flip'({ broker, where }, scheduler) {
    const flipped = scheduler.cluster.flipBit(broker, where);
    if (flipped !== undefined) scheduler.note(`a bit of ${flipped} on ${broker} flips`);
  },

  'replace-disk'({ broker, downMs }, scheduler) {
    const { cluster } = scheduler;
    if (!cluster.canLoseDisk(broker)) {
      scheduler.note(
        `the disk of ${broker} is not replaced: a majority of the voters, or a partition's last electable replica, would be lost`,
      );
      return;
    }
    const directoryId = cluster.directoryIdOf(broker);
    if (directoryId !== undefined) cluster.lostDirectoryIds.add(directoryId);
    if (cluster.isUp(broker)) cluster.cutPower(broker, 'strict');
    scheduler.note(`the disk of ${broker} is replaced by an empty disk`);
    cluster.replaceDisk(broker);
    scheduler.restartHost(broker, downMs);
  },

  'voter-change'({ broker, forMs }, scheduler) {
    void scheduler.operator.removeVoter(broker);
    scheduler.runLater(forMs, () => void scheduler.operator.addVoter(broker));
  },

  ...bucketFaultInjectors,
  ...nameFaultInjectors,
  ...triggeredFaultInjectors,
  ...operatorFaultInjectors,
};

function stop(scheduler: FaultScheduler, name: string, downMs: number, then?: () => void): void {
  const { cluster } = scheduler;
  if (!cluster.isUp(name) || cluster.world.node(name).isPaused) {
    then?.();
    return;
  }
  void cluster.stop(name).then(() => {
    scheduler.restartHost(name, downMs);
    then?.();
  });
}

function slow(scheduler: FaultScheduler, name: string, factor: number, forMs: number): void {
  const disk = () => scheduler.cluster.world.node(name).disk;
  scheduler.startFault(
    `disk ${name}`,
    forMs,
    () => {
      scheduler.note(`the disk of ${name} is ${factor} times slower`);
      disk().setSlowness(factor);
    },
    () => {
      scheduler.note(`the disk of ${name} has its normal speed again`);
      disk().setSlowness(1);
    },
  );
}
