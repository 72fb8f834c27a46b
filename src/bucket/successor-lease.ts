/** The successor lease: ownership of a prefix before its cluster exists, for `--restore-if-empty`. */
import type { Bucket } from './bucket.ts';
import type { Entry, EntryHead } from './format.ts';
import { successorId } from './ownership.ts';

const writer = { clusterId: successorId, controllerEpoch: -1, metadataOffset: -1n, metadataEpoch: -1, metadataTimeMs: 0 };
const noChanges = { hasCut: false, problems: [], marks: [], ranges: [], logs: [], extents: [], unreadable: [], maxLogId: 0 };

type Owner = Pick<EntryHead, 'writer' | 'writerToken'>;

/** The fields that a lease entry repeats from the previous entry. */
export type LeaseBase = Omit<EntryHead, keyof typeof noChanges | 'writer' | 'writerToken' | 'writtenAtMs' | 'isReleased'>;

/** The entry before the first one. The settings are placeholders until the new cluster writes. */
export function emptyLeaseBase(prefixId: string, idleIntervalMs: number): LeaseBase {
  const points = { latestPoint: { sequence: 0, timeMs: 0 }, oldestSequence: 0, timeMs: 0, retentionMs: 0 };
  return { sequence: 0, prefixId, idleIntervalMs, ...points, topicDefaults: [], isSecure: false, offsetsRetentionMinutes: 0 };
}

/** Writes an entry without changes, which shows that its writer is alive. @returns false if somebody else has written that entry */
export function writeSuccessorLease(bucket: Bucket, previous: LeaseBase, writerToken: string, releaseTo?: Owner): Promise<boolean> {
  const [sequence, writtenAtMs] = [previous.sequence + 1, bucket.clock.now()];
  const owner = { writer: releaseTo?.writer ?? writer, writerToken: releaseTo?.writerToken ?? writerToken };
  const entry: Entry = { ...previous, ...noChanges, ...owner, sequence, writtenAtMs, isReleased: releaseTo !== undefined };
  return bucket.writeEntry(entry);
}

/**
 * Renews or releases a successor lease.
 * @param releaseTo the owner before the lease. No successor has served, so it may continue
 * @returns false if the lease is lost
 */
export async function renewSuccessorLease(bucket: Bucket, writerToken: string, releaseTo?: Owner): Promise<boolean> {
  for (;;) {
    const head = await bucket.readHead();
    if (head?.writerToken !== writerToken) return false;
    if (await writeSuccessorLease(bucket, head, writerToken, releaseTo)) return true;
  }
}
