import { CoordinatorRuntime } from '#coordinators';
import { Outbox, type OutboxEntry } from '../../src/engine/coordinators/runtime/outbox.ts';
import { type Mutant, replaceMethod } from './mutant.ts';

interface LogOffsets {
  readonly logEndOffset: bigint;
  readonly highWatermark: bigint;
}

const partialLogs = new WeakMap<LogOffsets, LogOffsets>();

/** Bugs in the code that group and transaction coordinators share. */
export const coordinatorMutants: Readonly<Record<string, Mutant>> = {
  'respond-before-commit': {
    breaks: 'a coordinator responds after its records are appended, before they are committed',
    plant() {
      replaceMethod(
        Outbox.prototype,
        'add',
        (add) =>
          function (this: Outbox<unknown>, parcel: OutboxEntry<unknown>) {
            return add.call(this, { ...copyOutboxEntry(parcel), offset: -1n }, 0n);
          },
      );
    },
  },
  'half-loaded-coordinator': {
    breaks: 'a new coordinator accepts requests before it has loaded its whole log',
    plant() {
      replaceMethod(
        CoordinatorRuntime.prototype,
        'becomeLeader',
        (leads) =>
          function (this: object, partition: number, leaderEpoch: number, log: LogOffsets) {
            const logs = logsByCoordinator.get(this) ?? new Map<number, LogOffsets>();
            logsByCoordinator.set(this, logs.set(partition, log));
            return leads.call(this, partition, leaderEpoch, partialViewOf(log));
          },
      );
      replaceMethod(
        CoordinatorRuntime.prototype,
        'resign',
        (resigns) =>
          function (this: object, partition: number) {
            const log = logsByCoordinator.get(this)?.get(partition);
            if (log !== undefined) partialLogs.delete(log);
            return resigns.call(this, partition);
          },
      );
    },
  },
};

const logsByCoordinator = new WeakMap<object, Map<number, LogOffsets>>();

/** Returns a view of the log with a bug: the first read of the log end offset returns the high watermark, which is too low. */
function partialViewOf(log: LogOffsets): LogOffsets {
  let half = partialLogs.get(log);
  if (half !== undefined) return half;
  let isFresh = true;
  half = new Proxy(log, {
    get(target, name) {
      if (name === 'logEndOffset' && isFresh) {
        isFresh = false;
        return target.highWatermark;
      }
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  partialLogs.set(log, half);
  return half;
}

function copyOutboxEntry<Effect>(parcel: OutboxEntry<Effect>): OutboxEntry<Effect> {
  const { offset, deadline, effects } = parcel;
  return { offset, deadline, effects, send: () => parcel.send(), fail: (error) => parcel.fail(error) };
}
