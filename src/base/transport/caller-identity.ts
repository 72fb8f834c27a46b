import type { Address } from '#platform';
import type { ClientConnection } from './client-connection.ts';
import type { LiveLogin } from './live-login.ts';
import type { Principal } from './principal.ts';

/** The sender of a request, as the connection, an Envelope or the HTTP server identifies it. */
export interface CallerIdentity {
  /** Default: User:ANONYMOUS. */
  readonly principal?: Principal;
  /** The login of an HTTP client. For a Kafka client, the login is stored in the connection instead. */
  readonly login?: LiveLogin | undefined;
  readonly clientId: string | null;
  readonly remote?: Address | undefined;
  readonly local?: Address | undefined;
  readonly connection?: ClientConnection;
}
