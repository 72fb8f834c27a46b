import { Bucket, Catalog, RestorePoint } from '#bucket';
import type { StoredObject } from '#platform';
import { batchesIn } from '#protocol';
import { HighWatermarkHold } from '#replication/high-watermark-hold.ts';
import { MemoryObjectStore } from '#simulated';
import { PartitionLog } from '#storage/log/partition-log.ts';
import { type Mutant, replaceMethod } from './mutant.ts';

const maxOffset = 2n ** 62n;

export const backupMutants: Readonly<Record<string, Mutant>> = {
  'no-hold': {
    breaks: 'high watermarks advance during a cut',
    plant: () => replaceMethod(HighWatermarkHold.prototype, 'defers', () => () => false),
  },
  'cleaner-ignores-the-bucket': {
    breaks: 'compaction does not wait for the upload',
    plant: () => pretendUploaded('compact', { stableOffset: maxOffset }),
  },
  'retention-ignores-the-bucket': {
    breaks: 'retention deletes records that are not uploaded',
    plant: () => pretendUploaded('delete', { endOffset: maxOffset }),
  },
  'sweep-ignores-the-sequence': {
    breaks: 'a sweep deletes the packs of entries that are newer than its catalog',
    plant() {
      let needed = new Map<string, unknown>();
      replaceMethod(
        Catalog.prototype,
        'measurePacks',
        (measure) =>
          function* (this: Catalog) {
            needed = yield* measure.call(this) as ReturnType<Catalog['measurePacks']>;
            return needed;
          },
      );
      changeListing('packs/', (objects, store) => {
        const hasLease = store.objects.keys().some((name) => name.startsWith('leases/'));
        return objects.filter(({ name }) => hasLease || needed.has(name) || !store.objects.delete(name));
      });
    },
  },
  'sweep-ignores-leases': {
    breaks: 'a sweep deletes objects during a restore',
    plant: () => changeListing('leases/', () => []),
  },
  'unconditional-entries': {
    breaks: 'an entry overwrites another one with the same sequence number',
    plant() {
      replaceMethod(
        MemoryObjectStore.prototype,
        'put',
        (put) =>
          function (this: MemoryObjectStore, name: string, parts: unknown, options: unknown) {
            return put.call(this, name, parts, name.startsWith('entries/') ? {} : options);
          },
      );
    },
  },
  'failed-entry-counts': {
    breaks: 'the uploader continues after a failed write of an entry',
    plant() {
      replaceMethod(
        Bucket.prototype,
        'writeEntry',
        (write) =>
          function (this: Bucket, ...parameters: unknown[]) {
            return write.apply(this, parameters).catch(() => true);
          },
      );
    },
  },
  'restore-drops-batches': {
    breaks: 'a restore, like a follower, appends only the first batch of each download',
    plant() {
      replaceMethod(
        PartitionLog.prototype,
        'appendAsFollower',
        (append) =>
          function (this: PartitionLog, records: Buffer, ...rest: unknown[]) {
            const [first] = batchesIn(records);
            return append.call(this, first?.buffer ?? records, ...rest);
          },
      );
    },
  },
  'restore-aborts-all': {
    breaks: 'a restore also aborts the transactions that their coordinator has committed',
    plant: () => replaceMethod(RestorePoint.prototype, 'readTransactions', () => async () => []),
  },
};

/** Makes the logs with a cleanup policy ignore a part of what the uploader announces, from their first retention check on. */
function pretendUploaded(policy: 'compact' | 'delete', pretended: Partial<NonNullable<PartitionLog['uploaded']>>): void {
  replaceMethod(
    PartitionLog.prototype,
    'applyRetention',
    (applyRetention) =>
      function (this: PartitionLog, ...parameters: unknown[]) {
        let { uploaded } = this;
        const set = (announced: typeof uploaded) => (uploaded = announced);
        if (this.config.cleanupPolicy.includes(policy))
          Object.defineProperty(this, 'uploaded', { get: () => uploaded && { ...uploaded, ...pretended }, set });
        return applyRetention.apply(this, parameters);
      },
  );
}

function changeListing(changed: string, change: (objects: StoredObject[], store: MemoryObjectStore) => StoredObject[]): void {
  replaceMethod(
    MemoryObjectStore.prototype,
    'list',
    (list) =>
      async function* (this: MemoryObjectStore, folder: string, options: unknown) {
        const objects = await Array.fromAsync<StoredObject>(list.call(this, folder, options));
        yield* folder === changed ? change(objects, this) : objects;
      },
  );
}
