import { createDiskError } from '#platform/create-disk-error.ts';
import { componentsOf } from '#platform/paths.ts';
import type { SeededRandom } from '#platform/seeded-random.ts';
import type { CrashPlan, FileImage } from './file-image.ts';

/**
 * Crash mode: determines how much of the unsynced data survives a power failure.
 * - strict: nothing
 * - ordered: all changes up to a random point in time. The last write may be incomplete.
 * - hostile: a random subset of sectors. A file may keep its new size but lose the data.
 */
export type CrashMode = 'strict' | 'ordered' | 'hostile';

/** A simulated directory with its current entries, and the entries that would survive a power failure. */
export class DirectoryImage {
  readonly kind = 'directory';
  entries = new Map<string, Node>();
  readonly durableEntries = new Map<string, Node>();
  modifiedMs: number;

  constructor(modifiedMs: number) {
    this.modifiedMs = modifiedMs;
  }
}

export type Node = FileImage | DirectoryImage;

/** A change to directory entries that is applied atomically. A rename changes two entries. */
interface DirectoryChange {
  readonly sequence: number;
  readonly edits: readonly { directory: DirectoryImage; name: string; to: Node | undefined }[];
}

/** An event for observers of the disk: an unsynced change to a file or directory, or a sync. */
export type DiskImageEvent =
  | { kind: 'names'; sequence: number; edits: DirectoryChange['edits'] }
  | { kind: 'write'; sequence: number; file: FileImage; position: number; bytes: Buffer }
  | { kind: 'resize'; sequence: number; file: FileImage; size: number }
  | { kind: 'sync'; node: Node; upTo: number };

/**
 * The files and directories of a simulated disk. They remain when a process ends. Each process accesses them through its own {@link
 * SimulatedDisk}.
 */
export class DiskImage {
  readonly root = new DirectoryImage(0);
  /** True if the disk keeps track of which changes are durable. Simulated power failures need this. */
  readonly crashable: boolean;
  usedBytes = 0;
  /** Called after each change and each sync. */
  onEvent: ((event: DiskImageEvent) => void) | undefined;
  #sequence = 0;
  #directoryChanges: DirectoryChange[] = [];
  readonly #unsyncedFiles = new Set<FileImage>();
  readonly #ignoresCase: boolean;

  constructor(crashable: boolean, ignoresCase: boolean) {
    this.crashable = crashable;
    this.#ignoresCase = ignoresCase;
  }

  /** Sequence number of the latest change. A sync makes all changes up to this number durable. */
  get latestSequence(): number {
    return this.#sequence;
  }

  find(path: string): Node | undefined {
    let node: Node | undefined = this.root;
    for (const name of componentsOf(path)) {
      if (node?.kind !== 'directory') return undefined;
      node = node.entries.get(this.spellingOf(node, name));
    }
    return node;
  }

