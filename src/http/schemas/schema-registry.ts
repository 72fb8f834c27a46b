import { Semaphore } from '#platform';
import { HttpProblem } from '../errors/problem.ts';
import type { SchemaRegistrySettings } from '../security/access.ts';

const timeoutMs = 5_000;
const maxResponseBytes = 1024 * 1024;
/** Total length of the schemas in the cache. Above this limit, the oldest schemas are removed. */
const maxCachedLength = 4 * 1024 * 1024;
/** Maximum number of concurrent requests, so that a page with many schemas does not overload the registry. */
const maxParallelRequests = 8;
const maxWaitingRequests = 200;
/** Maximum number of schemas that a schema refers to, directly or indirectly. */
const maxReferences = 100;

export interface RegisteredSchema {
  readonly id: number;
  readonly type: string;
  readonly schema: string;
  /** The schemas that this one references, directly or indirectly. Each comes after the schemas that it references. */
  readonly references: { readonly name: string; readonly schema: string }[];
}

/** A response of the registry that contains a schema. */
interface SchemaResponse {
  readonly schema: string;
  /** Missing for Avro. */
  readonly schemaType?: string;
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
}

/** Reads schemas from a registry with the API of Confluent's schema registry. */
export class SchemaRegistry {
  readonly #settings: SchemaRegistrySettings;
  /** By id. The schema of an id never changes. */
  readonly #cache = new Map<number, { readonly schema: Promise<RegisteredSchema>; length: number }>();
  readonly #requests = new Semaphore(maxParallelRequests);

  constructor(settings: SchemaRegistrySettings) {
    this.#settings = settings;
  }

  /** @throws HttpProblem 404 SCHEMA_NOT_FOUND, 502 SCHEMA_REGISTRY_FAILED */
  get(id: number): Promise<RegisteredSchema> {
    const cached = this.#cache.get(id);
    if (cached !== undefined) return cached.schema;
    const entry = { schema: this.#read(id), length: 0 };
    this.#cache.set(id, entry);
    entry.schema.then(
      ({ schema, references }) => {
        entry.length = references.reduce((sum, reference) => sum + reference.schema.length, schema.length);
        this.#removeOldest();
      },
      () => this.#cache.delete(id),
    );
    return entry.schema;
  }

  #removeOldest(): void {
    let length = 0;
    for (const entry of this.#cache.values()) length += entry.length;
    for (const [id, entry] of this.#cache) {
      if (length <= maxCachedLength) return;
      length -= entry.length;
      this.#cache.delete(id);
    }
  }

  async #read(id: number): Promise<RegisteredSchema> {
    const response = await this.#request(`/schemas/ids/${id}`);
    if (response === undefined) throw new HttpProblem(404, 'SCHEMA_NOT_FOUND', `The schema registry has no schema with the id ${id}.`);
    const references = new Map<string, string>();
    await this.#addReferences(response, references);
    return {
      id,
      type: response.schemaType ?? 'AVRO',
      schema: response.schema,
      references: Array.from(references, ([name, schema]) => ({ name, schema })),
    };
  }

  /** @param requested names of the schemas that were requested so far. Without them, two schemas that refer to each other would be requested forever */
  async #addReferences({ references = [] }: SchemaResponse, found: Map<string, string>, requested: Set<string> = new Set()): Promise<void> {
    for (const { name, subject, version } of references) {
      if (requested.has(name)) continue;
      if (requested.size === maxReferences) throw registryError(`returned a schema that refers to more than ${maxReferences} others`);
      requested.add(name);
      const path = `/subjects/${encodeURIComponent(subject)}/versions/${version}`;
      const response = await this.#request(path);
      if (response === undefined) throw registryError(`has no ${path}, to which a schema refers`);
      await this.#addReferences(response, found, requested);
      found.set(name, response.schema);
    }
  }

  async #request(path: string): Promise<SchemaResponse | undefined> {
    if (this.#requests.waitingCount === maxWaitingRequests)
      throw new HttpProblem(503, 'OVERLOADED', 'Too many requests are waiting for the schema registry. Retry later.');
    return this.#requests.run(() => this.#send(path));
  }

  /** Returns undefined for status 404. */
  async #send(path: string): Promise<SchemaResponse | undefined> {
    const { url, userInfo } = this.#settings;
    const headers = {
      accept: 'application/vnd.schemaregistry.v1+json, application/json',
      ...(userInfo !== undefined && { authorization: `Basic ${Buffer.from(userInfo).toString('base64')}` }),
    };
    // With a redirect, the registry could make the broker send requests, and its password, to any address.
    const response = await fetch(url.replace(/\/$/, '') + path, {
      headers,
      redirect: 'manual',
      signal: AbortSignal.timeout(timeoutMs),
    }).catch((error: Error) => {
      throw registryError(`does not respond: ${(error.cause as Error | undefined)?.message ?? error.message}`);
    });
    if (response.status !== 200) await response.body?.cancel();
    if (response.status === 404) return undefined;
    if (response.status >= 300 && response.status < 400)
      throw registryError(`redirects to ${response.headers.get('location')}. Set schema.registry.url to the final address`);
    if (response.status !== 200) throw registryError(`returned the status ${response.status}`);
    return parseResponse(await readText(response));
  }
}

async function readText({ body }: Response): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  try {
    for await (const chunk of body ?? []) {
      bytes += chunk.length;
      if (bytes > maxResponseBytes) break;
      chunks.push(chunk);
    }
  } catch (error) {
    throw registryError(`did not send a whole response: ${(error as Error).message}`);
  }
  if (bytes > maxResponseBytes) throw registryError(`returned a schema of more than ${maxResponseBytes} bytes`);
  return Buffer.concat(chunks).toString('utf8');
}

function parseResponse(text: string): SchemaResponse {
  try {
    const response = JSON.parse(text) as SchemaResponse | null;
    if (typeof response?.schema === 'string') return response;
  } catch {}
  throw registryError('returned a response without a schema');
}

/** @param what continues the sentence "The schema registry ..." */
function registryError(what: string): HttpProblem {
  return new HttpProblem(502, 'SCHEMA_REGISTRY_FAILED', `The schema registry ${what}.`);
}
