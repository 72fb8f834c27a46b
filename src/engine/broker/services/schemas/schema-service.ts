import type { Cluster } from '#client';
import type { EffectiveConfigs, MetadataImage } from '#metadata';
import type { Clock, Logger, Random } from '#platform';
import type { BuiltInRegistry, SchemaCodecs, SchemaRegistry, TopicRegistry } from '#schemas';
import { contextOfSetting, schemasTopic, topicContextConfig } from '#schemas/model/subjects.ts';
import { adviseMemory } from '../../config/memory-limits.ts';

export interface SchemaServiceOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly image: () => MetadataImage;
  readonly hasBrokerSession: () => boolean;
  /** Sends requests with the rights of this broker. */
  readonly client: () => Cluster;
  /** Memory limit for the state of the registry. The parsed schemas may use another 50 % of this limit. */
  readonly maxBytes: number;
  /**
   * Maximum length of a schema, including its references, that the registry may parse. By default, only the registry's own limit applies.
   */
  readonly maxLength?: number | undefined;
}

/** The schema registry of a broker, and its cache of parsed schemas. The modules of both are loaded on first use. */
export class SchemaService {
  readonly #options: SchemaServiceOptions;
  #loading: Promise<{ registry: TopicRegistry; ofRecords: SchemaRegistry; codecs: SchemaCodecs }> | undefined;
  #registry: TopicRegistry | undefined;

  constructor(options: SchemaServiceOptions) {
    this.#options = options;
  }

  async registry(): Promise<BuiltInRegistry> {
    return (await (this.#loading ??= this.#load())).registry;
  }

  /** Returns the parsed schemas for records. The schemas come from the registry at `schema.registry.url`, if that setting is present. */
  async codecs(): Promise<SchemaCodecs> {
    return (await (this.#loading ??= this.#load())).codecs;
  }

  /** Returns the registry from which {@link codecs} reads its schemas. */
  async registryOfRecords(): Promise<SchemaRegistry> {
    return (await (this.#loading ??= this.#load())).ofRecords;
  }

  /** Whether {@link registryOfRecords} may contain schemas. This check does not load the modules of the registry. */
  mayHaveSchemas(): boolean {
    const { configs, image } = this.#options;
    return Boolean(configs.broker(image(), 'schema.registry.url')) || image().topics.byName(schemasTopic) !== undefined;
  }

  /** The context in which the ids of a topic's records are looked up. */
  contextOf(topic: string): string {
    return contextOfSetting(this.#options.image().configs.of('topic', topic).get(topicContextConfig));
  }

  /**
   * Sets the context of a topic, unless the topic already has a context or does not exist. @returns whether the context was set @throws
   * KafkaError, NetworkError
   */
  async storeContext(topic: string, context: string): Promise<boolean> {
    const { image, client, log } = this.#options;
    if (image().topics.byName(topic) === undefined || image().configs.of('topic', topic).has(topicContextConfig)) return false;
    const { alterSettings } = await import('#client');
    await alterSettings(client(), { kind: 'topic', name: topic }, { [topicContextConfig]: context });
    log.info({ topic, context }, 'the topic now uses the schema context of its subjects');
    return true;
  }

  /** Call this method after each metadata change. */
  apply(): void {
    this.#registry?.checkTopic();
  }

  async #load() {
    const [{ RemoteRegistry, SchemaCodecs, TopicRegistry, parseSchema }, { SchemasTopicLog }] = await Promise.all([
      import('#schemas'),
      import('./schemas-topic.ts'),
    ]);
    const { clock, random, log, configs, image, client, maxBytes, maxLength } = this.#options;
    const setting = (name: `schema.registry.${'url' | 'basic.auth.user.info'}`) => configs.broker(image(), name) || undefined;
    const url = setting('schema.registry.url');
    const registry = new TopicRegistry({
      log: new SchemasTopicLog({ ...this.#options, cluster: client() }),
      clock,
      random,
      logger: log.child({ part: 'schemas' }),
      parse: parseSchema,
      maxBytes,
      smallBroker: maxLength === undefined ? undefined : { maxLength, advice: adviseMemory() },
      hasExternalRegistry: url !== undefined,
    });
    this.#registry = registry;
    const external = url === undefined ? undefined : new RemoteRegistry({ url, userInfo: setting('schema.registry.basic.auth.user.info') });
    const ofRecords = external ?? registry;
    return { registry, ofRecords, codecs: new SchemaCodecs({ registry: ofRecords, clock, maxBytes: maxBytes / 2 }) };
  }
}
