/** The file for the output of child processes. No function follows a symbolic link, because a link could lead to any file of this user. */
import fs from 'node:fs';
import { runDiskOperation } from './disk-error.ts';

// Windows has no O_NOFOLLOW.
const { O_APPEND, O_CREAT, O_NOFOLLOW = 0, O_RDWR, O_WRONLY } = fs.constants;

/** Opens the log for appending, and returns its descriptor. Only this user can read a new file. @throws DiskError, ELOOP for a link */
export function openLogFile(path: string): number {
  return runDiskOperation(path, 'open', () => fs.openSync(path, O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW, 0o600));
}

/** Passes the content of the log to `save`, and then empties the log. Its writers can keep it open. @throws DiskError */
export async function rotateLogFile(path: string, save: (content: Buffer) => Promise<void>): Promise<void> {
  const descriptor = runDiskOperation(path, 'open', () => fs.openSync(path, O_RDWR | O_NOFOLLOW));
  try {
    await save(runDiskOperation(path, 'read', () => fs.readFileSync(descriptor)));
    runDiskOperation(path, 'truncate', () => fs.ftruncateSync(descriptor));
  } finally {
    fs.closeSync(descriptor);
  }
}
