import type { InterceptedRequest } from '#broker';
import type { ApiName } from '#protocol';
import { matchesClientId } from '../arguments/names.ts';
import type { ActiveFault } from './fault.ts';

/** A client's request, as received by a broker. */
export interface RecordedRequest {
  readonly api: ApiName;
  readonly version: number;
  readonly clientId: string | null;
  readonly broker: number;
  /** Names of the topics in the request. */
  readonly topics: readonly string[];
  /** When the request arrived, in milliseconds since 1970 by the cluster's clock. */
  readonly at: number;
  /** The request body, with Kafka's field names. Produced records are replaced by their size in bytes. */
  readonly request: Readonly<Record<string, unknown>>;
  /** The kind of fault that was injected into the request, or null. */
  readonly fault: 'error' | 'delay' | 'drop' | null;
}

/** Selects requests of clients. A request must match all given fields. */
export interface RequestFilter {
  readonly api?: ApiName;
  readonly clientId?: string | RegExp;
  readonly broker?: number;
  readonly topic?: string;
}

/** Maximum number of stored requests. The oldest are removed first. */
const maxRecorded = 10_000;

/** Stores the requests of clients for {@link KafkaCluster.requests}. */
export class RequestRecorder {
  #requests: RecordedRequest[] = [];

  matching(filter: RequestFilter): RecordedRequest[] {
    return this.#requests.filter(
      ({ api, clientId, broker, topics }) =>
        (filter.api === undefined || api === filter.api) &&
        (filter.broker === undefined || broker === filter.broker) &&
        (filter.topic === undefined || topics.includes(filter.topic)) &&
        (filter.clientId === undefined || matchesClientId(clientId, filter.clientId)),
    );
  }

  clear(): void {
    this.#requests = [];
  }

  /** Stores a request. @param now the cluster's time */
  record(
    now: number,
    broker: number,
    { api, apiVersion, clientId, request }: InterceptedRequest,
    topics: readonly string[],
    activeFaults: readonly ActiveFault[],
  ): void {
    const faults = activeFaults.map(({ kind }) => kind);
    this.#requests.push({
      // The cast is safe: only the requests of clients are recorded, and clients do not know the private APIs.
      api: api.name as ApiName,
      version: apiVersion,
      clientId,
      broker,
      topics,
      at: now,
      request: withoutBuffers(api.name, request as Readonly<Record<string, unknown>>),
      fault: faults.find((kind) => kind !== 'delay') ?? faults[0] ?? null,
    });
    if (this.#requests.length > maxRecorded) this.#requests.splice(0, this.#requests.length - maxRecorded);
  }
}

/**
 * Copies a request, and replaces records with their size. The original buffers are views of larger socket buffers, which would stay in
 * memory.
 */
function withoutBuffers(api: string, request: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  return apisWithBuffers.has(api) ? (deepCopy(request) as Readonly<Record<string, unknown>>) : request;
}

const apisWithBuffers: ReadonlySet<string> = new Set(['Produce', 'JoinGroup', 'SyncGroup', 'Envelope', 'SaslAuthenticate']);

function deepCopy(value: unknown): unknown {
  if (Buffer.isBuffer(value)) return Buffer.from(value);
  if (Array.isArray(value)) return value.map(deepCopy);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, content]) =>
      name === 'records' ? ['recordsBytes', Buffer.isBuffer(content) ? content.length : 0] : [name, deepCopy(content)],
    ),
  );
}
