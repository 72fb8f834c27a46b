import { RegistryError } from '../model/errors.ts';
import { subjectOfReference } from '../model/references.ts';
import type {
  ConfigChange,
  Mode,
  Registration,
  RegistryConfig,
  RegistryOptions,
  SchemaContent,
  SchemaRegistry,
  SchemaRequest,
  SubjectVersion,
  Version,
} from '../model/registry.ts';
import { defaultContext, parseContext, qualifySubject } from '../model/subjects.ts';
import type { SchemaId } from '../model/wire.ts';
import { guidOf, tidyContent } from '../registry/content.ts';
import { RegistryConnection, type RemoteRegistryOptions } from './registry-connection.ts';
import { configOf, contentOf, integerOf, listOf, modeOf, objectOf, textOf, versionNameOf, versionOf } from './responses.ts';

const pageSize = 500;
/** Maximum total length of a list of schemas. It limits memory use, and stops the paging if a registry never returns a last page. */
const maxListedLength = 256 * 1024 * 1024;
const lengthOfEmptyVersion = 500;

/**
 * The client of a registry with Confluent's REST API. It caches nothing. If an older registry lacks a route or a field, the client uses
 * other routes.
 */
export class RemoteRegistry implements SchemaRegistry {
  readonly #connection: RegistryConnection;

  /** @throws RegistryError if an address is invalid */
  constructor(options: RemoteRegistryOptions) {
    this.#connection = new RegistryConnection(options);
  }

  /** The registry addresses, separated by commas. Passwords are removed. */
  get url(): string {
    return this.#connection.url;
  }

  /** The context that the registry's URL selects, if the URL ends with `/contexts/.name`. */
  get context(): string | undefined {
    const [, name] = /\/contexts\/([^/,]+)\/?$/.exec(this.url) ?? [];
    return name && parseContext(name.replaceAll(/%3a/gi, ':'));
  }

  async resolveSubject(subject: string): Promise<string> {
    const { alias } = await this.getConfig(subject).catch((error: RegistryError): RegistryConfig => {
      // Treat status 404 or 422 as "no alias". Rethrow other errors, such as a denied request, because the subject may then have an alias
      // that this client cannot read.
      if (error.status !== 404 && error.status !== 422) throw error;
      return {};
    });
    return typeof alias === 'string' && alias !== '' ? subjectOfReference(alias, subject) : subject;
  }

