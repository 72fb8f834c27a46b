import { idKey } from '#util';
import { MapFork } from '../modern/map-fork.ts';
import type { ConsumerMember } from './member.ts';

/** The topic names and the regular expression to which at least one member subscribes. */
export type Subscription = Pick<ConsumerMember, 'subscribedTopicNames' | 'subscribedTopicRegex'>;

interface CountedSubscription {
  readonly subscription: Subscription;
  readonly members: number;
}

/** The different subscriptions in a group. Most groups have only one. A heartbeat checks these subscriptions instead of every member. */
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
