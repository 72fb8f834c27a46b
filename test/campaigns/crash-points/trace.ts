import type { SimulatedDisk } from '#simulated';

/** A callback for each operation of a simulated disk. The operations contain the disk's internal objects for files and directories. */
type DiskObserver = Parameters<SimulatedDisk['observe']>[0];
type Node = ReturnType<SimulatedDisk['observe']>['entries'] extends Map<string, infer Entry> ? Entry : never;

/** An operation that changes the disk. Files and directories are identified by numbers; the root directory is 0. */
export type DiskChange =
  | { kind: 'names'; edits: readonly DirectoryEntryChange[] }
  | { kind: 'write'; file: number; position: number; bytes: Buffer }
  | { kind: 'resize'; file: number; size: number };

/** Creates, replaces or removes a name in a directory. A rename consists of two such changes, and a power failure never separates them. */
export interface DirectoryEntryChange {
  directory: number;
  name: string;
  to: number | undefined;
}

/** An operation on a disk: a change, or an fsync that has made all changes to one file or directory up to `upTo` durable. */
export type TraceEntry = { change: DiskChange; sequence: number } | { sync: number; upTo: number };

/** The content of a disk: files and directories, by number. */
export class DiskContent {
  readonly nodes: Map<number, Map<string, number> | Buffer>;

  constructor(nodes: Map<number, Map<string, number> | Buffer> = new Map([[0, new Map()]])) {
    this.nodes = nodes;
  }

  directory(id: number): Map<string, number> {
    return this.nodes.get(id) as Map<string, number>;
  }

  file(id: number): Buffer {
    return this.nodes.get(id) as Buffer;
  }

  /** Lists all paths on the disk. A directory comes before its files, and its `bytes` are undefined. */
  *paths(id = 0, path = ''): Generator<{ path: string; bytes: Buffer | undefined }> {
    for (const [name, to] of this.directory(id)) {
      const node = this.nodes.get(to)!;
      yield { path: `${path}/${name}`, bytes: Buffer.isBuffer(node) ? node : undefined };
      if (!Buffer.isBuffer(node)) yield* this.paths(to, `${path}/${name}`);
    }
  }
}

/** Saves the initial content of a disk, and then all operations that change it, in order. */
export class Recorder {
  readonly entries: TraceEntry[] = [];
  /** Content of the disk when this object was created. All of it is durable. */
  readonly base = new DiskContent();
  /** Numbers of all directories. Other numbers are files. */
  readonly directories = new Set<number>([0]);
  readonly #ids = new Map<Node, number>();

  constructor(disk: SimulatedDisk) {
    const root = disk.observe(((event) => {
      if (event.kind === 'sync') {
        this.entries.push({ sync: this.#idOf(event.node), upTo: event.upTo });
        return;
      }
      const { sequence } = event;
      this.entries.push({ change: this.#changeOf(event), sequence });
    }) satisfies DiskObserver);
    this.#ids.set(root, 0);
    this.#take(root);
  }

  #changeOf(event: Exclude<Parameters<DiskObserver>[0], { kind: 'sync' }>): DiskChange {
    if (event.kind === 'write') return { kind: 'write', file: this.#idOf(event.file), position: event.position, bytes: event.bytes };
    if (event.kind === 'resize') return { kind: 'resize', file: this.#idOf(event.file), size: event.size };
    const edits = event.edits.map(({ directory, name, to }) => ({
      directory: this.#idOf(directory),
      name,
      to: to && this.#idOf(to),
    }));
    return { kind: 'names', edits };
  }

  #idOf(node: Node): number {
    let id = this.#ids.get(node);
    if (id === undefined) {
      id = this.#ids.size;
      this.#ids.set(node, id);
      if (node.kind === 'directory') this.directories.add(id);
    }
    return id;
  }

  #take(directory: Node & { kind: 'directory' }): void {
    const entries = this.base.directory(this.#idOf(directory));
    for (const [name, node] of directory.entries) {
      const id = this.#idOf(node);
      entries.set(name, id);
      this.base.nodes.set(id, node.kind === 'directory' ? new Map() : node.content.read(0, node.content.size));
      if (node.kind === 'directory') this.#take(node);
    }
  }
}

/** Formats disk operations as readable text, with the names that the files had at the time of the operation. */
export class OperationDescriber {
  readonly #names = new Map<number, string>([[0, '']]);

  describe(entry: TraceEntry): string {
    if ('sync' in entry) return `sync ${this.#name(entry.sync)} (changes up to operation ${entry.upTo})`;
    const { change } = entry;
    if (change.kind === 'write') return `write ${change.bytes.length} bytes at ${change.position} of ${this.#name(change.file)}`;
    if (change.kind === 'resize') return `truncate ${this.#name(change.file)} to ${change.size} bytes`;
    const [first, second] = change.edits;
    if (first && second?.to !== undefined) {
      const from = this.#path(first);
      this.#names.set(second.to, this.#path(second));
      return `rename ${from} to ${this.#path(second)}`;
    }
    if (first?.to === undefined) return `remove ${this.#path(first!)}`;
    this.#names.set(first.to, this.#path(first));
    return `create ${this.#path(first)}`;
  }

  #path({ directory, name }: DirectoryEntryChange): string {
    return `${this.#name(directory)}/${name}`;
  }

  #name(id: number): string {
    return this.#names.get(id) ?? `node ${id}`;
  }
}
