import { isIP } from 'node:net';
import type tls from 'node:tls';
import type { Address } from '../network.ts';
import type { ClientTls } from '../tls.ts';
import { lazyTls } from './lazy-tls.ts';

const tlsVersions = { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' } as const;

/** Parsed certificates and keys. Parsing them again for each connection would take about a millisecond. */
const contexts = new WeakMap<ClientTls, tls.SecureContext>();

/**
 * Starts a TLS connection. The socket emits 'secureConnect' when the server's certificate is verified.
 * @throws for certificates and keys that are not valid
 */
export function connectTls({ host, port }: Address, settings: ClientTls, socketOptions: object): tls.TLSSocket {
  const name = settings.serverName ?? host;
  return lazyTls().connect({
    ...socketOptions,
    host,
    port,
    secureContext: contextOf(settings),
    rejectUnauthorized: true,
    // RFC 6066 does not allow IP addresses as server names.
    servername: isIP(name) === 0 ? name : '',
    checkServerIdentity: (_host, certificate) =>
      settings.verifiesHost === false ? undefined : lazyTls().checkServerIdentity(name, certificate),
  });
}

function contextOf(settings: ClientTls): tls.SecureContext {
  let context = contexts.get(settings);
  if (context === undefined) {
    const { ca, cert, key, passphrase } = settings;
    context = lazyTls().createSecureContext({
      ...tlsVersions,
      ...(ca !== undefined && { ca }),
      ...(cert !== undefined && { cert }),
      ...(key !== undefined && { key }),
      ...(passphrase !== undefined && { passphrase }),
    });
    contexts.set(settings, context);
  }
  return context;
}
