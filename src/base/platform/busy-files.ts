import { Backoff, backoffs } from './backoff.ts';
import { DiskError } from './disk.ts';
import type { FileSystem } from './file-system.ts';
import { directoryOf, isSeparator } from './paths.ts';

/**
 * How long a synchronous call waits for a file that another program has open. The wait also blocks heartbeats, so it must be shorter than
 * the broker session timeout.
 */
const maxBlockMs = 2000;
/** How long a rename or deletion waits for a file that another program has open. */
const maxWaitMs = 60_000;

export function isBusyError(error: unknown): boolean {
  return error instanceof DiskError && error.isBusy;
}

/** Repeats a synchronous operation while its file is busy. Blocks the event loop for up to 2 s. */
export function retryWhileBusy<Result>(block: FileSystem['block'], operation: () => Result): Result {
  let backoff: Backoff | undefined;
  for (let waitedMs = 0; ;) {
    try {
      return operation();
    } catch (error) {
      if (!isBusyError(error) || waitedMs >= maxBlockMs) throw error;
      backoff ??= new Backoff(backoffs.busyFile);
      const delayMs = backoff.nextDelayMs();
      block(delayMs);
      waitedMs += delayMs;
    }
  }
}

interface BackgroundRetry {
  readonly sleep: FileSystem['sleep'];
  readonly timeoutMs: number;
  /**
   * Whether the operation is waiting for another program. The timeout runs only while this function returns true. By default, the timeout
   * always runs.
   */
  readonly isWaitingForOthers?: () => boolean;
  /** Default: {@link isBusyError} */
  readonly isRetriable?: (error: unknown) => boolean;
}

/**
 * Like {@link retryWhileBusy}, but does not block the event loop. Takes a `sleep` function instead of a clock, because the disk has no
 * clock.
 */
export async function retryInBackground<Result>(options: BackgroundRetry, operation: () => Result | Promise<Result>): Promise<Result> {
  const { sleep, timeoutMs, isWaitingForOthers = () => true, isRetriable = isBusyError } = options;
  const backoff = new Backoff(backoffs.busyFile);
  for (let waitedMs = 0; ;) {
    try {
      return await operation();
    } catch (error) {
      if (!isRetriable(error) || waitedMs >= timeoutMs) throw error;
    }
    const delayMs = backoff.nextDelayMs();
    if (isWaitingForOthers()) waitedMs += delayMs;
    await sleep(delayMs);
  }
}

/** A rename, or a deletion. */
export interface NameChange {
  readonly from: string;
  /** The new path of a rename. Undefined for a deletion. */
  readonly to?: string;
  /** Makes the change on the file system. @throws DiskError */
  readonly apply: () => void;
}

interface PendingChange extends NameChange {
  readonly done: Promise<void>;
  failure?: unknown;
}

/**
 * Queue of renames and deletions that failed because a file is open. They are retried in the background. Callers use paths as if the
 * pending changes were already done, and {@link locate} maps these paths to the real ones. Invariant: a change waits for all earlier
 * changes to the same path, to its parent directories and to the paths below it. Changes to unrelated paths may run in any order.
 */
export class PendingChanges {
  readonly system: FileSystem;
  #changes: PendingChange[] = [];

  constructor(system: FileSystem) {
    this.system = system;
  }

  get isEmpty(): boolean {
    return this.#changes.length === 0;
  }

  /** The destination paths of the pending renames. */
  get targets(): string[] {
    return this.#changes.flatMap(({ to }) => to ?? []);
  }

  /**
   * Returns the real location of a path on the file system, taking pending renames into account. Returns undefined if a pending change
   * deletes the path or renames it to something else.
   */
  locate(path: string): string | undefined {
    let location = path;
    for (let index = this.#changes.length - 1; index >= 0; index--) {
      const { from, to } = this.#changes[index]!;
      if (to !== undefined && isWithin(location, to)) location = from + location.slice(to.length);
      else if (isWithin(location, from)) return undefined;
    }
    return location;
  }

  /** Whether a rename or deletion of this path must wait for a pending change. */
  affects(path: string): boolean {
    return this.#changes.some((change) => overlaps(change, path));
  }

  /**
   * Returns a path in the directory that cannot be renamed or deleted yet, because another program has it open. Checks only the oldest
   * pending change, because later changes may just be queued behind it.
   */
  findBusyPath(directory: string): string | undefined {
    const oldest = this.#changes.find(({ from }) => isWithin(from, directory));
    return oldest === undefined || pathsOf(oldest).some((path) => this.system.isInUse(path)) ? undefined : oldest.from;
  }

  /**
   * Applies a change immediately if possible. If the file is busy, retries the change in the background.
   * @throws DiskError if the change fails for any other reason
   */
  make(change: NameChange): void {
    const paths = pathsOf(change);
    const earlier = this.#changes.filter((other) => paths.some((path) => overlaps(other, path)));
    const attempt = () => this.#apply(change);
    if (earlier.length === 0) {
      try {
        attempt();
        return;
      } catch (error) {
        if (!isBusyError(error)) throw error;
      }
    }
    const finish = async () => {
      await Promise.all(earlier.map(({ done }) => done));
      await this.retry(paths, () => {
        attempt();
        this.#changes = this.#changes.filter((other) => other !== pending);
      });
    };
    const pending: PendingChange = { ...change, done: finish() };
    pending.done.catch((error: unknown) => {
      pending.failure = error;
    });
    this.#changes.push(pending);
  }

  /**
   * Waits for the pending changes to a path, to its parent directories and to the paths below it.
   * @param depth 'entries' ignores the content of subdirectories
   * @throws DiskError if one of the changes has failed. Callers then see the old names again
   */
  async waitFor(path: string, depth: 'entries' | 'all'): Promise<void> {
    const isAwaited = (other: string) => isWithin(path, other) || (depth === 'all' ? isWithin(other, path) : directoryOf(other) === path);
    const changes = this.#changes.filter((change) => pathsOf(change).some(isAwaited));
    await Promise.allSettled(changes.map(({ done }) => done));
    const failure = changes.find((change) => change.failure !== undefined)?.failure;
    if (failure === undefined) return;
    this.#changes = this.#changes.filter((change) => change.failure !== failure);
    throw failure;
  }

  /**
   * Retries an operation while its files are busy. If another program is using the files, waits up to 60 s. If this process is using them,
   * waits without a time limit.
   */
  retry(paths: readonly string[], operation: () => void | Promise<void>): Promise<void> {
    const isWaitingForOthers = () => !paths.some((path) => this.system.isInUse(path));
    return retryInBackground({ sleep: (delayMs) => this.system.sleep(delayMs), timeoutMs: maxWaitMs, isWaitingForOthers }, operation);
  }

  /**
   * Applies a rename or deletion. If it fails because the files are busy, closes this process's idle descriptors for them. Those files then
   * become unreadable, although open files normally stay readable after a deletion.
   */
  #apply({ from, to, apply }: NameChange): void {
    try {
      apply();
    } catch (error) {
      if (isBusyError(error)) this.system.abandonFiles(to ?? from);
      throw error;
    }
  }
}

function pathsOf({ from, to }: NameChange): string[] {
  return to === undefined ? [from] : [from, to];
}

function overlaps(change: NameChange, path: string): boolean {
  return pathsOf(change).some((other) => isWithin(path, other) || isWithin(other, path));
}

/** Whether `path` is `ancestor`, or below it. */
function isWithin(path: string, ancestor: string): boolean {
  return path.startsWith(ancestor) && (path.length === ancestor.length || isSeparator(path[ancestor.length]!));
}
