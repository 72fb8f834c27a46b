import { SimulatedDisk } from '#simulated';
import { type DiskChange, DiskContent, type TraceEntry } from './trace.ts';

const sectorBytes = 512;
/** Maximum number of pairs of lost changes that are tried for each simulated power failure. */
const maxPairsOfLostChanges = 60;

/** The effect of a power failure on one change that was not fsynced. */
export type ChangeOutcome = 'kept' | 'lost' | PartialWrite;

/** A write of which a power failure has preserved only some parts. */
export interface PartialWrite {
  /** Parts of the file that were written, each with start and end position. */
  readonly parts: readonly (readonly [number, number])[];
  /** Part of the file that contains garbage after the power failure, with start and end position. */
  readonly garbage?: readonly [number, number];
  /** True if the file size was updated as for the complete write. The parts that were not written then read as zeros. */
  readonly grown: boolean;
}

export interface PendingChange {
  readonly change: DiskChange;
  readonly sequence: number;
}

/** A possible result of a power failure: what happens to each change that was not fsynced. */
export interface CrashState {
  label(): string;
  fates(): readonly ChangeOutcome[];
  /** True if a log file contains garbage. Recovery may then reject this log as corrupt, but must restore all other logs correctly. */
  readonly hasGarbage: boolean;
}

/** The content of a disk after some of the operations of a random run: the durable content, and the changes that were not fsynced yet. */
export class DiskState {
  readonly durable: DiskContent;
  pending: PendingChange[] = [];
  readonly #directories: ReadonlySet<number>;

  constructor(base: DiskContent, directories: ReadonlySet<number>) {
    this.durable = new DiskContent(new Map([...base.nodes].map(([id, node]) => [id, Buffer.isBuffer(node) ? node : new Map(node)])));
    this.#directories = directories;
  }

