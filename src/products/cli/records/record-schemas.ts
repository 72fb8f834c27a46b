import {
  asGivenText,
  blockingRunner,
  type Cluster,
  type ParsedRecord,
  RecordEncoder,
  readMetadata,
  type SchemaAccess,
  type SchemaChoice,
  SchemaMismatch,
  TopicContexts,
} from '#client';
import { formatAddress, programVersion } from '#platform';
import { KafkaError } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { describeClusterGoals } from '#protocol/extensions/cluster-goals.ts';
import type { RemoteRegistryOptions, SchemaCodecs } from '#schemas';
import { RegistryError } from '#schemas/model/errors.ts';
import { schemasTopic } from '#schemas/model/subjects.ts';
import type { ClientCredentials } from '#security';
import type { GivenParts } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import { registryTransport } from '../common/registry-transport.ts';
import { exitCodes } from '../exit-codes.ts';
import { parseIntegerFlag } from '../integer-flag.ts';

/** While the cluster has no schemas, a command that follows a topic checks for new schemas at this interval. */
const recheckMs = 1_000;

export interface RegistryFlags {
  schemaRegistry?: string;
}

/** The flags of `produce` that select schemas. */
export type EncodingFlags = RegistryFlags & { encode?: boolean } & {
  [Name in `${'key' | 'value'}${'Subject' | 'Version' | 'SchemaId' | 'Message'}`]?: string;
};

/**
 * Connects to the registry that --schema-registry names. Without the flag, connects to the built-in registry of the brokers. The registry
 * decides what the user may do.
 */
export function connectToSchemas(cluster: Cluster, credentials: ClientCredentials, { schemaRegistry }: RegistryFlags): SchemaAccess {
  const { clock } = cluster;
  let codecs: Promise<SchemaCodecs> | undefined;
  let known = { hasRegistry: schemaRegistry !== undefined, until: schemaRegistry === undefined ? 0 : Number.POSITIVE_INFINITY };
  const contexts = new TopicContexts();
  const check = async () => {
    const isOurs = await isOurCluster(cluster);
    const hasRegistry = isOurs && (await mayHaveSchemas(cluster));
    known = { hasRegistry, until: isOurs && !hasRegistry ? clock.monotonic() + recheckMs : Number.POSITIVE_INFINITY };
    return hasRegistry;
  };
  const load = async () => {
    const { RemoteRegistry, SchemaCodecs } = await import('#schemas');
    // Do not send the credentials for the brokers to an external registry.
    const registry = new RemoteRegistry(schemaRegistry === undefined ? builtInRegistryOf(cluster, credentials) : { url: schemaRegistry });
    return new SchemaCodecs({ registry, clock });
  };
  return {
    clock,
    hasRegistry: () => (clock.monotonic() < known.until ? known.hasRegistry : check()),
    codecs: () => (codecs ??= load()),
    contextOf: (topic) => contexts.of(cluster, topic),
    payloads: blockingRunner,
    mayRead: () => true,
  };
}

/**
 * Whether the brokers are kafka-lite-cluster brokers. Uses ApiVersions instead of an HTTP request, because other Kafka brokers log an error
 * when they get an HTTP request.
 */
async function isOurCluster(cluster: Cluster): Promise<boolean> {
  const request = { clientSoftwareName: 'kafka-lite-cluster', clientSoftwareVersion: programVersion(), includePrivateApis: true };
  const { apiKeys } = await cluster.send('anyone', apiVersions, request);
  return apiKeys.some(({ apiKey }) => apiKey === describeClusterGoals.key);
}

async function mayHaveSchemas(cluster: Cluster): Promise<boolean> {
  try {
    return (await readMetadata(cluster, [schemasTopic])).topics.has(schemasTopic);
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'TOPIC_AUTHORIZATION_FAILED') return true;
    throw error;
  }
}

