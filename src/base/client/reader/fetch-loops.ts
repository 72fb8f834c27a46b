import { Backoff, backoffs, queueMicrotask, sleep } from '#platform';
import type { Cluster } from '../cluster.ts';
import { type LogPosition, leaderOf, type ReadOutcome, type ReadSettings, readPartitions } from './partition-reader.ts';

export interface FetchLoopsOptions<Position> {
  readonly cluster: Cluster;
  /** Settings for the reads. When `signal` aborts, all fetch loops end and no more callbacks are called. */
  readonly settings: ReadSettings & { readonly signal: AbortSignal };
  /**
   * Processes one Fetch response, and must advance the positions past the fetched batches. These partitions are not fetched again until the
   * returned promise resolves.
   */
  handle(outcomes: ReadonlyMap<Position, ReadOutcome>): Promise<void>;
  /** Called after a fatal error of a read or of `handle`. The partitions are fetched again, unless the caller removes them. */
  failed(error: unknown, positions: readonly Position[]): void;
}

/**
 * Reads partitions continuously, and follows their leaders. There is one loop for each leader, so a broker that hangs does not delay the
 * partitions of other brokers. Partitions without a leader wait in a loop of their own.
 */
export class FetchLoops<Position extends LogPosition> {
  readonly #options: FetchLoopsOptions<Position>;
  readonly #positions = new Set<Position>();
  /**
   * Positions with a fetch in progress. No other loop may fetch them, even after a leader change. This prevents a batch from being read
   * twice.
   */
  readonly #inFlight = new Set<Position>();
  readonly #leadersWithLoop = new Set<number>();

  constructor(options: FetchLoopsOptions<Position>) {
    this.#options = options;
  }

  add(positions: readonly Position[]): void {
    for (const position of positions) this.#positions.add(position);
    // Start the loops in a microtask, so that partitions that are added one by one are fetched together.
    queueMicrotask(() => this.#startLoops());
  }

  /** Stops reading these partitions. A pending response for them is ignored. */
  remove(positions: readonly Position[]): void {
    for (const position of positions) this.#positions.delete(position);
  }

  #idlePositions(): Position[] {
    return this.#options.settings.signal.aborted ? [] : [...this.#positions].filter((position) => !this.#inFlight.has(position));
  }

  #startLoops(): void {
    for (const position of this.#idlePositions()) {
      const leader = leaderOf(this.#options.cluster, position);
      if (!this.#leadersWithLoop.has(leader)) void this.#loop(leader);
    }
  }

  /** Fetches from one leader repeatedly, until none of the partitions to read has this leader. */
  async #loop(leader: number): Promise<void> {
    const { cluster, settings } = this.#options;
    const backoff = new Backoff(backoffs.request);
    this.#leadersWithLoop.add(leader);
    for (;;) {
      const positions = this.#idlePositions().filter((position) => leaderOf(cluster, position) === leader);
      if (positions.length === 0) break;
      for (const position of positions) this.#inFlight.add(position);
      if (await this.#read(positions)) backoff.reset();
      else await sleep(cluster.clock, backoff.nextDelayMs(), settings.signal);
      for (const position of positions) this.#inFlight.delete(position);
      this.#startLoops();
    }
    this.#leadersWithLoop.delete(leader);
  }

  /** Fetches the partitions once, and passes the results to `handle`. Returns false after an error. */
  async #read(positions: readonly Position[]): Promise<boolean> {
    const { cluster, settings, handle, failed } = this.#options;
    const isWanted = (position: Position) => this.#positions.has(position) && !settings.signal.aborted;
    try {
      // Pass copies of the positions, because `readPartitions` may change their offsets. A position that the caller removes during the
      // fetch must keep its offset.
      const copies = positions.map((position) => ({ ...(position as LogPosition), position }));
      const outcomes = new Map<Position, ReadOutcome>();
      for (const [{ position, offset, leaderEpoch }, outcome] of await readPartitions(cluster, copies, settings))
        if (isWanted(position)) outcomes.set(Object.assign(position, { offset, leaderEpoch }), outcome);
      // Move the partitions with records to the end, as Kafka's consumer does. Otherwise, they would fill each response until they are read.
      for (const [position, outcome] of outcomes)
        if (outcome.type === 'batches' && outcome.fetched.records?.length && this.#positions.delete(position))
          this.#positions.add(position);
      if (outcomes.size > 0) await handle(outcomes);
      return ![...outcomes.values()].some(({ type }) => type === 'failure');
    } catch (error) {
      if (positions.some(isWanted)) failed(error, positions.filter(isWanted));
      return false;
    }
  }
}
