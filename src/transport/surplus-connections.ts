import { apiVersions } from '#protocol/apis/api-versions.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import type { ClientConnection } from './client-connection.ts';
import { brokerIdOf } from './principal.ts';
import type { ServerConnection } from './server-connection.ts';

/** Maximum number of connections above the connection limit that are not authenticated yet. Brokers authenticate within milliseconds. */
const maxUnauthenticated = 64;
const authenticationApis: ReadonlySet<number> = new Set([apiVersions.key, saslHandshake.key, saslAuthenticate.key]);

/**
 * Connections above the connection limit (`max.connections`, or the limit of open files). They can only authenticate. Other brokers then
 * stay, so that clients with many connections cannot disconnect the brokers of a cluster from each other. Apache Kafka also accepts
 * connections of brokers above the limit. A client stays only if it can take the place of a connection without a login.
 */
export class SurplusConnections {
  readonly #unauthenticated = new Set<ServerConnection>();

  has(connection: ClientConnection): boolean {
    return this.#unauthenticated.has(connection as ServerConnection);
  }

  /** Adds a connection. @returns the oldest connection if there are too many; the caller must close it */
  add(connection: ServerConnection): ServerConnection | undefined {
    this.#unauthenticated.add(connection);
    for (const oldest of this.#unauthenticated) {
      if (this.#unauthenticated.size <= maxUnauthenticated) return undefined;
      this.#unauthenticated.delete(oldest);
      if (brokerIdOf(oldest.principal) === undefined) return oldest;
    }
    return undefined;
  }

  delete(connection: ClientConnection): void {
    this.#unauthenticated.delete(connection as ServerConnection);
  }

  /** Returns true if the connection belongs to a broker, or if the request is a part of its authentication. */
  admits(frame: Buffer, connection: ClientConnection): boolean {
    if (brokerIdOf(connection.principal) === undefined) return authenticationApis.has(frame.readInt16BE(0));
    this.delete(connection);
    return true;
  }
}
