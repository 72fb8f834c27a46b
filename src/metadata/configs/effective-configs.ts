import type { LogConfig } from '#storage';
import { type ConfigResource, emptyImage, type MetadataImage, replicationFactorOf } from '../image/image.ts';
import { brokerConfigs } from './broker-configs.ts';
import { type BrokerConfigSynonym, type ConfigDefinition, type ConfigType, defineConfig } from './definition.ts';
import { groupConfigs } from './group-configs.ts';
import { clampToGroupLimits } from './group-limits.ts';
import { parseConfigValue, validateConfigValue } from './parse.ts';
import { sameAsTotalRetention } from './tiering-rules.ts';
import { restoreInProgress, topicConfigs, topicConfigsHiddenIfUnset } from './topic-configs.ts';
import { configTable, findConfigDefinition } from './validate.ts';

/** Broker configs whose default value is calculated by {@link defaultReplicationFactor}. */
const replicationFactorConfigs = new Set([
  'default.replication.factor',
  'offsets.topic.replication.factor',
  'transaction.state.log.replication.factor',
  'share.coordinator.state.topic.replication.factor',
]);

/** Where the value of a config was set, in order of precedence. */
export type ConfigSource = 'topic' | 'group' | 'client-metrics' | 'dynamic-broker' | 'dynamic-default-broker' | 'static' | 'default';

/** Kafka's codes of config sources in a DescribeConfigs response. */
export const configSourceCodes: Readonly<Record<ConfigSource, number>> = {
  topic: 1,
  'dynamic-broker': 2,
  'dynamic-default-broker': 3,
  static: 4,
  default: 5,
  'client-metrics': 7,
  group: 8,
};

/** A config value and where it was set. If a topic config falls back to a broker config, `name` is the name of the broker config. */
export interface ConfigWithSource {
  readonly name: string;
  readonly value: string | null;
  readonly source: ConfigSource;
}

/** One config of a DescribeConfigs response. */
export interface DescribedConfig extends ConfigWithSource {
  readonly type: ConfigType;
  readonly readOnly: boolean;
  /** True for passwords and unknown configs, whose values are omitted from DescribeConfigs responses. */
  readonly sensitive: boolean;
  readonly doc: string;
  /** All values that are set for this config, with their sources, in order of precedence. The first value takes effect. */
  readonly synonyms: readonly ConfigWithSource[];
}

export interface EffectiveConfigsOptions {
  readonly nodeId: number;
  /** Configs that were set when the broker started. */
  readonly properties?: ReadonlyMap<string, string>;
}

/**
 * Finds the effective value of each config. The first existing value takes effect: the value for the topic or group, for this broker, for
 * all brokers, the value that was set when the broker started, or the default. Most methods take a metadata image, so that a caller can
 * read several configs at the same metadata offset.
 */
export class EffectiveConfigs {
  readonly nodeId: number;
  readonly #properties: ReadonlyMap<string, string>;
  readonly #staticBrokerNumbers = new Map<string, number>();
  /** Parsed log configs by topic name, for the latest metadata image. Cached, because all partitions of a topic have the same configs. */
  #logConfigs: { readonly image: MetadataImage; readonly byTopic: Map<string, LogConfig> } | undefined;

  constructor(options: EffectiveConfigsOptions) {
    this.nodeId = options.nodeId;
    this.#properties = options.properties ?? new Map();
  }

  /** The value of a broker config on this broker; null if the config has no value. An unknown config has no default. */
  broker(image: MetadataImage, name: string): string | null {
    return this.brokerConfigFallbacks(image, name, String(this.nodeId))[0]?.value ?? null;
  }

  /**
   * The value of a broker config for one listener: `listener.name.internal.ssl.client.auth` overrides `ssl.client.auth` for the listener
   * INTERNAL.
   */
  listener(image: MetadataImage, listenerName: string, name: string): string | null {
    return this.broker(image, `listener.name.${listenerName.toLowerCase()}.${name}`) ?? this.broker(image, name);
  }

  /** The value of a boolean broker config on this broker. */
  brokerBoolean(image: MetadataImage, name: string): boolean {
    return this.broker(image, name)?.trim().toLowerCase() === 'true';
  }

