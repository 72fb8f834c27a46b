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

/** Some entries only take, renew or release the lease. Such an entry copies these fields from the previous entry. */
export type LeaseBase = Omit<EntryHead, keyof typeof noChanges | 'writer' | 'writerToken' | 'writtenAtMs' | 'isReleased'>;

/**
 * A lease entry normally copies fields from the previous entry. An empty prefix has no such entry, so this function returns placeholders.
 * The new cluster writes the real values in its first entry.
 */
export function emptyLeaseBase(prefixId: string, idleIntervalMs: number): LeaseBase {
  const points = { latestPoint: { sequence: 0, timeMs: 0 }, oldestSequence: 0, timeMs: 0, retentionMs: 0 };
  return { sequence: 0, prefixId, idleIntervalMs, ...points, topicDefaults: [], isSecure: false, offsetsRetentionMinutes: 0 };
}

/**
 * Writes a bucket entry that takes, renews or releases the successor lease. The entry leaves the backup unchanged.
 * @param releaseTo the previous owner of the prefix. If set, the entry releases the lease, and is written in that owner's name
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
 * @param releaseTo to release the lease, pass the previous owner of the prefix. That owner may then continue its backup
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
