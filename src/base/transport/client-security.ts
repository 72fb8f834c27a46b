import type { ClientTls } from '#platform';
import type { SaslClient } from './sasl-login.ts';

/** How a client connects to brokers and logs in. If neither field is set, it uses plaintext connections without a login. */
export interface ClientSecurity {
  readonly tls?: ClientTls;
  readonly sasl?: SaslClient;
}
