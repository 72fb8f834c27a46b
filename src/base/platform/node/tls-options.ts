/**
 * The options of `node:tls` for all clients and servers of this program. As in Java, every certificate in `ca` is a trust anchor: a root,
 * an issuing CA without its root, or the certificate of the peer itself. By default, OpenSSL accepts only chains that end in a root.
 */

import { isIP } from 'node:net';
import type tls from 'node:tls';
import { getOrInsert } from '#util';
import type { ClientTls, ServerTls } from '../tls.ts';
import { lazyTls } from './lazy-tls.ts';

/** Parsed certificates and keys. Parsing them again for each connection would take about a millisecond. */
const contexts = new WeakMap<ClientTls, tls.SecureContext>();

/**
 * Converts the TLS settings of a client to the options of `node:tls` and `node:https`.
 * @throws for certificates and keys that are not valid
 */
export function clientTlsOptions(host: string, settings: ClientTls): tls.ConnectionOptions {
  const name = settings.serverName ?? host;
  return {
    secureContext: contextOf(settings),
    rejectUnauthorized: true,
    // RFC 6066 does not allow IP addresses as server names.
    servername: isIP(name) === 0 ? name : '',
    checkServerIdentity: (_host, certificate) =>
      settings.verifiesHost === false ? undefined : lazyTls().checkServerIdentity(name, certificate),
  };
}

/** Creates a server that opens no port. @throws if the certificate, the key or the ciphers are not valid */
export function createNodeTlsServer({ clientAuth, ...settings }: ServerTls): tls.Server {
  const server = lazyTls().createServer({ ...settings, requestCert: clientAuth !== 'none', rejectUnauthorized: clientAuth === 'required' });
  // Set allowPartialTrustChain directly on the secure context, because Node's TLS server ignores this option. The context is reachable only
  // through a private property. If that property is missing, only root certificates are trusted.
  const { _sharedCreds: shared } = server as { _sharedCreds?: { context?: { setAllowPartialTrustChain?(): void } } };
  if (settings.ca !== undefined) shared?.context?.setAllowPartialTrustChain?.();
  return server;
}

/** Throws the error of OpenSSL that every connection with these settings would get, for example because of a wrong key. */
export function checkClientTls(settings: ClientTls): void {
  contextOf(settings);
}

function contextOf(settings: ClientTls): tls.SecureContext {
  return getOrInsert(contexts, settings, () => {
    const { ca, cert, key, passphrase } = settings;
    return lazyTls().createSecureContext({
      minVersion: 'TLSv1.2',
      maxVersion: 'TLSv1.3',
      ...(ca !== undefined && { ca, allowPartialTrustChain: true }),
      ...(cert !== undefined && { cert }),
      ...(key !== undefined && { key }),
      ...(passphrase !== undefined && { passphrase }),
    });
  });
}

/** Whether OpenSSL supports a cipher suite. @param name the OpenSSL name, such as ECDHE-RSA-AES256-GCM-SHA384 */
export function isKnownCipher(name: string): boolean {
  return lazyTls().getCiphers().includes(name.toLowerCase());
}
