import { createHash } from 'node:crypto';
import type { SimulatedDisk } from '#simulated';
import { checkDisk } from './check.ts';
import { type CrashState, crashStates, createDiskWith, DiskState, type PendingChange } from './crash-states.ts';
import type { ExpectedState } from './expectations.ts';
import { type Recording, recordRandomRun } from './script.ts';
import type { DiskContent } from './trace.ts';

/** A possible state of the disk after a power failure, and the conditions that the recovered logs must meet. */
export interface CrashPoint {
  /** The sequence number of this disk state among all possible disk states of the random run, starting with 1. */
  readonly number: number;
  /** Number of disk operations before the power failure. */
  readonly position: number;
  readonly pending: readonly PendingChange[];
  readonly state: CrashState;
  readonly content: DiskContent;
  readonly moment: ExpectedState;
}

export interface FailedState {
  readonly seed: number;
  readonly number: number;
  readonly label: string;
  readonly what: string;
}

export interface CrashPointsResult {
  operations: number;
  /** Number of possible disk states that were generated for the random run. */
  states: number;
  /**
   * Number of disk states that were checked. The others were not in the sample, or have the same content and expectations as a checked
   * state.
   */
  checked: number;
  /** Number of partitions that recovery has rejected as corrupt. All of them had garbage in their log files. */
  refused: number;
  wrong: FailedState[];
}

/** Selects which disk states are checked: every `stride`-th state, starting with the state number `offset`. */
export interface Sample {
  readonly stride: number;
  readonly offset: number;
}

/**
 * Generates the possible disk states after a power failure at each moment of a random run, in order and without duplicates. Returns the
 * total number of disk states.
 */
export function* crashPoints({ recorder, expectations }: Recording, { stride, offset }: Sample): Generator<CrashPoint, number> {
  const diskState = new DiskState(recorder.base, recorder.directories);
  const { moments } = expectations;
  const seen = new Set<string>();
  let number = 0;
  let next = 0;
  for (let position = 0; position <= recorder.entries.length; position++) {
    if (position > 0) diskState.applyEntry(recorder.entries[position - 1]!);
    while (next < moments.length && moments[next]!.position <= position) next++;
    for (const state of crashStates(diskState.pending)) {
      if (number++ % stride !== offset) continue;
      const content = diskState.contentAfterPowerFailure(state);
      const key = `${next} ${hashOfDisk(content)}`;
      if (seen.has(key)) continue;
      seen.add(key);
      yield { number, position, pending: diskState.pending, state, content, moment: moments[next - 1]! };
    }
  }
  return number;
}

/** Runs the random disk operations of a seed, and checks recovery after a power failure at many moments of this run. */
export async function checkCrashPoints(
  seed: number,
  share: Sample,
  { onProgress, plantFault }: { onProgress?: (result: CrashPointsResult) => void; plantFault?: (disk: SimulatedDisk) => void } = {},
): Promise<CrashPointsResult> {
  const recording = await recordRandomRun(seed, plantFault ? { plantFault } : {});
  const result: CrashPointsResult = { operations: recording.recorder.entries.length, states: 0, checked: 0, refused: 0, wrong: [] };
  const points = crashPoints(recording, share);
  let next = points.next();
  for (; !next.done; next = points.next()) {
    const { number, content, moment, state } = next.value;
    const { wrong, refused } = await checkDisk(createDiskWith(content), moment, state.hasGarbage);
    result.checked++;
    result.states = number;
    result.refused += refused;
    if (wrong !== undefined) result.wrong.push({ seed, number, label: state.label(), what: wrong });
    if (result.checked % 250 === 0) onProgress?.(result);
  }
  result.states = next.value;
  return result;
}

const contentHashes = new WeakMap<Buffer, string>();

function hashOfBytes(bytes: Buffer): string {
  let digest = contentHashes.get(bytes);
  if (digest === undefined) {
    digest = createHash('sha1').update(bytes).digest('base64');
    contentHashes.set(bytes, digest);
  }
  return digest;
}

function hashOfDisk(content: DiskContent): string {
  let text = '';
  for (const { path, bytes } of content.paths()) text += `${path}\0${bytes ? hashOfBytes(bytes) : ''}\0`;
  return createHash('sha1').update(text).digest('base64');
}
