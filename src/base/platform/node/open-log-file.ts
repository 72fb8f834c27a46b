import fs from 'node:fs';
import { runDiskOperation } from './disk-error.ts';

/** Opens a file for the output of child processes, and returns its descriptor. Only this user can read a new file. @throws DiskError */
export function openLogFile(path: string): number {
  return runDiskOperation(path, 'open', () => fs.openSync(path, 'a', 0o600));
}
