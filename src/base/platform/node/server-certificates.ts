import { X509Certificate } from 'node:crypto';
import type tls from 'node:tls';
import type { Address } from '../network.ts';
import { NetworkError } from '../network-errors.ts';
import { lazyTls } from './lazy-tls.ts';
import { toNetworkError } from './network-error.ts';

/**
 * Returns the certificates that a TLS server sends, as PEM: first the server's certificate, then the CA certificates. The certificates are
 * not verified. Use this only to find a certificate with a known fingerprint.
 * @throws NetworkError if the server does not respond or does not use TLS
 */
export function readServerCertificates({ host, port }: Address, timeoutMs: number): Promise<string[]> {
  return new Promise((resolve, reject) => {
    const socket = lazyTls().connect({ host, port, rejectUnauthorized: false, timeout: timeoutMs }, () => {
      const certificates: string[] = [];
      let next: tls.DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
      while (next?.raw !== undefined) {
        certificates.push(new X509Certificate(next.raw).toString());
        next = next.issuerCertificate === next ? undefined : next.issuerCertificate;
      }
      socket.destroy();
      resolve(certificates);
    });
    socket.on('timeout', () => socket.destroy(new NetworkError('ETIMEDOUT', `${host}:${port} did not respond within ${timeoutMs} ms`)));
    socket.on('error', (error) => reject(toNetworkError(error, `connecting to ${host}:${port}`)));
  });
}
