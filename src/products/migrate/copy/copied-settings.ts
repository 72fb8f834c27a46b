import { type Cluster, createTopic, type KnownTopic } from '#client';
import { configResourceCodes, isPrivateConfig } from '#metadata';
import { KafkaError } from '#protocol';
import { type DescribeConfigsResponse, describeConfigs } from '#protocol/apis/describe-configs.ts';

type ConfigEntry = DescribeConfigsResponse['results'][number]['configs'][number];

const defaultConfigSource = 5;

/**
 * Settings that are not copied to the target topic. Most depend on the brokers, the tiered storage or the schema registry of
 * the source cluster. For timestamps, see {@link timestampSettings}.
 */
const clusterSpecificSettings =
  /^(min\.insync\.replicas|unclean\.leader\.election\.enable|.*\.throttled\.replicas|remote\..*|local\.retention\..*|message\.timestamp\..*|confluent\..*|schema\..*|.*\.payload\.validation)$/;

/**
 * Returns the settings that the target topic needs to retain the same records as its source, including cluster-wide settings of the source
 * cluster. Without these settings, the default retention of the target cluster could delete old records immediately.
 */
export async function copyableSettings(cluster: Cluster, { name }: KnownTopic): Promise<{ name: string; value: string }[]> {
  const resources = [{ resourceType: configResourceCodes.topic, resourceName: name, configurationKeys: null }];
  const { results } = await cluster.send('anyone', describeConfigs, { resources });
  const { errorCode, errorMessage, configs } = results[0]!;
  if (errorCode !== 'NONE') throw new KafkaError(errorCode, errorMessage ?? undefined);
  return settingsToCopy(configs);
}

const unlimited = String(2n ** 63n - 1n);

/** With these settings, a topic accepts and keeps every timestamp. */
const keepsTimestamps: ReadonlyMap<string, string> = new Map([
  ['message.timestamp.type', 'CreateTime'],
  ['message.timestamp.before.max.ms', unlimited],
  ['message.timestamp.after.max.ms', unlimited],
]);

/**
 * Returns the settings that a new topic needs to keep the timestamp of every copied record. Copying the timestamp limits of the source
 * topic is not enough, because the limits may have changed after the records were written. Omits settings that the target cluster has by
 * default, or does not know.
 */
export async function timestampSettings(target: Cluster, topic: string): Promise<{ name: string; value: string }[]> {
  // Ignore a rejection of this dry run. If the topic cannot be created, the real CreateTopics request reports the error later.
  const defaults = await createTopic(target, { name: topic, partitions: 1 }, { isDryRun: true }).then(
    ({ configs }) => configs ?? [],
    (error: unknown) => (error instanceof KafkaError ? [] : Promise.reject(error)),
  );
  return defaults.flatMap(({ name, value }) => {
    const needed = keepsTimestamps.get(name);
    return needed === undefined || needed === value ? [] : [{ name, value: needed }];
  });
}

export function settingsToCopy(
  entries: readonly Pick<ConfigEntry, 'name' | 'value' | 'configSource'>[],
): { name: string; value: string }[] {
  return entries.flatMap(({ name, value, configSource }) =>
    configSource === defaultConfigSource || value === null || clusterSpecificSettings.test(name) || isPrivateConfig('topic', name)
      ? []
      : [{ name, value }],
  );
}
