import type { StoredObject } from '#platform';
import type { Bucket } from './bucket.ts';
import { folders, numberedName, numberOf } from './names.ts';

const parallelDeletions = 8;

/** Describes the objects that a committed catalog needs, and that a sweep must therefore keep. */
export interface Needed {
  readonly sequence: number;
  readonly oldestSequence: number;
  /** Sequence number of the stored catalog from which readers rebuild the current catalog. */
  readonly savedSequence: number;
  readonly packs: ReadonlySet<string>;
}

/**
 * Deletes unneeded objects. No other code deletes any part of a backup. Uploads can continue during a sweep, because a new entry never
 * reuses a pack that the catalog has dropped.
 * @param options.mayDelete pass true only if all entries are known. An unknown entry could need a pack that is not in `needed`
 * @param options.nowMs wall-clock time, for the expiry of leases
 * @returns the missing objects that the latest restore point needs, and all other missing packs
 */
export async function sweep(
  bucket: Bucket,
  needed: Needed,
  { mayDelete, nowMs }: { mayDelete: boolean; nowMs: number },
): Promise<string[]> {
  const { store, clock } = bucket;
  const missing = new Set(needed.packs);
  const unneeded: string[] = [];
  for await (const { name } of store.list(folders.packs))
    if (!missing.delete(name) && (numberOf(name) ?? Number.POSITIVE_INFINITY) <= needed.sequence) unneeded.push(name);
  const catalogs = await Array.fromAsync(bucket.listSequences('catalogs'));
  if (needed.savedSequence > (catalogs[0] ?? 0)) missing.add(numberedName('catalogs', needed.savedSequence));
  for (const sequence of await findMissingEntries(bucket, needed)) missing.add(numberedName('entries', sequence));
  const isAbandoned = ({ name }: StoredObject) => (numberOf(name) ?? 0) <= nowMs;
  const probes = (await Array.fromAsync(store.list(folders.probes))).filter(isAbandoned);
  await clock.scheduler.forEach(probes, ({ name }) => store.delete(name), { parallel: parallelDeletions });
  // Delete nothing while a restore holds a lease. A restore that takes its lease after this listing is safe too. That restore loads the
  // catalog after taking the lease, so it reads only objects in `needed`.
  for await (const { name } of store.list(folders.leases)) {
    const expiresAtMs = numberOf(name);
    if (expiresAtMs !== undefined && expiresAtMs > nowMs) return [...missing];
    if (expiresAtMs !== undefined) unneeded.push(name);
  }
  if (!mayDelete) return [...missing];
  // Keep the second newest catalog and the entries after it, as a fallback if the newest catalog is damaged.
  const [, spare, ...older] = catalogs;
  // Keep the catalog at `savedSequence`, even if there are newer catalogs. The newer catalogs may omit an entry that was temporarily
  // unreadable.
  unneeded.push(...older.filter((sequence) => sequence < needed.savedSequence).map((sequence) => numberedName('catalogs', sequence)));
  if (spare !== undefined)
    for await (const sequence of bucket.listSequences('entries', { below: Math.min(spare, needed.savedSequence, needed.oldestSequence) }))
      unneeded.push(numberedName('entries', sequence));
  await clock.scheduler.forEach(unneeded, (name) => store.delete(name), { parallel: parallelDeletions });
  return [...missing];
}

/** Finds the missing entries after the newest stored catalog. A reader needs all entries after that catalog. */
async function findMissingEntries(bucket: Bucket, { sequence, savedSequence }: Needed): Promise<number[]> {
  const limit = sequence - savedSequence;
  if (limit <= 0) return [];
  const stored = new Set(await Array.fromAsync(bucket.listSequences('entries', { below: sequence + 1, limit })));
  return Array.from({ length: limit }, (_, index) => sequence - index).filter((each) => !stored.has(each));
}
