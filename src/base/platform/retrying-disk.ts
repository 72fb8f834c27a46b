import { isBusyError, type PendingChanges, retryWhileBusy } from './busy-files.ts';
import { createDiskError } from './create-disk-error.ts';
import type { Disk, DiskLock, OpenMode, PlatformFile } from './disk.ts';
import type { FileSystem } from './file-system.ts';
import { directoryOf, nameOf } from './paths.ts';
import { FileReplacer } from './replace-file.ts';

/**
 * Base class of the real and the simulated {@link Disk}, which handles busy files. Windows refuses to rename or delete a file while a read
 * or an fsync uses it, or while a virus scanner has it open. This class completes such a rename or deletion in the background. To callers,
 * the change appears to be done immediately, and {@link syncDirectory} waits until it really is. So a busy file looks like a slow fsync,
 * and callers need no special handling.
 */
export abstract class RetryingDisk implements Disk {
  abstract readonly isPersistent: boolean;
  readonly #system: FileSystem;
  readonly #pending: PendingChanges;
  readonly #replacer = new FileReplacer(this);

  constructor(pending: PendingChanges) {
    this.#system = pending.system;
    this.#pending = pending;
  }

  abstract lock(directory: string): DiskLock;
  abstract freeBytes(path: string): number | undefined;
  abstract totalBytes(path: string): number | undefined;

  open(path: string, mode: OpenMode): PlatformFile {
    const open = (location: string) => this.#system.open(location, mode);
    return mode === 'read' || mode === 'write' ? this.#use(path, 'open', open) : this.#create(path, 'open', open);
  }

  readFile(path: string): Buffer {
    return this.#use(path, 'read', (location) => this.#system.readFile(location));
  }

  append(path: string, bytes: Uint8Array): void {
    this.#create(path, 'write', (location) => this.#system.append(location, bytes));
  }

  replace(path: string, bytes: Uint8Array, mode?: 'create' | 'create-private'): Promise<void> {
    return this.#replacer.replace(path, bytes, mode);
  }

  list(path: string): string[] {
    const names = this.#use(path, 'list', (location) => this.#system.list(location));
    if (this.#pending.isEmpty) return names;
    const candidates = new Set([...names, ...this.#pending.targets.map(nameOf)]);
    return [...candidates].filter((name) => this.stat(`${path}/${name}`) !== undefined).sort();
  }

  stat(path: string): ReturnType<Disk['stat']> {
    return this.#pending.locate(path) === undefined ? undefined : this.#use(path, 'stat', (location) => this.#system.stat(location));
  }

  makeDirectory(path: string): void {
    if (this.#pending.locate(directoryOf(path)) === undefined) this.makeDirectory(directoryOf(path));
    this.#create(path, 'create the directory', (location) => this.#system.makeDirectory(location));
  }

  rename(from: string, to: string): void {
    const mustWait = this.#pending.affects(from) || this.#pending.affects(to);
    if (mustWait && !(this.stat(from) && this.stat(directoryOf(to)))) throw createDiskError('ENOENT', from, `rename to ${to}:`);
    this.#pending.make({ from, to, apply: () => this.#system.rename(from, to) });
  }

  remove(path: string): void {
    this.#delete(path, () => this.#system.remove(path));
  }

  removeDirectory(path: string): void {
    this.#delete(path, () => this.#system.removeDirectory(path));
  }

  async removeInBackground(path: string): Promise<void> {
    await this.#pending.retry([path], async () => {
      while (this.#pending.affects(path)) await this.#pending.waitFor(path, 'all');
      try {
        await this.#system.removeInBackground(path);
      } catch (error) {
        if (isBusyError(error)) this.#system.abandonFiles(path);
        throw error;
      }
    });
  }

  syncDirectory(path: string): Promise<void> {
    if (this.#pending.isEmpty) return this.#system.syncDirectory(path);
    const sync = () => this.#use(path, 'sync the directory', (location) => this.#system.syncDirectory(location));
    return this.#pending.waitFor(path, 'entries').then(sync);
  }

  findBusyPath(directory: string): string | undefined {
    return this.#pending.findBusyPath(directory);
  }

  #delete(path: string, apply: () => void): void {
    if (!this.#pending.affects(path) || this.stat(path)) this.#pending.make({ from: path, apply });
  }

  /** Runs an operation on an existing path. */
  #use<Result>(path: string, doing: string, operation: (location: string) => Result): Result {
    const location = this.#pending.locate(path);
    if (location === undefined) throw createDiskError('ENOENT', path, doing);
    return retryWhileBusy(this.#system.block, () => operation(location));
  }

  /** Runs an operation that may create a file. If a busy file still occupies the path, the new file gets a temporary name. */
  #create<Result>(path: string, doing: string, operation: (location: string) => Result): Result {
    if (this.#pending.locate(path) !== undefined) return this.#use(path, doing, operation);
    if (this.#pending.locate(directoryOf(path)) === undefined) throw createDiskError('ENOENT', path, doing);
    for (let number = 1; ; number++) {
      const temporary = `${path}.${number}.tmp`;
      if (this.#pending.locate(temporary) === undefined || this.stat(temporary)) continue;
      const result = this.#use(temporary, doing, operation);
      this.rename(temporary, path);
      return result;
    }
  }
}
