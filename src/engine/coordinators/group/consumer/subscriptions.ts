import { idKey } from '#util';
import { MapFork } from '../modern/map-fork.ts';
import type { ConsumerMember } from './member.ts';

/** A subscription (topic names and a regular expression) that at least one member has. */
export type Subscription = Pick<ConsumerMember, 'subscribedTopicNames' | 'subscribedTopicRegex'>;

interface CountedSubscription {
  readonly subscription: Subscription;
  readonly members: number;
}

/**
 * The distinct subscriptions in a group. In most groups, all members have the same subscription. A heartbeat iterates over these
 * subscriptions instead of over all members.
 */
export class Subscriptions {
  readonly #byKey: Map<string, CountedSubscription>;

  constructor(original?: Subscriptions) {
    this.#byKey = original === undefined ? new Map() : new MapFork(original.#byKey);
  }

  add(subscription: Subscription): void {
    const key = subscriptionKey(subscription);
    this.#byKey.set(key, { subscription, members: (this.#byKey.get(key)?.members ?? 0) + 1 });
  }

  remove(subscription: Subscription): void {
    const key = subscriptionKey(subscription);
    const { members } = this.#byKey.get(key)!;
    if (members === 1) this.#byKey.delete(key);
    else this.#byKey.set(key, { subscription, members: members - 1 });
  }

  *[Symbol.iterator](): Generator<Subscription, void, undefined> {
    for (const { subscription } of this.#byKey.values()) yield subscription;
  }
}

/** Returns a string that identifies a subscription. Members with equal subscriptions have the same string. */
export function subscriptionKey({ subscribedTopicNames, subscribedTopicRegex }: Subscription): string {
  return idKey(JSON.stringify([subscribedTopicRegex, subscribedTopicNames]));
}
