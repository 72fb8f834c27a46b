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

const httpsText = 'This port uses TLS. Use https:// instead of http://.\n';

/** Response to an HTTP request without TLS on a TLS port. */
export const httpsRequired = Buffer.from(
  `HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nContent-Length: ${httpsText.length}\r\nConnection: close\r\n\r\n${httpsText}`,
);

const busyText = 'Too many connections wait for their login. Nothing was changed; retry later.\n';

/** Response to an HTTP request without TLS that can neither log in nor wait. */
export const tooManyLogins = Buffer.from(
  `HTTP/1.1 503 Service Unavailable\r\nContent-Type: text/plain\r\nContent-Length: ${busyText.length}\r\nRetry-After: 1\r\nConnection: close\r\n\r\n${busyText}`,
);
