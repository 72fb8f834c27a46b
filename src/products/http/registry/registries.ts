import { type Cluster, TopicContexts } from '#client';
import type { Clock } from '#platform';
import type { BuiltInRegistry, RemoteRegistry, SchemaCodecs, SchemaRegistry } from '#schemas';
import { schemasTopic } from '#schemas/model/subjects.ts';
import type { BrokerInfo } from '../backend.ts';
import { HttpProblem } from '../errors/problem.ts';
import type { SchemaRegistrySettings } from '../security/access.ts';

/** The schema registries of a server. Their code loads on first use. They do not check permissions; `SubjectRights` does that. */
export class Registries {
  readonly #broker: BrokerInfo | undefined;
  readonly #settings: SchemaRegistrySettings | undefined;
  readonly #contexts = new TopicContexts();
  #external: Promise<RemoteRegistry> | undefined;
  #codecs: SchemaCodecs | undefined;

  constructor(broker: BrokerInfo | undefined, settings: SchemaRegistrySettings | undefined) {
    this.#broker = broker;
    this.#settings = settings;
  }

  /** False in a gateway without `schema.registry.url`. */
  get isAvailable(): boolean {
    return this.#broker?.schemaRegistry !== undefined || this.hasExternal;
  }

  /** Whether `schema.registry.url` is set. */
  get hasExternal(): boolean {
    return this.#settings !== undefined;
  }

  /** Returns the broker's built-in schema registry; undefined in a gateway. */
  builtIn(): Promise<BuiltInRegistry> | undefined {
    return this.#broker?.schemaRegistry?.();
  }

  /**
   * Returns the registry that serves Confluent's API routes: the built-in registry in a broker, and the external registry in a gateway.
   * @throws HttpProblem 501
   */
  served(): Promise<SchemaRegistry> {
    return this.builtIn() ?? this.external();
  }

  /**
   * Returns the registry that holds the schemas of records. An external registry, if configured, takes precedence over the built-in
   * registry. @throws HttpProblem 501
   */
  ofRecords(): Promise<SchemaRegistry> {
    return this.hasExternal ? this.external() : this.served();
  }

  /**
   * Whether the registry of {@link ofRecords} may contain schemas. False means that it is certainly empty. This check loads no registry
   * code.
   */
  mayHaveSchemas({ metadata }: Cluster): boolean {
    return this.hasExternal || (this.isAvailable && metadata.topics.byName(schemasTopic) !== undefined);
  }

  /**
   * Returns the schema registry context that holds the schemas of a topic. The caller must already have authorized the client for the
   * topic.
   */
  contextOf(cluster: Cluster, topic: string): string | Promise<string> {
    return this.#broker?.schemaContexts?.contextOf(topic) ?? this.#contexts.of(cluster, topic);
  }

  /**
   * Returns the parsed schemas of the registry of {@link ofRecords}. A broker uses the same parsed schemas to validate records. @throws
   * HttpProblem 501
   */
  async codecs(clock: Clock): Promise<SchemaCodecs> {
    if (this.#broker?.schemaCodecs !== undefined) return this.#broker.schemaCodecs();
    if (this.#codecs !== undefined) return this.#codecs;
    const [registry, { SchemaCodecs }] = await Promise.all([this.ofRecords(), import('#schemas')]);
    return (this.#codecs ??= new SchemaCodecs({ registry, clock }));
  }

  /** @throws HttpProblem 501 */
  async external(): Promise<RemoteRegistry> {
    const settings = this.#settings;
    if (settings === undefined)
      throw new HttpProblem(501, 'SCHEMA_REGISTRY_MISSING', 'This server has no schema registry. Set schema.registry.url.');
    return (this.#external ??= import('#schemas').then(({ RemoteRegistry }) => new RemoteRegistry(settings)));
  }
}
