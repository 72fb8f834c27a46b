/**
 * Reads and writes the announcement: an object in the bucket that tells the owner of a prefix that a successor wants to take over. The
 * successor keeps rewriting the object with random bytes. Each change tells the owner that the successor is still waiting.
 */
import type { Bucket } from './bucket.ts';
import { isMissingObject } from './errors.ts';
import { announcementName } from './names.ts';

/** @throws ObjectStoreError */
export function writeAnnouncement({ store, random }: Bucket, prefixId: string): Promise<void> {
  return store.put(announcementName(prefixId), [random.bytes(16)]);
}

/**
 * Reads the object by which a successor signals that it waits to take over the prefix.
 * @returns the content in hex; undefined if the object does not exist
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

/**
 * Deletes the bucket object that signals that a successor is waiting to take over the prefix. This is safe, because a successor that is
 * still waiting writes the object again. @throws ObjectStoreError
 */
export function deleteAnnouncement({ store }: Bucket, prefixId: string): Promise<void> {
  return store.delete(announcementName(prefixId));
}
