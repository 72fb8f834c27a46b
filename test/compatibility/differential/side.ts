import { type Api, decodeResponse, encodeRequest, type RequestInput, type ResponseOf } from '#protocol';
import { RawConnection } from '../../support/raw-connection.ts';

/** How long to retry while a coordinator is loading or a leader is being elected. */
const retryTimeoutMs = 20_000;
/** How long to wait for a response. Apache Kafka never responds to some invalid requests. */
const responseTimeoutMs = 8_000;

/** A response, or a description of what happened instead. */
export type Outcome = object | 'no response' | 'connection closed';

/** One of the two brokers whose responses are compared. */
export class Side {
  readonly port: number;
  /** Ids from this broker's responses, for later requests: topic ids by topic name, producer ids, member ids. */
  readonly ids = new Map<string, string>();
  #connection: RawConnection | undefined;
  #correlationId = 0;

  constructor(port: number) {
    this.port = port;
  }

  close(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  /** Returns the id that an earlier response contained for this name. @throws if there is none */
  id(name: string): string {
    const id = this.ids.get(name);
    if (id === undefined) throw new Error(`no earlier response contained an id for ${name}`);
    return id;
  }

  /** Sends a request, and retries it while the broker is loading a coordinator or electing a leader. */
  async ask<A extends Api>(api: A, version: number, request: RequestInput<A>): Promise<ResponseOf<A> | Extract<Outcome, string>> {
    const deadline = performance.now() + retryTimeoutMs;
    for (;;) {
      const outcome = await this.exchange(api, version, request);
      if (typeof outcome === 'string' || !isStillLoading(outcome as object) || performance.now() > deadline) return outcome;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }

  /** Sends a request once. */
  async exchange<A extends Api>(api: A, version: number, request: RequestInput<A>): Promise<ResponseOf<A> | Extract<Outcome, string>> {
    this.#connection ??= await RawConnection.open(this.port);
    this.#connection.send(...encodeRequest(api, version, { correlationId: ++this.#correlationId, clientId: 'differential' }, request));
    const frame = await this.#connection.next(responseTimeoutMs).catch(() => undefined);
    if (frame !== undefined && frame !== 'closed') return decodeResponse(api, version, frame).response;
    this.#connection.close();
    this.#connection = undefined;
    return frame === undefined ? 'no response' : 'connection closed';
  }
}

function isStillLoading(response: object): boolean {
  const text = JSON.stringify(response, (_, value) => (typeof value === 'bigint' ? String(value) : value));
  return /COORDINATOR_LOAD_IN_PROGRESS|COORDINATOR_NOT_AVAILABLE|LEADER_NOT_AVAILABLE|NOT_COORDINATOR/.test(text);
}
