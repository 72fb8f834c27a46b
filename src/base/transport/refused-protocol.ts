import type { WireProtocol } from './sniff.ts';

/** Explains why a connection is closed because of its protocol, and how to fix the client. */
export function explainRefusedProtocol(protocol: WireProtocol, firstByte: number, port: { readonly usesTls: boolean }): string {
  if (port.usesTls && protocol === 'kafka')
    return 'uses plaintext on a TLS port. Set security.protocol=SSL or SASL_SSL (ssl: true) in the client';
  if (port.usesTls && protocol === 'http') return 'uses http:// on a TLS port. Use https://';
  if (protocol === 'tls')
    return 'uses TLS on a plaintext port. Set security.protocol=PLAINTEXT (ssl: false) in the client, or use http:// instead of https://';
  if (protocol === 'http') return 'uses HTTP on a port that serves only the Kafka protocol';
  return `uses neither the Kafka protocol nor HTTP: the first byte is 0x${firstByte.toString(16).padStart(2, '0')}`;
}

/**
 * Response to a plaintext Kafka request on a TLS port: the TLS alert `unexpected_message`. Java brokers also send a TLS alert, and clients
 * recognize it.
 */
export const tlsRequired = Buffer.from([0x15, 3, 3, 0, 2, 2, 10]);

/** Response to an HTTP request without TLS on a TLS port. */
export const httpsRequired = buildHttpResponse('400 Bad Request', 'This port uses TLS. Use https:// instead of http://.\n');

/** Response to a plaintext HTTP request that is refused because too many connections wait for their login. */
export const tooManyLogins = buildHttpResponse(
  '503 Service Unavailable',
  'Too many connections wait for their login. Nothing was changed; retry later.\n',
  'Retry-After: 1',
);

function buildHttpResponse(status: string, text: string, ...headers: string[]): Buffer {
  const head = [`HTTP/1.1 ${status}`, 'Content-Type: text/plain', `Content-Length: ${text.length}`, ...headers, 'Connection: close'];
  return Buffer.from(`${head.join('\r\n')}\r\n\r\n${text}`);
}
