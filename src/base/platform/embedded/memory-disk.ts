import { createDiskError, createMissingFileError } from '../create-disk-error.ts';
import { type Disk, DiskError, type DiskLock, type OpenMode, type PlatformFile } from '../disk.ts';
import { wallClockMs } from '../node/optimizations/real-timers.ts';
import { componentsOf } from '../paths.ts';
import { FileReplacer } from '../replace-file.ts';
import { MemoryFile, StoredFile } from './memory-file.ts';

/** Creates an in-memory disk with the rules of Linux. It has no delays, faults or size limit. The leading '/' of a path is optional. */
export function memoryDisk(): Disk {
  return new MemoryDisk();
}

class Directory {
  readonly kind = 'directory';
  readonly entries = new Map<string, Directory | StoredFile>();
  modifiedMs = wallClockMs();

  /** Adds or replaces an entry, or deletes it if `node` is undefined. */
  set(name: string, node: Directory | StoredFile | undefined): void {
    if (node) this.entries.set(name, node);
    else this.entries.delete(name);
    this.modifiedMs = wallClockMs();
  }
}

class MemoryDisk implements Disk {
  readonly isPersistent = false;
  readonly #root = new Directory();
  readonly #locked = new Set<Directory>();
  readonly #replacer = new FileReplacer(this);

  open(path: string, mode: OpenMode): PlatformFile {
    const { directory, name, node } = this.#findEntry(path, 'open');
    if (node?.kind === 'directory') throw createDiskError('EISDIR', path, 'open');
    if (!node && (mode === 'read' || mode === 'write')) throw createMissingFileError(path);
    const stored = node ?? new StoredFile();
    if (!node) directory.set(name, stored);
    else if (mode === 'create' || mode === 'create-private') stored.resize(0);
    return new MemoryFile(path, stored, mode !== 'read');
  }

  readFile(path: string): Buffer {
    const file = this.open(path, 'read');
    return file.readNow(0, file.size);
  }

  append(path: string, bytes: Uint8Array): void {
    const file = this.open(path, 'append-or-create');
    file.write([bytes], file.size);
  }

  replace(path: string, bytes: Uint8Array, mode?: 'create' | 'create-private'): Promise<void> {
    return this.#replacer.replace(path, bytes, mode);
  }

  list(path: string): string[] {
    return [...this.#findDirectory(path, 'list').entries.keys()].sort();
  }

  stat(path: string): ReturnType<Disk['stat']> {
    const node = this.#find(path);
    return node && { kind: node.kind, size: node.kind === 'file' ? node.content.size : 0, modifiedMs: node.modifiedMs };
  }

  makeDirectory(path: string): void {
    let directory = this.#root;
    for (const name of componentsOf(path)) {
      if (!directory.entries.has(name)) directory.set(name, new Directory());
      const next = directory.entries.get(name)!;
      if (next.kind === 'file') throw createDiskError('EEXIST', path, 'create the directory');
      directory = next;
    }
  }

  rename(from: string, to: string): void {
    const doing = `rename to ${to}:`;
    const source = this.#findEntry(from, doing);
    const target = this.#findEntry(to, doing);
    if (!source.node) throw createDiskError('ENOENT', from, doing);
    if (source.node === target.node) return;
    if (target.node && target.node.kind !== source.node.kind)
      throw createDiskError(source.node.kind === 'file' ? 'EISDIR' : 'ENOTDIR', from, doing);
    if (target.node?.kind === 'directory' && target.node.entries.size > 0) throw createDiskError('ENOTEMPTY', from, doing);
    source.directory.set(source.name, undefined);
    target.directory.set(target.name, source.node);
  }

  remove(path: string): void {
    if (this.#find(path)?.kind === 'directory') throw createDiskError('EISDIR', path, 'delete');
    this.removeDirectory(path);
  }

  removeDirectory(path: string): void {
    if (!this.#find(path)) return;
    const { directory, name } = this.#findEntry(path, 'delete the directory');
    directory.set(name, undefined);
  }

  async removeInBackground(path: string): Promise<void> {
    this.removeDirectory(path);
  }

  async syncDirectory(path: string): Promise<void> {
    this.#findDirectory(path, 'sync the directory');
  }

  lock(path: string): DiskLock {
    const directory = this.#findDirectory(path, 'lock');
    if (this.#locked.has(directory)) throw new DiskError('ELOCKED', path, `${path} is in use by this process`);
    this.open(`${path}/.lock`, 'append-or-create');
    this.#locked.add(directory);
    return { isCopyOfLocked: false, release: () => void this.#locked.delete(directory) };
  }

  freeBytes(): undefined {}

  totalBytes(): undefined {}

  #find(path: string): Directory | StoredFile | undefined {
    let node: Directory | StoredFile | undefined = this.#root;
    for (const name of componentsOf(path)) node = node?.kind === 'directory' ? node.entries.get(name) : undefined;
    return node;
  }

  #findDirectory(path: string, doing: string): Directory {
    const node = this.#find(path);
    if (node?.kind !== 'directory') throw createDiskError(node ? 'ENOTDIR' : 'ENOENT', path, doing);
    return node;
  }

  /** Finds the place of a path in its parent directory, which must exist. `node` is undefined if the place is free. */
  #findEntry(path: string, doing: string): { directory: Directory; name: string; node: Directory | StoredFile | undefined } {
    const names = componentsOf(path);
    const name = names.pop();
    if (name === undefined) throw createDiskError('EISDIR', path, doing);
    let directory = this.#root;
    for (const step of names) {
      const next = directory.entries.get(step);
      if (next?.kind !== 'directory') throw createDiskError(next ? 'ENOTDIR' : 'ENOENT', path, doing);
      directory = next;
    }
    return { directory, name, node: directory.entries.get(name) };
  }
}
