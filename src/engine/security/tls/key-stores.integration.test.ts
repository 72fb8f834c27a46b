import { execFileSync } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { NodeDisk, silentLogger, TlsServer } from '#platform';
import { TestAuthority, type TestCertificate } from '#platform/testing.ts';
import { keyStoreVersions, readKeyStores } from './key-stores.ts';
import { explainTlsFault, readServerTls } from './server-tls.ts';

const directory = mkdtempSync(join(tmpdir(), 'key-stores-'));
const path = (name: string) => join(directory, name);
const disk = new NodeDisk();
const platform = { disk, log: silentLogger };
let authority: TestAuthority;
let broker: TestCertificate;

beforeAll(async () => {
  authority = await TestAuthority.create();
  broker = await authority.issue('CN=broker');
  writeFileSync(path('key.pem'), broker.key);
  writeFileSync(path('cert.pem'), broker.cert);
  writeFileSync(path('ca.pem'), authority.cert);
  writeFileSync(path('broker.pem'), `${broker.key}\n${broker.cert}\n${authority.cert}\n`);
  openssl(
    'pkcs12',
    '-export',
    '-inkey',
    'key.pem',
    '-in',
    'cert.pem',
    '-certfile',
    'ca.pem',
    '-out',
    'broker.p12',
    '-passout',
    'pass:secret',
  );
  openssl('pkcs12', '-export', '-nokeys', '-in', 'ca.pem', '-out', 'ca.p12', '-passout', 'pass:secret');
  openssl('pkcs8', '-topk8', '-iter', '1', '-in', 'key.pem', '-out', 'encrypted.pem', '-passout', 'pass:secret');
  writeFileSync(path('old.jks'), Buffer.from('feedfeed00000002', 'hex'));
});

afterAll(() => rmSync(directory, { recursive: true }));

function openssl(...flags: string[]): void {
  execFileSync('openssl', flags, { cwd: directory, stdio: 'ignore' });
}

const read = (settings: Record<string, string>) => readKeyStores((name) => settings[name], disk);

