import type { MetadataImage } from '#metadata';
import { type DiskFile, ThreadPool } from '#platform';
import { crc32c, RecordBatch } from '#protocol';
import { SimulatedDisk } from '#simulated';
import { LogDirectory, PartitionLog } from '#storage';
import type { Waiter } from '#util';
import { DiskReport } from '../../src/engine/broker/services/membership/disk-report.ts';
import { DiskComparison } from '../../src/engine/metadata/controller/disk-comparison.ts';
import { SyncSampler } from '../../src/engine/storage/disk/sync-sampler.ts';
import { Journal } from '../../src/engine/storage/journal/journal.ts';
import { ProducerStates } from '../../src/engine/storage/producers/producer-state.ts';
import { type Mutant, replaceGetter, replaceMethod } from './mutant.ts';

export const storageMutants: Readonly<Record<string, Mutant>> = {
  'respond-before-sync': {
    breaks: 'records are acknowledged, and metadata records are committed, before they are on disk',
    plant() {
      replaceMethod(PartitionLog.prototype, 'flushFor', () => (waiter: Waiter) => waiter.resolve());
      replaceGetter(
        PartitionLog.prototype,
        'flushedOffset',
        () =>
          function (this: PartitionLog) {
            return this.logEndOffset;
          },
      );
    },
  },
  'journal-not-restored': {
    breaks: 'records that are missing in the log files after a crash are not restored from the journal',
    plant() {
      replaceMethod(PartitionLog.prototype, 'restore', () => () => {});
    },
  },
  'journal-keeps-truncated': {
    breaks: 'truncated records are restored from the journal',
    plant() {
      replaceMethod(Journal.prototype, 'forget', () => () => {});
    },
  },
  'no-directory-sync': {
    breaks: 'files are created and renamed without an fsync of their directory',
    plant() {
      replaceMethod(SimulatedDisk.prototype, 'syncDirectory', () => () => Promise.resolve());
    },
  },
  'failed-sync-ignored': {
    breaks: 'a failed fsync is treated as successful (fsyncgate)',
    plant() {
      replaceMethod(
        SimulatedDisk.prototype,
        'open',
        (open) =>
          function (this: SimulatedDisk, ...args: unknown[]) {
            const file: DiskFile = open.apply(this, args);
            const sync = file.sync.bind(file);
            file.sync = () => sync().catch(() => {});
            return file;
          },
      );
    },
  },
  'recovery-point-forgotten': {
    breaks: 'corruption in flushed records is treated as a torn write, and all records after it are truncated',
    plant() {
      replaceMethod(
        SimulatedDisk.prototype,
        'readFile',
        (readFile) =>
          function (this: SimulatedDisk, path: string) {
            const bytes: Buffer = readFile.call(this, path);
            return path.endsWith('recovery-point-offset-checkpoint') ? Buffer.from('0\n0\n') : bytes;
          },
      );
    },
  },
  'forget-producers': {
    breaks: 'a duplicate batch of an idempotent producer is appended again',
    plant() {
      replaceMethod(
        PartitionLog.prototype,
        'append',
        (append) =>
          function (this: PartitionLog, input: Buffer | RecordBatch, options: { origin: string }) {
            const records = input instanceof RecordBatch ? input.buffer : input;
            return append.call(this, options.origin === 'client' ? removeProducerId(Buffer.from(records)) : input, options);
          },
      );
    },
  },
  'producers-not-truncated': {
    breaks: 'producer state keeps batches that were truncated (KAFKA-12153)',
    plant() {
      let forget: ((states: ProducerStates, ...args: unknown[]) => void) | undefined;
      replaceMethod(
        ProducerStates.prototype,
        'reset',
        (reset) =>
          function (this: ProducerStates, ...args: unknown[]) {
            forget?.(this, ...args);
            return reset.apply(this, args);
          },
      );
      replaceMethod(
        PartitionLog.prototype,
        'truncateTo',
        (truncateTo) =>
          function (this: PartitionLog, offset: bigint) {
            let recall = () => {};
            forget = (states, _offset, now) => {
              const entries = states.snapshot();
              forget = undefined;
              recall = () => states.reset(this.logEndOffset, now as number, entries);
            };
            const truncated: Promise<void> = truncateTo.call(this, offset);
            forget = undefined;
            recall();
            return truncated;
          },
      );
    },
  },
  'stuck-disks-unreported': {
    breaks: 'the controller does not learn that a disk is full or hangs',
    plant() {
      replaceGetter(DiskReport.prototype, 'cordonedLogDirs', () => () => []);
      replaceGetter(DiskReport.prototype, 'wantsFence', () => () => false);
    },
  },
  'reads-take-all-threads': {
    breaks: 'fsyncs wait in the thread pool behind reads',
    plant() {
      replaceMethod(ThreadPool.prototype, 'run', () => (_kind: string, work: () => unknown) => work());
    },
  },
  'load-counts-as-slow-disk': {
    breaks: 'the time that an fsync needs for many bytes counts against the disk',
    plant() {
      replaceMethod(
        SyncSampler.prototype,
        'start',
        (start) =>
          function (this: SyncSampler) {
            const end = start.call(this);
            return (hasSucceeded: boolean) => {
              this.appendedBytes = 0;
              end(hasSucceeded);
            };
          },
      );
    },
  },
  'other-slow-disks-ignored': {
    breaks: 'the controller marks a slow disk without regard to the marks of other brokers',
    plant() {
      replaceMethod(
        DiskComparison.prototype,
        'report',
        (report) =>
          function (this: DiskComparison, image: MetadataImage, ...rest: unknown[]) {
            const all = () => image.brokers.all().map((broker) => ({ ...broker, hasSlowDisk: false }));
            return report.call(this, { brokers: { all } }, ...rest);
          },
      );
    },
  },
  'checksums-ignored': {
    breaks: 'the checksums of batches are not verified',
    plant() {
      replaceMethod(RecordBatch.prototype, 'isValidCrc', () => () => true);
    },
  },
  'deleted-partitions-stay': {
    breaks: 'directories of deleted partitions stay on disk, and the next topic with the same name uses them',
    plant() {
      replaceMethod(LogDirectory.prototype, 'deletePartition', () => () => Promise.resolve());
    },
  },
};

/** Removes the producer id and sequence number from a batch, and updates its checksum. */
function removeProducerId(batch: Buffer): Buffer {
  batch.writeBigInt64BE(-1n, 43);
  batch.writeInt16BE(-1, 51);
  batch.writeInt32BE(-1, 53);
  batch.writeUInt32BE(crc32c(batch.subarray(21)), 17);
  return batch;
}
