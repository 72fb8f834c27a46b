import { beforeEach, expect, test, vi } from 'vitest';
import { memoryDisk, NodeClock, silentLogger } from '#platform';
import { SimulatedWorld } from '#simulated';
import type { ClientConnection } from '#transport';
import { BrokerAuthenticator } from '../broker-authenticator.ts';
import { BrokerCredentials } from '../broker-credentials.ts';
import { decodeJoinResponse, encodeBrokerMessage } from '../broker-messages.ts';
import { Admission, type JoinRequest } from './admission.ts';
import { createProof } from './certificate-proof.ts';
import { ClusterCertificates } from './cluster-certificates.ts';
import { createJoinToken } from './join-token.ts';
import { createKey, parseCertificates } from './keys.ts';
import { brokerDistinguishedName, brokerIdIn } from './names.ts';
import { SecurityFiles } from './security-files.ts';

const { network, random } = new SimulatedWorld({ seed: 1 }).node('host-1').platform;
/** The real time, because a proof needs a certificate that is valid now. */
const clock = new NodeClock();
const address = { host: 'host-1', port: 9092 };
const { publicKey, privateKey } = createKey();
const audit = { join: vi.fn(), failedJoin: vi.fn() };
let files: SecurityFiles;
let authenticator: BrokerAuthenticator;

async function createFiles(): Promise<SecurityFiles> {
  const created = new SecurityFiles({ disk: memoryDisk(), clock, dataDirectory: '/data' });
  await created.createAuthority();
  await created.renewCertificate(1, ['localhost']);
  return created;
}

/** Starts broker 1 on its files. Broker 4 is running, and broker 3 has stopped. */
function startBroker(): void {
  const certificates = new ClusterCertificates({ clock, files, brokerId: 1, hosts: () => [] });
  const credentials = new BrokerCredentials({ brokerId: 1, random });
  const admission = new Admission({
    certificates,
    audit,
    now: () => clock.now(),
    clusterId: () => 'ours',
    brokerIds: () => [1, 3, 4],
    isRunning: (id) => id !== 3 && id <= 4,
    findBrokerAt: ({ host }) => ({ 'host-3': 3, 'host-4': 4 })[host],
    addresses: () => [address],
    settings: () => ({ 'super.users': 'User:admin' }),
  });
  const superUsers = new Set(['User:admin', `User:${brokerDistinguishedName}`]);
  const others = { listeners: new Set(['SASL_SSL']), peers: [], addressesOf: () => [], superUsers };
  authenticator = new BrokerAuthenticator({
    brokerId: 1,
    credentials,
    network,
    clock,
    log: silentLogger,
    certificates,
    admission,
    ...others,
  });
}

beforeEach(async () => {
  vi.clearAllMocks();
  files = await createFiles();
  startBroker();
});

const channelBinding = Buffer.alloc(32);

function connect(protocol = 'SASL_SSL'): ClientConnection {
  const listener = { name: 'SASL_SSL', protocol };
  return { remote: { host: 'client', port: 1 }, listener, channelBinding, onClose() {} } as unknown as ClientConnection;
}

/** @param keyStore the key and the certificate with which the client proves the identity */
async function assertIdentity(brokerId: number, keyStore?: string, signedBinding = channelBinding) {
  const [connection, proof] = [connect(), keyStore === undefined ? undefined : createProof(keyStore, signedBinding)];
  const message = encodeBrokerMessage({
    logins: { SASL_SSL: 'PLAIN' },
    brokerId,
    address,
    listensOn: address,
    secret: 'x'.repeat(43),
    proof,
  });
  await authenticator.authenticate(message, connection);
  return connection.principal;
}

function createToken({ maxJoins = 1, ageMs = 0 } = {}): string {
  return createJoinToken(files.tokenIssuer()!, { maxJoins, now: clock.now() - ageMs, random });
}

async function join(joinToken: string, request: Partial<JoinRequest> = {}, connection = connect()) {
  const message = encodeBrokerMessage({ joinToken, brokerId: undefined, clusterId: undefined, hosts: ['new'], publicKey, ...request });
  return decodeJoinResponse((await authenticator.authenticate(message, connection)).authBytes);
}

