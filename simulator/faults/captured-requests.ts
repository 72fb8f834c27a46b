import type { Address } from '#platform';
import type { SimulatedWorld } from '#simulated';
import { brokerPort } from '../simulated-cluster.ts';

const [saslHandshakeKey, saslAuthenticateKey] = [17, 36];

/** A request to a broker, with all its bytes. */
export interface CapturedRequest {
  readonly from: Address;
  readonly to: Address;
  readonly apiKey: number;
  readonly bytes: Buffer;
  /** The requests with which the connection has logged in. Without them, the receiver rejects a request of a broker. */
  readonly login: readonly Buffer[];
}

/** Calls its listeners with each request that is sent to a broker. Create this object before any connection is opened. */
export class RequestCapture {
  readonly #listeners = new Set<(request: CapturedRequest) => void>();
  readonly #loginsByConnection = new Map<string, readonly Buffer[]>();

  constructor(world: SimulatedWorld) {
    world.network.intercept = (from, to, bytes) => {
      if (to.port !== brokerPort) return;
      // A broker sends its whole login at once.
      for (let rest = bytes; rest.length >= 12;) {
        const size = 4 + rest.readUInt32BE(0);
        if (size < 12 || size > rest.length) return;
        this.#capture(from, to, rest.subarray(0, size));
        rest = rest.subarray(size);
      }
    };
  }

  /** Adds a listener for requests. Returns a function that removes it. */
  listen(listener: (request: CapturedRequest) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #capture(from: Address, to: Address, bytes: Buffer): void {
    const apiKey = bytes.readInt16BE(4);
    const connection = `${from.host}:${from.port} ${to.host}`;
    const login = this.#loginsByConnection.get(connection) ?? [];
    if (apiKey === saslHandshakeKey) this.#loginsByConnection.set(connection, [bytes]);
    if (apiKey === saslAuthenticateKey) this.#loginsByConnection.set(connection, [...login, bytes]);
    for (const listener of [...this.#listeners]) listener({ from, to, apiKey, bytes, login });
  }
}
