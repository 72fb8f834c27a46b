import { beforeEach, expect, test } from 'vitest';
import { memoryDisk, SeededRandom } from '#platform';
import { createJoinToken, parseJoinToken, verifyJoinToken } from './join-token.ts';
import { createKey, parseCertificates, parseKeys } from './keys.ts';
import { brokerIdIn } from './names.ts';
import { SecurityFiles } from './security-files.ts';

const dayMs = 86_400_000;
const start = Date.parse('2026-01-01');
const hosts = ['localhost', '127.0.0.1', '::1', 'kafka-1.example.org'];
let now: number;
let files: SecurityFiles;

async function createBroker(): Promise<SecurityFiles> {
  const created = new SecurityFiles({ disk: memoryDisk(), clock: { now: () => now }, dataDirectory: '/data' });
  await created.createAuthority();
  await created.renewCertificate(1, hosts);
  return created;
}

beforeEach(async () => {
  now = start;
  files = await createBroker();
});

test('the certificate of a broker contains its id, names and addresses, and the CA has signed it', () => {
  const [certificate, issuer] = files.chain();

  expect(certificate!.checkPrivateKey(parseKeys(files.find('keyStore')!)[0]!)).toBe(true);
  expect(certificate!.checkIssued(issuer!) && certificate!.verify(issuer!.publicKey)).toBe(true);
  expect([issuer!.ca, certificate!.ca]).toEqual([true, false]);
  expect(certificate!.subjectAltName).toBe(
    'URI:urn:kafka-lite-cluster:broker:1, DNS:localhost, IP Address:127.0.0.1, IP Address:0:0:0:0:0:0:0:1, DNS:kafka-1.example.org',
  );
});

test('a file that another process deletes just before it is read counts as missing', async () => {
  const disk = memoryDisk();
  const shared = new SecurityFiles({ disk, clock: { now: () => now }, dataDirectory: '/data' });
  await shared.write('newAdmin', '{}');
  const readFile = disk.readFile.bind(disk);
  disk.readFile = (path) => {
    disk.remove(path);
    return readFile(path);
  };

  expect(shared.find('newAdmin')).toBeUndefined();
});

test.each([
  { change: 'nothing changes', days: 0, id: 1, wanted: hosts, reason: undefined },
  { change: 'a name is no longer used', days: 0, id: 1, wanted: ['localhost'], reason: undefined },
  { change: 'a name is added', days: 0, id: 1, wanted: [...hosts, 'kafka'], reason: 'its certificate does not contain kafka' },
  { change: 'an address is added', days: 0, id: 1, wanted: ['10.0.0.7'], reason: 'its certificate does not contain 10.0.0.7' },
  { change: 'the id changes', days: 0, id: 2, wanted: hosts, reason: 'its certificate belongs to broker 1' },
  { change: 'the certificate expires in 80 days', days: 285, id: 1, wanted: hosts, reason: 'its certificate expires on 2027-01-01' },
])('when $change, the reason for a renewal is $reason', async ({ days, id, wanted, reason }) => {
  now += days * dayMs;

  expect(files.explainRenewal(id, wanted)).toBe(reason);
  expect(await files.renewCertificate(id, wanted)).toBe(true);
  expect(files.explainRenewal(id, wanted)).toBeUndefined();
});

test('a broker without the key of its CA cannot renew its certificate or create tokens', async () => {
  await files.trust([{ certificate: files.find('authority')!, key: undefined }]);

  expect([await files.renewCertificate(1, hosts), files.tokenIssuer(), files.find('authorityKey')]).toEqual([false, undefined, undefined]);
});

test.each(['a, URI:urn:kafka-lite-cluster:broker:1', 'kafka:9092', '', '*.example.org'])(
  'a certificate cannot contain "%s"',
  async (host) => {
    const request = { brokerId: 2, hosts: [host], publicKey: createKey().publicKey };

    await expect(files.issue(files.issuerOf()!.id, request)).rejects.toThrow('a name of the broker is not valid');
  },
);

test('a permanent certificate expires with its CA', async () => {
  now += 1000 * dayMs;
  const request = { brokerId: 2, hosts, publicKey: createKey().publicKey, isPermanent: true };

  const [certificate, issuer] = parseCertificates((await files.issue(files.issuerOf()!.id, request)).chain);

  expect([brokerIdIn(certificate!), certificate!.validTo]).toEqual([2, issuer!.validTo]);
});

test('a join token is accepted only by the broker that has created it, and is rejected if any bit was changed', async () => {
  const issuer = files.tokenIssuer()!;
  const token = createJoinToken(issuer, { maxJoins: 2, now, random: new SeededRandom(1) });
  const bytes = Buffer.from(token, 'base64url');
  const changed = Array.from(bytes, (byte, index) => Buffer.from(bytes.with(index, byte ^ 1)).toString('base64url'));

  expect(verifyJoinToken(token, issuer)).toMatchObject({ authorityId: issuer.authority.id, maxJoins: 2, expiresAt: start + 30 * 60_000 });
  expect(verifyJoinToken(token, { ...issuer, brokerId: 2 })).toBeUndefined();
  expect(verifyJoinToken(token, (await createBroker()).tokenIssuer()!)).toBeUndefined();
  expect(changed.filter((text) => verifyJoinToken(text, issuer) !== undefined)).toEqual([]);
  expect([token.slice(2), '', `${token}!`].map(parseJoinToken)).toEqual([undefined, undefined, undefined]);
});