  /** The value of a numeric broker config on this broker. */
  brokerNumber(image: MetadataImage, name: string): number {
    return firstNumber(brokerConfigs.get(name), this.brokerConfigFallbacks(image, name, String(this.nodeId)));
  }

  /** The value of a topic config. If the topic does not exist, returns the value that a new topic would have. */
  topic(image: MetadataImage, topic: string, name: string): string {
    const definition = topicConfigs.get(name);
    if (definition === undefined) throw new Error(`unknown topic config ${name}`);
    const own = image.configs.of('topic', topic).get(name);
    return own ?? this.topicFallbacks(image, definition, topic)[0]!.value ?? '';
  }

  /** The value of a numeric topic config, limited to the range of safe integers. */
  topicNumber(image: MetadataImage, topic: string, name: string): number {
    const definition = topicConfigs.get(name);
    if (definition === undefined) throw new Error(`unknown topic config ${name}`);
    const own = parseNumber(definition, image.configs.of('topic', topic).get(name));
    return own ?? firstNumber(definition, this.topicFallbacks(image, definition, topic));
  }

  /**
   * The effective min.insync.replicas of a partition, which is at most its replication factor. Default: 2 for three or more replicas, else
   * 1. Ignores the value that was set when this broker started, because the partition leader and the controller must use the same value. If
   * they used different values, the leader could commit records that an eligible leader replica lacks (P4, P8).
   */
  minInsyncReplicas(image: MetadataImage, topic: string, partition: number): number {
    const known = image.topics.byName(topic)?.partitions[partition];
    return this.minInsyncReplicasWith(image, topic, known === undefined ? defaultReplicationFactor(image) : replicationFactorOf(known));
  }

  /** The effective min.insync.replicas of a topic with this replication factor. See {@link minInsyncReplicas}. */
  minInsyncReplicasWith(image: MetadataImage, topic: string, replicationFactor: number): number {
    const name = 'min.insync.replicas';
    const text = image.configs.of('topic', topic).get(name) ?? image.configs.of('broker', '').get(name);
    const wanted = parseNumber(topicConfigs.get(name), text) ?? defaultMinInsyncReplicas(replicationFactor);
    return Math.max(1, Math.min(wanted, replicationFactor));
  }

  /**
   * The value of a numeric broker config that cannot change while the broker runs. The value is cached, because some configs are read for
   * every request.
   */
  staticBrokerNumber(name: string): number {
    let number = this.#staticBrokerNumbers.get(name);
    if (number === undefined) this.#staticBrokerNumbers.set(name, (number = this.brokerNumber(emptyImage, name)));
    return number;
  }

  /** The value that was set for a broker config when the broker started; undefined if none was set. */
  startProperty(name: string): string | undefined {
    return this.#properties.get(name);
  }

  /** True if this broker has an authorizer, so that ACLs take effect. */
  get hasAuthorizer(): boolean {
    return (this.startProperty('authorizer.class.name') ?? '') !== '';
  }

  /** The value of a numeric group config, limited to the minimum and maximum in the broker configs. */
  groupNumber(image: MetadataImage, group: string, name: string): number {
    const definition = groupConfigs.get(name)!;
    const own = parseNumber(definition, image.configs.of('group', group).get(name));
    if (own === undefined) return firstNumber(definition, this.configFallbacks(image, definition));
    return clampToGroupLimits(name, own, (limit) => this.staticBrokerNumber(limit));
  }

  /** The value of a group config that has no broker config as its default. */
  group(image: MetadataImage, group: string, name: string): string {
    return image.configs.of('group', group).get(name) ?? groupConfigs.get(name)!.default ?? '';
  }

  /** Parsed configs for the logs of a topic. The result is cached, because all partitions of the topic use the same configs. */
  logConfig(image: MetadataImage, topic: string): LogConfig {
    if (this.#logConfigs?.image !== image) this.#logConfigs = { image, byTopic: new Map() };
    const { byTopic } = this.#logConfigs;
    const known = byTopic.get(topic);
    if (known !== undefined) return known;
    const config = this.#readLogConfig(image, topic);
    byTopic.set(topic, config);
    return config;
  }

  /** Like {@link topicNumber}, but exact above 2^53. */
  #topicBigInt(image: MetadataImage, topic: string, name: string): bigint {
    const value = parseConfigValue('long', this.topic(image, topic, name));
    return typeof value === 'bigint' ? value : BigInt(this.topicNumber(image, topic, name));
  }

