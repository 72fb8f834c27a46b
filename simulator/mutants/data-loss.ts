import { KafkaError } from '#protocol';
import type { SimulatedDisk } from '#simulated';
import { LogDirectory, type LogDirectoryOptions, OffsetGapError, PartitionLog } from '#storage';
import type { SegmentView } from '#storage/segment/segment-view.ts';
import { Segments } from '#storage/segment/segments.ts';
import { dataDirectory, metadataPartition, readCheckpoint } from '../data-files.ts';
import { type Mutant, replaceGetter, replaceMethod } from './mutant.ts';

const recoveryPointFile = 'recovery-point-offset-checkpoint';

/** Bugs that this broker once had, and that only the storage workload detects. */
export const dataLossMutants: Readonly<Record<string, Mutant>> = {
  'read-while-retention-deletes': {
    breaks: 'a read does not notice that retention has deleted its segment, and takes the missing file for corruption',
    plant() {
      replaceMethod(
        Segments.prototype,
        'view',
        (view) =>
          function (this: Segments, offset: bigint) {
            // Truncations and compactions make a view of the active segment stale too, but deletions of earlier segments do not.
            const active: SegmentView = view.call(this, this.logEndOffset);
            return Object.defineProperty(view.call(this, offset), 'isCurrent', { get: () => active.isCurrent });
          },
      );
    },
  },
  'missing-checkpoint-files': {
    breaks: 'after a crash without checkpoint files, recovery takes a log that starts above offset 0 as never flushed, and deletes it',
    plant: () => deleteLogsWithoutCheckpoints((has) => !has(recoveryPointFile)),
  },
  'kafka-checkpoints-trusted': {
    breaks: 'the same after a crash of Apache Kafka, whose checkpoint files lack some logs',
    plant: () => deleteLogsWithoutCheckpoints((has) => has(recoveryPointFile) && !has('.broker-epoch')),
  },
  'stale-directory-stays-eligible': {
    breaks: 'a broker with a stale data directory can become leader',
    plant() {
      replaceGetter(
        LogDirectory.prototype,
        'lastBrokerEpoch',
        (lastBrokerEpoch) =>
          function (this: LogDirectory) {
            const epoch: bigint = lastBrokerEpoch.call(this);
            // No registration has a higher epoch than this one, so the controller never sees a stale directory.
            return epoch > 0n ? 2n ** 62n : epoch;
          },
      );
    },
  },
  'gaps-need-compact-policy': {
    breaks: 'a new replica rejects the offset gaps of a topic that is no longer compacted',
    plant() {
      replaceMethod(
        PartitionLog.prototype,
        'appendAsFollower',
        (append) =>
          function (this: PartitionLog, ...args: unknown[]) {
            try {
              return append.apply(this, args);
            } catch (error) {
              const isRejected = error instanceof OffsetGapError && !this.config.cleanupPolicy.includes('compact');
              throw isRejected ? new KafkaError('CORRUPT_MESSAGE', error.message) : error;
            }
          },
      );
    },
  },
};

/**
 * Makes a start after a crash delete each log that lacks offset 0, a recovery point and a stored log start offset.
 * @param applies decides this by the files in the data directory
 */
function deleteLogsWithoutCheckpoints(applies: (has: (file: string) => boolean) => boolean): void {
  replaceMethod(
    LogDirectory,
    'open',
    (open) =>
      function (this: unknown, options: LogDirectoryOptions) {
        const disk = options.platform.disk as SimulatedDisk;
        const has = (file: string) => disk.stat(`${dataDirectory}/${file}`) !== undefined;
        const recoveryPoints = readCheckpoint(disk, recoveryPointFile);
        const logStartOffsets = readCheckpoint(disk, 'log-start-offset-checkpoint');
        for (const { path } of !has('.kafka_cleanshutdown') && applies(has) ? disk.files() : []) {
          const partition = /([^/]+-\d+)\/\d{20}\./.exec(path)?.[1];
          if (partition === undefined || partition === metadataPartition || has(`${partition}/${'0'.repeat(20)}.log`)) continue;
          if (!recoveryPoints.get(partition) && !logStartOffsets.has(partition)) disk.remove(path);
        }
        return open.call(this, options);
      },
  );
}
