/** Copies a backup to another prefix, with another key. The copy has the same id, so tiered topics stay readable. */
import { sleep } from '#platform';
import type { Bucket } from './bucket.ts';
import { BucketError, DamagedBackupError } from './errors.ts';
import type { Entry, Extent } from './format.ts';
import { folders, numberOf, packName } from './names.ts';
import { Silence, takeOverDelayMs } from './ownership.ts';
import type { RestoreSource } from './restore-source.ts';

/** Number of packs that are copied in parallel. Each of these packs is in memory twice. */
const parallelPacks = 4;
const parallelEntries = 16;
const pollIntervalMs = 1000;
const endlessOffset = 2n ** 63n;

export interface CopyOptions {
  readonly signal?: AbortSignal | undefined;
  /** Called once to create a progress reporter. @param total size of all packs in bytes */
  observe?(total: number): Promise<{ at(done: number): void; end(): void }>;
  /** Called once if the copy must wait for a cluster to release its prefix, before the wait begins. */
  onWait?(waitMs: number): void;
}

/**
 * Copies the packs that the target lacks. If the cluster has stopped, also copies the entries with the restore points. While the cluster
 * runs, no entries are copied, so that no broker mistakes the partial copy for a complete backup.
 * @returns whether the copy is complete
 * @throws BucketError, DamagedBackupError, ObjectStoreError; `signal.reason` if the copy is aborted
 */
export async function copyBackup(source: RestoreSource, target: Bucket, { signal, observe, onWait }: CopyOptions = {}): Promise<boolean> {
  const { bucket, catalog } = source;
  const { scheduler } = bucket.clock;
  const { head } = catalog;
  if (catalog.unknownSequence > 0) throw new DamagedBackupError(catalog.damage[0]);
  if (head === undefined) throw new BucketError(`${bucket.store.location} has no backup`);
  const copied = await target.readHead();
  const isSame = (entry: Entry) =>
    entry.prefixId === head.prefixId && entry.sequence === head.sequence && entry.writtenAtMs === head.writtenAtMs;
  if (copied !== undefined && !isSame(copied)) throw new BucketError(`${target.store.location} has another backup. Use an empty prefix`);
  await target.probe();
  // Do not wait for the cluster to stop if its last write is recent by the wall clock. An old write does not prove that the cluster has
  // stopped, because the clocks of machines differ.
  const seemsRunning = !head.isReleased && Math.abs(bucket.clock.now() - head.writtenAtMs) < takeOverDelayMs(head);
  const silence = new Silence();
  const remainingMs = () => silence.remainingMs(bucket.clock.monotonic(), catalog);

  const whole = catalog.toEntry();
  const existing = new Set(await Array.fromAsync(target.store.list(folders.packs), ({ name }) => name));
  const packs = [...Map.groupBy(whole.extents, ({ object }) => object).values()];
  const progress = await observe?.(packs.reduce((sum, [first]) => sum + first!.objectBytes, 0));
  const extents: Extent[] = [];
  let doneBytes = 0;
  const copy = async (old: readonly Extent[]) => {
    signal?.throwIfAborted();
    await source.renewLease();
    for (const extent of await copyPack(old, bucket, target, existing)) extents.push(extent);
    progress?.at((doneBytes += old[0]!.objectBytes));
  };
  await scheduler.forEach(packs, copy, { parallel: parallelPacks }).finally(() => progress?.end());
  if (seemsRunning) return false;
  if (!head.isReleased) onWait?.(remainingMs());
  for (; ; await sleep(bucket.clock, pollIntervalMs, signal)) {
    const isSilent = remainingMs() === 0;
    if ((await bucket.findHead()) !== head.sequence) return false;
    if (isSilent) break;
    await source.renewLease();
  }

  // Put all logs and extents into the newest entry. Older entries are then copied with only their restore points.
  const items = { logs: whole.logs, extents: extents.sort((a, b) => Number(a.baseOffset - b.baseOffset)) };
  await target.writeEntry({ ...(await bucket.readEntry(head.sequence)), ...items });
  await target.writeEntry({ ...whole, ...items }, 'catalogs');
  const copyEntry = async (sequence: number) => {
    signal?.throwIfAborted();
    await target.writeEntry({ ...(await bucket.readEntry(sequence)), logs: [], extents: [] });
  };
  const first = Math.max(1, head.oldestSequence);
  const earlier = Array.from({ length: head.sequence - first }, (_, index) => head.sequence - 1 - index);
  await scheduler.forEach(earlier, copyEntry, { parallel: parallelEntries });
  return true;
}

/**
 * Copies the blocks of one pack that are still needed. The name of the new pack is derived from these blocks and the encryption key, so a
 * repeated copy finds the existing pack.
 * @param extents all extents of one pack
 * @returns the extents with their new locations
 */
async function copyPack(extents: readonly Extent[], from: Bucket, to: Bucket, existing: ReadonlySet<string>): Promise<Extent[]> {
  // Remove duplicate blocks. After a truncation, two logs can share a block.
  const blocks = [...new Map(extents.map(({ position, bytes }) => [position, bytes]))].sort(([a], [b]) => a - b);
  const oldName = extents[0]!.object;
  const object = packName(numberOf(oldName)!, to.seal.fingerprint(`${oldName} ${blocks}`));
  const growth = to.seal.overheadBytes - from.seal.overheadBytes;
  const places = new Map<number, { position: number; bytes: number }>();
  let objectBytes = 0;
  for (const [position, bytes] of blocks) {
    places.set(position, { position: objectBytes, bytes: bytes + growth });
    objectBytes += bytes + growth;
  }
  if (!existing.has(object)) {
    const whole = blocks.map(([position, bytes]) => ({ ...extents[0]!, position, bytes, endOffset: endlessOffset }));
    const parts = (await from.readExtents(whole)).flatMap((content, index) => {
      if (content instanceof DamagedBackupError) throw content;
      return to.seal.seal(content, { object, position: places.get(whole[index]!.position)!.position });
    });
    await to.put(object, parts);
  }
  return extents.map((extent) => ({ ...extent, ...places.get(extent.position)!, object, objectBytes }));
}