  /**
   * Returns `name` as it is spelled in the directory, which can differ on a case-insensitive disk. Returns `name` unchanged if no entry
   * matches.
   */
  spellingOf({ entries }: DirectoryImage, name: string): string {
    if (!this.#ignoresCase || entries.has(name)) return name;
    const folded = name.toLowerCase();
    for (const other of entries.keys()) if (other.length === name.length && other.toLowerCase() === folded) return other;
    return name;
  }

  /** Returns the parent directory and the file name of a path. */
  parentOf(path: string, doing: string): { directory: DirectoryImage; name: string } {
    const names = componentsOf(path);
    const name = names.pop();
    if (name === undefined) throw createDiskError('EISDIR', path, doing);
    let node: Node | undefined = this.root;
    for (const step of names) {
      if (node?.kind === 'file') throw createDiskError('ENOTDIR', path, doing);
      node = node?.entries.get(this.spellingOf(node, step));
    }
    if (node === undefined) throw createDiskError('ENOENT', path, doing);
    if (node.kind === 'file') throw createDiskError('ENOTDIR', path, doing);
    return { directory: node, name: this.spellingOf(node, name) };
  }

  files(directory = this.root, path = ''): { path: string; size: number; syncedBytes: number }[] {
    return [...directory.entries].flatMap(([name, node]) => {
      if (node.kind === 'directory') return this.files(node, `${path}/${name}`);
      return [{ path: `${path}/${name}`, size: node.content.size, syncedBytes: node.syncedBytes }];
    });
  }

  /** Changes directory entries, for example for a rename. */
  applyEdits(edits: DirectoryChange['edits'], nowMs: number): void {
    for (const { directory, name, to } of edits) {
      const from = directory.entries.get(name);
      if (to?.kind === 'file') this.#updateLinks(to, 1);
      if (from?.kind === 'file') this.#updateLinks(from, -1);
      if (to) directory.entries.set(name, to);
      else directory.entries.delete(name);
      directory.modifiedMs = nowMs;
    }
    if (!this.crashable) return;
    this.#directoryChanges.push({ sequence: ++this.#sequence, edits });
    this.onEvent?.({ kind: 'names', sequence: this.#sequence, edits });
  }

  write(file: FileImage, bytes: Uint8Array, position: number): void {
    const before = file.content.size;
    file.write(bytes, position, this.nextSequence(file));
    this.#updateUsedBytes(file, before);
    this.onEvent?.({ kind: 'write', sequence: this.#sequence, file, position, bytes: Buffer.from(bytes) });
  }

  resize(file: FileImage, size: number): void {
    const before = file.content.size;
    file.resize(size, this.nextSequence(file));
    this.#updateUsedBytes(file, before);
    this.onEvent?.({ kind: 'resize', sequence: this.#sequence, file, size });
  }

  syncFile(file: FileImage, upTo: number): void {
    file.makeDurable(upTo);
    if (!file.hasUnsyncedChanges) this.#unsyncedFiles.delete(file);
    this.onEvent?.({ kind: 'sync', node: file, upTo });
  }

  /** Simulates a failed sync of a file; see {@link FileImage.loseChanges}. */
  failSync(file: FileImage, upTo: number): void {
    if (file.hasUnsyncedChanges) file.loseChanges(upTo);
  }

  /** Makes the changes to a directory's entries durable. A rename becomes durable in both directories, as on a journaling file system. */
  syncDirectory(directory: DirectoryImage, upTo: number): void {
    this.#directoryChanges = this.#directoryChanges.filter((change) => {
      if (change.sequence > upTo || !change.edits.some((edit) => edit.directory === directory)) return true;
      applyDurably(change);
      return false;
    });
    this.onEvent?.({ kind: 'sync', node: directory, upTo });
  }

  /** Makes all changes durable. */
  syncAll(): void {
    for (const file of [...this.#unsyncedFiles]) this.syncFile(file, this.#sequence);
    for (const change of this.#directoryChanges.splice(0)) applyDurably(change);
  }

  /** Simulates a power failure. Afterwards, the disk contains only the data that survived. */
  crash(mode: CrashMode, random: SeededRandom): void {
    const plan = createCrashPlan(mode, random, this.#oldestUnsynced(), this.#sequence);
    for (const change of this.#directoryChanges) {
      const fate = plan.outcomeOf(change.sequence);
      if (fate === 'kept' || fate === 'torn' || (fate === 'sectors' && random.chance(0.5))) applyDurably(change);
    }
    this.#directoryChanges = [];
    for (const file of this.#unsyncedFiles) file.crash(plan);
    this.#unsyncedFiles.clear();
    this.usedBytes = 0;
    this.#restore(this.root);
  }

  #oldestUnsynced(): number {
    let oldest = this.#directoryChanges[0]?.sequence ?? this.#sequence;
    for (const file of this.#unsyncedFiles) oldest = Math.min(oldest, file.oldestUnsynced ?? oldest);
    return oldest;
  }

  #restore(directory: DirectoryImage): void {
    directory.entries = new Map(directory.durableEntries);
    for (const node of directory.entries.values()) {
      if (node.kind === 'directory') {
        this.#restore(node);
      } else {
        node.links = 1;
        this.usedBytes += node.content.size;
      }
    }
  }

  nextSequence(file: FileImage): number | undefined {
    if (!this.crashable) return undefined;
    this.#unsyncedFiles.add(file);
    return ++this.#sequence;
  }

  #updateUsedBytes(file: FileImage, sizeBefore: number): void {
    if (file.links > 0) this.usedBytes += file.content.size - sizeBefore;
  }

  #updateLinks(file: FileImage, by: 1 | -1): void {
    const wasLinked = file.links > 0;
    file.links += by;
    const isLinked = file.links > 0;
    if (wasLinked !== isLinked) this.usedBytes += isLinked ? file.content.size : -file.content.size;
  }
}

function applyDurably(change: DirectoryChange): void {
  for (const { directory, name, to } of change.edits) {
    if (to) directory.durableEntries.set(name, to);
    else directory.durableEntries.delete(name);
  }
}

function createCrashPlan(mode: CrashMode, random: SeededRandom, oldest: number, latest: number): CrashPlan {
  if (mode === 'strict') return { random, outcomeOf: () => 'lost' };
  if (mode === 'ordered') {
    const last = oldest - 1 + random.below(latest - oldest + 2);
    return { random, outcomeOf: (sequence) => (sequence < last ? 'kept' : sequence === last ? 'torn' : 'lost') };
  }
  // Choose at random whether this crash loses most changes, about a third of them, or almost none.
  const [lost, kept] = (
    [
      [0.8, 0.1],
      [0.3, 0.3],
      [0.05, 0.8],
    ] as const
  )[random.below(3)]!;
  return {
    random,
    outcomeOf: () => {
      const draw = random.fraction();
      return draw < lost ? 'lost' : draw < lost + kept ? 'kept' : 'sectors';
    },
  };
}
