/** Confluent's REST API of the schema registry. The generated client does not have these routes. */
import type { RequestOptions } from '#http/client/index.ts';
import { baseUrl } from './connection/base-url.ts';
import { fetchAsUser } from './login/session.ts';
import { pathOf } from './router.tsx';

export const schemaTypeNames = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' } as const;
export type SchemaType = keyof typeof schemaTypeNames;

export interface VersionName {
  readonly subject: string;
  readonly version: number;
}

export interface SchemaReference extends VersionName {
  readonly name: string;
}

export interface SchemaContent {
  readonly schemaType: SchemaType;
  readonly schema: string;
  readonly references: readonly SchemaReference[];
}

export interface SubjectVersion extends SchemaContent, VersionName {
  readonly id: number;
  readonly metadata?: object | null;
  readonly ruleSet?: object | null;
}

/** An error response of the registry. */
export class RegistryError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.name = 'RegistryError';
    this.status = status;
  }
}

export function hasStatus(error: unknown, ...statuses: readonly number[]): error is RegistryError {
  return error instanceof RegistryError && statuses.includes(error.status);
}

/** Resolves to `fallback` if the registry responds that something does not exist. */
export function orIfMissing<T, Fallback>(request: Promise<T>, fallback: Fallback): Promise<T | Fallback> {
  return request.catch((error: unknown) => (hasStatus(error, 404) ? fallback : Promise.reject(error)));
}

/**
 * Sends a request to the schema registry. A failed read is retried once, because the page may have switched to another broker.
 * @param signal given only for reads
 */
async function send<T>(method: string, path: string, { body, signal, headers }: RequestOptions & { body?: unknown }): Promise<T> {
  const content = body !== undefined && { body: JSON.stringify(body), headers: { ...headers, 'content-type': 'application/json' } };
  const request = () => fetchAsUser(baseUrl + path, { method, signal: signal ?? null, headers: { ...headers }, ...content });
  const response = await (signal === undefined ? request() : request().catch(request));
  if (response.ok) return (await response.json()) as T;
  const { message = `${response.url} returned status ${response.status}.` } = await response.json().catch(() => ({}));
  throw new RegistryError(response.status, message);
}

const get = <T>(path: string, signal: AbortSignal) => send<T>('GET', path, { signal });
const versionsPath = (subject: string) => pathOf('subjects', subject, 'versions');
const configPath = (subject: string | undefined) => (subject === undefined ? '/config' : pathOf('config', subject));

/** The registry client. In config methods, an undefined subject means the whole registry. All methods throw RegistryError. */
export const registry = {
  listSubjects: (deleted: boolean, signal: AbortSignal) => get<string[]>(`/subjects?deleted=${deleted}`, signal),
  /** The subjects whose names start with the name of a topic. */
  listSubjectsOfTopic: (topic: string, signal: AbortSignal) =>
    get<string[]>(`/subjects?subjectPrefix=${encodeURIComponent(topic)}-`, signal),
  listVersions: (subject: string, deleted: boolean, signal: AbortSignal) =>
    orIfMissing(get<number[]>(`${versionsPath(subject)}?deleted=${deleted}`, signal), []),
  /** Gets one version of a subject. A version number, unlike `latest`, also finds a soft-deleted version. */
  async getVersion(subject: string, version: number | 'latest', signal: AbortSignal): Promise<SubjectVersion> {
    const found = await get<SubjectVersion>(`${versionsPath(subject)}/${version}?deleted=${version !== 'latest'}`, signal);
    // Registries omit the defaults.
    return { ...found, schemaType: found.schemaType ?? 'AVRO', references: found.references ?? [] };
  },
  /** Lists the subject versions whose schema has this id. @param subject selects the context of the id */
  listVersionsOfId: (id: number, subject: string, deleted: boolean, signal: AbortSignal) =>
    get<VersionName[]>(
      `/schemas/ids/${id}/versions?${new URLSearchParams({ deleted: String(deleted), ...(subject !== '' && { subject }) })}`,
      signal,
    ),
  listIdsOfGuid: (guid: string, signal: AbortSignal) =>
    get<{ context: string; id: number }[]>(pathOf('schemas', 'guids', guid, 'ids'), signal),
  /** The ids of the schemas that reference a version. */
  listReferrers: ({ subject, version }: VersionName, signal: AbortSignal) =>
    orIfMissing(get<number[]>(`${versionsPath(subject)}/${version}/referencedby`, signal), []),
  /** Checks a schema's compatibility against the same versions that a registration would use. */
  check: (subject: string, body: SchemaContent, signal: AbortSignal) =>
    send<{ is_compatible: boolean; messages?: string[] }>('POST', `/compatibility${versionsPath(subject)}?verbose=true`, { body, signal }),
  lookUp: (subject: string, body: SchemaContent, signal: AbortSignal) =>
    orIfMissing(send<VersionName>('POST', pathOf('subjects', subject), { body, signal }), undefined),
  register: (subject: string, body: SchemaContent, options: RequestOptions) =>
    send<{ id: number; version?: number }>('POST', versionsPath(subject), { body, ...options }),
  /**
   * Deletes a version of a subject.
   * @param version the version to delete; undefined to delete all versions
   */
  delete: (subject: string, version: number | undefined, permanent: boolean, options: RequestOptions) =>
    send(
      'DELETE',
      `${version === undefined ? pathOf('subjects', subject) : `${versionsPath(subject)}/${version}`}?permanent=${permanent}`,
      options,
    ),
  /** Undefined if the subject has no level of its own, unless `defaultToGlobal` is true. */
  getLevel: async (subject: string | undefined, defaultToGlobal: boolean, signal: AbortSignal) =>
    (
      await orIfMissing(
        get<{ compatibilityLevel?: string }>(`${configPath(subject)}?defaultToGlobal=${defaultToGlobal}`, signal),
        undefined,
      )
    )?.compatibilityLevel,
  setLevel: (subject: string | undefined, compatibility: string, options: RequestOptions) =>
    send('PUT', configPath(subject), { body: { compatibility }, ...options }),
  getConfig: (subject: string, signal: AbortSignal) => orIfMissing(get<Record<string, unknown>>(configPath(subject), signal), {}),
  deleteConfig: (subject: string, options: RequestOptions) => send('DELETE', configPath(subject), options),
  /** Gets the mode of a subject or of the registry. Some registries do not support modes. */
  getMode: async (subject: string | undefined, signal: AbortSignal) =>
    (
      await orIfMissing(
        get<{ mode: string }>(subject === undefined ? '/mode' : `${pathOf('mode', subject)}?defaultToGlobal=true`, signal),
        undefined,
      )
    )?.mode,
};
