/**
 * The names of the objects in a bucket; see docs/internals/bucket.md. A name is never reused for different content. The only exception is
 * the object that a successor rewrites while it waits to take over.
 */

export const folders = { entries: 'entries/', catalogs: 'catalogs/', packs: 'packs/', leases: 'leases/', probes: 'probes/' } as const;

const digits = 12;
const maxSequence = 10 ** digits - 1;

/**
 * Returns the object name of an entry or catalog. Object stores list names only in ascending order. The numbers in these names therefore
 * count down, so that the newest object is listed first.
 */
export function numberedName(folder: 'entries' | 'catalogs', sequence: number): string {
  return folders[folder] + String(maxSequence - sequence).padStart(digits, '0');
}

/** The inverse of {@link numberedName}; undefined for an object that another program has written. */
export function sequenceOfNumbered(name: string): number | undefined {
  const match = /^\w+\/(\d{12})$/.exec(name);
  return match === null ? undefined : maxSequence - Number(match[1]);
}

/** @param sequence sequence number of the only entry that may add this pack to the catalog */
export function packName(sequence: number, unique: Buffer): string {
  return `${folders.packs}${String(sequence).padStart(digits, '0')}-${unique.toString('hex')}`;
}

/**
 * Returns the name of a temporary object. If the writer does not delete the object, a sweep deletes it after it has expired. @param
 * expiresAtMs wall-clock time
 */
export function expiringName(folder: 'leases' | 'probes', expiresAtMs: number, unique: Buffer): string {
  return `${folders[folder]}${Math.ceil(expiresAtMs)}-${unique.toString('hex')}`;
}

/**
 * Returns the name of the takeover request: the object that a waiting successor writes. The name is fixed, so the owner can read the object
 * without listing the bucket. The name contains the prefix id, so other clusters ignore the object.
 */
export function announcementName(prefixId: string): string {
  return `successors/of-${Buffer.from(prefixId).toString('hex')}`;
}

/**
 * Parses the number in an object's name: the sequence number of a pack, or the expiry time of a lease or probe. Returns undefined for
 * objects of other programs.
 */
export function numberOf(name: string): number | undefined {
  const match = /^\w+\/(\d+)-[0-9a-f]+$/.exec(name);
  return match === null ? undefined : Number(match[1]);
}
