/** Owning a prefix before its cluster exists, for `--restore-if-empty`. */
import type { Bucket } from './bucket.ts';
import type { Entry, EntryHead } from './format.ts';
import { claimantId } from './ownership.ts';

const writer = { clusterId: claimantId, controllerEpoch: -1, metadataOffset: -1n, metadataEpoch: -1, metadataTimeMs: 0 };
const noChanges = { hasCut: false, problems: [], marks: [], ranges: [], logs: [], extents: [], unreadable: [], maxLogId: 0 };

type Owner = Pick<EntryHead, 'writer' | 'writerToken'>;

/** The fields that a claim repeats from the previous entry. */
export type ClaimBase = Omit<EntryHead, keyof typeof noChanges | 'writer' | 'writerToken' | 'writtenAtMs' | 'isReleased'>;

/** The entry before the first one. The settings are placeholders until the new cluster writes. */
export function emptyClaimBase(prefixId: string, idleIntervalMs: number): ClaimBase {
  const points = { latestPoint: { sequence: 0, timeMs: 0 }, oldestSequence: 0, timeMs: 0, retentionMs: 0 };
  return { sequence: 0, prefixId, idleIntervalMs, ...points, topicDefaults: [], isSecure: false, offsetsRetentionMinutes: 0 };
}

/** Writes an entry without changes, which shows that its writer is alive. @returns false if somebody else has written that entry */
export function writeClaim(bucket: Bucket, previous: ClaimBase, writerToken: string, releaseTo?: Owner): Promise<boolean> {
  const [sequence, writtenAtMs] = [previous.sequence + 1, bucket.clock.now()];
  const owner = { writer: releaseTo?.writer ?? writer, writerToken: releaseTo?.writerToken ?? writerToken };
  const entry: Entry = { ...previous, ...noChanges, ...owner, sequence, writtenAtMs, isReleased: releaseTo !== undefined };
  return bucket.writeEntry(entry);
}

/**
 * Repeats or releases a claim.
 * @param options.releaseTo the owner before the claim. No successor has served, so it may continue
 * @returns false if the claim is lost
 */
export async function renewClaim(bucket: Bucket, writerToken: string, { releaseTo }: { releaseTo?: Owner } = {}): Promise<boolean> {
  for (;;) {
    const head = await bucket.readHead();
    if (head?.writerToken !== writerToken) return false;
    if (await writeClaim(bucket, head, writerToken, releaseTo)) return true;
  }
}
