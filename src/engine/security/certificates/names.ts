import type { X509Certificate } from 'node:crypto';
import { explainInvalidHost, isIpAddress } from '#platform';

/**
 * The subject of all certificates that a cluster's CA issues to brokers. Because all brokers share it, one entry in `super.users` of Apache
 * Kafka covers them all. Written as Java writes distinguished names (RFC 2253).
 */
export const brokerDistinguishedName = 'CN=broker,O=kafka-lite-cluster';

/** The first alternative name in the certificate of a broker. It binds the certificate to one broker id. */
export function brokerUri(brokerId: number): string {
  return `urn:kafka-lite-cluster:broker:${brokerId}`;
}

/** Reads the broker id from a certificate, without verifying the certificate. Returns undefined if it has none. */
export function brokerIdIn({ subjectAltName = '' }: X509Certificate): number | undefined {
  const id = /^URI:urn:kafka-lite-cluster:broker:(\d+)(,|$)/.exec(subjectAltName)?.[1];
  return id === undefined ? undefined : Number(id);
}

/** The host names and IP addresses in the certificate of a broker. */
export function namesIn({ subjectAltName = '' }: X509Certificate): string[] {
  return Array.from(subjectAltName.matchAll(/(?:DNS|IP Address):([^,]+)/g), ([, name]) => name!.toLowerCase());
}

/** Explains why a certificate cannot contain a name or IP address. Returns undefined if it can. */
export function explainInvalidName(host: string): string | undefined {
  return explainInvalidHost(host) ?? (/[:%]/.test(host) && !isIpAddress(host) ? 'it is neither a host name nor an IP address' : undefined);
}
