import { type EffectiveConfigs, hasOpenGoals, type MetadataImage, readGoals, throttledRateOf } from '#metadata';
import type { ThrottleSettings } from '#replication';
import { getOrInsert } from '#util';

type ThrottledPartitions = ReadonlySet<number> | 'all';

/**
 * Finds the partitions whose replication is throttled on this broker, as leader or as follower. `kafka-reassign-partitions --throttle`
 * writes the list of throttled replicas to the topic configs `leader.replication.throttled.replicas` and
 * `follower.replication.throttled.replicas`. While the cluster works towards goals, a follower also throttles every replica that a
 * reassignment is adding to it. That throttle uses no topic configs, so nothing must be cleaned up afterwards.
 */
export class ThrottledReplicas {
  readonly #configs: EffectiveConfigs;
  readonly #role: 'leader' | 'follower';
  /** Parsed lists of throttled replicas. A list may contain thousands of replicas, so it is parsed only when it changes. */
  readonly #parsed = new WeakMap<readonly string[], ThrottledPartitions>();

  constructor(configs: EffectiveConfigs, role: 'leader' | 'follower') {
    this.#configs = configs;
    this.#role = role;
  }

  settings(image: MetadataImage): ThrottleSettings {
    const rate = this.#configs.broker(image, `${this.#role}.replication.throttled.rate`);
    const isListed = (topic: string, partition: number) => {
      const partitions = this.#throttledPartitionsOf(image, topic);
      return partitions === 'all' || partitions.has(partition);
    };
    if (this.#role === 'leader' || !hasOpenGoals(readGoals(image)))
      return { bytesPerSecond: rate === Number.MAX_SAFE_INTEGER ? Number.POSITIVE_INFINITY : rate, includes: isListed };
    const isAdded = (topic: string, partition: number) =>
      image.topics.byName(topic)?.partitions[partition]?.addingReplicas.includes(this.#configs.nodeId) === true;
    return {
      bytesPerSecond: Math.min(rate, throttledRateOf(image, this.#configs)),
      includes: (topic, partition) => isAdded(topic, partition) || (rate !== Number.MAX_SAFE_INTEGER && isListed(topic, partition)),
    };
  }

  #throttledPartitionsOf(image: MetadataImage, topic: string): ThrottledPartitions {
    const list = this.#configs.topic(image, topic, `${this.#role}.replication.throttled.replicas`);
    return getOrInsert(this.#parsed, list, () => parseThrottledReplicas(list, this.#configs.nodeId));
  }
}

/**
 * Parses a list of throttled replicas and returns the partitions of this broker.
 * @param list `*`, or elements of the form partition:broker
 */
function parseThrottledReplicas(list: readonly string[], nodeId: number): ThrottledPartitions {
  if (list.includes('*')) return 'all';
  const replicas = list.map((replica) => replica.split(':'));
  return new Set(replicas.flatMap(([partition, broker]) => (Number(broker) === nodeId ? [Number(partition)] : [])));
}
