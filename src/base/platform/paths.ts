import { sep } from 'node:path';

/** The program joins paths with '/'. On Windows, the paths of users also contain backslashes. */
export function isSeparator(character: string): boolean {
  return character === '/' || character === sep;
}

/** Returns the path of the parent directory. '.' and '/' are their own parents. */
export function directoryOf(path: string): string {
  const at = lastSeparatorOf(path);
  return at < 0 ? '.' : path.slice(0, Math.max(at, 1));
}

/** Returns the last name of a path. */
export function nameOf(path: string): string {
  return path.slice(lastSeparatorOf(path) + 1);
}

function lastSeparatorOf(path: string): number {
  return Math.max(path.lastIndexOf('/'), path.lastIndexOf(sep));
}