test('PEM and PKCS12 files contain the same certificates and key', async () => {
  const pem = await read({ 'ssl.keystore.location': path('broker.pem'), 'ssl.truststore.location': path('ca.pem') });
  const pkcs12 = await read({
    'ssl.keystore.location': path('broker.p12'),
    'ssl.keystore.password': 'secret',
    'ssl.truststore.location': path('ca.p12'),
    'ssl.truststore.password': 'secret',
  });

  for (const stores of [pem, pkcs12]) {
    expect(new X509Certificate(stores.cert!).subject).toBe('CN=broker');
    expect(new X509Certificate(stores.ca!).subject).toBe('CN=Test CA');
    expect(stores.cert!.match(/BEGIN CERTIFICATE/g)).toHaveLength(2);
    new TlsServer({ cert: stores.cert!, key: stores.key!, clientAuth: 'none', minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' });
  }
});

test('as in Java, the trusted entries and key certificates in a PKCS12 truststore are trusted, but their issuers are not', async () => {
  // Written by keytool: the key `leaf` of the CA `ca`, the key `second`, and the trusted entry `third`.
  const location = join(import.meta.dirname, 'keys-and-trusted-entry.p12');
  const subjects = (pem: string) => pem.split(/(?=-----BEGIN)/).map((each) => new X509Certificate(each).subject);

  const { cert, ca } = await read({
    'ssl.keystore.location': location,
    'ssl.keystore.password': 'secret',
    'ssl.truststore.location': location,
    'ssl.truststore.password': 'secret',
  });

  expect(subjects(cert!)).toEqual(['CN=leaf', 'CN=ca']);
  expect(subjects(ca!).sort()).toEqual(['CN=leaf', 'CN=second', 'CN=third']);
});

test('a JKS keystore yields the key with its chain, and a JKS truststore yields the same certificates as in Java', async () => {
  // Written by keytool: the key `leaf` of the CA `ca`, and the trusted entry `third`.
  const location = join(import.meta.dirname, 'key-and-trusted-entry.jks');
  const subjects = (pem: string) => pem.split(/(?=-----BEGIN)/).map((each) => new X509Certificate(each).subject);
  const settings = { 'ssl.keystore.location': location, 'ssl.keystore.password': 'secret', 'ssl.truststore.location': location };

  const { cert, key, ca } = await read({ ...settings, 'ssl.key.password': 'other-secret' });

  expect(subjects(cert!)).toEqual(['CN=leaf', 'CN=ca']);
  expect(subjects(ca!).sort()).toEqual(['CN=leaf', 'CN=third']);
  expect(new X509Certificate(cert!).checkPrivateKey(createPrivateKey(key!))).toBe(true);
  await expect(read(settings)).rejects.toThrow('ssl.key.password');
  await expect(read({ 'ssl.truststore.location': location, 'ssl.truststore.password': 'wrong' })).rejects.toThrow(
    'ssl.truststore.password',
  );
});

test('a PEM file may be in UTF-16, and a certificate in DER form does not blame the password', async () => {
  writeFileSync(path('utf-16.pem'), `\uFEFF${authority.cert.replaceAll('\n', ' \r\n')}`, 'utf16le');
  writeFileSync(path('ca.cer'), new X509Certificate(authority.cert).raw);

  const { ca } = await read({ 'ssl.truststore.location': path('utf-16.pem') });

  expect(new X509Certificate(ca!).subject).toBe('CN=Test CA');
  await expect(read({ 'ssl.truststore.location': path('ca.cer') })).rejects.toThrow(
    'is a certificate in DER form. Convert it with: openssl',
  );
});

test('certificates and keys can be set as text in one line', async () => {
  const stores = await read({
    'ssl.keystore.key': readFileSync(path('encrypted.pem'), 'utf8').replaceAll('\n', ' '),
    'ssl.keystore.certificate.chain': broker.cert.replaceAll('\n', ' '),
    'ssl.key.password': 'secret',
    'ssl.truststore.certificates': authority.cert.replaceAll('\n', ''),
  });

  expect(new X509Certificate(stores.ca!).subject).toBe('CN=Test CA');
  new TlsServer({ ...(stores as typeof stores & TestCertificate), clientAuth: 'none', minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' });
});

test.each([
  { file: 'missing.pem', error: 'cannot read the file (ENOENT)' },
  { file: 'ca.pem', error: 'contains no private key' },
  { file: 'key.pem', error: 'contains no certificate' },
  { file: 'broker.p12', error: 'cannot read the PKCS12 file. Check ssl.keystore.password' },
  { file: 'old.jks', error: 'cannot read the JKS file. Check ssl.keystore.password' },
])('a keystore in $file is rejected: $error', async ({ file, error }) => {
  const settings = { 'ssl.keystore.location': path(file), 'ssl.keystore.password': 'wrong' };

  const failure = await read(settings).catch((thrown: Error) => thrown.message);

  expect(failure).toContain(`ssl.keystore.location=${path(file)}: `);
  expect(failure).toContain(error);
  expect(failure).not.toContain('wrong');
});

/** Returns the settings for a PEM file whose key has a cipher of `openssl pkcs8 -v1`. */
function encryptWith(cipher: string, iterations = 2048): Record<string, string> {
  openssl(
    ...`pkcs8 -topk8 -provider legacy -provider default -v1 ${cipher} -iter ${iterations}`.split(' '),
    ...'-in key.pem -out old.pem -passout pass:secret'.split(' '),
  );
  appendFileSync(path('old.pem'), broker.cert);
  return { 'ssl.keystore.location': path('old.pem'), 'ssl.key.password': 'secret' };
}

test.each(['PBE-SHA1-RC4-128', 'PBE-SHA1-RC4-40', 'PBE-SHA1-RC2-128', 'PBE-SHA1-RC2-40', 'PBE-SHA1-3DES', 'PBE-MD5-DES'])(
  'a PEM key with %s is read, as in Kafka',
  async (cipher) => {
    const { key, passphrase } = await read(encryptWith(cipher));

    expect(new X509Certificate(broker.cert).checkPrivateKey(createPrivateKey({ key: key!, passphrase }))).toBe(true);
  },
);

test('a legacy key has different errors for a wrong password and for an unsupported encryption', async () => {
  await expect(read({ ...encryptWith('PBE-SHA1-RC4-128'), 'ssl.key.password': 'other' })).rejects.toThrow('ssl.key.password: ');
  await expect(read(encryptWith('PBE-SHA1-RC2-64'))).rejects.toThrow('Convert the key with: openssl pkcs8');
  await expect(read(encryptWith('PBE-SHA1-RC4-128', 100_001))).rejects.toThrow('Convert the key with: openssl pkcs8');
});

test('the error for a wrong key password names the setting', async () => {
  const settings = {
    'ssl.keystore.key': readFileSync(path('encrypted.pem'), 'utf8'),
    'ssl.keystore.certificate.chain': broker.cert,
    'ssl.key.password': 'wrong',
    'ssl.enabled.protocols': 'TLSv1.2,TLSv1.3',
  };
  const tls = await readServerTls((name) => settings[name as keyof typeof settings], 'none', platform);

  // The error of OpenSSL depends on the password and on the random salt.
  const messages = Array.from({ length: 1000 }, (_, index) => {
    try {
      new TlsServer({ ...tls!, passphrase: `wrong-${index}` });
      return 'accepted';
    } catch (error) {
      return explainTlsFault(error).message;
    }
  });

  expect(messages).toContain('ssl.key.password: the password of the private key is wrong');
  expect(messages.filter((message) => !message.includes('ssl.key.password'))).toEqual([]);
});

test.each([
  { settings: {}, expected: { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' } },
  { settings: { 'ssl.enabled.protocols': 'TLSv1.3' }, expected: { minVersion: 'TLSv1.3', maxVersion: 'TLSv1.3' } },
  { settings: { 'ssl.enabled.protocols': '' }, expected: { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' } },
  { settings: { 'ssl.protocol': 'TLSv1.2' }, expected: { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' } },
  {
    settings: { 'ssl.cipher.suites': 'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,TLS_RSA_WITH_AES_128_CBC_SHA' },
    expected: { maxVersion: 'TLSv1.2', ciphers: 'ECDHE-RSA-AES256-GCM-SHA384:AES128-SHA' },
  },
  { settings: { 'ssl.cipher.suites': 'TLS_AES_128_GCM_SHA256' }, expected: { maxVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } },
])('the settings $settings select the TLS versions and ciphers $expected', async ({ settings, expected }) => {
  const all: Record<string, string | undefined> = {
    'ssl.keystore.location': path('broker.pem'),
    'ssl.enabled.protocols': 'TLSv1.2,TLSv1.3',
    ...settings,
  };

  expect(await readServerTls((name) => all[name], 'none', platform)).toMatchObject(expected);
});

test('old TLS versions and unknown ciphers are ignored with a warning, unless no usable version or cipher remains', async () => {
  const warn = vi.fn();
  const readWith = (settings: Record<string, string>) =>
    readServerTls((name: string) => ({ 'ssl.keystore.location': path('broker.pem'), ...settings })[name], 'none', {
      disk,
      log: { ...silentLogger, warn },
    });

  const tls = await readWith({
    'ssl.enabled.protocols': 'TLSv1.2,TLSv1.1,TLSv1',
    'ssl.cipher.suites': 'TLS_EMPTY_RENEGOTIATION_INFO_SCSV,TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256',
  });

  expect(tls).toMatchObject({ minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2', ciphers: 'ECDHE-ECDSA-CHACHA20-POLY1305' });
  expect(warn.mock.calls.join()).toMatch(/ignoring TLS_EMPTY_RENEGOTIATION_INFO_SCSV .*ignoring TLSv1.1, TLSv1 /);
  await expect(readWith({ 'ssl.enabled.protocols': 'TLSv1.1' })).rejects.toThrow('ssl.enabled.protocols=TLSv1.1: none of these');
});

test('client certificates need a truststore, because public authorities issue certificates to everyone', async () => {
  const settings: Record<string, string> = { 'ssl.keystore.location': path('broker.pem') };

  await expect(readServerTls((name) => settings[name], 'required', platform)).rejects.toThrow('ssl.truststore.location is missing');
  expect((await readServerTls((name) => settings[name], 'optional', platform))!.clientAuth).toBe('none');
});

test('the private key for tls.crt is read from tls.key, and a change of tls.key is detected', async () => {
  const settings: Record<string, string> = { 'ssl.keystore.location': path('tls.crt') };
  const versions = () => keyStoreVersions((name) => settings[name], disk);
  writeFileSync(path('tls.crt'), broker.cert);
  writeFileSync(path('tls.key'), 'not written yet');
  const before = versions();

  writeFileSync(path('tls.key'), broker.key);

  const { cert, key } = await read(settings);
  expect(new X509Certificate(cert!).checkPrivateKey(createPrivateKey(key!))).toBe(true);
  expect(versions()).not.toBe(before);
});
