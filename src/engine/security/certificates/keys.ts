import { createHash, createHmac, createPrivateKey, generateKeyPairSync, type KeyObject, X509Certificate } from 'node:crypto';

/** A certificate and its private key, as PEM. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

/** A key that has no certificate yet, as PEM. */
export interface NewKey {
  readonly publicKey: string;
  readonly privateKey: string;
}

/** Creates an ECDSA key on the curve P-256. */
export function createKey(): NewKey {
  return generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
}

/** Parses all certificates in PEM text, and skips keys. @throws if a certificate is not valid */
export function parseCertificates(pem: string): X509Certificate[] {
  return blocksOf(pem, 'CERTIFICATE').map((block) => new X509Certificate(block));
}

/** Parses all private keys in PEM text, and skips certificates. @throws if a key is not valid */
export function parseKeys(pem: string): KeyObject[] {
  return blocksOf(pem, '(?:EC |RSA )?PRIVATE KEY').map((block) => createPrivateKey(block));
}

export function formatKey(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' }) as string;
}

/**
 * The id of a CA: the first 16 bytes of the SHA-256 of its public key, as hex. The CA's own certificate and a cross-signed one have the
 * same id.
 */
export function authorityIdOf({ publicKey }: X509Certificate): string {
  return createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest('hex')
    .slice(0, 32);
}

/**
 * Derives a secret from the key of a CA.
 * @param key private key as PEM text
 * @param purpose different purposes get different secrets
 */
export function deriveSecret(key: string, purpose: string, content: Buffer = Buffer.alloc(0)): Buffer {
  const der = createPrivateKey(key).export({ type: 'pkcs8', format: 'der' });
  return createHmac('sha256', der).update(`${purpose}\0`).update(content).digest();
}

function blocksOf(pem: string, label: string): string[] {
  return pem.match(new RegExp(`-----BEGIN ${label}-----[^-]*-----END ${label}-----`, 'g')) ?? [];
}
