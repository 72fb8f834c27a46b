import { compileNamePattern, type MetadataImage, splitNamePattern } from '#metadata';
import type { Clock } from '#platform';
import { awaitLater, BoundedMap, getOrInsert, type Steps } from '#util';

type TopicsImage = MetadataImage['topics'];

interface Evaluation {
  /** The names of the matching topics; undefined until all topics were checked. */
  names: readonly string[] | undefined;
  done: Promise<undefined> | undefined;
}

/** Maximum number of regular expressions whose matching topics are cached. */
const maxEvaluations = 1000;

/**
 * Finds the topics that match the regular expressions of consumer groups. With thousands of topics, a search takes many milliseconds. It
 * therefore runs in steps, and its result is cached for all members and groups.
 */
export class TopicMatcher {
  readonly #clock: Clock;
  readonly #topics: () => TopicsImage;
  readonly #evaluations = new WeakMap<TopicsImage, Map<string, Evaluation>>();

  constructor(clock: Clock, topics: () => TopicsImage) {
    this.#clock = clock;
    this.#topics = topics;
  }

  /**
   * Returns the names of the existing topics that match, or undefined if the search is not finished yet.
   * @throws KafkaError INVALID_REGULAR_EXPRESSION
   */
  readonly match = (regularExpression: string): readonly string[] | undefined => this.#evaluate(regularExpression).names;

  /** Resolves when {@link match} has a result. @throws KafkaError INVALID_REGULAR_EXPRESSION */
  async prepare(regularExpression: string): Promise<void> {
    await this.#evaluate(regularExpression).done;
  }

  #evaluate(regularExpression: string): Evaluation {
    const topics = this.#topics();
    const known = getOrInsert(this.#evaluations, topics, () => new BoundedMap(maxEvaluations));
    return getOrInsert(known, regularExpression, () => this.#start(regularExpression, topics));
  }

  /** Starts a search. Unless the scheduler pauses it, the search finishes before this function returns. */
  #start(regularExpression: string, topics: TopicsImage): Evaluation {
    const evaluation: Evaluation = { names: undefined, done: undefined };
    function* search(): Steps<undefined> {
      const names = new Set<string>();
      for (const part of splitNamePattern(regularExpression)) {
        const matches = compileNamePattern(part);
        yield;
        for (const { name } of topics.all()) {
          if (matches(name)) names.add(name);
          yield;
        }
      }
      evaluation.names = [...names];
    }
    const done = this.#clock.scheduler.run(search());
    evaluation.done = done && awaitLater(done);
    return evaluation;
  }
}
