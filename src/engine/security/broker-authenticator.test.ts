import { beforeEach, expect, test } from 'vitest';
import { type Address, type Logger, silentLogger } from '#platform';
import { decodeRequest, decodeRequestHeader, encodeResponse, type KafkaError } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { SimulatedWorld } from '#simulated';
import { BrokerClient, type ClientConnection, KafkaServer, plaintextListener } from '#transport';
import { BrokerAuthenticator, BrokerCredentials } from './index.ts';

let world: SimulatedWorld;
/** The addresses that each broker knows from the metadata, by broker id. */
let registered: Map<number, Address>;

beforeEach(() => {
  world = new SimulatedWorld({ seed: 1 });
  registered = new Map();
});

test('two brokers that connect to each other at the same time authenticate each other', async () => {
  const [first, second] = [await startBroker(1), await startBroker(2)];

  await world.finish(Promise.all([first.send(second.address), second.send(first.address)]));

  expect([second.lastPrincipal(), first.lastPrincipal()]).toEqual(['Broker:1', 'Broker:2']);
});

test('a broker that connects to itself is authenticated', async () => {
  const broker = await startBroker(1);

  expect(await broker.connectTo(broker)).toBe('Broker:1');
});

test('a broker makes a call-back to verify another broker only when that broker authenticates for the first time', async () => {
  const [first, second] = [await startBroker(1), await startBroker(2)];
  await first.connectTo(second);
  const before = first.accepted();

  await first.connectTo(second, 'another channel');

  expect(first.accepted()).toBe(before);
});

test('a restarted broker is authenticated with its new secret', async () => {
  const [first, second] = [await startBroker(1), await startBroker(2)];
  await first.connectTo(second);
  world.node('host-1').kill();

  const restarted = await startBroker(1);

  expect(await restarted.connectTo(second)).toBe('Broker:1');
});

test('a client that asserts the address of a broker is rejected, because that broker does not confirm the identity', async () => {
  const [, second] = [await startBroker(1), await startBroker(2)];
  const impostor = await startBroker(1, { host: 'elsewhere', advertised: { host: 'host-1', port: 9092 } });

  await expect(impostor.connectTo(second)).rejects.toThrow('the broker at this address has not opened the connection');
});

test.each([
  { where: 'in the metadata', isPeer: false, saysId: 99 },
  { where: 'in the metadata, and that says it is the receiver,', isPeer: false, saysId: 2 },
  { where: 'in --peers', isPeer: true, saysId: 99 },
])('an impostor whose address is $where cannot replay the asserted identity of a broker', async ({ isPeer, saysId }) => {
  const impostor = await startBroker(saysId, { host: 'elsewhere' });
  const [first, second] = [await startBroker(1, { peers: isPeer ? [impostor.address] : [] }), await startBroker(2)];
  registered.set(1, first.address).set(2, second.address).set(99, impostor.address);
  await first.connectTo(impostor).catch(() => {});
  const identity = JSON.parse(impostor.received.find((message) => message.includes('"secret"'))!);
  const connection = { remote: impostor.address, listener: plaintextListener } as ClientConnection;

  for (const { authenticator } of [second, first])
    for (const address of [first.address, impostor.address]) {
      const replay = authenticator.authenticate(Buffer.from(JSON.stringify({ ...identity, address })), connection);
      await expect(world.finish(replay)).rejects.toThrow(/has not opened the connection|broker 1 is running at/);
    }
});

test.each(['--peers', 'the metadata'])(
  'a broker is authenticated when it connects to an address in %s, even if the receiver advertises another address',
  async (where) => {
    const second = await startBroker(2, { advertised: { host: 'behind-nat', port: 19092 } });
    const first = await startBroker(1, { peers: where === '--peers' ? [second.address] : [] });
    if (where === 'the metadata') registered.set(2, second.address);

    expect(await first.connectTo(second)).toBe('Broker:1');
  },
);

test('a broker is authenticated when it connects to itself through an alias of its address in --peers', async () => {
  const broker = await startBroker(1, { advertised: { host: 'behind-nat', port: 19092 }, peers: [{ host: 'host-1', port: 9092 }] });

  expect(await broker.connectTo(broker)).toBe('Broker:1');
});

