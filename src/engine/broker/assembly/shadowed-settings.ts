/**
 * Finds startup settings that have no effect, because the cluster has stored a different value. The broker only logs a warning, and does
 * not overwrite the stored value. Otherwise, the broker that restarts last would change the setting for the whole cluster.
 */
import { type ConfigName, type EffectiveConfigs, type MetadataImage, replicationFactorOf, selfStoredConfigs } from '#metadata';
import { pluralize } from '#text';
import { commandLine } from '#util';
import { type InternalTopic, offsetsTopic, ownMinIsr, shareStateTopic, transactionsTopic } from '../apis/coordination/internal-topics.ts';

/**
 * Returns a warning for each startup setting that a stored value overrides. The warning contains the command that applies the startup
 * value.
 */
export function explainShadowedSettings(image: MetadataImage, configs: EffectiveConfigs): string[] {
  return [
    ...selfStoredConfigs.flatMap((name) => explainClusterValue(name, image, configs)),
    ...[offsetsTopic, transactionsTopic, shareStateTopic].flatMap((topic) => [...explainTopicValues(topic, image, configs)]),
  ];
}

function explainClusterValue(name: (typeof selfStoredConfigs)[number], image: MetadataImage, configs: EffectiveConfigs): string[] {
  const values = configs.brokerConfigFallbacks(image, name);
  const from = (source: string) => values.find((each) => each.source === source)?.value?.trim();
  const wanted = from('static');
  // For min.insync.replicas, only the controller's startup value is stored in the cluster. The startup values of other brokers never apply.
  const used = from('dynamic-default-broker') ?? (name === 'min.insync.replicas' ? from('default') : undefined);
  if (wanted === undefined || used === undefined || used === wanted || Number(used) === Number(wanted)) return [];
  const command = commandLine`config set broker default ${name}=${wanted} --bootstrap-server=HOST:PORT`;
  return [describe(name, wanted, `the cluster uses ${used}`, command)];
}

/**
 * Describes the settings that differ from the values of an existing internal topic. These settings apply only when the topic is created.
 */
function* explainTopicValues(topic: InternalTopic, image: MetadataImage, configs: EffectiveConfigs): Generator<string> {
  const { name } = topic;
  const partitions = image.topics.byName(name)?.partitions;
  if (partitions === undefined) return;
  const wantedOf = (setting: InternalTopic['partitions' | 'replicationFactor' | 'segmentBytes' | 'minIsr']) =>
    setting === undefined || configs.startProperty(setting) === undefined ? undefined : configs.staticBroker(setting);
  const set = (config: ConfigName, value: number) => commandLine`config set topic ${name} ${config}=${value} --bootstrap-server=HOST:PORT`;

  const count = wantedOf(topic.partitions);
  if (count !== undefined && count !== partitions.length)
    yield describe(topic.partitions, count, `topic ${name} must keep its ${pluralize(partitions.length, 'partition')}`);

  const replicas = replicationFactorOf(partitions[0]!);
  const factor = wantedOf(topic.replicationFactor);
  // Warn only if the topic has fewer replicas than configured, and the cluster has enough brokers to add the missing replicas. Extra
  // replicas get no warning, because they are normal in a cluster that has grown.
  if (factor !== undefined && factor > replicas && factor <= image.brokers.all().length) {
    const command = commandLine`topic alter ${name} --replication-factor=${factor} --bootstrap-server=HOST:PORT`;
    yield describe(topic.replicationFactor, factor, `topic ${name} has ${pluralize(replicas, 'replica')}`, command);
  }

  const segmentBytes = wantedOf(topic.segmentBytes);
  const usedBytes = configs.topic(image, name, 'segment.bytes');
  if (segmentBytes !== undefined && segmentBytes !== usedBytes)
    yield describe(topic.segmentBytes, segmentBytes, `topic ${name} uses ${usedBytes}`, set('segment.bytes', segmentBytes));

  const minIsr = wantedOf(topic.minIsr);
  const usedMinIsr = configs.topic(image, name, 'min.insync.replicas');
  const isOwn = image.configs.of('topic', name).has('min.insync.replicas');
  if (minIsr !== undefined && minIsr !== usedMinIsr && (isOwn || ownMinIsr(minIsr) !== undefined))
    yield describe(topic.minIsr!, minIsr, `topic ${name} uses ${usedMinIsr}`, set('min.insync.replicas', minIsr));
}

function describe(name: string, value: string | number, reason: string, command?: string): string {
  const fix = command === undefined ? 'Remove the setting' : `Run "${command}" to apply it, or remove the setting`;
  return `the start setting ${name}=${value} has no effect, because ${reason}. ${fix}`;
}
