import type { ListenerConfigName } from '#metadata';
import { type ClientAuth, type Disk, isKnownCipher, type Logger, type ServerTls } from '#platform';
import { KafkaError } from '#protocol';
import { splitList } from '#text';
import { isError } from '#util';
import { readKeyStores, type SettingReader } from './key-stores.ts';

const secureVersions: readonly string[] = ['TLSv1.2', 'TLSv1.3'];

/**
 * Reads the TLS settings of a listener. Returns undefined if it has no certificate. Warns about TLS versions and ciphers that it ignores.
 * @throws KafkaError INVALID_CONFIG
 */
export async function readServerTls(
  read: SettingReader,
  clientAuth: ClientAuth,
  { disk, log }: { readonly disk: Disk; readonly log: Logger },
): Promise<ServerTls | undefined> {
  const { cert, key, passphrase, ca } = await readKeyStores(read, disk);
  if (cert === undefined || key === undefined) return undefined;
  // Require a truststore for client certificates. Otherwise everyone with a certificate from a public authority could log in.
  if (ca === undefined && (clientAuth === 'requested' || clientAuth === 'required'))
    throw new KafkaError('INVALID_CONFIG', `ssl.client.auth=${clientAuth}: ssl.truststore.location is missing`);
  const readSupported = (name: ListenerConfigName, isSupported: (value: string) => boolean): string[] => {
    const values = splitList(read(name));
    const ignored = values.filter((value) => !isSupported(value));
    if (ignored.length === 0) return values;
    if (ignored.length === values.length) throw new KafkaError('INVALID_CONFIG', `${name}=${values.join()}: none of these is supported`);
    log.warn({}, `${name}: ignoring ${ignored.join(', ')} (insecure or unknown)`);
    return values.filter(isSupported);
  };
  const ciphers = readSupported('ssl.cipher.suites', (name) => isKnownCipher(toOpenSslName(name)));
  const listed = readSupported('ssl.enabled.protocols', (name) => secureVersions.includes(name));
  const versions = listed.length === 0 ? secureVersions : listed;
  const allowsNewest =
    versions.includes('TLSv1.3') &&
    (read('ssl.protocol') !== 'TLSv1.2' || !versions.includes('TLSv1.2')) &&
    (ciphers.length === 0 || ciphers.some(isNewestCipher));
  return {
    cert,
    key,
    ...(passphrase !== undefined && { passphrase }),
    ...(ca !== undefined && { ca }),
    clientAuth: ca === undefined ? 'none' : clientAuth,
    minVersion: versions.includes('TLSv1.2') ? 'TLSv1.2' : 'TLSv1.3',
    maxVersion: allowsNewest ? 'TLSv1.3' : 'TLSv1.2',
    ...(ciphers.length > 0 && { ciphers: ciphers.map(toOpenSslName).join(':') }),
  };
}

/** Whether this is the name of a TLS 1.3 cipher. Such a name contains no key exchange, and is the same in Java and OpenSSL. */
function isNewestCipher(name: string): boolean {
  return name.startsWith('TLS_') && !name.includes('_WITH_');
}

/** Converts Java's name of a TLS 1.2 cipher: TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384 is ECDHE-RSA-AES256-GCM-SHA384. */
function toOpenSslName(name: string): string {
  const [, exchange, cipher] = /^TLS_(.+)_WITH_(.+)$/.exec(name) ?? [];
  if (exchange === undefined || cipher === undefined) return name;
  const converted = cipher
    .replace(/^AES_(\d+)/, 'AES$1')
    .replace('_CBC', '')
    .replace('CHACHA20_POLY1305_SHA256', 'CHACHA20-POLY1305')
    .replaceAll('_', '-');
  return exchange === 'RSA' ? converted : `${exchange.replaceAll('_', '-')}-${converted}`;
}

const faults = new Map([
  ['ERR_OSSL_X509_KEY_VALUES_MISMATCH', 'ssl.keystore.location: the private key does not belong to the certificate'],
  ['ERR_OSSL_EVP_BAD_DECRYPT', 'ssl.key.password: the password of the private key is wrong'],
  ['ERR_OSSL_BAD_DECRYPT', 'ssl.key.password: the password of the private key is wrong'],
  ['ERR_OSSL_CRYPTO_INTERRUPTED_OR_CANCELLED', 'ssl.key.password: the private key is encrypted, so its password is required'],
  ['ERR_SSL_NO_CIPHER_MATCH', 'ssl.cipher.suites: none of these ciphers is supported'],
]);

/** Explains which setting OpenSSL has rejected. */
export function explainTlsFault(error: unknown): KafkaError {
  if (error instanceof KafkaError) return error;
  const code = isError(error) && 'code' in error ? String(error.code) : '';
  // Mention the password too, because OpenSSL can report a wrong password as an invalid key. This happens for about 1 in 256 wrong
  // passwords, which yield a valid padding by chance.
  const fault =
    faults.get(code) ??
    `ssl.keystore.location: the certificate or the private key is not valid (${code || String(error)}). If the key is encrypted, check ssl.key.password`;
  return new KafkaError('INVALID_CONFIG', fault, { cause: error });
}
