/** The object with which a waiting successor makes itself known. Its content is random, because only a change means something. */
import type { Bucket } from './bucket.ts';
import { isMissingObject } from './errors.ts';
import { announcementName } from './names.ts';

/** @throws ObjectStoreError */
export function writeAnnouncement({ store, random }: Bucket, prefixId: string): Promise<void> {
  return store.put(announcementName(prefixId), [random.bytes(16)]);
}

/** @returns undefined if there is none @throws ObjectStoreError */
export async function readAnnouncement({ store }: Bucket, prefixId: string): Promise<string | undefined> {
  try {
    return (await store.get(announcementName(prefixId))).toString('hex');
  } catch (error) {
    if (isMissingObject(error)) return undefined;
    throw error;
  }
}

/** A successor that still waits writes it again. @throws ObjectStoreError */
export function deleteAnnouncement({ store }: Bucket, prefixId: string): Promise<void> {
  return store.delete(announcementName(prefixId));
}
