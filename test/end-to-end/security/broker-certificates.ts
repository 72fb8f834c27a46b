import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from 'vitest';

/** A certificate and its private key as PEM. `path` is the name of both files, without the extension. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
  readonly path: string;
}

const directory = mkdtempSync(join(tmpdir(), 'certificates-'));
let count = 0;

/** Call this at the top of each test file. Files that share a worker also share this module, so a hook here would run only for the first. */
export function keepCertificatesUntilEndOfFile(): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  afterAll(() => rmSync(directory, { recursive: true }));
}

/**
 * Creates a certificate with openssl, as the users of Apache Kafka do.
 * @param subject such as `/O=Example/CN=kafka-1`
 * @param options.issuer default: none, so the certificate is self-signed and can issue others
 * @param options.usage the extended key usage. Default: none, which allows every usage
 */
export function createCertificate(
  subject: string,
  { issuer, usage, names = 'IP:127.0.0.1' }: { issuer?: Certificate; usage?: string; names?: string } = {},
): Certificate {
  const path = join(directory, `${++count}`);
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', `${path}.key`];
  const signer = issuer ? ['-CA', `${issuer.path}.pem`, '-CAkey', `${issuer.path}.key`] : [];
  const extensions = [`basicConstraints=CA:${!issuer}`, `subjectAltName=${names}`, ...(usage ? [`extendedKeyUsage=${usage}`] : [])];
  const flags = [...key, ...signer, ...extensions.flatMap((extension) => ['-addext', extension])];
  execFileSync('openssl', ['req', '-x509', '-subj', subject, '-days', '90', ...flags, '-out', `${path}.pem`], { stdio: 'ignore' });
  return { cert: readFileSync(`${path}.pem`, 'utf8'), key: readFileSync(`${path}.key`, 'utf8'), path };
}

/** Kafka's settings for the certificate of a broker, and for its truststore if it has one. */
export function keyStores({ cert, key }: Certificate, trusted?: Certificate): Record<string, string> {
  return {
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.certificate.chain': cert,
    'ssl.keystore.key': key,
    ...(trusted && { 'ssl.truststore.type': 'PEM', 'ssl.truststore.certificates': trusted.cert }),
  };
}
