import { X509Certificate } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import { certificateClock, memoryDisk } from '#platform';
import { createProof, verifyProof } from './certificate-proof.ts';
import { SecurityFiles } from './security-files.ts';

vi.mock('node:crypto', async (importOriginal) => {
  const original = await importOriginal<typeof import('node:crypto')>();
  return { ...original, X509Certificate: vi.fn(original.X509Certificate) };
});

const [connection, otherConnection] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];

async function createBroker({ ageMs = 0, hosts = [] as string[] } = {}) {
  const clock = { now: () => certificateClock.now() - ageMs };
  const files = new SecurityFiles({ disk: memoryDisk(), clock, dataDirectory: '/data' });
  await files.createAuthority();
  await files.renewCertificate(2, hosts);
  return { authorities: files.authorities(), proof: createProof(files.find('keyStore')!, connection) };
}

test('a proof is valid only on its own connection', async () => {
  const { authorities, proof } = await createBroker();

  expect(verifyProof(proof, connection, authorities)).toEqual({ x509: expect.anything(), issuer: authorities[0] });
  expect(verifyProof(proof, otherConnection, authorities)).toBe('wrong signature');
});

test("a proof needs a certificate of a trusted CA, and that certificate's key", async () => {
  const [{ authorities, proof }, stranger] = await Promise.all([createBroker(), createBroker()]);
  const forged = [
    stranger.proof,
    { ...proof, signature: stranger.proof.signature },
    { ...proof, signature: '' },
    { ...proof, certificate: '?' },
  ];

  expect(forged.map((each) => verifyProof(each, connection, authorities))).toEqual([
    undefined,
    'wrong signature',
    'wrong signature',
    undefined,
  ]);
});

test('OpenSSL never parses a certificate that no trusted CA has signed, not even one that is hidden behind a signed one', async () => {
  const [{ authorities, proof }, stranger] = await Promise.all([createBroker(), createBroker()]);
  const hidden = `\n${new X509Certificate(Buffer.from(stranger.proof.certificate, 'base64'))}`;
  const both = Buffer.concat([Buffer.from(proof.certificate, 'base64'), Buffer.from(hidden)]).toString('base64');
  vi.mocked(X509Certificate).mockClear();

  const results = [stranger.proof, { ...stranger.proof, certificate: both }].map((each) => verifyProof(each, connection, authorities));

  expect(results).toEqual([undefined, 'wrong signature']);
  expect(vi.mocked(X509Certificate).mock.calls).toEqual([[expect.stringContaining(proof.certificate)]]);
});

test.each([
  { state: 'has expired', days: 5 * 365 },
  { state: 'is not valid yet', days: -30 },
])('a proof is refused if its certificate $state', async ({ days }) => {
  const { authorities, proof } = await createBroker({ ageMs: days * 86_400_000 });

  expect(verifyProof(proof, connection, authorities)).toBeUndefined();
});

test('the proof of a broker with the most names leaves 1.5 KiB for the rest of its request', async () => {
  const hosts = Array.from({ length: 16 }, (_, index) => `${index}.${'a'.repeat(60).concat('.').repeat(4)}`.slice(0, 246));

  const { proof } = await createBroker({ hosts });

  expect(JSON.stringify(proof).length).toBeLessThan(6.5 * 1024);
  await expect(createBroker({ hosts: [...hosts, 'b'.repeat(60)] })).rejects.toThrow('all names together exceed 4000 characters');
});
