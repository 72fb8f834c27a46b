import assert from 'node:assert/strict';
import { createDiskError } from '../create-disk-error.ts';
import { type Disk, DiskError, type DiskLock, type OpenMode, type PlatformFile } from '../disk.ts';
import { wallClockMs } from '../node/tricks/real-timers.ts';
import { FileReplacer } from '../replace-file.ts';
import type { DiskOperation, FaultScope } from './disk-faults.ts';
import { SimulatedDiskFile } from './disk-file.ts';
import { type CrashMode, componentsOf, DirectoryImage, type DiskImageEvent, type Node } from './disk-image.ts';
import { FileImage } from './file-image.ts';
import { SharedDiskState, type SimulatedDiskOptions } from './shared-disk-state.ts';

/**
 * An in-memory disk with fault injection. It can lose unsynced data in a crash, run out of space, slow down, return errors and corrupt
 * files. Each object belongs to one process. {@link crash} and {@link restart} end that process and return the disk object for the next
 * process. The leading '/' of a path is optional.
 */
export class SimulatedDisk implements Disk {
  readonly #state: SharedDiskState;
  readonly #replacer = new FileReplacer(this);
  readonly #locked = new Set<Node>();
  #alive = true;

  constructor(source: SimulatedDiskOptions | SharedDiskState = {}) {
    this.#state = source instanceof SharedDiskState ? source : new SharedDiskState(source);
  }

  get isPersistent(): boolean {
    return this.#state.image.crashable;
  }