test('a broker with ACLs accepts other brokers without a login only from known addresses', async () => {
  const [known, unknown, broker] = [await startBroker(1), await startBroker(2), await startBroker(3, { requiresKnownAddress: true })];
  registered.set(1, known.address);

  expect(await known.connectTo(broker)).toBe('Broker:1');
  await expect(unknown.connectTo(broker)).rejects.toThrow('add the address to controller.quorum.voters or --peers');
});

test('a broker with ACLs accepts a known peer even if the peer asserts the address of a different listener', async () => {
  const peer = await startBroker(1, { advertised: { host: 'inter-broker', port: 9092 } });
  const broker = await startBroker(3, { requiresKnownAddress: true, peers: [peer.address] });

  expect(await peer.connectTo(broker)).toBe('Broker:1');
  await expect((await startBroker(1, { host: 'unknown' })).connectTo(broker)).rejects.toThrow('only from known addresses');
});

test('clients that pretend to be a broker do not delay the authentication of the real broker', async () => {
  const [first, second] = [await startBroker(1), await startBroker(2)];
  const connection = { remote: { host: 'client', port: 1 }, listener: plaintextListener } as ClientConnection;
  const attempts = Array.from({ length: 2_500 }, (_, index) => {
    const message = { brokerId: 1, secret: `${index}`.padStart(43, 'x'), address: first.address };
    return second.authenticator.authenticate(Buffer.from(JSON.stringify(message)), connection).catch((error: Error) => error.message);
  });
  const began = first.accepted();

  const principal = await first.connectTo(second);

  expect(principal).toBe('Broker:1');
  expect(new Set(await world.finish(Promise.all(attempts)))).toEqual(
    new Set([expect.stringContaining('has not opened the connection: host-1:9092 leads to another process')]),
  );
  // One call-back asks for 150 secrets.
  expect(first.accepted() - began).toBeLessThan(20);
});

test('a client that cannot listen on its asserted address is rejected', async () => {
  const broker = await startBroker(2);
  const client = await startBroker(1, { host: 'elsewhere', advertised: { host: 'elsewhere', port: 1 } });

  await expect(client.connectTo(broker)).rejects.toThrow('check the advertised host and port');
});

test('a warning about an unreachable broker is logged only if the broker remains unreachable', async () => {
  const lines: string[] = [];
  const log: Logger = { ...silentLogger, warn: (_fields: object, message: string) => void lines.push(message), child: () => log };
  const broker = await startBroker(2, { log });
  const client = await startBroker(1, { host: 'elsewhere', advertised: { host: 'elsewhere', port: 1 } });

  await expect(client.connectTo(broker)).rejects.toThrow();
  expect(lines).toEqual([]);
  await world.run({ forMs: 15_000 });
  await expect(client.connectTo(broker)).rejects.toThrow();

  expect(lines).toEqual([expect.stringContaining('cannot authenticate broker 1 at elsewhere:1')]);
});

test('a second broker with the id of a running broker is rejected, and the error contains the address of the running broker', async () => {
  const [, second] = [await startBroker(1), await startBroker(2)];
  registered.set(1, { host: 'host-1', port: 9092 });

  const duplicate = await startBroker(1, { host: 'elsewhere' });

  await expect(duplicate.connectTo(second)).rejects.toThrow(
    'the broker rejected the authentication: broker 1 is running at host-1:9092: each broker needs a unique id',
  );
});

test('a broker that has moved to another address is accepted, because nothing responds at its old address', async () => {
  const broker = await startBroker(2);
  registered.set(1, { host: 'host-1', port: 9092 });

  const moved = await startBroker(1, { host: 'elsewhere' });

  expect(await moved.connectTo(broker)).toBe('Broker:1');
});

test('a broker sends no request to a port that rejects the inter-broker SASL mechanism', async () => {
  const [first, second] = [await startBroker(1), await startBroker(2, { acceptsBrokers: false })];

  await expect(first.connectTo(second)).rejects.toThrow('this port does not accept brokers');
  expect(second.lastPrincipal()).toBe('');
});

test.each([
  'null',
  '{',
  '{"brokerId":1,"secret":"short","address":{"host":"host-1","port":9092}}',
  `{"brokerId":1,"secret":"${'x'.repeat(43)}","address":{"host":"a\\u0000b","port":9092}}`,
])('the invalid message %j is rejected', async (message) => {
  const { authenticator } = await startBroker(2);

  await expect(authenticator.authenticate(Buffer.from(message), {} as ClientConnection)).rejects.toThrow(
    'invalid KAFKA-LITE-BROKER message',
  );
});

