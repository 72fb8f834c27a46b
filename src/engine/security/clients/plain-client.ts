import type { SaslClient } from '#transport';

/** Logs in with PLAIN (RFC 4616), which sends the password to the broker. Use it only over TLS. */
export function plainClient(user: string, password: string): SaslClient {
  const message = Buffer.from(`\0${user}\0${password}`);
  return { mechanism: 'PLAIN', start: () => ({ next: (challenge) => (challenge === undefined ? message : undefined) }) };
}