  async register(subject: string, request: SchemaRequest, { normalize }: RegistryOptions = {}): Promise<Registration> {
    const path = `${subjectPath(subject)}/versions${queryOf({ normalize })}`;
    const response = objectOf(await this.#connection.request('POST', path, bodyOf(request)));
    if (response['schema'] !== undefined && Number(response['version']) > 0) {
      const { warning } = response;
      return { ...versionOf({ subject, ...response }), ...(typeof warning === 'string' && { warning }) };
    }
    // Before Confluent 8, the response contains only the id.
    const id = integerOf(response['id']);
    if (request.version !== undefined && request.version > 0) return this.getVersion(subject, request.version);
    const latest = await this.getVersion(subject, 'latest');
    return latest.id === id ? latest : this.lookUp(subject, { ...request, id: undefined, version: undefined }, { normalize });
  }

  async lookUp(subject: string, request: SchemaRequest, { normalize, deleted, format }: RegistryOptions = {}): Promise<SubjectVersion> {
    const path = subjectPath(subject) + queryOf({ normalize, deleted, format });
    return versionOf(await this.#connection.request('POST', path, bodyOf(request)));
  }

  async checkCompatibility(subject: string, version: Version | undefined, request: SchemaRequest, options: RegistryOptions = {}) {
    const check = (suffix: string) => {
      const path = `/compatibility${subjectPath(subject)}/versions${suffix}${queryOf({ verbose: true, normalize: options.normalize })}`;
      return this.#connection.request('POST', path, bodyOf(request));
    };
    const checking = version === undefined ? orWithoutRoute(check(''), () => check('/latest')) : check(`/${version}`);
    const response = await checking.catch((error: RegistryError) => {
      // Treat a schema for a new subject as compatible. Some registries respond with a "not found" error in this case.
      if (typeof version !== 'number' && (error.is('SUBJECT_NOT_FOUND') || error.is('VERSION_NOT_FOUND'))) return { is_compatible: true };
      throw error;
    });
    const { is_compatible: isCompatible, messages = [] } = objectOf(response);
    if (isCompatible === true) return [];
    const reasons = listOf(messages, textOf);
    return reasons.length > 0 ? reasons : ['The schema is incompatible. The registry gives no reason.'];
  }

  async listSubjects({ deleted, deletedOnly, subjectPrefix }: RegistryOptions = {}): Promise<string[]> {
    const subjects = listOf(await this.#get('/subjects', { deleted, deletedOnly, subjectPrefix }), textOf);
    return subjects.filter((subject) => hasPrefix(subject, subjectPrefix));
  }

  async listVersions(subject: string, { deleted, deletedOnly }: RegistryOptions = {}): Promise<number[]> {
    return listOf(await this.#get(`${subjectPath(subject)}/versions`, { deleted, deletedOnly }), integerOf);
  }

  async listSchemas(options: RegistryOptions = {}): Promise<SubjectVersion[]> {
    const versions = await orWithoutRoute(this.#listSchemasInPages(options), () => this.#listSchemasOfSubjects(options));
    return versions.filter(({ subject, aliases }) => aliases !== undefined || hasPrefix(subject, options.subjectPrefix));
  }

  async getVersion(subject: string, version: Version, { deleted, format }: RegistryOptions = {}): Promise<SubjectVersion> {
    return versionOf(await this.#get(`${subjectPath(subject)}/versions/${version}`, { deleted, format }));
  }

  async getVersionWithMetadata(subject: string, properties: Readonly<Record<string, string>>, { deleted, format }: RegistryOptions = {}) {
    const query = { key: Object.keys(properties), value: Object.values(properties), deleted, format };
    return versionOf(await this.#get(`${subjectPath(subject)}/metadata`, query));
  }

  async listReferrers(subject: string, version: Version): Promise<number[]> {
    return listOf(await this.#get(`${subjectPath(subject)}/versions/${version}/referencedby`), integerOf);
  }

  async getSchema(id: SchemaId, { subject, format, fetchMaxId }: RegistryOptions = {}) {
    const path = typeof id === 'number' ? `/schemas/ids/${id}` : `/schemas/guids/${segmentOf(id)}`;
    return contentOf(await orWithoutRoute(this.#get(path, { subject, format, fetchMaxId }), (error) => schemaNotFound(id, error)));
  }

  async listVersionsOfSchema(id: SchemaId, { subject, deleted }: RegistryOptions = {}): Promise<{ subject: string; version: number }[]> {
    if (typeof id === 'string') {
      const versions = [];
      for (const found of await this.listIdsOfGuid(id))
        versions.push(await this.listVersionsOfSchema(found.id, { subject: qualifySubject(found.context, '') || undefined, deleted }));
      return versions.flat();
    }
    const listing = orWithoutRoute(this.#get(`/schemas/ids/${id}/versions`, { subject, deleted }), async () =>
      (await this.listSchemas({ deleted })).filter((version) => version.id === id),
    );
    return listOf(await listing, versionNameOf);
  }

  async listIdsOfGuid(guid: string): Promise<{ context: string; id: number }[]> {
    const ids = await orWithoutRoute(this.#get(`/schemas/guids/${segmentOf(guid)}/ids`), (error) => schemaNotFound(guid, error));
    return listOf(ids, objectOf).map(({ context, id }) => ({ context: textOf(context), id: integerOf(id) }));
  }

  async deleteSubject(subject: string, { permanent }: RegistryOptions = {}): Promise<number[]> {
    return listOf(await this.#connection.request('DELETE', subjectPath(subject) + queryOf({ permanent })), integerOf);
  }

  async deleteVersion(subject: string, version: Version, { permanent }: RegistryOptions = {}): Promise<number> {
    return integerOf(await this.#connection.request('DELETE', `${subjectPath(subject)}/versions/${version}${queryOf({ permanent })}`));
  }

  async getConfig(subject: string | undefined, { defaultToGlobal }: RegistryOptions = {}): Promise<RegistryConfig> {
    try {
      return configOf(await this.#get(scopedPath('/config', subject), { defaultToGlobal }));
    } catch (error) {
      // Handle any 404 here. Older registries have no error code for a missing config, and some of them ignore defaultToGlobal.
      if (subject === undefined || !(error instanceof RegistryError) || error.status !== 404) throw error;
      if (defaultToGlobal) return this.getConfig(undefined);
      throw new RegistryError('CONFIG_NOT_FOUND', error.message);
    }
  }

  async updateConfig(subject: string | undefined, { compatibilityLevel, ...config }: ConfigChange): Promise<void> {
    await this.#connection.request('PUT', scopedPath('/config', subject), { compatibility: compatibilityLevel, ...config });
  }

  async deleteConfig(subject: string | undefined): Promise<RegistryConfig> {
    return configOf(await this.#connection.request('DELETE', scopedPath('/config', subject)));
  }

  async getMode(subject: string | undefined, { defaultToGlobal }: RegistryOptions = {}): Promise<Mode> {
    return modeOf(await orWithoutRoute(this.#get(scopedPath('/mode', subject), { defaultToGlobal }), () => 'READWRITE'));
  }

  async setMode(subject: string | undefined, mode: Mode, { force }: RegistryOptions = {}): Promise<void> {
    await this.#connection.request('PUT', scopedPath('/mode', subject) + queryOf({ force }), { mode });
  }

  async deleteMode(subject: string | undefined): Promise<Mode> {
    return modeOf(await this.#connection.request('DELETE', scopedPath('/mode', subject)));
  }

  async listContexts(): Promise<string[]> {
    return listOf(await orWithoutRoute(this.#get('/contexts'), () => [defaultContext]), textOf);
  }

  async deleteContext(context: string): Promise<void> {
    await this.#connection.request('DELETE', `/contexts/${segmentOf(context)}`);
  }

  /** Works only if the remote registry is the built-in registry of a kafka-lite broker. See `BuiltInRegistry.takeOver`. */
  async takeOver(): Promise<void> {
    await this.#connection.request('POST', '/v1/registry/takeover', {});
  }

  #get(path: string, query: Query = {}): Promise<unknown> {
    return this.#connection.request('GET', path + queryOf(query));
  }

  /**
   * Lists schemas page by page, until a page contains nothing new. A short page does not mean the end, because a registry may return fewer
   * schemas than requested. A registry may also ignore the offset.
   */
  async #listSchemasInPages({ subjectPrefix, latestOnly, deleted, aliases }: RegistryOptions): Promise<SubjectVersion[]> {
    const versions = new Map<string, SubjectVersion>();
    const readPage = (offset: number, limit: number): Promise<unknown> =>
      this.#get('/schemas', { subjectPrefix, latestOnly, deleted, aliases, offset, limit }).catch((error: RegistryError) => {
        // Retry with a smaller page, because kafka-lite-cluster brokers reject the request if the page has too many bytes.
        if (limit === 1 || !error.is('SCHEMA_TOO_LARGE')) throw error;
        return readPage(offset, Math.ceil(limit / 8));
      });
    for (let offset = 0, length = 0; length <= maxListedLength;) {
      const page = listOf(await readPage(offset, pageSize), versionOf);
      const knownCount = versions.size;
      for (const version of page) {
        versions.set(`${version.version} ${version.subject}`, version);
        length += version.schema.length + lengthOfEmptyVersion;
      }
      if (versions.size === knownCount || page.length > pageSize) return [...versions.values()];
      offset += page.length;
    }
    throw new RegistryError('FORWARDING_FAILED', 'The schemas of the registry have more than 256 MiB. Select some with a subject prefix.');
  }

  async #listSchemasOfSubjects({ subjectPrefix, latestOnly, deleted }: RegistryOptions): Promise<SubjectVersion[]> {
    const versions: SubjectVersion[] = [];
    for (const subject of await this.listSubjects({ subjectPrefix, deleted })) {
      const numbers = await this.listVersions(subject, { deleted });
      for (const number of latestOnly ? numbers.slice(-1) : numbers) versions.push(await this.getVersion(subject, number, { deleted }));
    }
    return versions;
  }
}

type Query = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;

/** Builds a query string. Omits flags that are false, because false is the default of all flags. */
function queryOf(query: Query): string {
  const pairs = Object.entries(query).flatMap(([name, values]) =>
    values === undefined || values === false ? [] : [values].flat().map((value) => `${name}=${encode(String(value))}`),
  );
  return pairs.length === 0 ? '' : `?${pairs.join('&')}`;
}

function encode(text: string): string {
  return encodeURIComponent(text.toWellFormed());
}

/**
 * Encodes a name as a URL path segment. The names `.` and `..` would select another route, because URL parsing resolves them even if they
 * are encoded.
 */
function segmentOf(name: string): string {
  if (/^\.{0,2}$/.test(name)) throw new RegistryError('INVALID_SUBJECT', `The name "${name}" cannot be part of a URL.`);
  return encode(name);
}

function subjectPath(subject: string): string {
  return `/subjects/${segmentOf(subject)}`;
}

function scopedPath(path: string, subject: string | undefined): string {
  return subject === undefined ? path : `${path}/${segmentOf(subject)}`;
}

/** Builds the body of a schema request. Omits fields with default values, because older registries reject unknown fields. */
function bodyOf(request: SchemaRequest): object {
  const { schema, schemaType, references, metadata, ruleSet, id, guid, version } = request;
  return {
    schema,
    ...(schemaType !== 'AVRO' && { schemaType }),
    ...(references?.length && { references }),
    metadata,
    ruleSet,
    id,
    // Send the GUID only if it differs from the computed GUID. Every registry that supports GUIDs can compute the default GUID itself.
    ...(guid !== undefined && guid !== guidOf(tidyContent(request as SchemaContent)) && { guid }),
    version,
  };
}

/**
 * Filters subjects by prefix in the client, because older registries ignore the prefix parameter. A prefix that names a context is not
 * checked here, because registries with contexts do the filtering themselves.
 */
function hasPrefix(subject: string, prefix = ''): boolean {
  return prefix.startsWith(':') || subject.startsWith(prefix);
}

/** Runs `fallback` if the registry lacks the route of a request. The error code is then a plain HTTP status, 404 or 405. */
async function orWithoutRoute<Result>(request: Promise<Result>, fallback: (error: RegistryError) => Result | Promise<Result>) {
  try {
    return await request;
  } catch (error) {
    if (error instanceof RegistryError && (error.errorCode === 404 || error.errorCode === 405)) return fallback(error);
    throw error;
  }
}

function schemaNotFound(id: SchemaId, { message }: RegistryError): never {
  throw new RegistryError('SCHEMA_NOT_FOUND', `Schema ${id} not found. ${message}`);
}
