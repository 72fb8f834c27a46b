/** How {@link Disk.open} opens a file. */
export type OpenMode = 'read' | 'write' | 'create' | 'create-private' | 'append-or-create';

/**
 * The file system. Most operations are synchronous, because they are short: a write only copies bytes to the page cache. Only
 * {@link DiskFile.sync}, {@link Disk.syncDirectory} and {@link Disk.replace} make data durable. After a crash, unsynced writes may be
 * lost, incomplete or reordered.
 *
 * Paths use '/' as the separator. Names may ignore case, so never use two that differ only in case.
 *
 * Open files can be renamed and deleted on every system. A renamed file stays usable. A deleted or replaced file may lose its content: reads
 * then fail with ENOENT, and writes and syncs do nothing. If a file is busy, its rename or deletion is finished in the background. All
 * methods see the result immediately, and {@link Disk.syncDirectory} waits for it and throws its error.
 */
export interface Disk {
  /** Whether written data can survive the end of the process. False for an in-memory disk. */
  readonly isPersistent: boolean;
  /**
   * Opens a file. 'read' and 'write' require an existing file. 'create' creates or truncates the file. 'create-private' does the same,
   * and only the user of this process can read the new file. 'append-or-create' creates a missing file and keeps the content of an existing
   * one. A file opened with 'read' is read-only. The other modes also allow writes.
   * @throws DiskError ENOENT, EACCES, ENOSPC, EIO, ...
   */
  open(path: string, mode: OpenMode): PlatformFile;
  /** Reads a whole file synchronously. Only for small files, because it blocks the event loop. @throws DiskError ENOENT */
  readFile(path: string): Buffer;
  /**
   * Appends to a file, and creates it if it is missing. Several processes may append to the same file. Does not sync.
   * @throws DiskError ENOENT, EACCES, ENOSPC, ...
   */
  append(path: string, bytes: Uint8Array): void;
  /**
   * Replaces the content of a file atomically: writes and syncs `path.tmp`, renames it to `path` and syncs the directory. The new content
   * is durable when the promise resolves. If the process crashes earlier, the file has either the old or the new content.
   * @param mode 'create-private' for secrets: only the user of this process can read the file. Default: 'create'
   */
  replace(path: string, bytes: Uint8Array, mode?: 'create' | 'create-private'): Promise<void>;
  /** Returns the sorted names of the files and directories in a directory. @throws DiskError ENOENT */
  list(path: string): string[];
  /**
   * Returns type, size and modification time of a file or directory; undefined if the path does not exist. `modifiedMs` is wall-clock
   * time.
   */
  stat(path: string): { kind: 'file' | 'directory'; size: number; modifiedMs: number } | undefined;
  /** Creates a directory and its missing parents. Does nothing if the directory exists. */
  makeDirectory(path: string): void;
  /**
   * Renames a file or directory. Overwrites an existing file at `to`. The rename is durable after both parent directories have been
   * synced.
   */
  rename(from: string, to: string): void;
  /** Deletes a file. Does nothing if the file does not exist. */
  remove(path: string): void;
  /** Deletes a directory with its content. Does nothing if the directory does not exist. */
  removeDirectory(path: string): void;
  /** Deletes a file, or a directory with its content, without blocking the event loop. Does nothing if the path does not exist. */
  removeInBackground(path: string): Promise<void>;
  /** Syncs a directory, which makes created, renamed and deleted entries durable. */
  syncDirectory(path: string): Promise<void>;
  /**
   * Locks a directory for this process with the file `.lock`. The lock is also released when the process exits or is killed.
   * @throws DiskError ELOCKED if the directory is already locked, by this or another process. The error message
   * contains the id of the process that holds the lock, if known.
   */
  lock(directory: string): DiskLock;
  /** Free bytes on the volume that contains the path; undefined if unknown. */
  freeBytes(path: string): number | undefined;
  /** Size in bytes of the volume that contains the path; undefined if unknown. */
  totalBytes(path: string): number | undefined;
  /**
   * Returns a path in the directory that cannot be renamed or deleted yet, because another program has it open. Undefined if there is no
   * such path.
   */
  findBusyPath?(directory: string): string | undefined;
  /** Makes a path independent of the working directory, for a command that an operator runs elsewhere. */
  absolutePath?(path: string): string;
}

export interface DiskLock {
  /**
   * Whether this directory is a copy of a directory that was locked at the time. If a process was still writing to the original, the copied
   * files may be from different points in time.
   */
  readonly isCopyOfLocked: boolean;
  release(): void;
}

/** An open file. After {@link close}, no other method may be called. */
export interface DiskFile {
  readonly path: string;
  /** File size in bytes, including unsynced writes and truncations through this file handle. */
  readonly size: number;
  /** Writes all buffers at `position`, which must not exceed `size`. After an error, the bytes from `position` on are undefined. */
  write(buffers: readonly Uint8Array[], position: number): void;
  /** Reads up to `length` bytes from `position` without blocking the event loop. Returns fewer bytes at the end of the file. */
  read(position: number, length: number): Promise<Buffer>;
  /**
   * Reads up to `length` bytes from `position` synchronously. Blocks the event loop, so use it only at startup, for indexes and for small
   * reads.
   */
  readNow(position: number, length: number): Buffer;
  /** Truncates the file to `size` bytes, or extends it with zeros. */
  truncate(size: number): void;
  /**
   * Makes all earlier writes and truncations durable (fdatasync). Never retry a failed sync: the kernel has discarded the unwritten pages,
   * so the retry succeeds although data is lost ("fsyncgate").
   */
  sync(): Promise<void>;
  close(): void;
}