  open(path: string, mode: OpenMode): PlatformFile {
    this.#assertAlive();
    this.#state.throwInjectedFault('open', path);
    const { directory, name } = this.#state.image.parentOf(path, 'open');
    let image = directory.entries.get(name);
    if (image?.kind === 'directory') throw createDiskError('EISDIR', path, 'open');
    if (!image) {
      if (mode === 'read' || mode === 'write') throw createDiskError('ENOENT', path, 'open');
      image = new FileImage(this.#state.nowMs());
      this.#edit([{ directory, name, to: image }]);
    } else if (mode === 'create' || mode === 'create-private') {
      this.#state.image.resize(image, 0);
      image.modifiedMs = this.#state.nowMs();
    }
    return new SimulatedDiskFile({
      path,
      image,
      state: this.#state,
      writable: mode !== 'read',
      assertAlive: () => this.#assertAlive(),
    });
  }

  append(path: string, bytes: Uint8Array): void {
    const file = this.open(path, 'append-or-create');
    try {
      file.write([bytes], file.size);
    } finally {
      file.close();
    }
  }

  readFile(path: string): Buffer {
    const file = this.open(path, 'read');
    try {
      return file.readNow(0, file.size);
    } finally {
      file.close();
    }
  }

  replace(path: string, bytes: Uint8Array, mode?: 'create' | 'create-private'): Promise<void> {
    return this.#replacer.replace(path, bytes, mode);
  }

  list(path: string): string[] {
    return [...this.#findDirectory(path, 'list').entries.keys()].sort();
  }

  stat(path: string): { kind: 'file' | 'directory'; size: number; modifiedMs: number } | undefined {
    this.#assertAlive();
    const node = this.#state.image.find(path);
    return node && { kind: node.kind, size: node.kind === 'file' ? node.content.size : 0, modifiedMs: node.modifiedMs };
  }

  makeDirectory(path: string): void {
    this.#assertAlive();
    let directory = this.#state.image.root;
    for (const name of componentsOf(path)) {
      let next = directory.entries.get(name);
      if (next?.kind === 'file') throw createDiskError('EEXIST', path, 'create the directory');
      if (!next) {
        next = new DirectoryImage(this.#state.nowMs());
        this.#edit([{ directory, name, to: next }]);
      }
      directory = next;
    }
  }

  rename(from: string, to: string): void {
    this.#assertAlive();
    const doing = `rename to ${to}:`;
    const source = this.#state.image.parentOf(from, doing);
    const target = this.#state.image.parentOf(to, doing);
    const node = source.directory.entries.get(source.name);
    const replaced = target.directory.entries.get(target.name);
    if (!node) throw createDiskError('ENOENT', from, doing);
    this.#state.throwInjectedFault('rename', from);
    if (node === replaced) return;
    if (replaced?.kind === 'directory') {
      if (node.kind === 'file') throw createDiskError('EISDIR', from, doing);
      if (replaced.entries.size > 0) throw createDiskError('ENOTEMPTY', from, doing);
    } else if (replaced && node.kind === 'directory') {
      throw createDiskError('ENOTDIR', from, doing);
    }
    this.#edit([
      { ...source, to: undefined },
      { ...target, to: node },
    ]);
  }

  remove(path: string): void {
    this.#assertAlive();
    const node = this.#state.image.find(path);
    if (!node) return;
    if (node.kind === 'directory') throw createDiskError('EISDIR', path, 'delete');
    this.#state.throwInjectedFault('remove', path);
    this.#edit([{ ...this.#state.image.parentOf(path, 'remove'), to: undefined }]);
  }

  removeDirectory(path: string): void {
    this.#assertAlive();
    const node = this.#state.image.find(path);
    if (!node) return;
    this.#state.throwInjectedFault('remove', path);
    if (node.kind === 'directory') this.#deleteEntries(node);
    this.#edit([{ ...this.#state.image.parentOf(path, 'delete the directory'), to: undefined }]);
  }

  async removeInBackground(path: string): Promise<void> {
    this.removeDirectory(path);
  }

  async syncDirectory(path: string): Promise<void> {
    const directory = this.#findDirectory(path, 'sync the directory');
    const upTo = this.#state.image.latestSequence;
    const failure = this.#state.faults.nextFailureCode('sync', path);
    const isLost = this.#state.faults.isSyncLost(path);
    await this.#state.afterDelay('sync', path, () => {
      if (failure !== undefined) throw createDiskError(failure, path, 'sync the directory');
      if (!isLost) this.#state.image.syncDirectory(directory, upTo);
    });
  }

  lock(path: string): DiskLock {
    const directory = this.#findDirectory(path, 'lock');
    if (this.#locked.has(directory)) throw new DiskError('ELOCKED', path, `${path} is in use by this process`);
    this.open(`${path}/.lock`, 'append-or-create').close();
    this.#locked.add(directory);
    return { isCopyOfLocked: false, release: () => void this.#locked.delete(directory) };
  }

  freeBytes(_path: string): number | undefined {
    const { freeBytes } = this.#state;
    return Number.isFinite(freeBytes) ? freeBytes : undefined;
  }

  totalBytes(_path: string): number | undefined {
    return this.#state.capacityBytes;
  }

  /** Simulates a power failure, which ends the process. Returns the disk for the next process, with the data that survived. */
  crash(mode: CrashMode): SimulatedDisk {
    this.#assertAlive();
    assert(this.#state.image.crashable, 'a disk created with crashable: false cannot crash');
    this.#alive = false;
    this.#state.image.crash(mode, this.#state.random);
    return new SimulatedDisk(this.#state);
  }

  /** Ends the process without losing written data. Returns the disk for the next process. */
  restart(): SimulatedDisk {
    this.#assertAlive();
    this.#alive = false;
    return new SimulatedDisk(this.#state);
  }

  /**
   * Makes the next operation fail. After a failed sync of a file, its unsynced changes can still be read, but later syncs succeed without
   * making them durable, as on Linux. Only a process that writes the same bytes again can sync them.
   * @param code error code of the operating system, such as EIO or ENOSPC
   */
  failNext(operation: DiskOperation, code: string, scope?: FaultScope): void {
    this.#state.faults.add(operation, { kind: 'failure', code }, scope);
  }

  /**
   * Makes syncs report success without making anything durable. No broker can tolerate this fault. Tests use it to prove that the
   * simulator's checks detect data loss.
   */
  loseSyncs(scope: FaultScope = { times: Number.POSITIVE_INFINITY }): void {
    this.#state.faults.add('sync', { kind: 'lost' }, scope);
  }

  /** Adds `delayMs` to the next sync or asynchronous read. Has no effect on a {@link memoryDisk}. */
  stallNext(operation: 'sync' | 'read', delayMs: number, scope?: FaultScope): void {
    this.#state.faults.add(operation, { kind: 'stall', delayMs }, scope);
  }

  /** Removes all injected faults that have not taken effect yet. */
  clearFailures(): void {
    this.#state.faults.clear();
  }

  /** Sets the disk size in bytes; undefined means unlimited. */
  setCapacity(bytes: number | undefined): void {
    this.#state.capacityBytes = bytes;
  }

  /** Limits how many more bytes can be written; undefined means unlimited. */
  setFreeBytes(bytes: number | undefined): void {
    this.#state.capacityBytes = bytes === undefined ? undefined : this.#state.image.usedBytes + bytes;
  }

  /** Multiplies the delay of all reads and syncs by `factor`. */
  setSlowness(factor: number): void {
    this.#state.slowness = factor;
  }

  /** Simulates bit rot: flips one bit of a file. The flipped bit also survives a crash. The page cache no longer contains its page. */
  flipBit(path: string, position: number, bit = 0): void {
    const file = this.#state.image.find(path);
    assert(file?.kind === 'file' && position < file.content.size, `${path} has no byte ${position}`);
    file.flipBit(position, bit);
  }

  /** Makes all changes durable immediately, like the command `sync`. */
  syncAll(): void {
    this.#state.image.syncAll();
  }

  /** Evicts the synced parts of all files from the page cache. */
  evictPages(): void {
    for (const { path } of this.#state.image.files()) (this.#state.image.find(path) as FileImage).evictPages();
  }

  /** Returns the content of a file. Works after the process has ended, and ignores injected faults. */
  contentOf(path: string): Buffer {
    const file = this.#state.image.find(path);
    assert(file?.kind === 'file', `there is no file ${path}`);
    return file.content.read(0, file.content.size);
  }

  /** Lists all files, sorted by path. The first `syncedBytes` bytes of a file are durable. */
  files(): { path: string; size: number; syncedBytes: number }[] {
    return this.#state.image.files().sort((a, b) => (a.path < b.path ? -1 : 1));
  }

  /** Calls `observer` for each change and each sync, by this process and all later processes. @returns the current root directory */
  observe(observer: (event: DiskImageEvent) => void): DirectoryImage {
    assert(this.#state.image.crashable, 'a disk created with crashable: false cannot be observed');
    this.#state.image.onEvent = observer;
    return this.#state.image.root;
  }

  #deleteEntries(directory: DirectoryImage): void {
    for (const [name, node] of [...directory.entries]) {
      if (node.kind === 'directory') this.#deleteEntries(node);
      this.#edit([{ directory, name, to: undefined }]);
    }
  }

  #edit(edits: { directory: DirectoryImage; name: string; to: Node | undefined }[]): void {
    this.#state.image.applyEdits(edits, this.#state.nowMs());
  }

  #findDirectory(path: string, doing: string): DirectoryImage {
    this.#assertAlive();
    const node = this.#state.image.find(path);
    if (!node) throw createDiskError('ENOENT', path, doing);
    if (node.kind === 'file') throw createDiskError('ENOTDIR', path, doing);
    return node;
  }

  #assertAlive(): void {
    if (!this.#alive) throw new Error('the simulated process that used this disk has ended');
  }
}

/** Creates an in-memory disk for tests and embedded clusters. It has no delays and cannot simulate crashes. */
export function memoryDisk(options: { capacityBytes?: number } = {}): SimulatedDisk {
  return new SimulatedDisk({ ...options, crashable: false, nowMs: wallClockMs });
}
