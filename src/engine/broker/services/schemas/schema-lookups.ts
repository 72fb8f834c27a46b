import { type Clock, resultWithin } from '#platform';
import type { Codec, SchemaCodecs } from '#schemas';
import { RegistryError } from '#schemas/model/errors.ts';
import type { SchemaId } from '#schemas/model/wire.ts';
import { BoundedMap, Semaphore } from '#util';

/**
 * Maximum number of parallel registry reads for schema ids that are unknown or have failed validation. Together with `pauseAfterMissMs`,
 * this allows 40 such reads per second.
 */
const parallelReads = 4;
const pauseAfterMissMs = 100;
const maxQueuedReads = 200;
/** How long the lookup result for an unknown or rejected schema id is reused. Applies to topics with `schema.validation.action=log`. */
const reuseMs = 1000;
/**
 * How long schema validation skips waiting for the registry after a registry failure. Applies only to topics with
 * `schema.validation.action=log`.
 */
const skipAfterFailureMs = 10_000;

/** The result of a look-up. */
export interface Answer {
  /** Undefined if the registry has no such schema. */
  readonly codec: Codec | undefined;
  /**
   * False if the codec comes from the cache. A record must not be rejected based on the cache alone, because its schema may have just been
   * registered.
   */
  readonly isConfirmed: boolean;
}

/** A schema id to look up for a record. `context` is the schema context of its topic. */
export interface Question {
  readonly id: SchemaId;
  readonly context: string;
  /** True if the registry must be asked again, because the cached result would reject a record. */
  readonly needsConfirmation: boolean;
}

/**
 * Looks up the schemas of produced records. Rate-limits registry reads for ids that are unknown or have failed validation, so that
 * producers cannot flood the registry.
 */
export class SchemaLookups {
  readonly #clock: Clock;
  readonly #openCodecs: () => Promise<SchemaCodecs>;
  readonly #permits = new Semaphore(parallelReads);
  /**
   * Registry reads that have not started yet. A new caller can share such a read, because its result will include every schema registered
   * so far.
   */
  readonly #queued = new Map<string, Promise<Answer>>();
  readonly #misses = new BoundedMap<string, { readonly answer: Answer; readonly at: number }>(100);
  #codecs: SchemaCodecs | undefined;
  #pausedPermits = 0;
  #failedAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, openCodecs: () => Promise<SchemaCodecs>) {
    this.#clock = clock;
    this.#openCodecs = openCodecs;
  }

  /** Returns a schema without waiting, if the cache has it. */
  cached(id: SchemaId, context: string): Codec | undefined {
    return this.#codecs?.cached(id, context);
  }

  /** @param until monotonic time at which to give up @throws RegistryError */
  async find(question: Question, until: number): Promise<Answer> {
    try {
      const answer = await resultWithin(this.#clock, Math.max(0, until - this.#clock.monotonic()), this.#ask(question));
      if (answer === undefined) throw new RegistryError('OPERATION_TIMEOUT', 'It did not respond in time.');
      return answer;
    } catch (error) {
      this.#failedAt = this.#clock.monotonic();
      throw error;
    }
  }

  /**
   * Like {@link find}, but for a topic with `schema.validation.action=log`. Does not slow down producers that send bad ids. Does not wait
   * for a registry that has recently failed.
   */
  async findQuickly(question: Question, until: number): Promise<Answer> {
    const now = this.#clock.monotonic();
    const miss = this.#misses.get(keyOf(question));
    if (miss !== undefined && now < miss.at + reuseMs) return miss.answer;
    if (now < this.#failedAt + skipAfterFailureMs) throw new RegistryError('STORE_ERROR', 'A recent request has failed.');
    if (this.#pausedPermits === parallelReads) throw tooManyReads();
    return this.find(question, until);
  }

  async #ask(question: Question): Promise<Answer> {
    const codecs = (this.#codecs ??= await this.#openCodecs());
    const { id, context, needsConfirmation } = question;
    const codec = needsConfirmation ? undefined : await codecs.refreshed(id, context);
    if (codec !== undefined) return { codec, isConfirmed: false };
    const key = keyOf(question);
    const queued = this.#queued.get(key);
    if (queued !== undefined) return queued;
    if (this.#queued.size === maxQueuedReads) throw tooManyReads();
    const reading = this.#read(codecs, question);
    this.#queued.set(key, reading);
    return reading;
  }

  async #read(codecs: SchemaCodecs, question: Question): Promise<Answer> {
    await this.#permits.acquire();
    this.#queued.delete(keyOf(question));
    let isMiss = true;
    try {
      const answer = { codec: await codecs.load(question.id, question.context), isConfirmed: true };
      isMiss = answer.codec === undefined || question.needsConfirmation;
      if (isMiss) this.#misses.set(keyOf(question), { answer, at: this.#clock.monotonic() });
      return answer;
    } finally {
      if (isMiss) this.#releaseAfterPause();
      else this.#permits.release();
    }
  }

  #releaseAfterPause(): void {
    this.#pausedPermits++;
    this.#clock.after(pauseAfterMissMs, () => {
      this.#pausedPermits--;
      this.#permits.release();
    });
  }
}

function keyOf({ id, context }: Question): string {
  return `${id} ${context}`;
}

function tooManyReads(): RegistryError {
  return new RegistryError('STORE_ERROR', 'Producers send too many unknown schema ids.');
}