/** An open file as {@link Disk.open} returns it. */
export interface PlatformFile extends DiskFile, Partial<SendableFile> {
  /**
   * Writes all buffers at `position`, which must not exceed `size`, without blocking the event loop. The buffers must not change until the
   * promise settles. After an error, the bytes from `position` on are undefined.
   * @param options.isWriteThrough makes this write durable (O_DSYNC), but does not sync earlier writes. Requires {@link canWriteThrough}
   */
  writeInBackground(buffers: readonly Uint8Array[], position: number, options?: { isWriteThrough: boolean }): Promise<void>;
  readonly canWriteThrough: boolean;
}

/**
 * A file that supports zero-copy sending: the operating system copies it directly to a socket. This takes a quarter of the CPU time of a
 * copy through this process.
 */
export interface SendableFile {
  /** Whether the platform supports zero-copy sending. If not, `isInPageCache` always returns false. */
  readonly isSendable: boolean;
  /** Whether this part of the file is in the page cache, so that {@link sendTo} does not wait for the disk. */
  isInPageCache(position: number, length: number): boolean;
  /**
   * Copies bytes from the page cache to a non-blocking socket. The socket must not have other bytes to send.
   * @returns the number of copied bytes, which may be lower than `length`; 0 if the send buffer of the socket is full
   * @throws DiskError if the file ends before `position`, or if the socket is closed
   */
  sendTo(socketDescriptor: number, position: number, length: number): number;
}

/** Bytes of a file that a {@link Connection} sends without reading them into the memory of this process. */
export interface FileRange {
  readonly length: number;
  /** Opens the file, which stays open until {@link close}. @throws DiskError ENOENT if the file was deleted in the meantime */
  open(): void;
  /**
   * Whether {@link sendTo} can send this part without waiting for the disk. `start` is relative to the start of the range. If the result is
   * false, use {@link read} instead. For example, the operating system may have evicted the pages while a slow client was receiving the
   * previous bytes.
   */
  isInPageCache(start: number, length: number): boolean;
  /** Like {@link SendableFile.sendTo}. Only for a part that is in the page cache. */
  sendTo(socketDescriptor: number, start: number, length: number): number;
  /** Reads bytes of the range synchronously. Only for a few kilobytes that are in the page cache. */
  readNow(start: number, length: number): Buffer;
  /** Reads bytes of the range that are no longer in the page cache. @throws if the bytes are corrupt or were deleted */
  read(start: number, length: number): Promise<Buffer>;
  close(): void;
}

/**
 * A failed disk operation. `code` is ELOCKED for a locked directory, otherwise an error code of the operating system such as ENOSPC or
 * EIO.
 */
export class DiskError extends Error {
  readonly code: string;
  readonly path: string;

  constructor(code: string, path: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'DiskError';
    this.code = code;
    this.path = path;
  }

  /** Whether the operation failed because the disk is full, or because the user's disk quota is exhausted. */
  get isDiskFull(): boolean {
    return this.code === 'ENOSPC' || this.code === 'EDQUOT';
  }

  /** Whether the operation failed because the file is open, usually in another program. Windows reports this. */
  get isBusy(): boolean {
    return this.code === 'EPERM' || this.code === 'EBUSY';
  }

  /**
   * Whether the operation failed because the file was busy, or because too many files were open. In both cases the disk is healthy, and a
   * retry succeeds after some files were closed.
   */
  get isTransient(): boolean {
    return this.isBusy || this.code === 'EMFILE' || this.code === 'ENFILE';
  }
}

/** Returns the result of a disk operation, or undefined if its file is missing. */
export function ifExists<Result>(operation: () => Result): Result | undefined {
  try {
    return operation();
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

/**
 * Reads a small UTF-8 file that may be missing. Use this instead of {@link Disk.stat} followed by a read: another process may delete the
 * file after the check.
 * @param decode `decodeText` for a file that a user may have edited
 * @returns undefined if the path does not exist
 * @throws DiskError EACCES, EISDIR, EIO, ...
 */
export function readTextIfExists(
  disk: Pick<Disk, 'readFile'>,
  path: string,
  decode = (bytes: Buffer, _path: string) => bytes.toString('utf8'),
): string | undefined {
  try {
    return decode(disk.readFile(path), path);
  } catch (error) {
    if (error instanceof DiskError && (error.code === 'ENOENT' || error.code === 'ENOTDIR')) return undefined;
    throw error;
  }
}

/** Like {@link Disk.readFile}, but does not block. For files that may be large. */
export async function readLargeFile(disk: Disk, path: string): Promise<Buffer> {
  const file = disk.open(path, 'read');
  try {
    return await file.read(0, file.size);
  } finally {
    file.close();
  }
}
