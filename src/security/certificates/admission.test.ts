import { X509Certificate } from 'node:crypto';
import { beforeAll, expect, test } from 'vitest';
import { memoryDisk, SimulatedWorld, silentLogger } from '#platform';
import type { ClientConnection } from '#transport';
import { BrokerAuthenticator } from '../broker-authenticator.ts';
import { BrokerCredentials } from '../broker-credentials.ts';
import { decodeJoinResponse, encodeBrokerMessage } from '../broker-messages.ts';
import { Admission } from './admission.ts';
import { createAuthority, issueBrokerCertificate, type KeyPair } from './authority.ts';
import { BrokerCertificates } from './broker-certificates.ts';
import { createJoinToken } from './join-token.ts';
import { brokerDistinguishedName } from './names.ts';
import { SecurityFiles } from './security-files.ts';

const { clock, network, random } = new SimulatedWorld({ seed: 1 }).node('host-1').platform;
const address = { host: 'host-1', port: 9092 };
const claim = encodeBrokerMessage({ logins: {}, brokerId: 2, address, secret: 'x'.repeat(43) });
let authority: KeyPair;
let authenticator: BrokerAuthenticator;

beforeAll(async () => {
  authority = await createAuthority(clock.now());
  const files = new SecurityFiles({ disk: memoryDisk(), clock, dataDirectory: '/data' });
  await files.create({ authority });
  authenticator = new BrokerAuthenticator({
    brokerId: 1,
    credentials: new BrokerCredentials({ brokerId: 1, random }),
    network,
    clock,
    log: silentLogger,
    listeners: new Set(['SASL_SSL']),
    peers: [],
    addressesOf: () => [],
    superUsers: new Set(['User:CN=kafka-2,O=Example']),
    certificates: new BrokerCertificates(authority.certificate),
    admission: new Admission({
      files,
      now: () => clock.now(),
      brokerIds: () => [1, 4],
      addresses: () => [address],
      settings: () => ({ 'super.users': 'User:admin' }),
    }),
  });
});

/** A connection of a client whose certificate the TLS server has verified. */
async function connect(distinguishedName?: string, issuer = authority): Promise<ClientConnection> {
  const issued = await issueBrokerCertificate(issuer, ['localhost'], clock.now());
  const peerCertificate = distinguishedName && { distinguishedName, x509: new X509Certificate(issued.certificate) };
  return {
    remote: { host: 'client', port: 1 },
    listener: { name: 'SASL_SSL', protocol: 'SASL_SSL' },
    peerCertificate,
  } as unknown as ClientConnection;
}

test.each([
  { owner: 'a broker of this cluster', name: brokerDistinguishedName },
  { owner: 'a super user', name: 'CN=kafka-2,O=Example' },
])('with TLS, the certificate of $owner proves the claim to be a broker', async ({ name }) => {
  const connection = await connect(name);

  await authenticator.authenticate(claim, connection);

  expect(connection.principal).toEqual({ type: 'Broker', name: '2' });
});

test('with TLS, a client without the certificate of a broker cannot claim to be one', async () => {
  const foreign = await createAuthority(clock.now());

  await expect(authenticator.authenticate(claim, await connect())).rejects.toThrow('has no certificate that this broker trusts');
  await expect(authenticator.authenticate(claim, await connect('CN=alice'))).rejects.toThrow('add User:CN=alice to super.users');
  await expect(authenticator.authenticate(claim, await connect(brokerDistinguishedName, foreign))).rejects.toThrow(
    'not belong to a broker',
  );
});

test('a new broker with a token gets the CA, an unused id and the addresses of the cluster', async () => {
  const request = encodeBrokerMessage({ joinToken: createJoinToken(authority, clock.now()), brokerId: undefined });
  const connection = await connect();

  const responses = [await authenticator.authenticate(request, connection), await authenticator.authenticate(request, connection)];

  expect(responses.map(({ authBytes }) => decodeJoinResponse(authBytes))).toEqual([
    { brokerId: 5, authority, peers: [address], settings: { 'super.users': 'User:admin' } },
    expect.objectContaining({ brokerId: 6 }),
  ]);
  expect(connection.principal).toBeUndefined();
});

test('a broker does not send the key of the CA to a client with an expired token, or without TLS', async () => {
  const join = (token: string) => encodeBrokerMessage({ joinToken: token, brokerId: 2 });
  const expired = join(createJoinToken(authority, clock.now() - 31 * 60_000));
  const plaintext = { ...(await connect()), listener: { name: 'PLAINTEXT', protocol: 'PLAINTEXT' } } as ClientConnection;

  await expect(authenticator.authenticate(expired, await connect())).rejects.toThrow('the join token is not valid: it has expired');
  await expect(authenticator.authenticate(join(createJoinToken(authority, clock.now())), plaintext)).rejects.toThrow(
    'does not admit others',
  );
});
