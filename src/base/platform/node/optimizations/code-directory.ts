import { lstatSync, mkdirSync, realpathSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join, sep } from 'node:path';
import { isOtherAccount } from '../file-owner.ts';
import { type Obstacle, Optimization } from './optimization.ts';

const writableByOthers = 0o022;
const accessibleByOthers = 0o077;
/** In a directory with this bit, such as /tmp, only the owner of an entry can rename or delete it. */
const stickyBit = 0o1000;

const codeCache = new Optimization();

/** Returns the reason why this process does not cache compiled code; undefined if it does. */
export function checkCodeCache(): Obstacle | undefined {
  return findDisablingVariable() ?? (openCodeDirectory('node') === undefined ? 'no private temporary directory' : undefined);
}

function findDisablingVariable(): Obstacle | undefined {
  return codeCache.obstacle ?? (process.env['NODE_DISABLE_COMPILE_CACHE'] === undefined ? undefined : 'NODE_DISABLE_COMPILE_CACHE is set');
}

/**
 * Creates a directory for compiled code in the system's temporary directory. Every code cache must use this function, because V8 runs
 * cached code without checking it.
 * @returns a path without symbolic links. Undefined if another user could write to the directory or replace it, if it cannot be created, or
 * if an environment variable turns the cache off
 */
export function openCodeDirectory(name: string): string | undefined {
  if (findDisablingVariable() !== undefined) return undefined;
  const userId = process.getuid?.();
  try {
    const temporary = realpathSync.native(tmpdir());
    if (!protectsEntries(temporary, userId)) return undefined;
    const root = join(temporary, `kafka-lite-cluster-code-${userId ?? ''}`);
    const path = join(root, name);
    return createPrivateDirectory(root, userId) && createPrivateDirectory(path, userId) ? path : undefined;
  } catch {
    return undefined;
  }
}

/** Whether a directory, its entries and its parent directories are safe from being replaced by other users. */
function protectsEntries(directory: string, userId: number | undefined): boolean {
  // Node cannot read file permissions on Windows, so decide by location. The user's profile directory is private, but C:\Windows\Temp is
  // shared.
  if (userId === undefined) return directory.startsWith(realpathSync.native(homedir()) + sep);
  const { uid, mode } = lstatSync(directory);
  if (isOtherAccount(uid)) return false;
  if ((mode & writableByOthers) !== 0 && (mode & stickyBit) === 0) return false;
  return dirname(directory) === directory || protectsEntries(dirname(directory), userId);
}

/**
 * Creates a directory if it is missing. Returns true if only this user can enter the directory. The permissions of the files inside then do
 * not matter.
 */
function createPrivateDirectory(path: string, userId: number | undefined): boolean {
  mkdirSync(path, { recursive: true, mode: 0o700 });
  const status = lstatSync(path);
  return status.isDirectory() && (userId === undefined || (status.uid === userId && (status.mode & accessibleByOthers) === 0));
}
