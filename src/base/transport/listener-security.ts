/** How the connections of a listener are encrypted and authenticated, as in Kafka's setting `listener.security.protocol.map`. */
export type SecurityProtocol = 'PLAINTEXT' | 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL';

/** The name of a listener, such as INTERNAL, and its security protocol. */
export interface ListenerSecurity {
  readonly name: string;
  readonly protocol: SecurityProtocol;
  /** Whether a SASL listener also serves clients that do not log in. A gateway sets this if it has its own login. */
  readonly isLoginOptional?: boolean;
}

/** The default listener, without encryption and authentication. */
export const plaintextListener: ListenerSecurity = { name: 'PLAINTEXT', protocol: 'PLAINTEXT' };

/** Whether clients must use TLS on this listener. */
export function usesTls({ protocol }: ListenerSecurity): boolean {
  return protocol === 'SSL' || protocol === 'SASL_SSL';
}

/** Whether this listener checks passwords and tokens. */
export function usesSasl({ protocol }: ListenerSecurity): boolean {
  return protocol === 'SASL_PLAINTEXT' || protocol === 'SASL_SSL';
}

/**
 * Whether clients need a password or a token on this listener, both for Kafka and for HTTP. A client certificate is never accepted as a
 * substitute.
 */
export function requiresLogin(listener: ListenerSecurity): boolean {
  return usesSasl(listener) && listener.isLoginOptional !== true;
}
