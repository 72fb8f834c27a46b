/**
 * The announcement: an object that a waiting successor keeps rewriting with random bytes. Each change tells the owner that it still waits.
 */
import type { Bucket } from './bucket.ts';
import { isMissingObject } from './errors.ts';
import { announcementName } from './names.ts';

/** @throws ObjectStoreError */
export function writeAnnouncement({ store, random }: Bucket, prefixId: string): Promise<void> {
  return store.put(announcementName(prefixId), [random.bytes(16)]);
}

/**
 * @returns the content in hex; undefined if there is no announcement
 * @throws ObjectStoreError
 */
export async function readAnnouncement({ store }: Bucket, prefixId: string): Promise<string | undefined> {
  try {
    return (await store.get(announcementName(prefixId))).toString('hex');
  } catch (error) {
    if (isMissingObject(error)) return undefined;
    throw error;
  }
}

/** Deleting is safe, because a successor that still waits writes its announcement again. @throws ObjectStoreError */
export function deleteAnnouncement({ store }: Bucket, prefixId: string): Promise<void> {
  return store.delete(announcementName(prefixId));
}
