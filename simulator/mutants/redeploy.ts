import { BucketProof } from '#broker/bucket/bucket-proof.ts';
import { Bucket, Catalog, Silence } from '#bucket';
import type { Entry } from '#bucket/format.ts';
import { claimantId, Tenure } from '#bucket/ownership.ts';
import { type Mutant, replaceMethod } from './mutant.ts';

/** Rules that this broker once had, and that only the redeploy workload shows to be wrong. */
export const redeployMutants: Readonly<Record<string, Mutant>> = {
  'restore-without-owning': {
    breaks: 'a successor restores and accepts records at once, and backs up only after its predecessor has been silent',
    plant() {
      let isUploader = false;
      replaceMethod(
        Tenure.prototype,
        'check',
        (check) =>
          function (this: Tenure, ...args: unknown[]) {
            isUploader = true;
            return check.apply(this, args);
          },
      );
      replaceMethod(
        Silence.prototype,
        'remainingMs',
        (remainingMs) =>
          function (this: Silence, catalog: Catalog) {
            const waits = isUploader;
            isUploader = false;
            return waits ? remainingMs.call(this, { head: catalog.head && { ...catalog.head, isReleased: false }, unknownSequence: 0 }) : 0;
          },
      );
      replaceMethod(
        Bucket.prototype,
        'writeEntry',
        (write) =>
          async function (this: Bucket, entry: Entry, folder: unknown) {
            return (entry.writer.clusterId === claimantId && entry.sequence > 1) || write.call(this, entry, folder);
          },
      );
    },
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
