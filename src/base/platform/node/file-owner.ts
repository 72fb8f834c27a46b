import { lstatSync, readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** Whether the owner of a file is neither this user nor root. Always false on Windows, where Node cannot read the owner. */
export function isOtherAccount(ownerId: number): boolean {
  return ownerId !== 0 && ownerId !== (process.getuid?.() ?? ownerId);
}

/**
 * Finds out whether another account owns a directory, or one of its entries. For a symbolic link, both the link and its target count.
 * @returns the first such path; undefined if there is none, or if the directory is missing or unreadable
 */
export function findPathOfOtherAccount(directory: string): { path: string; ownerId: number } | undefined {
  const root = resolve(directory);
  for (const path of [root, ...unlessUnreadable(() => readdirSync(root).map((name) => join(root, name)))]) {
    const ownerId = [lstatSync, statSync].flatMap((stat) => unlessUnreadable(() => [stat(path).uid])).find(isOtherAccount);
    if (ownerId !== undefined) return { path, ownerId };
  }
  return undefined;
}

/** Ignores errors, because the code that uses the path reports them with an explanation. */
function unlessUnreadable<Item>(read: () => Item[]): Item[] {
  try {
    return read();
  } catch {
    return [];
  }
}
