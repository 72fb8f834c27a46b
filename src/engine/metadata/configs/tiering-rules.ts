/** The rules for the configs of tiered storage (KIP-405, KIP-950). */
import { KafkaError } from '#protocol';
import type { MetadataImage } from '../image/image.ts';
import { isInternalTopic } from '../topic-names.ts';
import { readConfig } from './read.ts';
import type { TopicValues } from './topic-configs.ts';

/** The value of local.retention.ms and local.retention.bytes that stands for the total retention. */
export const sameAsTotalRetention = -2;

type Configs = ReadonlyMap<string, string>;

interface View {
  readonly image: MetadataImage;
  readonly configs: {
    broker(image: MetadataImage, name: 'remote.log.storage.system.enable'): boolean;
    topic<Name extends keyof TopicValues>(image: MetadataImage, topic: string, name: Name, own: Configs): TopicValues[Name];
  };
}

/** The value of remote.storage.enable for a topic. */
export function hasRemoteStorage(image: MetadataImage, topic: string): boolean {
  return readConfig('topic', image.configs.of('topic', topic), 'remote.storage.enable');
}

/**
 * Checks Apache Kafka's rules for the configs of a topic with tiered storage.
 * @param before the configs that are set for the topic; empty for a new one
 * @throws KafkaError INVALID_CONFIG
 */
export function checkTieringConfigs(view: View, topic: string, before: Configs, after: Configs): void {
  const wasEnabled = readConfig('topic', before, 'remote.storage.enable');
  if (!readConfig('topic', after, 'remote.storage.enable')) {
    if (!wasEnabled || readConfig('topic', after, 'remote.log.delete.on.disable')) return;
    refuse(
      'remote.storage.enable=false deletes the records that are only in the bucket. To do that, also set remote.log.delete.on.disable=true. To keep them readable, set remote.log.copy.disable=true instead',
    );
  }
  if (!wasEnabled && !view.configs.broker(view.image, 'remote.log.storage.system.enable'))
    refuse(
      'remote.storage.enable=true: tiered storage needs brokers with --bucket=URL, and without remote.log.storage.system.enable=false',
    );
  if (isInternalTopic(topic)) refuse(`remote.storage.enable=true: the internal topic ${topic} cannot use tiered storage`);
  const effective = <Name extends keyof TopicValues>(name: Name) => view.configs.topic(view.image, topic, name, after);
  if (effective('cleanup.policy').includes('compact'))
    refuse('remote.storage.enable=true: a topic with cleanup.policy=compact cannot use tiered storage');
  for (const name of ['retention.bytes', 'retention.ms'] as const) {
    const [total, local] = [effective(name), effective(`local.${name}`)];
    if (local === sameAsTotalRetention || local === total) continue;
    if (total >= 0 && (local < 0 || local > total)) refuse(`local.${name}=${local}: must not exceed ${name}, ${total}`);
    if (readConfig('topic', after, 'remote.log.copy.disable'))
      refuse(`local.${name}=${local}: must be -2 or equal to ${name}, ${total}, because remote.log.copy.disable is true`);
  }
}

function refuse(message: string): never {
  throw new KafkaError('INVALID_CONFIG', message);
}
