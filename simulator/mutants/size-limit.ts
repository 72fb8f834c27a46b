import { LogDirectory, PartitionLog } from '#storage';
import { DirectoryRetention } from '#storage/directory/directory-retention.ts';
import { type Mutant, replaceGetter, replaceMethod } from './mutant.ts';

/** Bugs in log.retention.total.size. Each removes one protection. */
export const sizeLimitMutants: Readonly<Record<string, Mutant>> = {
  'limit-shortens-internal-topics': {
    breaks: 'the limit deletes records of an internal topic whose cleanup.policy includes delete',
    plant: () => makeShortenable(({ topic }) => topic === '__transaction_state'),
  },
  'limit-shortens-compacted-topics': {
    breaks: 'the limit deletes records of a topic that is only compacted',
    plant() {
      makeShortenable(({ topic, config }) => !topic.startsWith('__') && config.retentionMs >= 0);
      pretendWhileCapped(({ segments }) => [segments, 'config', { ...segments.config, cleanupPolicy: ['delete'] }]);
    },
  },
  'limit-shortens-permanent-topics': {
    breaks: 'the limit deletes records of a topic with retention.ms=-1',
    plant: () => makeShortenable(({ topic }) => !topic.startsWith('__')),
  },
  'limit-ignores-the-high-watermark': {
    breaks: 'the limit deletes records that are not committed',
    plant: () => pretendWhileCapped((log) => [log, 'highWatermark', log.logEndOffset]),
  },
  'limit-ignores-the-bucket': {
    breaks: 'the limit deletes records that are not uploaded',
    plant: () => pretendWhileCapped((log) => [log, 'uploaded', undefined]),
  },
  'limit-applies-too-early': {
    breaks: 'records are deleted while the logs are a tenth below the limit',
    plant() {
      replaceGetter(
        DirectoryRetention.prototype,
        'totalBytes',
        (totalBytes) =>
          function (this: DirectoryRetention) {
            const bytes: number | undefined = totalBytes.call(this);
            return bytes && bytes * 0.9;
          },
      );
    },
  },
  'limit-shortens-small-topics': {
    breaks: 'a flood in one topic also costs the smaller topics their oldest records',
    plant() {
      changeCaps((log, capBytes, logs, limitBytes) => {
        const excessBytes = logs.reduce((sum, { retainedBytes }) => sum + retainedBytes, -limitBytes);
        return capBytes ?? (excessBytes > 0 ? Math.max(limitBytes / 20, log.retainedBytes - excessBytes) : undefined);
      });
    },
  },
  'limit-has-no-minimum-share': {
    breaks: 'a flood in a protected topic empties all other topics',
    plant() {
      changeCaps((_log, capBytes, logs, limitBytes) => {
        const protectedBytes = logs.reduce((sum, log) => sum + (log.isShortenable ? 0 : log.retainedBytes), 0);
        return protectedBytes > limitBytes ? 1 : capBytes;
      });
    },
  },
  'limit-deletes-from-the-middle': {
    breaks: 'the limit drops the second segment of a log instead of the first',
    plant() {
      replaceMethod(
        PartitionLog.prototype,
        'applyRetention',
        (applyRetention) =>
          async function (this: PartitionLog, now: number, capBytes?: number) {
            if (capBytes === undefined) return applyRetention.call(this, now);
            return this.segments.count > 3 ? (this.segments.list as unknown[]).splice(1, 1).length : 0;
          },
      );
    },
  },
  'cleanup-before-the-configs': {
    breaks: 'retention starts before the broker has the configs of its topics',
    plant() {
      replaceMethod(
        LogDirectory.prototype,
        'startHousekeeping',
        (start) =>
          function (this: LogDirectory, options: unknown) {
            start.call(this, options);
            this.startCleanup();
          },
      );
    },
  },
};

/** Lets the limit shorten further logs. */
function makeShortenable(isAffected: (log: PartitionLog) => boolean): void {
  replaceGetter(
    PartitionLog.prototype,
    'isShortenable',
    (isShortenable) =>
      function (this: PartitionLog) {
        return isShortenable.call(this) || isAffected(this);
      },
  );
}

/** Wraps the two methods of a log that take its cap. */
function wrapCapped(
  wrap: (log: PartitionLog, capBytes: number | undefined, run: (capBytes: number | undefined) => unknown) => unknown,
): void {
  for (const [name, position] of [
    ['exceedsSizeLimit', 0],
    ['applyRetention', 1],
  ] as const)
    replaceMethod(
      PartitionLog.prototype,
      name,
      (original) =>
        function (this: PartitionLog, ...parameters: (number | undefined)[]) {
          return wrap(this, parameters[position], (capBytes) => original.call(this, ...parameters.slice(0, position), capBytes));
        },
    );
}

/** Gives a property another value while a log with a cap decides what it deletes. */
function pretendWhileCapped(choose: (log: PartitionLog) => [owner: object, name: string, value: unknown]): void {
  wrapCapped((log, capBytes, run) => {
    if (capBytes === undefined) return run(capBytes);
    const [owner, name, value] = choose(log);
    const real = Reflect.get(owner, name);
    Reflect.set(owner, name, value);
    try {
      return run(capBytes);
    } finally {
      Reflect.set(owner, name, real);
    }
  });
}

/** Replaces the caps of the shortenable logs that a broker with a limit has created. */
function changeCaps(
  change: (log: PartitionLog, capBytes: number | undefined, logs: PartitionLog[], limitBytes: number) => number | undefined,
): void {
  const directories = new WeakMap<PartitionLog, LogDirectory>();
  replaceMethod(
    LogDirectory.prototype,
    'createPartition',
    (create) =>
      async function (this: LogDirectory, ...parameters: unknown[]) {
        const log = await create.apply(this, parameters);
        directories.set(log, this);
        return log;
      },
  );
  wrapCapped((log, capBytes, run) => {
    const directory = directories.get(log);
    const limitBytes = directory?.retention.totalBytes;
    return run(limitBytes === undefined || !log.isShortenable ? capBytes : change(log, capBytes, directory!.partitions(), limitBytes));
  });
}
