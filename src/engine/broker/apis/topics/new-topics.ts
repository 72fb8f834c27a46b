import type { MetadataDelta } from '#metadata';
import { type Clock, waitUpTo } from '#platform';

/** Time after which a topic no longer counts as new. By then, every healthy broker has opened the partitions of the topic. */
const newTopicTtlMs = 30_000;
/**
 * Maximum time that requests wait until all brokers have opened the partitions of a new topic. A broker with a hung disk may never open
 * them.
 */
const maxConfirmationWaitMs = 3_000;

interface NewTopic {
  readonly seenAt: number;
  /** Resolves when every live broker has opened the partitions of the topic, or after {@link maxConfirmationWaitMs}. */
  confirmed?: Promise<void>;
}

/**
 * Tracks new topics whose partitions may not be open on all brokers yet. This broker knows a topic as soon as its creation is committed.
 * The partition leaders then open the partitions, which takes milliseconds, or seconds for thousands of partitions. Until a partition is
 * open, its leader rejects produce requests.
 */
export class NewTopics {
  readonly #clock: Clock;
  readonly #confirm: (names: readonly string[], timeoutMs: number) => Promise<unknown>;
  /** Oldest first. */
  readonly #topics = new Map<string, NewTopic>();

  /** @param options.confirm resolves when every live broker has applied the creation of these topics */
  constructor(options: { clock: Clock; confirm: (names: readonly string[], timeoutMs: number) => Promise<unknown> }) {
    this.#clock = options.clock;
    this.#confirm = options.confirm;
  }

  /** Starts to track the topics that get new partitions in a metadata change. Stops tracking deleted topics. */
  trackNewTopics({ topics: { deleted, changedPartitions } }: MetadataDelta): void {
    const seenAt = this.#clock.monotonic();
    for (const { name } of deleted) this.#topics.delete(name);
    for (const { topic, before } of changedPartitions) {
      if (before !== undefined) continue;
      this.#topics.delete(topic.name);
      this.#topics.set(topic.name, { seenAt });
    }
    this.#removeExpired();
  }

  /**
   * Waits until every live broker has opened the partitions of these topics. The wait ends at the latest {@link maxConfirmationWaitMs}
   * after the first request for a topic. It also ends if the controller cannot confirm that the partitions are open.
   * @returns undefined if none of the topics is new
   */
  waitUntilOnAllBrokers(names: readonly string[]): Promise<unknown> | undefined {
    if (this.#topics.size === 0) return undefined;
    this.#removeExpired();
    const found = names.flatMap((name) => {
      const topic = this.#topics.get(name);
      return topic === undefined ? [] : [{ name, topic }];
    });
    if (found.length === 0) return undefined;
    this.#requestConfirmation(found.filter(({ topic }) => topic.confirmed === undefined));
    return Promise.all(new Set(found.map(({ topic }) => topic.confirmed)));
  }

  #requestConfirmation(topics: readonly { name: string; topic: NewTopic }[]): void {
    if (topics.length === 0) return;
    const confirmation = this.#confirm(
      topics.map(({ name }) => name),
      maxConfirmationWaitMs,
    );
    const confirmed = waitUpTo(this.#clock, maxConfirmationWaitMs, confirmation).then(() => {
      for (const { name, topic } of topics) if (this.#topics.get(name) === topic) this.#topics.delete(name);
    });
    for (const { topic } of topics) topic.confirmed = confirmed;
  }

  #removeExpired(): void {
    const now = this.#clock.monotonic();
    for (const [name, { seenAt }] of this.#topics) {
      if (now < seenAt + newTopicTtlMs) return;
      this.#topics.delete(name);
    }
  }
}
