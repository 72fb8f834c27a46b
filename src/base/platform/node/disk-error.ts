import { isError } from '#util';
import { createDiskError } from '../create-disk-error.ts';
import { DiskError } from '../disk.ts';

/** Returns the error code of a Node system error, such as ENOENT; otherwise undefined. */
export function errorCode(error: unknown): string | undefined {
  return isError(error) && 'code' in error && typeof error.code === 'string' ? error.code : undefined;
}

/** Converts an error of node:fs to a DiskError. */
export function toDiskError(error: unknown, path: string, operation: string): DiskError {
  return error instanceof DiskError ? error : createDiskError(errorCode(error) ?? 'EIO', path, operation, error);
}

/** Runs a synchronous file operation, and throws its errors as DiskError. */
export function runDiskOperation<T>(path: string, operation: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw toDiskError(error, path, operation);
  }
}
