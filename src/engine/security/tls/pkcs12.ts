// Load this file only with import(): most brokers do not need the library.
import { createPrivateKey, hash, pbkdf2Sync, X509Certificate } from 'node:crypto';
import forge from 'node-forge';
import { toPem } from './pem.ts';

interface Digest {
  readonly algorithm: string;
}

type DeriveKey = (password: string, salt: unknown, id: number, iterations: number, bytes: number, digest?: Digest) => unknown;

/**
 * Replaces the key derivation of node-forge with Node's native implementation. The JavaScript version blocks the event loop for a second.
 * That would stall a running broker when it reloads a changed file.
 */
function useNativeKeyDerivation(): void {
  const deriveKey = (forge.pkcs12 as unknown as { generateKey: DeriveKey }).generateKey;
  Object.assign(forge.pkcs5, {
    pbkdf2: (password: string, salt: string, iterations: number, bytes: number, digest: Digest) =>
      pbkdf2Sync(Buffer.from(password, 'latin1'), Buffer.from(salt, 'latin1'), iterations, bytes, digest.algorithm).toString('latin1'),
  });
  Object.assign(forge.pkcs12, {
    generateKey: (...[password, salt, id, iterations, bytes, digest]: Parameters<DeriveKey>) =>
      deriveKey(password, salt, id, 1, bytes, toNativeDigest(digest ?? (forge.md.sha1.create() as unknown as Digest), iterations)),
  });
}

/**
 * Implements node-forge's digest interface with Node's crypto module. The digest hashes repeatedly, `rounds` times in total. Each round
 * hashes the result of the previous round.
 */
function toNativeDigest(digest: Digest, rounds: number): Digest {
  let input = '';
  return Object.assign(Object.create(digest) as Digest, {
    start: () => {
      input = '';
    },
    update: (bytes: string) => {
      input += bytes;
    },
    digest: () => {
      let bytes: Buffer = Buffer.from(input, 'latin1');
      for (let round = 0; round < rounds; round++) bytes = hash(digest.algorithm, bytes, 'buffer');
      return forge.util.createBuffer(bytes.toString('latin1'));
    },
  });
}

useNativeKeyDerivation();

export interface KeyDerivation {
  readonly password: string;
  readonly salt: Buffer;
  readonly iterations: number;
}

/** Derives a key or an IV from a password with SHA-1 (RFC 7292, appendix B). */
export function derivePkcs12Bytes({ password, salt, iterations }: KeyDerivation, purpose: 'key' | 'iv', bytes: number): Buffer {
  const id = purpose === 'key' ? 1 : 2;
  const derived = forge.pkcs12.generateKey(password, forge.util.createBuffer(salt.toString('latin1')), id, iterations, bytes);
  return Buffer.from(derived.getBytes(), 'latin1');
}

/** The attribute with which Java marks a trustedCertEntry. node-forge drops attributes that have no name. */
const trustedAttribute = 'trustedKeyUsage';
forge.pki.oids['2.16.840.1.113894.746875.1.1'] = trustedAttribute;

/** The content of a PKCS12 file, as PEM. */
export interface Pkcs12Content {
  /** The first private key; undefined for a truststore. */
  readonly key: string | undefined;
  /** The certificate of the first private key, followed by the certificates of its issuers. */
  readonly chain: readonly string[];
  /**
   * The certificates that Java trusts if the file is a truststore: the trusted entries, and each key's own certificate without its issuers.
   * In a file without keys, all certificates are trusted, because OpenSSL does not mark trusted entries.
   */
  readonly trusted: readonly string[];
}

interface StoredCertificate {
  readonly pem: string;
  readonly x509: X509Certificate;
  readonly isTrustedEntry: boolean;
}

/** Reads a PKCS12 file. Node itself reads only files with a private key. @throws for a wrong password or a corrupt file */
export function readPkcs12(bytes: Buffer, password: string): Pkcs12Content {
  const { asn1, pkcs12, pki } = forge;
  const store = pkcs12.pkcs12FromAsn1(asn1.fromDer(bytes.toString('latin1')), password);
  const bags = store.safeContents.flatMap(({ safeBags }) => safeBags);
  const toBase64 = (value: forge.asn1.Asn1) => Buffer.from(asn1.toDer(value).getBytes(), 'latin1').toString('base64');
  // node-forge parses only RSA keys and certificates. It returns others as ASN.1.
  const keys = bags
    .filter(({ type }) => type === pki.oids['pkcs8ShroudedKeyBag'] || type === pki.oids['keyBag'])
    .map(({ key, asn1: encoded }) =>
      toPem('PRIVATE KEY', toBase64(key == null ? encoded : pki.wrapRsaPrivateKey(pki.privateKeyToAsn1(key)))),
    );
  const certificates = bags
    .filter(({ type }) => type === pki.oids['certBag'])
    .map(({ cert, asn1: encoded, attributes }): StoredCertificate => {
      const pem = toPem('CERTIFICATE', toBase64(cert == null ? encoded : pki.certificateToAsn1(cert)));
      return { pem, x509: new X509Certificate(pem), isTrustedEntry: trustedAttribute in attributes };
    });
  const chains = keys.map((key) => findChain(certificates, key));
  const trusted = certificates.filter((each) => keys.length === 0 || each.isTrustedEntry || chains.some(([own]) => own === each));
  return { key: keys[0], chain: (chains[0] ?? []).map(({ pem }) => pem), trusted: trusted.map(({ pem }) => pem) };
}

/** Returns the certificate of a key, followed by its issuers. */
function findChain(certificates: readonly StoredCertificate[], key: string): StoredCertificate[] {
  const privateKey = createPrivateKey(key);
  const chain: StoredCertificate[] = [];
  let next = certificates.find(({ x509 }) => x509.checkPrivateKey(privateKey));
  while (next !== undefined) {
    const { x509 } = next;
    chain.push(next);
    // Skip certificates that are already in the chain, and verify the issuer's signature. A file can contain duplicates, or two CAs with
    // the same subject.
    const others = certificates.filter((other) => chain.every(({ pem }) => pem !== other.pem));
    next = others.find((other) => x509.checkIssued(other.x509) && x509.verify(other.x509.publicKey));
  }
  return chain;
}
