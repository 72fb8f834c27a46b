import type { SettingsOwner } from '#client';
import { brokerConfigs, topicConfigs } from '#metadata';
import { KafkaError } from '#protocol';

/**
 * Refuses the name of a topic's setting for a broker. Kafka's protocol stores such a setting, but it has no effect.
 * @throws KafkaError INVALID_CONFIG
 */
export function refuseMisplacedSettings(owner: SettingsOwner, changes: Readonly<Record<string, string | null>>): void {
  const name = Object.keys(changes).find((each) => changes[each] !== null && topicConfigs.has(each) && !brokerConfigs.has(each));
  if (owner.kind !== 'broker' || name === undefined) return;
  const fix = topicConfigs.get(name)!.synonyms[0]?.broker ?? 'it for each topic';
  throw new KafkaError('INVALID_CONFIG', `${name} is a setting of topics, and has no effect on brokers. Set ${fix}`);
}
