/** A part of a list. */
export interface Part {
  readonly skip: number;
  readonly limit: number;
}

export interface LoadedPart<Row> {
  readonly rows: readonly Row[];
  /** Length of the whole list. */
  readonly total: number;
}

export type LoadPart<Row> = (part: Part, signal: AbortSignal) => Promise<LoadedPart<Row>>;

const rowsPerBlock = 50;
/** Rows are loaded only after they have been in view for this long, so that dragging the scroll bar does not load every row. */
const restMs = 60;

/** A list on the server. Loads only the rows in view. */
export class LazyList<Row> {
  /** Undefined until the first response. */
  total: number | undefined;
  error: Error | undefined;
  readonly #steps: readonly LoadPart<Row>[];
  readonly #onChange: () => void;
  readonly #closing = new AbortController();
  readonly #blocks = new Map<number, readonly Row[]>();
  /** The blocks of rows that are up to date, and need no request when they come into view. */
  readonly #current = new Set<number>();
  #view: readonly number[] = [0];
  #rest: ReturnType<typeof setTimeout> | undefined;

  /**
   * @param steps functions that load the same rows in increasing detail. A refresh calls only the last function
   * @param onChange called after each response
   */
  constructor(steps: readonly LoadPart<Row>[], onChange: () => void) {
    this.#steps = steps;
    this.#onChange = onChange;
  }

  at(index: number): Row | undefined {
    return this.#blocks.get(Math.floor(index / rowsPerBlock))?.[index % rowsPerBlock];
  }

  /** Loads the rows from `start` up to but excluding `end`, unless they are already loaded. */
  show(start: number, end: number): void {
    const first = Math.floor(start / rowsPerBlock);
    const last = Math.floor(Math.max(start, end - 1) / rowsPerBlock);
    this.#view = Array.from({ length: last - first + 1 }, (_, index) => first + index);
    clearTimeout(this.#rest);
    if (this.#view.every((block) => this.#current.has(block))) return;
    this.#rest = setTimeout(() => void this.#loadView(), restMs);
  }

  /** Loads the rows in view again. All others are loaded again when they come into view. */
  refresh(): Promise<void> {
    this.#current.clear();
    return this.#loadView();
  }

  close(): void {
    this.#closing.abort();
    clearTimeout(this.#rest);
  }

  async #loadView(): Promise<void> {
    const missing = this.#view.filter((block) => !this.#current.has(block));
    for (const block of missing) this.#current.add(block);
    await Promise.all(missing.map((block) => this.#loadBlock(block)));
  }

  async #loadBlock(block: number): Promise<void> {
    const { signal } = this.#closing;
    try {
      for (const load of this.#blocks.has(block) ? this.#steps.slice(-1) : this.#steps) {
        const { rows, total } = await load({ skip: block * rowsPerBlock, limit: rowsPerBlock }, signal);
        if (signal.aborted) return;
        this.#blocks.set(block, rows);
        this.total = total;
        this.error = undefined;
        this.#onChange();
      }
    } catch (error) {
      if (signal.aborted) return;
      this.#current.delete(block);
      this.error = error as Error;
      this.#onChange();
    }
  }
}
