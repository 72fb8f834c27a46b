import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { ListenerConfigName } from '#metadata';
import { type ClientTls, type Disk, DiskError } from '#platform';
import { KafkaError } from '#protocol';
import { jksMagic, readJks } from './jks.ts';
import { decodePem, normalizePem } from './pem.ts';

/** Returns the value of a setting such as `ssl.keystore.location`; undefined or null if it is not set. */
export type SettingReader = (name: ListenerConfigName) => string | null | undefined;

/** Certificates and keys as PEM, from Kafka's settings. */
export interface KeyStores {
  /** Certificate chain and private key from `ssl.keystore.*`. */
  readonly cert?: string;
  readonly key?: string;
  /** Password of `key`. */
  readonly passphrase?: string;
  /** The trust anchors from `ssl.truststore.*`. */
  readonly ca?: string;
}

type StoreKind = 'keystore' | 'truststore';

interface StoreContent {
  /** The certificate chain of a keystore, or the trust anchors of a truststore. */
  readonly cert: string;
  readonly key: string | undefined;
  readonly passphrase?: string | undefined;
}

/** First byte of a PKCS12 file: an ASN.1 sequence. */
const derSequence = 0x30;

/**
 * Reads `ssl.keystore.*` and `ssl.truststore.*`: PEM text, or PEM, PKCS12 or JKS files. The format is detected from the content, so that
 * `ssl.keystore.type` may be missing.
 * @throws KafkaError INVALID_CONFIG; the message starts with the name of the setting, and contains no password
 */
export async function readKeyStores(read: SettingReader, disk: Disk): Promise<KeyStores> {
  const setting = (name: ListenerConfigName) => read(name) || undefined;
  const keyStore = readInlineKeyStore(setting) ?? (await readStore('keystore', setting, disk));
  const authorities = setting('ssl.truststore.certificates');
  const trustStore = authorities === undefined ? (await readStore('truststore', setting, disk))?.cert : normalizePem(authorities);
  if (trustStore === '') throw invalid('ssl.truststore.certificates', undefined, 'contains no PEM certificate');
  if (keyStore !== undefined && keyStore.key === undefined)
    throw invalid('ssl.keystore.location', setting('ssl.keystore.location'), 'contains no private key');
  return {
    ...(keyStore?.key !== undefined && { cert: keyStore.cert, key: await toReadableKey(keyStore.key, keyStore.passphrase) }),
    ...(keyStore?.passphrase !== undefined && { passphrase: keyStore.passphrase }),
    ...(trustStore !== undefined && { ca: trustStore }),
  };
}

/** Reads the TLS settings of a client. @throws KafkaError INVALID_CONFIG */
export async function readClientTls({ read, disk }: { readonly read: SettingReader; readonly disk: Disk }): Promise<ClientTls> {
  // As in Kafka, an empty algorithm disables the check of host names.
  return { ...(await readKeyStores(read, disk)), verifiesHost: read('ssl.endpoint.identification.algorithm')?.trim() !== '' };
}

/**
 * Reads the TLS settings for requests to an identity provider. As in Kafka, they are the `ssl.*` options in `sasl.jaas.config`.
 * @returns undefined if there are none
 * @throws KafkaError INVALID_CONFIG
 */
export async function readProviderTls(jaasOptions: ReadonlyMap<string, string>, disk: Disk): Promise<ClientTls | undefined> {
  return [...jaasOptions.keys()].some((name) => name.startsWith('ssl.'))
    ? readClientTls({ read: (name) => jaasOptions.get(name), disk })
    : undefined;
}

/** Decrypts a PEM key if OpenSSL does not support its cipher. Returns other keys unchanged. */
async function toReadableKey(key: string, passphrase: string | undefined): Promise<string> {
  const base64 = /BEGIN ENCRYPTED PRIVATE KEY-+([^-]+)/.exec(key)?.[1];
  if (base64 === undefined || passphrase === undefined) return key;
  const der = Buffer.from(base64, 'base64');
  if (!hasUnsupportedCipher(der, passphrase)) return key;
  const { decryptLegacyKey } = await import('./legacy-keys.ts');
  let decrypted: string | undefined;
  try {
    decrypted = decryptLegacyKey(der, passphrase);
  } catch (error) {
    throw invalid('ssl.key.password', undefined, 'the password of the private key is wrong', error);
  }
  if (decrypted !== undefined) return decrypted;
  const command = 'openssl pkcs8 -topk8 -v2 aes256 -provider legacy -provider default -in KEY';
  throw invalid('ssl.keystore.*', undefined, `the encryption of the private key is not supported. Convert the key with: ${command}`);
}

function hasUnsupportedCipher(key: Buffer, passphrase: string): boolean {
  try {
    createPrivateKey({ key, passphrase, format: 'der', type: 'pkcs8' });
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ERR_OSSL_EVP_UNSUPPORTED';
  }
}

