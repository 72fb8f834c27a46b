import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ClientTls, clientTlsOptions, type ServerTls, TlsServer } from '#platform';

const directory = mkdtempSync(join(tmpdir(), 'truststores-'));
const read = (...names: string[]) => names.map((name) => readFileSync(join(directory, name), 'utf8')).join('');
const certificates = (names: readonly string[]) => read(...names.map((name) => `${name}.pem`));
const issuers = new Map<string, string>();

function createCertificate(name: string, { issuer = '', subject = name, isLeaf = false } = {}): void {
  const signer = issuer && `-CA ${issuer}.pem -CAkey ${issuer}.key`;
  const extensions = isLeaf ? '-addext basicConstraints=CA:false -addext subjectAltName=IP:127.0.0.1' : '';
  const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`;
  const flags = `req -x509 ${key} -subj /CN=${subject} -out ${name}.pem ${signer} ${extensions}`;
  execFileSync('openssl', flags.trim().split(/ +/), { cwd: directory, stdio: 'ignore' });
  if (issuer !== '') issuers.set(name, issuer);
}

/** The key of a certificate, with its whole chain. */
function keyStore(name: string): { cert: string; key: string } {
  const chain = [name];
  while (issuers.has(chain.at(-1)!)) chain.push(issuers.get(chain.at(-1)!)!);
  return { cert: certificates(chain), key: read(`${name}.key`) };
}

beforeAll(() => {
  createCertificate('root');
  createCertificate('issuing', { issuer: 'root' });
  createCertificate('sibling', { issuer: 'root' });
  createCertificate('renewed', { subject: 'root' });
  for (const [name, issuer] of Object.entries({ alice: 'issuing', bob: 'issuing', carol: 'sibling', dave: 'renewed', forged: 'alice' }))
    createCertificate(name, { issuer, isLeaf: true });
});

afterAll(() => rmSync(directory, { recursive: true }));

/** Returns whether both sides complete a TLS handshake. */
async function canConnect(clientTls: ClientTls, serverTls: Pick<ServerTls, 'cert' | 'key' | 'ca' | 'clientAuth'>): Promise<boolean> {
  const tls = new TlsServer({ ...serverTls, minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' });
  const server = createServer((socket) => tls.accept(socket, { onSecure: (secure) => secure.end('accepted'), onFailed() {} }));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as { port: number };
  const client = connect({ host: '127.0.0.1', port, ...clientTlsOptions('127.0.0.1', clientTls) });
  const received = await client.toArray().catch(() => []);
  server.close();
  return received.length > 0;
}

const cases = [
  { trusted: ['root'], peer: 'alice', accepts: true, because: 'its chain ends in the root' },
  { trusted: ['issuing'], peer: 'alice', accepts: true, because: 'an issuing CA needs no root' },
  { trusted: ['alice'], peer: 'alice', accepts: true, because: 'the certificate itself is trusted' },
  { trusted: ['issuing', 'sibling'], peer: 'carol', accepts: true, because: 'every CA counts' },
  { trusted: ['root', 'renewed'], peer: 'dave', accepts: true, because: 'the second CA with a subject counts' },
  { trusted: ['root', 'renewed'], peer: 'alice', accepts: true, because: 'the first CA with a subject counts' },
  { trusted: ['root'], peer: 'dave', accepts: false, because: 'its CA has only the same subject' },
  { trusted: ['issuing'], peer: 'carol', accepts: false, because: 'its CA has only the same root' },
  { trusted: ['alice'], peer: 'bob', accepts: false, because: 'it has only the same CA' },
  { trusted: ['alice'], peer: 'forged', accepts: false, because: 'a trusted certificate is no CA' },
  { trusted: ['renewed'], peer: 'alice', accepts: false, because: 'its CA is only in the chain of the keystore' },
];

test.each(cases)('a server that trusts $trusted accepts $peer: $accepts, because $because', async ({ trusted, peer, accepts }) => {
  const client = { ...keyStore(peer), ca: certificates(['root']) };

  expect(await canConnect(client, { ...keyStore('bob'), ca: certificates(trusted), clientAuth: 'required' })).toBe(accepts);
});

test.each(cases)('a client that trusts $trusted accepts $peer: $accepts, because $because', async ({ trusted, peer, accepts }) => {
  expect(await canConnect({ ...keyStore('bob'), ca: certificates(trusted) }, { ...keyStore(peer), clientAuth: 'none' })).toBe(accepts);
});
