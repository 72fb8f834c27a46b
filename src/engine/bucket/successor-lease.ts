/**
 * The successor lease. A broker that starts with `--restore-if-empty` uses this lease to own the bucket prefix while it restores the
 * backup. The restored cluster does not exist yet at that time.
 */
import type { Bucket } from './bucket.ts';
import type { Entry, EntryHead } from './format.ts';
import { successorId } from './ownership.ts';

const writer = { clusterId: successorId, controllerEpoch: -1, metadataOffset: -1n, metadataEpoch: -1, metadataTimeMs: 0 };
const noChanges = { hasCut: false, problems: [], marks: [], ranges: [], logs: [], extents: [], unreadable: [], maxLogId: 0 };

type Owner = Pick<EntryHead, 'writer' | 'writerToken'>;

/** The fields that a lease entry copies from the previous bucket entry. A lease entry only takes, renews or releases the lease. */
export type LeaseBase = Omit<EntryHead, keyof typeof noChanges | 'writer' | 'writerToken' | 'writtenAtMs' | 'isReleased'>;

/**
 * Returns the `LeaseBase` for an empty prefix, which has no previous entry to copy from. The settings in it are placeholders, until the new
 * cluster writes its first entry.
 */
export function emptyLeaseBase(prefixId: string, idleIntervalMs: number): LeaseBase {
  const points = { latestPoint: { sequence: 0, timeMs: 0 }, oldestSequence: 0, timeMs: 0, retentionMs: 0 };
  return { sequence: 0, prefixId, idleIntervalMs, ...points, topicDefaults: [], isSecure: false, offsetsRetentionMinutes: 0 };
}

/**
 * Takes or renews the successor lease, by writing a new bucket entry that leaves the backup unchanged.
 * @param releaseTo the previous owner of the prefix. If set, the function releases the lease instead, and writes the entry in the name of
 * the previous owner
 * @returns false if another writer has already written an entry with the same sequence number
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
 * @param releaseTo the previous owner of the prefix. If set, the lease is returned to that owner, which may then continue its backup. This
 * is safe because the restoring broker has not accepted any records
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