interface StartOptions {
  readonly requiresKnownAddress?: boolean;
  readonly peers?: readonly Address[];
  readonly host?: string;
  readonly log?: Logger;
  readonly advertised?: Address;
  readonly acceptsBrokers?: boolean;
}

/** Starts a broker that responds to Heartbeat with the principal of the connection. */
async function startBroker(
  brokerId: number,
  { host = `host-${brokerId}`, advertised, log = silentLogger, acceptsBrokers = true, ...rules }: StartOptions = {},
) {
  const { clock, network, random } = world.node(host).platform;
  const address = { host, port: 9092 };
  const credentials = new BrokerCredentials({ brokerId, random });
  credentials.advertise(advertised ?? address);
  const addressesOf = (id: number) => [registered.get(id)].filter((known) => known !== undefined);
  const listeners = new Set(acceptsBrokers ? [plaintextListener.name] : []);
  const authenticator = new BrokerAuthenticator({
    brokerId,
    credentials,
    network,
    clock,
    log,
    listeners,
    peers: [],
    addressesOf,
    ...rules,
  });
  const received: string[] = [];
  let accepted = 0;
  let principal = '';
  const onRequest = async (frame: Buffer, connection: ClientConnection) => {
    const { apiKey, apiVersion, correlationId, bodyOffset } = decodeRequestHeader(frame);
    if (apiKey === apiVersions.key) {
      accepted += 1;
      const apiKeys = [heartbeat, saslHandshake, saslAuthenticate].map(({ key, versions: { min, max } }) => ({
        apiKey: key,
        minVersion: min,
        maxVersion: max,
      }));
      return encodeResponse(apiVersions, apiVersion, correlationId, { errorCode: 'NONE', apiKeys });
    }
    if (apiKey === saslHandshake.key) {
      const { mechanism } = decodeRequest(saslHandshake, apiVersion, frame, bodyOffset);
      const isKnown = authenticator.selectMechanism(mechanism, connection);
      return encodeResponse(saslHandshake, apiVersion, correlationId, {
        errorCode: isKnown ? 'NONE' : 'ILLEGAL_SASL_STATE',
        mechanisms: [],
      });
    }
    if (apiKey === saslAuthenticate.key) {
      const { authBytes } = decodeRequest(saslAuthenticate, apiVersion, frame, bodyOffset);
      received.push(authBytes.toString());
      const respond = (errorCode: 'NONE' | 'SASL_AUTHENTICATION_FAILED', errorMessage: string | null, bytes: Buffer = Buffer.alloc(0)) =>
        encodeResponse(saslAuthenticate, apiVersion, correlationId, { errorCode, errorMessage, authBytes: bytes });
      if (!acceptsBrokers) return respond('SASL_AUTHENTICATION_FAILED', 'unknown mechanism');
      return authenticator.authenticate(authBytes, connection).then(
        (response) => respond('NONE', null, response.authBytes),
        (error: KafkaError) => respond('SASL_AUTHENTICATION_FAILED', error.message),
      );
    }
    principal = `${connection.principal.type}:${connection.principal.name}`;
    return encodeResponse(heartbeat, apiVersion, correlationId, { errorCode: 'NONE' });
  };
  await KafkaServer.listen({ network, clock, log, hosts: ['0.0.0.0'], port: 9092, onRequest });
  const client = new BrokerClient({ network, clock, log, clientId: `broker-${brokerId}`, sasl: credentials });
  const send = (to: Address, channel = '') => client.send(to, heartbeat, { groupId: 'g', generationId: 1, memberId: 'm' }, { channel });
  return {
    address,
    authenticator,
    /** The SASL messages that have arrived. */
    received,
    accepted: () => accepted,
    lastPrincipal: () => principal,
    send,
    /** Sends a request to another broker, and returns the principal that the connection has there. */
    async connectTo(other: { readonly address: Address; lastPrincipal(): string }, channel = ''): Promise<string> {
      await world.finish(send(other.address, channel));
      return other.lastPrincipal();
    },
  };
}
