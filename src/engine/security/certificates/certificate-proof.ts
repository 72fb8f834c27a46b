/**
 * How a broker shows its certificate to another broker of a cluster with its own CA. The TLS handshake could do that too, but it would ask
 * every client for a certificate. OpenSSL then verifies each signature of an untrusted chain, and Node cannot stop it.
 */
import { sign, verify, X509Certificate } from 'node:crypto';
import { certificateClock, derElementsIn } from '#platform';
import { parseCertificates, parseKeys } from './keys.ts';

/** A certificate, and a signature of the TLS channel binding with its key. Both are in base64. */
export interface CertificateProof {
  readonly certificate: string;
  readonly signature: string;
}

/** Keeps the signature apart from all others with the same key, such as those of a TLS handshake. */
const purpose = Buffer.from('KAFKA-LITE-BROKER proof\0');

const noElement = { encoded: Buffer.alloc(0), content: Buffer.alloc(0) };

/** @param keyStore the key and the certificate chain of this broker, as PEM */
export function createProof(keyStore: string, channelBinding: Buffer): CertificateProof {
  const [[key], [x509]] = [parseKeys(keyStore), parseCertificates(keyStore)];
  if (key === undefined || x509 === undefined) throw new Error('this broker has no certificate');
  const signature = sign('sha256', Buffer.concat([purpose, channelBinding]), key);
  return { certificate: x509.raw.toString('base64'), signature: signature.toString('base64') };
}

/**
 * Returns the certificate and its CA, if one of the CAs has issued it, both are valid now, and its key has signed this connection. Returns
 * 'wrong signature' if only the last condition fails.
 */
export function verifyProof<Authority extends { readonly x509: X509Certificate }>(
  { certificate, signature }: CertificateProof,
  channelBinding: Buffer,
  authorities: readonly Authority[],
): { readonly x509: X509Certificate; readonly issuer: Authority } | 'wrong signature' | undefined {
  try {
    // Check the CA's signature before OpenSSL parses the certificate. Parsing a crafted key can take a second.
    const [{ encoded, content } = noElement] = derElementsIn(Buffer.from(certificate, 'base64'));
    const [signed = noElement, , bits = noElement] = derElementsIn(content);
    const issuer = authorities.find(({ x509: { publicKey } }) => verify('sha256', signed.encoded, publicKey, bits.content.subarray(1)));
    if (issuer === undefined) return undefined;
    // Pass PEM, because Node would first search other input for a PEM block.
    const x509 = new X509Certificate(`-----BEGIN CERTIFICATE-----\n${encoded.toString('base64')}\n-----END CERTIFICATE-----\n`);
    if (!x509.verify(issuer.x509.publicKey) || !isValidNow(x509) || !isValidNow(issuer.x509)) return undefined;
    const isSigned = verify('sha256', Buffer.concat([purpose, channelBinding]), x509.publicKey, Buffer.from(signature, 'base64'));
    return isSigned ? { x509, issuer } : 'wrong signature';
  } catch {
    return undefined;
  }
}

function isValidNow({ validFromDate, validToDate }: X509Certificate): boolean {
  const now = certificateClock.now();
  return validFromDate.getTime() <= now && now <= validToDate.getTime();
}