test('a new broker with a token gets an unused id and a certificate for it, but no key', async () => {
  const response = await join(createToken());

  expect(response).toMatchObject({ brokerId: 5, peers: [address], settings: { 'super.users': 'User:admin' } });
  expect(brokerIdIn(parseCertificates(response.chain)[0]!)).toBe(5);
  expect(JSON.stringify(response)).not.toContain('PRIVATE KEY');
  expect(audit.join.mock.calls).toEqual([[{ brokerId: 5, host: 'client', tokenId: expect.stringMatching(/^[0-9a-f]{16}$/) }]]);
});

test('after a broker has joined with the highest possible id, new brokers get the lowest unused ids', async () => {
  const token = createToken({ maxJoins: 3 });
  await join(token, { brokerId: 2 ** 31 - 1 });

  expect([(await join(token)).brokerId, (await join(token)).brokerId]).toEqual([2, 5]);
});

test('a certificate proves only the broker id for which it was issued', async () => {
  const { chain } = await join(createToken());

  expect(await assertIdentity(5, privateKey + chain)).toEqual({ type: 'Broker', name: '5' });
  await expect(assertIdentity(4, privateKey + chain)).rejects.toThrow('its certificate belongs to broker 5');
});

test('if a proxy ends TLS between two brokers, the error names the proxy, not the CA', async () => {
  const { chain } = await join(createToken());
  const connectionToProxy = Buffer.alloc(32, 1);

  await expect(assertIdentity(5, privateKey + chain, connectionToProxy)).rejects.toThrow(
    /its certificate is valid, but it has not signed this TLS connection. A proxy between brokers must pass TLS through$/,
  );
});

test('neither the login of a super user nor the certificate of another CA proves an asserted identity', async () => {
  const foreign = (await createFiles()).find('keyStore');

  await expect(assertIdentity(2)).rejects.toThrow('it has no broker certificate of the current CA');
  await expect(assertIdentity(1, foreign)).rejects.toThrow('it has no broker certificate of the current CA');
});

test('a join token admits exactly its allowed number of brokers, even if they join concurrently or after a restart', async () => {
  const token = createToken({ maxJoins: 2 });

  const results = await Promise.allSettled([join(token), join(token), join(token)]);
  startBroker();

  expect(results.map((result) => (result.status === 'fulfilled' ? result.value.brokerId : undefined))).toEqual([5, 6, undefined]);
  await expect(join(token)).rejects.toThrow('the join token is used up');
  expect((await join(createToken())).brokerId).toBe(7);
});

test.each<{ request: Partial<JoinRequest>; error: string }>([
  { request: { brokerId: 4 }, error: 'broker 4 is running' },
  { request: { address: { host: 'host-4', port: 9092 } }, error: 'needs a unique address. Use another --port' },
  { request: { brokerId: 3, clusterId: 'theirs' }, error: 'belongs to another cluster' },
  { request: { publicKey: 'no key' }, error: 'cannot issue a certificate' },
])('a join is rejected with "$error", and does not use up the token', async ({ request, error }) => {
  const token = createToken();

  await expect(join(token, request)).rejects.toThrow(error);

  expect(audit.failedJoin).toHaveBeenCalledOnce();
  expect((await join(token, { brokerId: 3, clusterId: 'ours' })).brokerId).toBe(3);
});

test('a broker without an id gets the id of the stopped broker at its address, and otherwise a new id', async () => {
  const joinAt = async (host: string) => (await join(createToken(), { address: { host, port: 9092 } })).brokerId;

  expect([await joinAt('host-3'), await joinAt('host-9')]).toEqual([3, 5]);
});

test('a token does not work after 30 minutes, or without TLS', async () => {
  await expect(join(createToken({ ageMs: 31 * 60_000 }))).rejects.toThrow('the join token has expired');
  await expect(join(createToken(), {}, connect('PLAINTEXT'))).rejects.toThrow('does not admit others');
});
