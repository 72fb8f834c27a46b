export type DiskOperation = 'open' | 'read' | 'write' | 'sync' | 'rename' | 'remove';

/** Selects the disk operations that an injected fault affects. Default: the next operation. */
export interface FaultScope {
  /** Only operations on paths that contain this text or match this pattern are affected. */
  path?: string | RegExp;
  /** Number of matching operations that succeed before the fault. With 2, the third matching operation fails. Default: 0 */
  after?: number;
  /** Number of operations that the fault affects. Default: 1 */
  times?: number;
}

type FaultEffect = { kind: 'failure'; code: string } | { kind: 'lost' } | { kind: 'stall'; delayMs: number };

interface Fault {
  readonly operation: DiskOperation;
  readonly effect: FaultEffect;
  readonly path: string | RegExp | undefined;
  after: number;
  times: number;
}

/** Injected faults of a simulated disk that have not taken effect yet. */
export class DiskFaults {
  #faults: Fault[] = [];

  add(operation: DiskOperation, effect: FaultEffect, { path, after = 0, times = 1 }: FaultScope = {}): void {
    this.#faults.push({ operation, effect, path, after, times });
  }

  clear(): void {
    this.#faults = [];
  }

  /**
   * Returns the error code with which this operation must fail, or undefined if it succeeds. Call this once for each operation, because
   * faults count operations.
   */
  nextFailureCode(operation: DiskOperation, path: string): string | undefined {
    return this.#next('failure', operation, path)?.code;
  }

  /** Returns true if this sync must report success without making anything durable. */
  isSyncLost(path: string): boolean {
    return this.#next('lost', 'sync', path) !== undefined;
  }

  /** Returns the injected delay of this operation in milliseconds. */
  nextStallMs(operation: DiskOperation, path: string): number {
    return this.#next('stall', operation, path)?.delayMs ?? 0;
  }

  #next<Kind extends FaultEffect['kind']>(
    kind: Kind,
    operation: DiskOperation,
    path: string,
  ): Extract<FaultEffect, { kind: Kind }> | undefined {
    let matching: Fault | undefined;
    for (const fault of this.#faults) {
      if (fault.effect.kind !== kind || fault.operation !== operation || !matchesPath(fault.path, path)) continue;
      // Count down all matching faults, but inject only the first fault that is due.
      if (fault.after > 0) fault.after--;
      else matching ??= fault;
    }
    if (!matching) return undefined;
    if (--matching.times <= 0) this.#faults.splice(this.#faults.indexOf(matching), 1);
    return matching.effect as Extract<FaultEffect, { kind: Kind }>;
  }
}

function matchesPath(wanted: string | RegExp | undefined, path: string): boolean {
  if (wanted === undefined) return true;
  return typeof wanted === 'string' ? path.includes(wanted) : wanted.test(path);
}