function readInlineKeyStore(setting: (name: ListenerConfigName) => string | undefined): StoreContent | undefined {
  const key = setting('ssl.keystore.key');
  const chain = setting('ssl.keystore.certificate.chain');
  if (key === undefined && chain === undefined) return undefined;
  if (key === undefined) throw invalid('ssl.keystore.key', undefined, 'is missing, but ssl.keystore.certificate.chain is set');
  if (chain === undefined) throw invalid('ssl.keystore.certificate.chain', undefined, 'is missing, but ssl.keystore.key is set');
  return { cert: normalizePem(chain), key: normalizePem(key), passphrase: setting('ssl.key.password') };
}

async function readStore(
  store: StoreKind,
  setting: (name: ListenerConfigName) => string | undefined,
  disk: Disk,
): Promise<StoreContent | undefined> {
  const name = `ssl.${store}.location` as const;
  const path = setting(name);
  if (path === undefined) return undefined;
  const bytes = readFile(name, path, disk);
  const password = setting(`ssl.${store}.password`);
  if (bytes.length >= 4 && bytes.readUInt32BE(0) === jksMagic)
    return readJksStore(store, path, bytes, password, setting('ssl.key.password'));
  if (bytes[0] === derSequence) return readPkcs12Store(store, path, bytes, password);
  const pem = normalizePem(decodePem(bytes));
  if (!pem.includes('CERTIFICATE-----'))
    throw invalid(name, path, 'contains no certificate. Use a PKCS12 file, a JKS file, or a PEM file in UTF-8');
  const keyPath = store === 'keystore' ? findKeyFile(path, disk) : undefined;
  const key = pem.includes('PRIVATE KEY-----') ? pem : keyPath && normalizePem(decodePem(readFile(name, keyPath, disk)));
  return { cert: pem, key, passphrase: setting('ssl.key.password') ?? password };
}

/** Finds tls.key next to tls.crt, as in the Secrets of Kubernetes. */
function findKeyFile(certificatePath: string, disk: Disk): string | undefined {
  const path = certificatePath.replace(/\.crt$/, '.key');
  return path !== certificatePath && disk.stat(path) !== undefined ? path : undefined;
}

/** Returns a text that changes when one of the files of {@link readKeyStores} changes. */
export function keyStoreVersions(read: SettingReader, disk: Disk): string {
  const keyStore = read('ssl.keystore.location');
  return [keyStore, keyStore && findKeyFile(keyStore, disk), read('ssl.truststore.location')]
    .map((path) => {
      const file = path ? disk.stat(path) : undefined;
      return `${file?.modifiedMs} ${file?.size}`;
    })
    .join();
}

async function readPkcs12Store(store: StoreKind, path: string, bytes: Buffer, password: string | undefined): Promise<StoreContent> {
  const { readPkcs12 } = await import('./pkcs12.ts');
  try {
    const { chain, trusted, key } = readPkcs12(bytes, password ?? '');
    return { cert: (store === 'keystore' ? chain : trusted).join('\n'), key };
  } catch (error) {
    const problem = isCertificate(bytes)
      ? `is a certificate in DER form. Convert it with: openssl x509 -inform der -in ${path} -out certificate.pem`
      : `cannot read the PKCS12 file. Check ssl.${store}.password`;
    throw invalid(`ssl.${store}.location`, path, problem, error);
  }
}

function isCertificate(bytes: Buffer): boolean {
  try {
    return new X509Certificate(bytes).raw.length > 0;
  } catch {
    return false;
  }
}

function readFile(name: string, path: string, disk: Disk): Buffer {
  try {
    return disk.readFile(path);
  } catch (error) {
    if (error instanceof DiskError) throw invalid(name, path, `cannot read the file (${error.code})`, error);
    throw error;
  }
}

function readJksStore(store: StoreKind, path: string, bytes: Buffer, password: string | undefined, keyPassword = password): StoreContent {
  try {
    const { chain, trusted, key } = readJks(bytes, password, store === 'keystore' ? (keyPassword ?? '') : undefined);
    return { cert: (store === 'keystore' ? chain : trusted).join('\n'), key };
  } catch (error) {
    const problem = `cannot read the JKS file. Check ssl.${store}.password${store === 'keystore' ? ' and ssl.key.password' : ''}`;
    throw invalid(`ssl.${store}.location`, path, problem, error);
  }
}

/** @param value shown in the message; undefined for secrets */
function invalid(name: string, value: string | undefined, problem: string, cause?: unknown): KafkaError {
  return new KafkaError('INVALID_CONFIG', value === undefined ? `${name}: ${problem}` : `${name}=${value}: ${problem}`, { cause });
}