  #readLogConfig(image: MetadataImage, topic: string): LogConfig {
    const text = (name: string) => this.topic(image, topic, name).trim();
    const number = (name: string) => this.topicNumber(image, topic, name);
    const choice = (name: string) => validOrDefault(topicConfigs.get(name)!, text(name));
    const local = (name: string, totalName: string) => {
      const value = text('remote.log.copy.disable').toLowerCase() === 'true' ? sameAsTotalRetention : number(name);
      return value === sameAsTotalRetention ? number(totalName) : value;
    };
    const restoreId = text(restoreInProgress);
    const compressionType = choice('compression.type') as LogConfig['compressionType'];
    return {
      segmentBytes: number('segment.bytes'),
      segmentMs: number('segment.ms'),
      segmentJitterMs: number('segment.jitter.ms'),
      segmentIndexBytes: number('segment.index.bytes'),
      indexIntervalBytes: number('index.interval.bytes'),
      retentionMs: number('retention.ms'),
      retentionBytes: number('retention.bytes'),
      localRetentionMs: local('local.retention.ms', 'retention.ms'),
      localRetentionBytes: local('local.retention.bytes', 'retention.bytes'),
      cleanupPolicy: parseList(text('cleanup.policy')) as LogConfig['cleanupPolicy'],
      deleteRetentionMs: number('delete.retention.ms'),
      minCompactionLagMs: number('min.compaction.lag.ms'),
      maxCompactionLagMs: number('max.compaction.lag.ms'),
      minCleanableDirtyRatio: number('min.cleanable.dirty.ratio'),
      maxMessageBytes: number('max.message.bytes'),
      maxDecompressedMessageBytes: number('max.decompressed.message.bytes'),
      messageTimestampType: choice('message.timestamp.type') as LogConfig['messageTimestampType'],
      messageTimestampBeforeMaxMs: this.#topicBigInt(image, topic, 'message.timestamp.before.max.ms'),
      messageTimestampAfterMaxMs: this.#topicBigInt(image, topic, 'message.timestamp.after.max.ms'),
      compressionType,
      compressionLevel:
        compressionType === 'gzip' || compressionType === 'zstd'
          ? toCompressionLevel(number(compressionType === 'gzip' ? 'compression.gzip.level' : 'compression.zstd.level'), compressionType)
          : undefined,
      fileDeleteDelayMs: number('file.delete.delay.ms'),
      producerIdExpirationMs: this.brokerNumber(image, 'producer.id.expiration.ms'),
      flush: text('flush.mode') as LogConfig['flush'],
      // A restore uses DeleteRecords to set the log start offset, which needs the policy "delete".
      ...(restoreId !== '' && { restoreId, cleanupPolicy: ['delete'], retentionMs: -1, retentionBytes: -1 }),
    };
  }

  /** All configs of a topic, for a DescribeConfigs response. */
  describeTopic(image: MetadataImage, topic: string): DescribedConfig[] {
    const own = image.configs.of('topic', topic);
    return listDefinitions('topic', own.keys()).map((definition) => {
      const value = own.get(definition.name);
      const places = this.topicFallbacks(image, definition, topic);
      const synonyms = value === undefined ? places : [{ name: definition.name, value, source: 'topic' as const }, ...places];
      return toDescribedConfig(definition, synonyms, false);
    });
  }

  /** All configs of a group or client metrics subscription, for a DescribeConfigs response. */
  describeResource(image: MetadataImage, resource: 'group' | 'client-metrics', name: string): DescribedConfig[] {
    const own = image.configs.of(resource, name);
    return listDefinitions(resource, []).map((definition) => {
      const value = own.get(definition.name);
      const places = this.configFallbacks(image, definition);
      return toDescribedConfig(
        definition,
        value === undefined ? places : [{ name: definition.name, value, source: resource }, ...places],
        false,
      );
    });
  }

  /** All configs of a broker, for a DescribeConfigs response. If `name` is empty, returns only the configs that are set for all brokers. */
  describeBroker(image: MetadataImage, name: string): DescribedConfig[] {
    const ofCluster = image.configs.of('broker', '');
    const definitions = listDefinitions('broker', [...ofCluster.keys(), ...image.configs.of('broker', name).keys()]);
    if (name !== '')
      return definitions.map((definition) =>
        toDescribedConfig(definition, this.brokerConfigFallbacks(image, definition.name, name), !definition.dynamic),
      );
    return definitions
      .filter((definition) => ofCluster.has(definition.name))
      .map((definition) => {
        const found = { name: definition.name, value: ofCluster.get(definition.name)!, source: 'dynamic-default-broker' as const };
        return toDescribedConfig(definition, [found], !definition.dynamic);
      });
  }

  /** The values that a topic config falls back to if it is not set for the topic, in order of precedence. The last value is the default. */
  topicFallbacks(image: MetadataImage, definition: ConfigDefinition, topic: string): ConfigWithSource[] {
    if (definition.name === 'min.insync.replicas') return this.minInsyncReplicasFallbacks(image, definition.name, topic);
    return this.configFallbacks(image, definition);
  }

  /** The values that a config falls back to, in order of precedence: its broker configs, then the default. */
  configFallbacks(image: MetadataImage, definition: ConfigDefinition): ConfigWithSource[] {
    const found = definition.synonyms.flatMap((synonym) => this.synonymFallbacks(image, synonym, definition));
    const set = found.filter(({ source }) => source !== 'default');
    const [strongestDefault] = found.filter(({ source, value }) => source === 'default' && value !== null);
    return [...set, strongestDefault ?? { name: definition.name, value: definition.default, source: 'default' }];
  }

  /**
   * The values that min.insync.replicas of a topic falls back to, in order of precedence. These values are not limited to the replication
   * factor.
   */
  minInsyncReplicasFallbacks(image: MetadataImage, name: string, topic: string): ConfigWithSource[] {
    const [first] = image.topics.byName(topic)?.partitions ?? [];
    const value = String(defaultMinInsyncReplicas(first === undefined ? defaultReplicationFactor(image) : replicationFactorOf(first)));
    const ofCluster = image.configs.of('broker', '').get(name);
    const set: ConfigWithSource[] = ofCluster === undefined ? [] : [{ name, value: ofCluster, source: 'dynamic-default-broker' }];
    return [...set, { name, value, source: 'default' }];
  }

  synonymFallbacks(image: MetadataImage, synonym: BrokerConfigSynonym, definition: ConfigDefinition): ConfigWithSource[] {
    return this.brokerConfigFallbacks(image, synonym.broker, String(this.nodeId)).map((place) => ({
      ...place,
      value: convertToMilliseconds(definition, place.value, synonym.factor),
    }));
  }

  brokerConfigFallbacks(image: MetadataImage, name: string, brokerId: string): ConfigWithSource[] {
    const places: ConfigWithSource[] = [];
    const add = (value: string | null | undefined, source: ConfigSource) => {
      if (value !== undefined && value !== null) places.push({ name, value, source });
    };
    add(image.configs.of('broker', brokerId).get(name), 'dynamic-broker');
    add(image.configs.of('broker', '').get(name), 'dynamic-default-broker');
    if (brokerId === String(this.nodeId)) add(this.#properties.get(name), 'static');
    add(computedBrokerDefault(image, name) ?? brokerConfigs.get(name)?.default, 'default');
    return places;
  }
}

