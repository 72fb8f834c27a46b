import { BucketProof } from '#broker/services/bucket/bucket-proof.ts';
import { LeaseKeeper } from '#broker/services/bucket/lease-keeper.ts';
import { Bucket, Catalog, OwnerLease, type OwnerState, SuccessorWait, takeOverDelayMs } from '#bucket';
import type { Entry } from '#bucket/format.ts';
import { Silence, successorId } from '#bucket/ownership.ts';
import { type Mutant, replaceGetter, replaceMethod } from './mutant.ts';

/** Makes an owner in this state acknowledge records. */
function ignoreState(ignored: OwnerState): void {
  replaceMethod(
    OwnerLease.prototype,
    'state',
    (state) =>
      function (this: OwnerLease, now: number) {
        const found = state.call(this, now);
        return found === ignored ? 'uncontested' : found;
      },
  );
}

/** Rules that this broker once had, and that only the redeploy workload shows to be wrong. */
export const redeployMutants: Readonly<Record<string, Mutant>> = {
  'restore-without-owning': {
    breaks: 'a successor restores and accepts records at once, and backs up only after its predecessor has been silent',
    plant() {
      replaceMethod(SuccessorWait.prototype, 'remainingMs', () => () => 0);
      replaceMethod(
        Silence.prototype,
        'remainingMs',
        (remainingMs) =>
          function (this: Silence, now: number, { head }: Catalog) {
            return remainingMs.call(this, now, { head: head && { ...head, isReleased: false }, unknownSequence: 0 });
          },
      );
      replaceMethod(
        Bucket.prototype,
        'writeEntry',
        (write) =>
          async function (this: Bucket, entry: Entry, folder: unknown) {
            return (entry.writer.clusterId === successorId && entry.sequence > 1) || write.call(this, entry, folder);
          },
      );
    },
  },
  'outage-counts-as-silence': {
    breaks: 'a successor counts the time in which it could not write either',
    plant() {
      replaceMethod(SuccessorWait.prototype, 'restart', () => () => {});
      replaceMethod(
        SuccessorWait.prototype,
        'isAnnouncementDue',
        (isDue) =>
          function (this: SuccessorWait, now: number) {
            return isDue.call(this, now, Number.POSITIVE_INFINITY);
          },
      );
    },
  },
  'silence-by-wall-clock': {
    breaks: 'a successor compares its wall clock with the time in the newest entry',
    plant() {
      const readAtMs = new WeakMap<Catalog, number>();
      replaceMethod(
        Bucket.prototype,
        'refreshCatalog',
        (refresh) =>
          async function (this: Bucket, known: Catalog | undefined) {
            const catalog = await refresh.call(this, known);
            readAtMs.set(catalog, this.clock.now());
            return catalog;
          },
      );
      replaceMethod(
        SuccessorWait.prototype,
        'remainingMs',
        (remainingMs) =>
          function (this: SuccessorWait, now: number, catalog: Catalog) {
            const isOld = readAtMs.get(catalog)! - catalog.head!.writtenAtMs >= takeOverDelayMs(catalog.head!);
            return isOld ? 0 : remainingMs.call(this, now, catalog);
          },
      );
    },
  },
  'owner-ignores-lease': {
    breaks: 'an owner that cannot write to its bucket acknowledges records, although a successor waits',
    plant: () => ignoreState('lapsed'),
  },
  'no-check-after-pause': {
    breaks: 'an owner acknowledges records at once after a pause',
    plant: () => ignoreState('checking'),
  },
  'renewal-waits-for-packs': {
    breaks: 'an owner stays silent until it has uploaded its packs',
    plant: () => replaceGetter(LeaseKeeper.prototype, 'isRenewalDue', () => () => false),
  },
  'unknown-entry-is-forgotten': {
    breaks: 'the next catalog hides an entry that could not be read',
    plant: () =>
      replaceMethod(
        Catalog.prototype,
        'toEntry',
        (toEntry) =>
          function (this: Catalog) {
            this.unreadable.clear();
            return toEntry.call(this);
          },
      ),
  },
  'uploads-are-not-verified': {
    breaks: 'an upload counts as intact although the store has not checked it',
    plant: () =>
      replaceMethod(
        Bucket.prototype,
        'put',
        () =>
          function (this: Bucket, ...args: Parameters<Bucket['put']>) {
            return this.store.put(...args);
          },
      ),
  },
  'drop-without-proof': {
    breaks: 'a broker drops tiered segments because the controller says that they are uploaded',
    plant: () => replaceMethod(BucketProof.prototype, 'offsetOf', () => () => 2n ** 62n),
  },
};
