import assert from 'node:assert/strict';
import { PendingChanges } from '#platform/busy-files.ts';
import type { DiskLock } from '#platform/disk.ts';
import { RetryingDisk } from '#platform/retrying-disk.ts';
import type { DiskOperation, FaultScope } from './disk-faults.ts';
import type { CrashMode, DirectoryImage, DiskImageEvent } from './disk-image.ts';
import type { FileImage } from './file-image.ts';
import { SimulatedFileSystem } from './file-system.ts';
import { SharedDiskState, type SimulatedDiskOptions } from './shared-disk-state.ts';

/**
 * An in-memory disk with fault injection. It can lose unsynced data in a crash, run out of space, slow down, return errors and corrupt
 * files. Each object belongs to one process. {@link crash} and {@link restart} end that process and return the disk object for the next
 * process. The leading '/' of a path is optional.
 */
export class SimulatedDisk extends RetryingDisk {
  readonly #state: SharedDiskState;
  readonly #system: SimulatedFileSystem;

  constructor(source: SimulatedDiskOptions | SharedDiskState = {}) {
    const state = source instanceof SharedDiskState ? source : new SharedDiskState(source);
    const system = new SimulatedFileSystem(state);
    super(new PendingChanges(system));
    this.#state = state;
    this.#system = system;
  }

  get isPersistent(): boolean {
    return this.#state.image.crashable;
  }

  lock(path: string): DiskLock {
    return this.#system.lock(path);
  }

  absolutePath(path: string): string {
    return path;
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
    assert(this.#state.image.crashable, 'a disk created with crashable: false cannot crash');
    this.#system.endProcess();
    this.#state.image.crash(mode, this.#state.random);
    return new SimulatedDisk(this.#state);
  }

  /** Ends the process without losing written data. Returns the disk for the next process. */
  restart(): SimulatedDisk {
    this.#system.endProcess();
    return new SimulatedDisk(this.#state);
  }

  /**
   * Makes the next operation fail. A failed sync behaves as on Linux: the unsynced changes stay readable, but later syncs skip them and
   * still succeed. To make these bytes durable, a process must write them again.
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

  /** Adds `delayMs` to the next sync or asynchronous read. Has no effect without the option `schedule`. */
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

  /**
   * Simulates bit rot: flips one bit of a file, and evicts the affected page from the page cache. The flipped bit also survives a crash.
   */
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
}
