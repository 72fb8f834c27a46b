import { DiskError } from './disk.ts';

/** Creates a DiskError whose message names the operation, the path and the reason. @param operation verb, such as `read` */
export function createDiskError(code: string, path: string, operation: string, cause?: unknown): DiskError {
  const words = reasonByErrorCode.get(code);
  const reason = words ? `${words} (${code})` : code;
  return new DiskError(code, path, `cannot ${operation} ${path}: ${reason}`, cause === undefined ? undefined : { cause });
}

/**
 * Creates the error for a missing file, without a stack trace. Each broker start looks for many optional files, and capturing stack traces
 * is slow.
 */
export function createMissingFileError(path: string): DiskError {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const error = createDiskError('ENOENT', path, 'open');
  Error.stackTraceLimit = stackTraceLimit;
  return error;
}

const reasonByErrorCode = new Map([
  ['EACCES', 'permission denied'],
  ['EBADF', 'the file is open read-only'],
  ['EBUSY', 'another program has it open'],
  ['EDQUOT', 'disk quota exceeded'],
  ['EEXIST', 'it already exists'],
  ['EINVAL', 'the name or the operation is invalid on this disk'],
  ['EIO', 'I/O error'],
  ['EISDIR', 'it is a directory'],
  ['EMFILE', 'this process has too many open files'],
  ['ENFILE', 'the system has too many open files'],
  ['ENOENT', 'no such file or directory'],
  ['ENOSPC', 'no space left on the disk'],
  ['ENOTDIR', 'part of the path is not a directory'],
  ['ENOTEMPTY', 'the directory is not empty'],
  ['EPERM', 'not permitted, or another program has it open'],
  ['EROFS', 'the file system is read-only'],
]);
