import type { Clock } from '#platform';
import { Semaphore } from '#util';
import { RegistryError } from '../model/errors.ts';
import type { Core, Query } from './decision.ts';
import type { RegistryState } from './state.ts';

/** After running this long, a query parses no more schemas. A subject can have thousands of large versions. */
const maxRunMs = 20_000;
/** A schema counts as large if it has more than this many characters, including its references. */
const maxSmallLength = 32_000;
const maxWaitingQueries = 1_000;

/**
 * Thrown to abort a query. This class does not extend RegistryError, because the query would treat a RegistryError as a fault in the
 * schema.
 */
class Overload extends Error {
  errorName: 'OPERATION_TIMEOUT' | 'SCHEMA_TOO_LARGE' = 'OPERATION_TIMEOUT';
}

/** The schema size limit for a broker with little memory. Such a broker also parses fewer schemas at a time. */
export interface SmallBroker {
  /** Maximum number of characters in a schema and its references together. */
  readonly maxLength: number;
  /** Advice for the error message, which names the setting to increase. */
  readonly advice: string;
}

/**
 * Runs queries, and limits how many of them hold parsed schemas. A parsed schema needs up to 50 times the memory of its text, and a short
 * request can name a large schema. Large schemas have their own queue, so that small schemas do not wait for them.
 */
export class QueryRunner {
  readonly #clock: Clock;
  readonly #parse: Core['parse'];
  readonly #smallBroker: SmallBroker | undefined;
  readonly #small: Semaphore;
  readonly #large: Semaphore;

  constructor(clock: Clock, parse: Core['parse'], smallBroker?: SmallBroker) {
    this.#clock = clock;
    this.#parse = parse;
    this.#smallBroker = smallBroker;
    this.#small = new Semaphore(smallBroker === undefined ? 8 : 2);
    this.#large = new Semaphore(smallBroker === undefined ? 2 : 1);
  }

  /** @throws RegistryError OPERATION_TIMEOUT if the query takes too long, or too many are waiting; SCHEMA_TOO_LARGE */
  async run<Result>(query: Query<Result>, state: RegistryState): Promise<Result> {
    const [clock, parseNow, small, large] = [this.#clock, this.#parse, this.#small, this.#large];
    const deadline = clock.monotonic() + maxRunMs;
    const smallBroker = this.#smallBroker;
    let held: Semaphore | undefined;
    const parse: Core['parse'] = function* (text, options) {
      const length = text.references.reduce((sum, { schema }) => sum + schema.length, text.schema.length);
      if (smallBroker !== undefined && length > smallBroker.maxLength) {
        const limit = `A schema has ${length} characters with its references, but the memory of this broker allows only ${smallBroker.maxLength}`;
        throw Object.assign(new Overload(`${limit}. To use it, ${smallBroker.advice}.`), { errorName: 'SCHEMA_TOO_LARGE' });
      }
      const queue = held === large || length > maxSmallLength ? large : small;
      if (queue !== held) {
        if (queue.waitingCount >= maxWaitingQueries) throw new Overload('Too many requests are waiting to parse a schema. Retry later.');
        held?.release();
        held = queue;
        yield queue.acquire();
      }
      if (clock.monotonic() > deadline)
        throw new Overload(
          `The request was not finished after ${maxRunMs / 1000} s. Retry later. If the subject has many large versions, delete old ones.`,
        );
      return yield* parseNow(text, options);
    };
    try {
      return await clock.scheduler.run(query({ state, parse }));
    } catch (error) {
      throw error instanceof Overload ? new RegistryError(error.errorName, error.message) : error;
    } finally {
      held?.release();
    }
  }
}