function toDescribedConfig(definition: ConfigDefinition, synonyms: readonly ConfigWithSource[], readOnly: boolean): DescribedConfig {
  // As in Kafka, an unknown config may be the secret of a plugin.
  const sensitive = definition.type === 'password' || definition.type === 'unknown';
  const shown = synonyms.map((synonym) => ({ ...synonym, value: sensitive ? null : normalizeValue(definition.type, synonym.value) }));
  const [first] = shown;
  return {
    name: definition.name,
    value: first?.value ?? null,
    source: first?.source ?? 'default',
    type: definition.type,
    readOnly,
    sensitive,
    doc: definition.doc,
    synonyms: shown,
  };
}

/** Normalizes a value, so that responses contain `true` for `TRUE`, `a,b` for `a, b`, and numbers without spaces. */
function normalizeValue(type: ConfigType, value: string | null): string | null {
  if (value === null) return null;
  if (type === 'boolean') return value.trim().toLowerCase();
  if (type === 'list') return [...new Set(value.split(',').map((part) => part.trim()))].join(',');
  return type === 'string' ? value : value.trim();
}

/** Lists the configs of a resource type by name, together with the ignored, unknown and hidden configs that are set. */
function listDefinitions(resource: ConfigResource, setNames: Iterable<string>): ConfigDefinition[] {
  const alwaysListed = [...configTable(resource).keys()].filter((name) => !topicConfigsHiddenIfUnset.has(name));
  return [...new Set([...alwaysListed, ...setNames])]
    .sort()
    .map((name) => findConfigDefinition(resource, name) ?? defineConfig(name, 'unknown', null, 'Unknown config.', { effect: 'inert' }));
}

