import { type Cluster, type LogPosition, positionAfterFetch, type ReadOutcome, readInTurn, type TurnSettings } from '#client';
import type { MemoryAccount } from '#transport';
import type { ReadPosition } from './read-position.ts';

/** The outcome of a fetch for each partition. */
export type FetchOutcomes = ReadonlyMap<ReadPosition, ReadOutcome>;

/**
 * The position from which the reader will probably fetch next. It is a copy of the reader's position, because a fetch may modify the
 * position that it is given.
 */
interface ExpectedPosition extends LogPosition {
  readonly position: ReadPosition;
}

interface StartedFetch {
  readonly expected: readonly ExpectedPosition[];
  /** Undefined if the fetch failed. */
  readonly outcomes: Promise<FetchOutcomes | undefined>;
}

/** Prefetches the next batches of a search while another thread searches the previous batches. */
export class ReadAhead {
  readonly #cluster: Cluster;
  readonly #memory: MemoryAccount;
  /** Size limit of a fetch. */
  readonly #maxBytes: number;
  #started: StartedFetch | undefined;

  constructor(cluster: Cluster, memory: MemoryAccount, maxBytes: number) {
    this.#cluster = cluster;
    this.#memory = memory;
    this.#maxBytes = maxBytes;
  }

  /** Starts the fetch that follows a fetch of these positions, unless memory is scarce. */
  start(positions: readonly ReadPosition[], outcomes: FetchOutcomes, settings: TurnSettings): void {
    const inTurn = [...positions.filter((position) => !outcomes.has(position)), ...outcomes.keys()];
    const expected = inTurn.flatMap((position) => expectNext(position, outcomes.get(position)) ?? []);
    if (expected.length === 0 || this.#memory.isScarce || !this.#memory.tryReserve(this.#maxBytes)) return;
    this.#started = { expected, outcomes: this.#fetch(expected, settings) };
  }

  /**
   * Returns the batches that were prefetched for these positions. The caller must release their memory. Returns undefined if nothing was
   * prefetched, or if the caller must repeat the fetch to handle an error.
   */
  async take(positions: readonly ReadPosition[]): Promise<FetchOutcomes | undefined> {
    const started = this.#started;
    if (started === undefined) return undefined;
    const requested = new Set(positions);
    const isExpected = ({ position, offset }: ExpectedPosition) => position.offset === offset && requested.has(position);
    if (started.expected.length !== positions.length || !started.expected.every(isExpected)) {
      this.clear();
      return undefined;
    }
    this.#started = undefined;
    const outcomes = await started.outcomes;
    if (outcomes === undefined) this.#memory.release(this.#maxBytes);
    return outcomes;
  }

  /** Drops the fetched batches. Releases their memory as soon as the broker has responded. */
  clear(): void {
    const started = this.#started;
    this.#started = undefined;
    void started?.outcomes.then(() => this.#memory.release(this.#maxBytes));
  }

  async #fetch(expected: readonly ExpectedPosition[], settings: TurnSettings): Promise<FetchOutcomes | undefined> {
    try {
      const outcomes = [...(await readInTurn(this.#cluster, expected, settings))];
      // After a gap or a diverging epoch, discard the result. The caller repeats the fetch, and updates its own position.
      if (outcomes.some(([, outcome]) => outcome.type !== 'batches' || outcome.fetched.divergingEpoch.endOffset >= 0n)) return undefined;
      return new Map(outcomes.map(([{ position }, outcome]) => [position, outcome]));
    } catch {
      return undefined;
    }
  }
}

/** Returns the position of the reader's next fetch. Returns undefined if the reader is at the end of the partition, or has an error. */
function expectNext(position: ReadPosition, outcome: ReadOutcome | undefined): ExpectedPosition | undefined {
  const { topic, topicId, partition, offset, leaderEpoch } = position;
  if (outcome === undefined) return { position, topic, topicId, partition, offset, leaderEpoch };
  if (outcome.type !== 'batches') return undefined;
  const next = positionAfterFetch(position, outcome.fetched);
  return next.offset >= position.end || outcome.isAtEnd(next.offset) ? undefined : { position, topic, topicId, partition, ...next };
}
