import { type Clock, resultWithin } from '#platform';
import type { Codec, SchemaCodecs } from '#schemas';
import { RegistryError } from '#schemas/model/errors.ts';
import type { SchemaId } from '#schemas/model/wire.ts';
import { BoundedMap, Semaphore } from '#util';

/**
 * Limits the registry reads for schema ids that are unknown or have failed validation. Together with `pauseAfterMissMs`, it allows 40 such
 * reads per second.
 */
const parallelReads = 4;
const pauseAfterMissMs = 100;
const maxQueuedReads = 200;
/**
 * How long a lookup result is reused for a schema id that is unknown or has failed validation. Applies to topics with
 * `schema.validation.action=log`.
 */
const reuseMs = 1000;
/** After a registry failure, topics with `schema.validation.action=log` do not wait for the registry for this long. */
const skipAfterFailureMs = 10_000;

/** The result of a look-up. */
export interface Answer {
  /** Undefined if the registry has no such schema. */
  readonly codec: Codec | undefined;
  /**
   * False if the codec is from the cache. A cached result must not reject a record, because the schema may have been registered a moment
   * ago.
   */
  readonly isConfirmed: boolean;
}

/** A schema id to look up for a record. `context` is the schema context of its topic. */
export interface Question {
  readonly id: SchemaId;
  readonly context: string;
  /** True if the cached schema would reject a record, so the registry must confirm the cached result. */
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
   * Registry reads that have not started yet. A new caller can share a queued read, because the read will see every schema that was
   * registered before the call.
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
