import type { UploaderSettings } from '#bucket';
import { type EffectiveConfigs, type MetadataImage, topicConfigs } from '#metadata';

/** The configs that decide which records a topic keeps. */
const retentionConfigs = [
  'cleanup.policy',
  'retention.ms',
  'retention.bytes',
  'delete.retention.ms',
  'min.compaction.lag.ms',
  'max.compaction.lag.ms',
];

/** @param isSecure whether the clients of this broker need TLS, a login or ACLs */
export function readUploaderSettings(configs: EffectiveConfigs, image: MetadataImage, isSecure: boolean): UploaderSettings {
  const intervalMs = configs.brokerNumber(image, 'bucket.upload.interval.ms');
  return {
    intervalMs,
    // Only an upload writes an entry. A successor must not take the time between two for silence.
    idleIntervalMs: Math.max(intervalMs, configs.brokerNumber(image, 'bucket.idle.interval.ms')),
    retentionMs: configs.brokerNumber(image, 'bucket.retention.ms'),
    takeOver: configs.broker(image, 'bucket.take.over') ?? '',
    topicDefaults: retentionConfigs.flatMap((name) => {
      // What was set for one of several brokers, for example to free its disk, says nothing about the others.
      const fallbacks = configs.configFallbacks(image, topicConfigs.get(name)!);
      const { value, source } = fallbacks.find((each) => each.source !== 'dynamic-broker' || image.brokers.all().length === 1)!;
      return source === 'default' ? [] : [{ name, value: value! }];
    }),
    isSecure,
    offsetsRetentionMinutes: configs.brokerNumber(image, 'offsets.retention.minutes'),
  };
}
