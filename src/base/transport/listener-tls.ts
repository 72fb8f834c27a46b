import type { TlsServer } from '#platform';

/** TLS of a listener, from the settings `ssl.*`. */
export interface ListenerTls {
  readonly server: TlsServer;
  /** Whether client certificates identify users. If false, certificates identify only other brokers. */
  readonly identifiesClients: boolean;
  /** Returns the user name for the subject of a client certificate; undefined if no rule in `ssl.principal.mapping.rules` matches. */
  userNameOf(distinguishedName: string): string | undefined;
  /** When the certificate of the broker expires, in milliseconds since 1970. */
  readonly certificateExpiresAt: number;
  /** Called when the listener is closed. */
  close(): void;
}
