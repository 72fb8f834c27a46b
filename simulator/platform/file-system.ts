import { retryWhileBusy } from '#platform/busy-files.ts';
import { createDiskError, createMissingFileError } from '#platform/create-disk-error.ts';
import { DiskError, type DiskLock, type OpenMode, type PlatformFile } from '#platform/disk.ts';
import type { FileSystem } from '#platform/file-system.ts';
import { componentsOf } from '#platform/paths.ts';
import { SimulatedDiskFile } from './disk-file.ts';
import { DirectoryImage, type Node } from './disk-image.ts';
import { FileImage } from './file-image.ts';
import type { SharedDiskState } from './shared-disk-state.ts';

/**
 * The system calls of one process on a simulated disk. They follow the rules of the simulated operating system (the disk's personality).
 */
export class SimulatedFileSystem implements FileSystem {
  readonly #state: SharedDiskState;
  readonly #locked = new Set<Node>();
  /** The open files. Empty if the simulated operating system has no restrictions for open files. */
  readonly #openFiles = new Set<SimulatedDiskFile>();
  #alive = true;

  constructor(state: SharedDiskState) {
    this.#state = state;
  }

  open(path: string, mode: OpenMode): PlatformFile {
    this.#assertAlive();
    this.#state.throwInjectedFault('open', path);
    this.#throwIfScanning(path, 'open');
    const { directory, name } = this.#state.image.parentOf(path, 'open');
    let image = directory.entries.get(name);
    if (image?.kind === 'directory') throw createDiskError('EISDIR', path, 'open');
    if (!image) {
      if (mode === 'read' || mode === 'write') throw createMissingFileError(path);
      this.#assertValidName(name, path, 'open');
      image = new FileImage(this.#state.nowMs());
      this.#edit([{ directory, name, to: image }]);
    } else if (mode === 'create' || mode === 'create-private') {
      this.#state.image.resize(image, 0);
      image.modifiedMs = this.#state.nowMs();
    }
    const file = new SimulatedDiskFile({
      path,
      image,
      state: this.#state,
      writable: mode !== 'read',
      assertAlive: () => this.#assertAlive(),
      released: () => this.#openFiles.delete(file),
    });
    if (!this.#state.personality.movesOpenFiles) this.#openFiles.add(file);
    return file;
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
      let next = directory.entries.get(this.#state.image.spellingOf(directory, name));
      if (next?.kind === 'file') throw createDiskError('EEXIST', path, 'create the directory');
      if (!next) {
        this.#assertValidName(name, path, 'create the directory');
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
    this.#assertValidName(target.name, from, doing);
    // Allow renaming a file that is open but idle, because the real disk closes the descriptors of idle files before a rename.
    if (this.isInUse(from) || this.#openFilesAt(to).length > 0) throw createDiskError('EPERM', from, doing);
    this.#throwIfScanning(from, doing);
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
    this.#assertDeletable(path);
    this.#edit([{ ...this.#state.image.parentOf(path, 'remove'), to: undefined }]);
  }

  removeDirectory(path: string): void {
    this.#assertAlive();
    const node = this.#state.image.find(path);
    if (!node) return;
    this.#assertDeletable(path);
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
    retryWhileBusy(this.block, () => this.open(`${path}/.lock`, 'append-or-create')).close();
    this.#locked.add(directory);
    return { isCopyOfLocked: false, release: () => void this.#locked.delete(directory) };
  }

  abandonFiles(path: string): void {
    for (const file of this.#openFilesAt(path)) if (!file.isInUse) file.abandon();
  }

  isInUse(path: string): boolean {
    return this.#openFilesAt(path).some((file) => file.isInUse);
  }

  sleep(delayMs: number): Promise<void> {
    return this.#state.sleep(delayMs);
  }

  /** Blocking does nothing, because simulated time stands still during a synchronous call. */
  readonly block = (): void => {};

  /** Simulates the end of the process. All later calls to this file system throw. */
  endProcess(): void {
    this.#assertAlive();
    this.#alive = false;
  }

  #openFilesAt(path: string): SimulatedDiskFile[] {
    const node = this.#openFiles.size === 0 ? undefined : this.#state.image.find(path);
    if (node === undefined) return [];
    const filesIn = (entry: Node): FileImage[] => (entry.kind === 'file' ? [entry] : [...entry.entries.values()].flatMap(filesIn));
    const images = new Set(filesIn(node));
    return [...this.#openFiles].filter((file) => images.has(file.image));
  }

  /**
   * Throws if the simulated virus scanner has the file open. The scanner is active only while a broker has locked a directory, so that
   * tests can prepare files undisturbed.
   */
  #throwIfScanning(path: string, doing: string): void {
    if (this.#locked.size > 0) this.#state.scanner.throwIfScanning(path, doing);
  }

  #assertDeletable(path: string): void {
    this.#state.throwInjectedFault('remove', path);
    if (this.#openFilesAt(path).length > 0) throw createDiskError('EPERM', path, 'delete');
    this.#throwIfScanning(path, 'delete');
  }

  #assertValidName(name: string, path: string, doing: string): void {
    if (this.#state.personality.invalidNames?.test(name)) throw createDiskError('EINVAL', path, doing);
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
