import { sep } from 'node:path';

/**
 * Whether a character is a path separator. This program joins paths with '/', but on Windows, paths that users provide can also contain
 * backslashes.
 */
export function isSeparator(character: string): boolean {
  return character === '/' || character === sep;
}

/** Returns the path of the parent directory. '.' and '/' are their own parents. */
export function directoryOf(path: string): string {
  const at = lastSeparatorOf(path);
  return at < 0 ? '.' : path.slice(0, Math.max(at, 1));
}

/** Returns the last component of a path. */
export function nameOf(path: string): string {
  return path.slice(lastSeparatorOf(path) + 1);
}

/** Splits a path of an in-memory disk into names, and resolves '.' and '..'. Relative paths start at the root. */
export function componentsOf(path: string): string[] {
  const names: string[] = [];
  for (const name of path.split('/')) {
    if (name === '..') names.pop();
    else if (name !== '' && name !== '.') names.push(name);
  }
  return names;
}

function lastSeparatorOf(path: string): number {
  return Math.max(path.lastIndexOf('/'), path.lastIndexOf(sep));
}