function builtInRegistryOf({ metadata }: Cluster, credentials: ClientCredentials): RemoteRegistryOptions {
  const addresses = metadata.brokers.all().map(({ endpoints }) => formatAddress(endpoints[0]!));
  return {
    url: addresses.map((address) => `${credentials.tls === undefined ? 'http' : 'https'}://${address}`).join(),
    transport: registryTransport(credentials),
  };
}

/** Encodes the input of `produce`. */
export class InputEncoder {
  readonly #access: SchemaAccess;
  readonly #encoder: RecordEncoder;
  #count = 0;

  /** @throws UsageError */
  constructor(topic: string, access: SchemaAccess, flags: EncodingFlags) {
    this.#access = access;
    this.#encoder = new RecordEncoder(access, {
      topic,
      encode: flags.encode,
      key: choiceOf('key', flags),
      value: choiceOf('value', flags),
    });
  }

  get parts(): GivenParts {
    return this.#encoder.parts;
  }

  /** Finds the schemas of the topic. @throws CliError */
  async start(): Promise<void> {
    try {
      await this.#access.clock.scheduler.run(this.#encoder.findSchemas());
    } catch (error) {
      throw asCliError(error, '');
    }
  }

  /**
   * @param defaultKey the value of --key
   * @param input the input format. With `text`, the key and the value are text. With `raw`, the value is bytes, but it is treated as text
   * if the user has chosen a schema for it
   * @throws CliError
   */
  encode(parsed: ParsedRecord, defaultKey: Buffer | undefined, input: string): ParsedRecord | Promise<ParsedRecord> {
    const place = ++this.#count;
    const { parts } = this;
    if (!parts.key && !parts.value && parsed.json === undefined) return parsed;
    const isText = input === 'text' || (input === 'raw' && this.#encoder.isChosen('value'));
    const hasDefaultKey = parsed.key === null && defaultKey !== undefined;
    const key = hasDefaultKey ? defaultKey : parsed.key;
    const json = {
      key: parts.key && (isText || hasDefaultKey) ? asGivenText(key) : parsed.json?.key,
      value: parts.value && isText ? asGivenText(parsed.value as Buffer | null) : parsed.json?.value,
    };
    return this.#encode({ ...parsed, key, json }, place);
  }

  async #encode(record: ParsedRecord, place: number): Promise<ParsedRecord> {
    try {
      return await this.#access.clock.scheduler.run(this.#encoder.encode(record));
    } catch (error) {
      throw asCliError(error, `Record ${place} of the input: `);
    }
  }
}

function asCliError(error: unknown, place: string): unknown {
  const options = { cause: error, help: 'To write records without a schema, add --no-encode.' };
  if (error instanceof SchemaMismatch)
    return new CliError(`${place}${error.message.replace(/[^.?]$/, '$&.')} All earlier records were written.`, exitCodes.usage, options);
  if (!(error instanceof RegistryError)) return error;
  const exitCode = error.status === 404 ? exitCodes.notFound : error.status >= 500 ? exitCodes.notReady : exitCodes.failed;
  return new CliError(place + error.message, exitCode, options);
}

function choiceOf(part: 'key' | 'value', flags: EncodingFlags): SchemaChoice {
  const parse = (name: string, text: string | undefined) => parseIntegerFlag(`--${part}-${name}`, text, 1);
  const [subject, message] = [flags[`${part}Subject`], flags[`${part}Message`]];
  const [version, id] = [parse('version', flags[`${part}Version`]), parse('schema-id', flags[`${part}SchemaId`])];
  if (id !== undefined && (subject ?? version) !== undefined)
    throw new UsageError(`--${part}-schema-id`, id, `cannot be combined with --${part}-subject or --${part}-version`, 'Remove one of them');
  if (flags.encode === false && (subject ?? message ?? version ?? id) !== undefined)
    throw new CliError(`--no-encode cannot be combined with a schema for the ${part}. Remove one of them.`, exitCodes.usage);
  return { subject, version, id, message };
}
