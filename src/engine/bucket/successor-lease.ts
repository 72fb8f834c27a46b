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

/** The fields that an entry copies from the previous entry if it only takes, renews or releases the lease. */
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
 * Writes a bucket entry that takes, renews or releases the successor lease. The entry leaves the backup unchanged.
 * @param releaseTo to release the lease, pass the previous owner of the prefix. The entry then names that owner as its writer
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
 * Renews or releases the lease that this broker holds while it restores a backup. Releasing the lease is safe, because this broker has not
 * accepted any records yet.
 * @param releaseTo if set, the lease returns to this previous owner of the prefix, which may then continue its backup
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