  applyEntry(entry: TraceEntry): void {
    if (!('sync' in entry)) {
      this.pending.push(entry);
      if (entry.change.kind !== 'names') return;
      for (const { to } of entry.change.edits) {
        if (to !== undefined && !this.durable.nodes.has(to)) {
          this.durable.nodes.set(to, this.#directories.has(to) ? new Map() : Buffer.alloc(0));
        }
      }
      return;
    }
    const isSynced = ({ change, sequence }: PendingChange) => sequence <= entry.upTo && changesNode(change, entry.sync);
    for (const one of this.pending) if (isSynced(one)) applyChange(this.durable, one.change, 'kept');
    this.pending = this.pending.filter((one) => !isSynced(one));
  }

  /** Returns the content of the disk after a power failure with this result. */
  contentAfterPowerFailure(state: CrashState): DiskContent {
    const fates = state.fates();
    const content = new DiskContent(new Map(this.durable.nodes));
    const copied = new Set<number>();
    for (const [index, { change }] of this.pending.entries()) {
      if (fates[index] === 'lost') continue;
      for (const id of change.kind === 'names' ? change.edits.map((edit) => edit.directory) : []) {
        if (copied.has(id)) continue;
        copied.add(id);
        content.nodes.set(id, new Map(content.directory(id)));
      }
      applyChange(content, change, fates[index]!);
    }
    return content;
  }
}

/** Creates a simulated disk with this content. All of it is durable. */
export function createDiskWith(content: DiskContent): SimulatedDisk {
  const disk = new SimulatedDisk();
  const directories = ['/'];
  for (const { path, bytes } of content.paths()) {
    if (bytes === undefined) {
      directories.push(path);
      disk.makeDirectory(path);
      continue;
    }
    const file = disk.open(path, 'create');
    if (bytes.length > 0) file.write([bytes], 0);
    // Without a scheduler, this fsync completes immediately.
    void file.sync();
    file.close();
  }
  for (const path of directories) void disk.syncDirectory(path);
  return disk;
}

/** Generates the possible results of a power failure, starting with the simplest. The sequence is deterministic. */
export function* crashStates(pending: readonly PendingChange[]): Generator<CrashState> {
  const all = (outcome: 'kept' | 'lost') => pending.map((): ChangeOutcome => outcome);
  const operation = (at: number) => `operation ${pending[at]!.sequence}`;
  const state = (label: () => string, fates: () => ChangeOutcome[], hasGarbage = false): CrashState => ({ label, fates, hasGarbage });
  const chosen = (isKept: (one: PendingChange) => boolean) => () => pending.map((one): ChangeOutcome => (isKept(one) ? 'kept' : 'lost'));
  yield state(
    () => 'all unsynced changes are lost',
    chosen(() => false),
  );
  if (pending.length === 0) return;
  yield state(
    () => 'all unsynced changes are kept',
    chosen(() => true),
  );
  for (let at = 0; at < pending.length; at++) {
    if (pending.length > 1) {
      yield state(
        () => `only ${operation(at)} is lost`,
        () => all('kept').with(at, 'lost'),
      );
      yield state(
        () => `only ${operation(at)} is kept`,
        () => all('lost').with(at, 'kept'),
      );
    }
    if (at > 1) {
      yield state(
        () => `changes before ${operation(at)} are kept`,
        () => all('lost').fill('kept', 0, at),
      );
      yield state(
        () => `${operation(at)} and later changes are kept`,
        () => all('lost').fill('kept', at),
      );
    }
  }
  for (const id of new Set(pending.flatMap(({ change }) => nodesChangedBy(change)))) {
    yield state(
      () => `only changes of node ${id} are lost`,
      chosen(({ change }) => !nodesChangedBy(change).includes(id)),
    );
    yield state(
      () => `only changes of node ${id} are kept`,
      chosen(({ change }) => nodesChangedBy(change).includes(id)),
    );
  }
  yield state(
    () => 'names are kept, contents are lost',
    chosen(({ change }) => change.kind === 'names'),
  );
  yield state(
    () => 'contents are kept, names are lost',
    chosen(({ change }) => change.kind !== 'names'),
  );
  for (const [first, second] of samplePairs(pending.length)) {
    const label = () => `only ${operation(first)} and ${operation(second)} are lost`;
    yield state(label, () => all('kept').with(first, 'lost').with(second, 'lost'));
  }
  for (let at = 0; at < pending.length; at++) {
    const { change } = pending[at]!;
    if (change.kind !== 'write') continue;
    for (const tear of partialWritesOf(change.position, change.bytes.length)) {
      const what = () => `${operation(at)} is torn (${describePartialWrite(tear)})`;
      const hasGarbage = tear.garbage !== undefined;
      yield state(
        () => `${what()}, all others are kept`,
        () => all('kept').with(at, tear),
        hasGarbage,
      );
      if (pending.length === 1) continue;
      yield state(
        () => `${what()}, all others are lost`,
        () => all('lost').with(at, tear),
        hasGarbage,
      );
      if (at === 0 || at === pending.length - 1) continue;
      yield state(
        () => `${what()}, later ones are lost`,
        () => all('lost').fill('kept', 0, at).with(at, tear),
        hasGarbage,
      );
      yield state(
        () => `${what()}, earlier ones are lost`,
        () => all('kept').fill('lost', 0, at).with(at, tear),
        hasGarbage,
      );
    }
  }
}

/**
 * Lists how a power failure can interrupt a write: between sectors, within a sector, with only the file size updated, or with garbage in
 * one sector.
 */
function partialWritesOf(position: number, length: number): PartialWrite[] {
  const end = position + length;
  const borders = [position];
  for (let at = position - (position % sectorBytes) + sectorBytes; at < end; at += sectorBytes) borders.push(at);
  borders.push(end);
  const middle = position + Math.floor(length / 2);
  const tears: PartialWrite[] = [
    { parts: [], grown: true },
    { parts: [[position, middle]], grown: false },
    { parts: [[position, middle]], grown: true },
    { parts: [[middle, end]], grown: true },
  ];
  for (let index = 1; index < borders.length; index++) {
    const [from, to] = [borders[index - 1]!, borders[index]!];
    const others = [[position, from] as const, [to, end] as const].filter(([first, last]) => first < last);
    tears.push({ parts: others, grown: true, garbage: [from, to] });
    if (borders.length === 2) continue;
    tears.push({ parts: others, grown: true });
    if (index > 1) tears.push({ parts: [[position, from]], grown: false });
  }
  return tears;
}

function* samplePairs(count: number): Generator<readonly [number, number]> {
  const total = (count * (count - 1)) / 2;
  const every = Math.max(1, Math.ceil(total / maxPairsOfLostChanges));
  let index = 0;
  for (let first = 0; first < count; first++) {
    for (let second = first + 1; second < count; second++) if (index++ % every === 0) yield [first, second];
  }
}

function applyChange(content: DiskContent, change: DiskChange, outcome: Exclude<ChangeOutcome, 'lost'>): void {
  if (change.kind === 'names') {
    for (const { directory, name, to } of change.edits) {
      if (to === undefined) content.directory(directory).delete(name);
      else content.directory(directory).set(name, to);
    }
    return;
  }
  const before = content.file(change.file);
  if (change.kind === 'resize') {
    content.nodes.set(change.file, copyWithSize(before, change.size));
    return;
  }
  const end = change.position + change.bytes.length;
  const parts = outcome === 'kept' ? [[change.position, end] as const] : outcome.parts;
  const least = outcome === 'kept' || outcome.grown ? end : Math.max(0, ...parts.map(([, to]) => to));
  const after = copyWithSize(before, Math.max(before.length, least));
  for (const [from, to] of parts) change.bytes.copy(after, from, from - change.position, to - change.position);
  if (outcome !== 'kept' && outcome.garbage) for (let at = outcome.garbage[0]; at < outcome.garbage[1]; at++) after[at] = garbageByteAt(at);
  content.nodes.set(change.file, after);
}

function copyWithSize(bytes: Buffer, size: number): Buffer {
  const copy = Buffer.alloc(size);
  bytes.copy(copy, 0, 0, size);
  return copy;
}

/** Returns a byte of garbage for a file position. It is never zero, and the pattern does not repeat soon. */
function garbageByteAt(position: number): number {
  return ((position * 2654435761) >>> 24) | 1;
}

function changesNode(change: DiskChange, id: number): boolean {
  return change.kind === 'names' ? change.edits.some((edit) => edit.directory === id) : change.file === id;
}

function nodesChangedBy(change: DiskChange): number[] {
  return change.kind === 'names' ? change.edits.map((edit) => edit.directory) : [change.file];
}

function describePartialWrite({ parts, garbage, grown }: PartialWrite): string {
  const kept = parts.length === 0 ? 'no data' : `bytes ${parts.map(([from, to]) => `${from}-${to - 1}`).join(', ')}`;
  return `${kept}${garbage ? `, garbage at ${garbage[0]}-${garbage[1] - 1}` : grown ? ', with the new size' : ''}`;
}