/** Converts a value from hours or minutes to milliseconds. -1 means unlimited and stays the same. */
function convertToMilliseconds(definition: ConfigDefinition, value: string | null, factor: number): string | null {
  if (value === null || factor === 1) return value;
  const whole = parseConfigValue(definition.type, value);
  return typeof whole !== 'bigint' ? value : whole < 0n ? '-1' : String(whole * BigInt(factor));
}

/**
 * Parses the value of a numeric config, and limits it to the range of safe integers. Returns undefined if there is no valid value. The
 * metadata log can contain values that another version has accepted, so an invalid value must not cause an exception.
 */
function parseNumber(definition: ConfigDefinition | undefined, text: string | null | undefined): number | undefined {
  const value = definition === undefined || text === null || text === undefined ? undefined : parseConfigValue(definition.type, text);
  if (typeof value !== 'number' && typeof value !== 'bigint') return undefined;
  return Math.min(Math.max(Number(value), Number.MIN_SAFE_INTEGER), Number.MAX_SAFE_INTEGER);
}

/** The first valid value of a numeric config. The last value is the default, which is always valid. */
function firstNumber(definition: ConfigDefinition | undefined, values: readonly ConfigWithSource[]): number {
  for (const { value } of values) {
    const number = parseNumber(definition, value);
    if (number !== undefined) return number;
  }
  throw new Error(`there is no numeric config ${definition?.name}`);
}

/** Returns the default for a value that another version has accepted, but this version does not know. */
function validOrDefault(definition: ConfigDefinition, text: string): string {
  return validateConfigValue(definition, text) === undefined ? text : definition.default!;
}

function parseList(text: string): readonly string[] {
  return parseConfigValue('list', text) as readonly string[];
}

function toCompressionLevel(level: number, codec: 'gzip' | 'zstd'): number | undefined {
  return codec === 'gzip' && level === -1 ? undefined : level;
}

/**
 * Default of default.replication.factor: 3, or the number of registered brokers if there are fewer. Fenced brokers count as registered, so
 * the default does not change while a broker is down.
 */
function defaultReplicationFactor(image: MetadataImage): number {
  return Math.min(Math.max(image.brokers.all().length, 1), 3);
}

/**
 * Default of min.insync.replicas: 2 for a replication factor of at least 3, else 1. With three replicas and the value 2, producers can
 * still write while one broker is down.
 */
function defaultMinInsyncReplicas(replicationFactor: number): number {
  return replicationFactor >= 3 ? 2 : 1;
}

/** Default of a broker config that depends on the number of registered brokers. Undefined for configs with a fixed default. */
function computedBrokerDefault(image: MetadataImage, name: string): string | undefined {
  if (replicationFactorConfigs.has(name)) return String(defaultReplicationFactor(image));
  if (name === 'min.insync.replicas') return String(defaultMinInsyncReplicas(defaultReplicationFactor(image)));
  return undefined;
}
