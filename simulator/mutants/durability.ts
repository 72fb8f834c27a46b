import { Durability } from '#storage/durability/durability.ts';
import { type Mutant, replaceGetter, replaceMethod } from './mutant.ts';

/** Bugs that count records as flushed although a power failure can still remove them. */
export const durabilityMutants: Readonly<Record<string, Mutant>> = {
  'journal-skips-holes': {
    breaks: 'records in the journal count as flushed, although earlier records that skipped the journal are not fsynced',
    plant() {
      const journaledOffsets = new WeakMap<Durability, bigint>();
      replaceMethod(
        Durability.prototype,
        'journaled',
        (journaled) =>
          function (this: Durability, offset: bigint) {
            journaledOffsets.set(this, offset);
            journaled.call(this, offset);
          },
      );
      replaceMethod(
        Durability.prototype,
        'truncated',
        (truncated) =>
          function (this: Durability, offset: bigint) {
            journaledOffsets.delete(this);
            truncated.call(this, offset);
          },
      );
      replaceGetter(
        Durability.prototype,
        'flushedOffset',
        (flushedOffset) =>
          function (this: Durability) {
            const [flushed, journaled] = [flushedOffset.call(this), journaledOffsets.get(this) ?? 0n];
            return journaled > flushed ? journaled : flushed;
          },
      );
    },
  },
  'sync-covers-later-appends': {
    breaks: 'an fsync of a log file also counts for records that were appended while it was running',
    plant() {
      replaceMethod(
        Durability.prototype,
        'synced',
        (synced) =>
          function (this: Durability, ...args: unknown[]) {
            this.syncStarted();
            synced.apply(this, args);
          },
      );
    },
  },
};
