// Load this file only with import(): a broker without TLS does not need these libraries.
import { restoreReflect } from './stand-in-reflect.ts';
import 'reflect-metadata';
import type { webcrypto } from 'node:crypto';
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  type Extension,
  type JsonName,
  KeyUsageFlags,
  KeyUsagesExtension,
  type Name,
  PemConverter,
  PublicKey,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509';
import { isIpAddress } from '#platform';
import { createKey, type KeyPair } from './keys.ts';
import { brokerDistinguishedName, brokerUri, explainInvalidName } from './names.ts';

// @peculiar/x509 needs reflect-metadata only while it loads.
restoreReflect();

/** The identity and public key in a broker certificate. */
export interface CertificateRequest {
  /** Undefined for a certificate that all brokers of a test cluster share. */
  readonly brokerId: number | undefined;
  /** The names and IP addresses under which clients connect to the broker. */
  readonly hosts: readonly string[];
  /** The public key of the broker, as PEM. Its private key never leaves the broker. */
  readonly publicKey: string;
  /**
   * Whether the certificate stays valid until the CA expires. Set this if no broker can renew the certificate. Default: the certificate is
   * valid for one year.
   */
  readonly isPermanent?: boolean;
}

interface Content {
  readonly subject: string | JsonName | Name;
  readonly publicKey: PublicKey;
  readonly validityMs: number;
  readonly extensions: readonly Extension[];
}

const keyAlgorithm = { name: 'ECDSA', namedCurve: 'P-256' } as const;
const signingAlgorithm = { name: 'ECDSA', hash: 'SHA-256' } as const;
/** A broker sends its certificate before its login, so the certificate must fit into a request of 8 KiB. */
const maxHostCharacters = 4_000;
const dayMs = 86_400_000;
const authorityValidityMs = 3650 * dayMs;
const leafValidityMs = 365 * dayMs;
/** Certificates are valid from one hour ago, because the clocks of other machines may be slow. */
const clockToleranceMs = 3_600_000;

/** Creates the certificate authority (CA) of a cluster. @param now milliseconds since 1970 */
export async function createAuthority(now: number): Promise<KeyPair> {
  const { privateKey, publicKey: pem } = createKey();
  const publicKey = new PublicKey(pem);
  const keyId = await SubjectKeyIdentifierExtension.create(publicKey);
  // Each CA has its own name, because some TLS libraries try only the first of several trusted CAs with the same name.
  const name = `CN=kafka-lite-cluster CA ${keyId.keyId.slice(0, 8)}`;
  const certificate = await X509CertificateGenerator.create({
    subject: name,
    issuer: name,
    publicKey,
    signingKey: await importKey(privateKey),
    notBefore: new Date(now - clockToleranceMs),
    notAfter: new Date(now + authorityValidityMs),
    signingAlgorithm,
    // The path length allows one more CA below this CA, so that this CA can cross-sign its successor.
    extensions: [...authorityExtensions(1), keyId],
  });
  return { certificate: toPem(certificate), key: privateKey };
}

/** Whether a CA may cross-sign its successor. The path length of a CA that another tool has created may forbid that. */
export function mayCrossSign(certificate: string): boolean {
  return new X509Certificate(certificate).getExtension(BasicConstraintsExtension)?.pathLength !== 0;
}

/**
 * Certifies the key of a new CA with the old CA (RFC 4210, 4.4). Clients that trust only the old CA then accept certificates of the new one.
 * @param now milliseconds since 1970
 */
export function crossSign(old: KeyPair, successor: string, now: number): Promise<string> {
  const { subjectName: subject, publicKey } = new X509Certificate(successor);
  return sign(old, { subject, publicKey, validityMs: authorityValidityMs, extensions: authorityExtensions(0) }, now);
}

/**
 * Issues the certificate of a broker. The broker uses it as a server, and as a client of other brokers.
 * @param now milliseconds since 1970
 * @throws Error if a name or the public key is not valid
 */
export async function issueBrokerCertificate(authority: KeyPair, request: CertificateRequest, now: number): Promise<string> {
  const { brokerId, hosts, publicKey, isPermanent = false } = request;
  const problem =
    hosts.join('  ').length > maxHostCharacters
      ? `all names together exceed ${maxHostCharacters} characters`
      : hosts.map(explainInvalidName).find(Boolean);
  if (problem !== undefined) throw new Error(`a name of the broker is not valid: ${problem}`);
  const names = new SubjectAlternativeNameExtension([
    ...(brokerId === undefined ? [] : [{ type: 'url', value: brokerUri(brokerId) } as const]),
    ...hosts.map((host) => ({ type: isIpAddress(host) ? 'ip' : 'dns', value: host }) as const),
  ]);
  const content = {
    // Reverse the parts of the distinguished name, because a certificate stores them in reverse order.
    subject: brokerDistinguishedName.split(',').reverse().join(','),
    publicKey: new PublicKey(publicKey),
    validityMs: isPermanent ? authorityValidityMs : leafValidityMs,
    extensions: [...leafExtensions([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]), names],
  };
  return sign(authority, content, now);
}

/** Issues a certificate with which a client logs in as `CN=user`. @param now milliseconds since 1970 */
export async function issueClientCertificate(authority: KeyPair, user: string, now: number): Promise<KeyPair> {
  const { privateKey, publicKey } = createKey();
  const extensions = leafExtensions([ExtendedKeyUsage.clientAuth]);
  const content = { subject: [{ CN: [user] }], publicKey: new PublicKey(publicKey), validityMs: leafValidityMs, extensions };
  return { certificate: await sign(authority, content, now), key: privateKey };
}

async function sign(authority: KeyPair, { subject, publicKey, validityMs, extensions }: Content, now: number): Promise<string> {
  const issuer = new X509Certificate(authority.certificate);
  const issuerKeyId = issuer.getExtension(SubjectKeyIdentifierExtension)?.keyId;
  const certificate = await X509CertificateGenerator.create({
    subject,
    issuer: issuer.subjectName,
    publicKey,
    signingKey: await importKey(authority.key),
    notBefore: new Date(now - clockToleranceMs),
    // Limit the certificate to the lifetime of its CA, because it is useless without the CA. The broker's expiry warning for the
    // certificate then also covers the CA.
    notAfter: new Date(Math.min(now + validityMs, issuer.notAfter.getTime())),
    signingAlgorithm,
    extensions: [
      ...extensions,
      ...(issuerKeyId === undefined ? [] : [new AuthorityKeyIdentifierExtension(issuerKeyId)]),
      await SubjectKeyIdentifierExtension.create(publicKey),
    ],
  });
  return toPem(certificate);
}

function authorityExtensions(pathLength: number): Extension[] {
  return [
    new BasicConstraintsExtension(true, pathLength, true),
    new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
  ];
}

function leafExtensions(usages: ExtendedKeyUsage[]): Extension[] {
  return [
    new BasicConstraintsExtension(false, undefined, true),
    new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
    new ExtendedKeyUsageExtension(usages),
  ];
}

function importKey(pem: string): Promise<webcrypto.CryptoKey> {
  return crypto.subtle.importKey('pkcs8', PemConverter.decodeFirst(pem), keyAlgorithm, false, ['sign']);
}

function toPem(certificate: X509Certificate): string {
  return `${certificate.toString('pem')}\n`;
}
