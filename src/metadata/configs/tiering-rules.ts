/** The rules for the configs of tiered storage (KIP-405, KIP-950). */
import { KafkaError } from '#protocol';
import type { MetadataImage } from '../image/image.ts';
import { isInternalTopic } from '../topic-names.ts';
import type { ConfigDefinition } from './definition.ts';
import { parseConfigValue } from './parse.ts';
import { topicConfigs } from './topic-configs.ts';

/** The value of local.retention.ms and local.retention.bytes that stands for the total retention. */
export const sameAsTotalRetention = -2;

type Configs = ReadonlyMap<string, string>;

interface View {
  readonly image: MetadataImage;
  readonly configs: {
    brokerBoolean(image: MetadataImage, name: string): boolean;
    configFallbacks(image: MetadataImage, definition: ConfigDefinition): readonly { readonly value: string | null }[];
  };
}

/** The value of remote.storage.enable for a topic. */
export function hasRemoteStorage(image: MetadataImage, topic: string): boolean {
  return isTrue(image.configs.of('topic', topic), 'remote.storage.enable');
}

/**
 * Checks Apache Kafka's rules for the configs of a topic with tiered storage.
 * @param before the configs that are set for the topic; empty for a new one
 * @throws KafkaError INVALID_CONFIG
 */
export function checkTieringConfigs(view: View, topic: string, before: Configs, after: Configs): void {
  const wasEnabled = isTrue(before, 'remote.storage.enable');
  if (!isTrue(after, 'remote.storage.enable')) {
    if (!wasEnabled || isTrue(after, 'remote.log.delete.on.disable')) return;
    refuse(
      'remote.storage.enable=false deletes the records that are only in the bucket. To do that, also set remote.log.delete.on.disable=true. To keep them readable, set remote.log.copy.disable=true instead',
    );
  }
  if (!wasEnabled && !view.configs.brokerBoolean(view.image, 'remote.log.storage.system.enable'))
    refuse(
      'remote.storage.enable=true: tiered storage needs brokers with --bucket=URL, and without remote.log.storage.system.enable=false',
    );
  if (isInternalTopic(topic)) refuse(`remote.storage.enable=true: the internal topic ${topic} cannot use tiered storage`);
  const effective = (name: string) => effectiveValue(view, after, name);
  if ((parseConfigValue('list', effective('cleanup.policy')) as readonly string[]).includes('compact'))
    refuse('remote.storage.enable=true: a topic with cleanup.policy=compact cannot use tiered storage');
  for (const name of ['retention.bytes', 'retention.ms']) {
    const [total, local] = [Number(effective(name)), Number(effective(`local.${name}`))];
    if (local === sameAsTotalRetention || local === total) continue;
    if (total >= 0 && (local < 0 || local > total)) refuse(`local.${name}=${local}: must not exceed ${name}, ${total}`);
    if (isTrue(after, 'remote.log.copy.disable'))
      refuse(`local.${name}=${local}: must be -2 or equal to ${name}, ${total}, because remote.log.copy.disable is true`);
  }
}

/** Warns if local.retention.bytes cannot be met, because replicas delete only whole segments. */
export function tieringWarnings(view: View, topic: string, own: Configs): { fields: object; message: string }[] {
  if (!isTrue(own, 'remote.storage.enable')) return [];
  const segmentBytes = Number(effectiveValue(view, own, 'segment.bytes'));
  const localRetentionBytes = Number(effectiveValue(view, own, 'local.retention.bytes'));
  if (localRetentionBytes < 0 || segmentBytes <= localRetentionBytes) return [];
  const message = 'segment.bytes exceeds local.retention.bytes, but replicas delete only whole segments; lower segment.bytes';
  return [{ fields: { topic, segmentBytes, localRetentionBytes }, message }];
}

function effectiveValue({ image, configs }: View, own: Configs, name: string): string {
  return own.get(name) ?? configs.configFallbacks(image, topicConfigs.get(name)!)[0]!.value ?? '';
}

function isTrue(configs: Configs, name: string): boolean {
  const value = configs.get(name);
  return value !== undefined && parseConfigValue('boolean', value) === true;
}

function refuse(message: string): never {
  throw new KafkaError('INVALID_CONFIG', message);
}
