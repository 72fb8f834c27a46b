export type WireProtocol = 'kafka' | 'tls' | 'http' | 'unknown';

/**
 * Detects the protocol of a connection from its first byte. A Kafka frame starts with the high byte of its length, which is at most 0x06
 * for 100 MiB. A TLS handshake starts with 0x16, and an HTTP request with a capital letter.
 */
export function detectProtocol(firstByte: number): WireProtocol {
  if (firstByte <= 0x06) return 'kafka';
  if (firstByte === 0x16) return 'tls';
  if (firstByte >= 0x41 && firstByte <= 0x5a) return 'http';
  return 'unknown';
}
