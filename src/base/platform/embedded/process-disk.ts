import { type Disk, DiskError, type DiskLock, type OpenMode, type PlatformFile } from '../disk.ts';

/**
 * The disk of an embedded broker process. When the process is killed, its pending reads and syncs never complete, its files are closed and
 * its locks are released. Written data is kept.
 */
export class ProcessDisk implements Disk {
  readonly #disk: Disk;
  readonly #files = new Set<ProcessFile>();
  readonly #locks = new Set<DiskLock>();
  /** Writes that are running in other threads. */
  readonly #writes = new Set<Promise<unknown>>();
  #isKilled = false;
  #isCleanedUp = false;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  get isPersistent(): boolean {
    return this.#disk.isPersistent;
  }

  /** Marks the process as killed: its pending reads and syncs never complete. */
  kill(): void {
    this.#isKilled = true;
  }

  /**
   * Closes all files and releases all locks, as the operating system does when a process exits. First waits for running writes. Otherwise,
   * they could overwrite what the next process writes to the same files.
   */
  async cleanUp(): Promise<void> {
    this.kill();
    this.#isCleanedUp = true;
    for (const file of [...this.#files]) file.close();
    await Promise.allSettled(this.#writes);
    for (const lock of this.#locks) lock.release();
    this.#locks.clear();
  }

  open(path: string, mode: OpenMode): PlatformFile {
    this.#assertAlive(path);
    const file = new ProcessFile(this.#disk.open(path, mode), {
      settle: (work) => this.ignoreIfKilled(work),
      settleWrite: (work) => this.#settleWrite(work),
      closed: () => this.#files.delete(file),
    });
    this.#files.add(file);
    return file;
  }

  readFile(path: string): Buffer {
    this.#assertAlive(path);
    return this.#disk.readFile(path);
  }

  append(path: string, bytes: Uint8Array): void {
    this.#assertAlive(path);
    this.#disk.append(path, bytes);
  }

  replace(path: string, bytes: Uint8Array, mode?: 'create' | 'create-private'): Promise<void> {
    this.#assertAlive(path);
    return this.#settleWrite(this.#disk.replace(path, bytes, mode));
  }

  list(path: string): string[] {
    this.#assertAlive(path);
    return this.#disk.list(path);
  }

  stat(path: string): ReturnType<Disk['stat']> {
    this.#assertAlive(path);
    return this.#disk.stat(path);
  }

  makeDirectory(path: string): void {
    this.#assertAlive(path);
    this.#disk.makeDirectory(path);
  }

  rename(from: string, to: string): void {
    this.#assertAlive(from);
    this.#disk.rename(from, to);
  }

  remove(path: string): void {
    this.#assertAlive(path);
    this.#disk.remove(path);
  }

  removeDirectory(path: string): void {
    this.#assertAlive(path);
    this.#disk.removeDirectory(path);
  }

  removeInBackground(path: string): Promise<void> {
    this.#assertAlive(path);
    return this.ignoreIfKilled(this.#disk.removeInBackground(path));
  }

  syncDirectory(path: string): Promise<void> {
    this.#assertAlive(path);
    return this.ignoreIfKilled(this.#disk.syncDirectory(path));
  }

  lock(directory: string): DiskLock {
    this.#assertAlive(directory);
    const lock = this.#disk.lock(directory);
    this.#locks.add(lock);
    return {
      isCopyOfLocked: lock.isCopyOfLocked,
      release: () => {
        this.#locks.delete(lock);
        lock.release();
      },
    };
  }

  freeBytes(path: string): number | undefined {
    return this.#disk.freeBytes(path);
  }

  findBusyPath(directory: string): string | undefined {
    return this.#disk.findBusyPath?.(directory);
  }

  totalBytes(path: string): number | undefined {
    return this.#disk.totalBytes(path);
  }

  ignoreIfKilled<T>(work: Promise<T>): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      work.then(
        (value) => {
          if (!this.#isKilled) resolve(value);
        },
        (error: unknown) => {
          if (!this.#isKilled) reject(error);
        },
      );
    });
  }

  #settleWrite<T>(write: Promise<T>): Promise<T> {
    this.#writes.add(write);
    const finish = () => void this.#writes.delete(write);
    write.then(finish, finish);
    return this.ignoreIfKilled(write);
  }

  #assertAlive(path: string): void {
    if (this.#isCleanedUp) throw new DiskError('EIO', path, `${path} was opened by a broker that has been killed`);
  }
}

interface FileOwner {
  settle<T>(work: Promise<T>): Promise<T>;
  settleWrite<T>(work: Promise<T>): Promise<T>;
  closed(): void;
}

class ProcessFile implements PlatformFile {
  readonly #file: PlatformFile;
  readonly #owner: FileOwner;

  constructor(file: PlatformFile, owner: FileOwner) {
    this.#file = file;
    this.#owner = owner;
  }

  get path(): string {
    return this.#file.path;
  }

  get size(): number {
    return this.#file.size;
  }

  write(buffers: readonly Uint8Array[], position: number): void {
    this.#file.write(buffers, position);
  }

  writeInBackground(buffers: readonly Uint8Array[], position: number, options?: { isWriteThrough: boolean }): Promise<void> {
    return this.#owner.settleWrite(this.#file.writeInBackground(buffers, position, options));
  }

  get canWriteThrough(): boolean {
    return this.#file.canWriteThrough;
  }

  read(position: number, length: number): Promise<Buffer> {
    return this.#owner.settle(this.#file.read(position, length));
  }

  readNow(position: number, length: number): Buffer {
    return this.#file.readNow(position, length);
  }

  truncate(size: number): void {
    this.#file.truncate(size);
  }

  sync(): Promise<void> {
    return this.#owner.settle(this.#file.sync());
  }

  close(): void {
    this.#owner.closed();
    this.#file.close();
  }
}
