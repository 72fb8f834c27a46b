/**
 * How a broker shows its certificate to another broker of a cluster with its own CA. The TLS handshake could do that too, but it would ask
 * every client for a certificate. OpenSSL then verifies each signature of an untrusted chain, and Node cannot stop it.
 */
import { sign, verify, X509Certificate } from 'node:crypto';
import { certificateClock } from '#platform';
import { parseCertificates, parseKeys } from './keys.ts';

/** A certificate, and a signature of the TLS channel binding with its key. Both are in base64. */
export interface CertificateProof {
  readonly certificate: string;
  readonly signature: string;
}

/** Keeps the signature apart from all others with the same key, such as those of a TLS handshake. */
const purpose = Buffer.from('KAFKA-LITE-BROKER proof\0');

/** @param keyStore the key and the certificate chain of this broker, as PEM */
export function createProof(keyStore: string, channelBinding: Buffer): CertificateProof {
  const [[key], [x509]] = [parseKeys(keyStore), parseCertificates(keyStore)];
  if (key === undefined || x509 === undefined) throw new Error('this broker has no certificate');
  const signature = sign('sha256', Buffer.concat([purpose, channelBinding]), key);
  return { certificate: x509.raw.toString('base64'), signature: signature.toString('base64') };
}

/**
 * Returns the certificate and its CA, if one of the CAs has issued it, both are valid now, and its key has signed this connection. The CAs
 * come first, so a stranger's key is never used.
 */
export function verifyProof<Authority extends { readonly x509: X509Certificate }>(
  { certificate, signature }: CertificateProof,
  channelBinding: Buffer,
  authorities: readonly Authority[],
): { readonly x509: X509Certificate; readonly issuer: Authority } | undefined {
  try {
    const x509 = new X509Certificate(Buffer.from(certificate, 'base64'));
    const issuer = authorities.find((authority) => x509.verify(authority.x509.publicKey));
    if (issuer === undefined || !isValidNow(x509) || !isValidNow(issuer.x509)) return undefined;
    const isSigned = verify('sha256', Buffer.concat([purpose, channelBinding]), x509.publicKey, Buffer.from(signature, 'base64'));
    return isSigned ? { x509, issuer } : undefined;
  } catch {
    return undefined;
  }
}

function isValidNow({ validFromDate, validToDate }: X509Certificate): boolean {
  const now = certificateClock.now();
  return validFromDate.getTime() <= now && now <= validToDate.getTime();
}
