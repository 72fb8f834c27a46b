import type { MetadataImage, PartitionImage } from '#metadata';
import type { Clock } from '#platform';
import type { Raft } from '#raft';
import type { LocalPartitions } from '#replication';
import { pluralize } from '#text';
import { oncePerImage } from './once-per-image.ts';

/** Time without a copied record after which a catch-up counts as stuck. */
const stuckAfterMs = 15_000;
/** Minimum time between two measurements of the progress, because each one visits all lagging replicas. */
const progressIntervalMs = 1000;

export interface CatchUpOptions {
  readonly nodeId: number;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly raft: Pick<Raft, 'isVoter' | 'committedVoters'>;
  readonly partitions: Pick<LocalPartitions, 'replica'>;
  image(): MetadataImage;
  /** Whether an image shows this run of the broker as unfenced. An older image can contain the ISRs from before the restart. */
  hasJoined(image: MetadataImage): boolean;
}

interface Replica {
  readonly topic: string;
  readonly partition: number;
}

/**
 * Tracks whether a broker has caught up since it started. To catch up, the broker must be in the committed ISR of its partitions (see
 * {@link mustCatchUp} for exceptions). A voter must also be able to vote. The result never changes back, so that another broker's failure
 * cannot fail this broker's readiness probe.
 */
export class CatchUp {
  readonly #options: CatchUpOptions;
  #isComplete = false;
  #wasStuck = false;
  readonly #laggingIn = oncePerImage((image) => [...this.#findLagging(image)]);
  #progress: { readonly position: string; readonly changedAt: number; readonly measuredAt: number } | undefined;

  constructor(options: CatchUpOptions) {
    this.#options = options;
  }

  /** Detects the end of the catch-up, even if no readiness probe runs at that moment. Call this for each new metadata image. */
  update(): void {
    if (this.#isComplete) return;
    const image = this.#options.image();
    this.#isComplete = this.#options.hasJoined(image) && !this.#awaitsVote && this.#findLagging(image).next().done === true;
  }

  /** Why the catch-up is not complete; undefined if it is. The text contains no topic names. */
  explain(): string | undefined {
    if (this.#isComplete) return undefined;
    if (!this.#options.hasJoined(this.#options.image())) return 'this broker is catching up with the metadata log';
    const { length } = this.#awaitedReplicas();
    if (length > 0) return `this broker is catching up: it is not in the ISR of ${pluralize(length, 'partition')} yet`;
    if (this.#awaitsVote) return 'this broker is catching up: it is not a voter of the metadata quorum yet';
    this.#isComplete = true;
    return undefined;
  }

  /**
   * Like {@link explain}, but returns undefined if the catch-up is stuck, for example because the disk is full. Otherwise, one stuck
   * replica would fail the readiness probe forever, and a load balancer would never use this working broker. Progress is measured only when
   * this method is called.
   */
  explainUnlessStuck(): string | undefined {
    const why = this.explain();
    return why === undefined || this.#hasBeenStuck() ? undefined : why;
  }

  /**
   * The replicas that have not caught up yet. If this broker's disk is marked as slow, leaders keep the broker out of their ISRs. A replica
   * then counts as caught up once it has copied the committed records.
   */
  #awaitedReplicas(): readonly Replica[] {
    const { nodeId, partitions } = this.#options;
    const image = this.#options.image();
    const lagging = this.#laggingIn(image);
    if (!image.brokers.get(nodeId)?.hasSlowDisk) return lagging;
    return lagging.filter(({ topic, partition }) => partitions.replica(topic, partition)?.following?.contact !== 'caught up');
  }

  #hasBeenStuck(): boolean {
    const { clock, partitions } = this.#options;
    const now = clock.monotonic();
    const last = this.#progress;
    if (this.#wasStuck || (last !== undefined && now - last.measuredAt < progressIntervalMs)) return this.#wasStuck;
    const lagging = this.#awaitedReplicas();
    const offsets = lagging.reduce((sum, { topic, partition }) => sum + (partitions.replica(topic, partition)?.log.logEndOffset ?? 0n), 0n);
    const position = `${lagging.length}/${offsets}`;
    const changedAt = last?.position === position ? last.changedAt : now;
    this.#progress = { position, changedAt, measuredAt: now };
    this.#wasStuck = now - changedAt >= stuckAfterMs;
    return this.#wasStuck;
  }

  /** True while this broker waits to become a voter again, after its disk was replaced or its metadata log was corrupt. */
  get #awaitsVote(): boolean {
    const { raft, nodeId } = this.#options;
    return !raft.isVoter && raft.committedVoters.some(({ id }) => id === nodeId);
  }

  *#findLagging(image: MetadataImage): Generator<Replica> {
    for (const { name, partitions } of image.topics.all())
      for (const each of partitions) if (mustCatchUp(each, this.#options.nodeId)) yield { topic: name, partition: each.partition };
  }
}

/**
 * Whether a broker must still join the ISR of a partition to count as caught up. Partitions without a leader are exempt: they may need a
 * broker that starts only after this broker is ready. Replicas that a reassignment is adding are exempt too. They are throttled, and the
 * old replicas stay until the copy is complete.
 */
function mustCatchUp({ replicas, isr, leader, addingReplicas }: PartitionImage, brokerId: number): boolean {
  return !isr.includes(brokerId) && replicas.includes(brokerId) && leader !== -1 && !addingReplicas.includes(brokerId);
}
