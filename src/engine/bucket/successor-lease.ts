/** The successor lease: a broker with `--restore-if-empty` owns the prefix during its restore, before the new cluster exists. */
import type { Bucket } from './bucket.ts';
import type { Entry, EntryHead } from './format.ts';
import { successorId } from './ownership.ts';

const writer = { clusterId: successorId, controllerEpoch: -1, metadataOffset: -1n, metadataEpoch: -1, metadataTimeMs: 0 };
const noChanges = { hasCut: false, problems: [], marks: [], ranges: [], logs: [], extents: [], unreadable: [], maxLogId: 0 };

type Owner = Pick<EntryHead, 'writer' | 'writerToken'>;

/** The fields that a lease entry repeats from the previous entry. */
export type LeaseBase = Omit<EntryHead, keyof typeof noChanges | 'writer' | 'writerToken' | 'writtenAtMs' | 'isReleased'>;

/** Returns the base for the first entry of an empty prefix. The settings are placeholders until the new cluster writes its own entry. */
export function emptyLeaseBase(prefixId: string, idleIntervalMs: number): LeaseBase {
  const points = { latestPoint: { sequence: 0, timeMs: 0 }, oldestSequence: 0, timeMs: 0, retentionMs: 0 };
  return { sequence: 0, prefixId, idleIntervalMs, ...points, topicDefaults: [], isSecure: false, offsetsRetentionMinutes: 0 };
}

/**
 * Takes or renews the lease, by writing the next entry without changes.
 * @param releaseTo releases the prefix instead, in the name of this owner
 * @returns false if another writer has already written that entry
 * @throws ObjectStoreError
 */
export function writeSuccessorLease(bucket: Bucket, previous: LeaseBase, writerToken: string, releaseTo?: Owner): Promise<boolean> {
  const [sequence, writtenAtMs] = [previous.sequence + 1, bucket.clock.now()];
  const owner = { writer: releaseTo?.writer ?? writer, writerToken: releaseTo?.writerToken ?? writerToken };
  const entry: Entry = { ...previous, ...noChanges, ...owner, sequence, writtenAtMs, isReleased: releaseTo !== undefined };
  return bucket.writeEntry(entry);
}

/**
 * Renews or releases a successor lease.
 * @param releaseTo the previous owner. That cluster may continue its backup, because the successor has accepted no records
 * @returns false if another writer has taken over
 * @throws ObjectStoreError, BucketError
 */
export async function renewSuccessorLease(bucket: Bucket, writerToken: string, releaseTo?: Owner): Promise<boolean> {
  for (;;) {
    const head = await bucket.readHead();
    if (head?.writerToken !== writerToken) return false;
    if (await writeSuccessorLease(bucket, head, writerToken, releaseTo)) return true;
  }
}
