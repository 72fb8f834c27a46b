import { contextOfSetting, defaultContext, topicContextConfig } from '#schemas/model/subjects.ts';
import { BoundedMap } from '#util';
import type { Cluster } from '../cluster.ts';
import { readTopicSettings } from '../requests/settings.ts';
import { withRetry } from '../retry.ts';

const maxAgeMs = 5_000;

/**
 * Looks up and caches the schema context of each topic, in a process that has no metadata log. Our brokers return a topic's context to any
 * client that may describe the topic.
 */
export class TopicContexts {
  readonly #known = new BoundedMap<string, { readonly context: string; readonly until: number }>(1_000);

  /** Returns the context of a topic: directly if it is cached, otherwise as a promise. @throws KafkaError, NetworkError */
  of(cluster: Cluster, topic: string): string | Promise<string> {
    const known = this.#known.get(topic);
    return known !== undefined && cluster.clock.monotonic() < known.until ? known.context : this.#read(cluster, topic);
  }

  async #read(cluster: Cluster, topic: string): Promise<string> {
    const context = (await readTopicContext(cluster, topic)) ?? defaultContext;
    this.#known.set(topic, { context, until: cluster.clock.monotonic() + maxAgeMs });
    return context;
  }
}

/** The schema context of a topic; undefined if the topic does not exist, or the client may not describe it. @throws KafkaError, NetworkError */
export async function readTopicContext(cluster: Cluster, topic: string): Promise<string | undefined> {
  const settings = (await withRetry(cluster, 'read', () => readTopicSettings(cluster, [topic], [topicContextConfig]))).get(topic);
  return settings && contextOfSetting(settings.get(topicContextConfig));
}
