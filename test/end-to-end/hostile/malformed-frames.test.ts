import { afterAll, beforeAll, expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { buildRecordBatch, decodeResponse, encodeRequest } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { residentMegabytes } from '../../support/memory.ts';
import { RawConnection } from '../../support/raw-connection.ts';
import { testSeed as seed } from '../../support/seed.ts';

let cluster: BrokerProcesses;
let client: KafkaClient;
let port: number;

beforeAll(async () => {
  cluster = await BrokerProcesses.start(1, { findsRetainedConnections: true });
  port = cluster.port(1);
  client = new KafkaClient(cluster.bootstrap);
  expect(await client.createTopic('bystander', 1)).toBe('NONE');
});
afterAll(async () => {
  client?.close();
  await cluster?.stop();
});

const int16 = (value: number) => Buffer.from([(value >> 8) & 0xff, value & 0xff]);
const int32 = (value: number) => Buffer.from([value >>> 24, (value >> 16) & 0xff, (value >> 8) & 0xff, value & 0xff]);
const withLength = (...parts: Buffer[]) => {
  const body = Buffer.concat(parts);
  return Buffer.concat([int32(body.length), body]);
};
/** Builds a request with the header of non-flexible versions. */
const buildRequest = (key: number, version: number, ...body: Buffer[]) =>
  withLength(int16(key), int16(version), int32(7), int16(-1), ...body);
/** Builds a request whose header ends with tagged fields. */
const buildFlexibleRequest = (key: number, version: number, ...body: Buffer[]) => buildRequest(key, version, Buffer.from([0]), ...body);
const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex');
const validRequest = (correlationId = 1) => Buffer.concat(encodeRequest(metadata, 12, { correlationId, clientId: 'test' }, { topics: [] }));

/** Checks that the broker still responds on another connection. */
async function checkOtherConnection(): Promise<void> {
  const records = buildRecordBatch({ records: [{ value: 'still here', timestamp: Date.now() }] });
  expect((await client.produce('bystander', 0, records)).errorCode).toBe('NONE');
}

test.each([
  { what: 'a length of 0', bytes: int32(0) },
  { what: 'a length of 1', bytes: withLength(hex('00')) },
  { what: 'a length below that of a header', bytes: withLength(hex('0003 0001 0000')) },
  { what: 'a length above 100 MiB', bytes: Buffer.concat([int32(100 * 1024 * 1024 + 1), Buffer.alloc(1000)]) },
  { what: 'an API key that does not exist', bytes: buildRequest(9999, 0) },
  { what: 'a negative API key', bytes: buildRequest(-3, 0) },
  { what: 'a version that does not exist', bytes: buildRequest(3, 99, int32(0)) },
  { what: 'a negative version', bytes: buildRequest(3, -1, int32(0)) },
  { what: 'a client id of negative length', bytes: withLength(int16(3), int16(1), int32(7), int16(-5), int32(0)) },
  { what: 'a client id that is longer than the frame', bytes: withLength(int16(3), int16(1), int32(7), int16(3000), int32(0)) },
  { what: 'a missing body', bytes: buildRequest(3, 1) },
  { what: 'a truncated body', bytes: buildRequest(3, 1, int32(1), int16(10), Buffer.from('abc')) },
  { what: 'an array of 2^31-1', bytes: buildRequest(3, 1, int32(0x7fffffff)) },
  { what: 'an array of -2^31', bytes: buildRequest(3, 1, int32(-0x80000000)) },
  { what: 'an array of -2', bytes: buildRequest(3, 1, int32(-2)) },
  {
    what: 'nested arrays of 2^31-1',
    bytes: buildRequest(2, 1, int32(-1), int32(0x7fffffff), int16(1), Buffer.from('a'), int32(0x7fffffff)),
  },
  { what: 'a compact array of 2^32-2', bytes: buildFlexibleRequest(3, 12, hex('ffffffff0f')) },
  { what: 'a varint without an end', bytes: buildFlexibleRequest(3, 12, hex('ffffffffffffffffffff')) },
  { what: 'a varint of more than 32 bits', bytes: buildFlexibleRequest(3, 12, hex('ffffffff7f')) },
  { what: '2^32-1 tagged fields', bytes: buildFlexibleRequest(3, 12, hex('01 00 00 ffffffff0f')) },
  { what: 'a tagged field that is longer than the frame', bytes: buildFlexibleRequest(3, 12, hex('01 00 00 01 05 ffffff7f')) },
  { what: 'tagged fields in the header that never end', bytes: buildRequest(3, 12, hex('ffffffff0f 00')) },
  {
    what: 'records of 2^31-1 bytes',
    bytes: buildRequest(
      0,
      7,
      hex('ffff'),
      int16(-1),
      int32(1000),
      int32(1),
      int16(1),
      Buffer.from('a'),
      int32(1),
      int32(0),
      int32(0x7fffffff),
    ),
  },
  {
    what: 'records of -7 bytes',
    bytes: buildRequest(0, 7, hex('ffff'), int16(-1), int32(1000), int32(1), int16(1), Buffer.from('a'), int32(1), int32(0), int32(-7)),
  },
  { what: 'a first byte that matches no protocol', bytes: hex('ff00ff00ff00ff00') },
])('a broker that receives $what closes only this connection', async ({ bytes }) => {
  const connection = await RawConnection.open(port);

  connection.send(bytes);

  expect(await connection.next()).toBe('closed');
  await checkOtherConnection();
});

test('a broker that receives a frame with a negative length closes the connection, even after a valid request', async () => {
  const connection = await RawConnection.open(port);

  connection.send(validRequest(), int32(-1), validRequest(2));

  expect(decodeResponse(metadata, 12, (await connection.next()) as Buffer).correlationId).toBe(1);
  expect(await connection.next()).toBe('closed');
});

test('a broker that receives a frame longer than socket.request.max.bytes closes the connection, even after a valid request', async () => {
  const connection = await RawConnection.open(port);
  connection.send(validRequest());
  await connection.next();

  connection.send(int32(100 * 1024 * 1024 + 1));

  expect(await connection.next()).toBe('closed');
  await checkOtherConnection();
});

test('after a topic name with invalid UTF-8, the broker returns an error or closes the connection, and creates no topic', async () => {
  const connection = await RawConnection.open(port);

  connection.send(buildRequest(3, 4, int32(1), int16(3), hex('ff fe c0'), hex('01')));

  const reply = await connection.next();
  if (reply !== 'closed') {
    const { response } = decodeResponse(metadata, 4, reply);
    expect(response.topics.map(({ errorCode }) => errorCode)).toEqual(['INVALID_TOPIC_EXCEPTION']);
  }
  connection.close();
  await client.refresh();
  expect(client.topics).toEqual(['bystander']);
});

test('an ApiVersions request with an unknown version gets a version 0 response with the supported versions', async () => {
  const connection = await RawConnection.open(port);

  connection.send(buildFlexibleRequest(18, 99, hex('05 74657374 05 74657374 00')), validRequest(8));

  const { correlationId, response } = decodeResponse(apiVersions, 0, (await connection.next()) as Buffer);
  expect(correlationId).toBe(7);
  expect(response.errorCode).toBe('UNSUPPORTED_VERSION');
  expect(response.apiKeys.find(({ apiKey }) => apiKey === apiVersions.key)?.maxVersion).toBeGreaterThan(2);
  expect(decodeResponse(metadata, 12, (await connection.next()) as Buffer).correlationId).toBe(8);
  connection.close();
});

test('a request is discarded if the client closes the connection in the middle of the request', async () => {
  const connection = await RawConnection.open(port);

  connection.send(validRequest(), validRequest(2).subarray(0, 10));
  connection.finish();

  expect(decodeResponse(metadata, 12, (await connection.next()) as Buffer).correlationId).toBe(1);
  expect(await connection.next()).toBe('closed');
  await checkOtherConnection();
});

test('a TLS client on the plaintext port is disconnected, and the log explains why', async () => {
  const connection = await RawConnection.open(port);

  connection.send(hex('16 0301 0005 01 000001 00'));

  expect(await connection.next()).toBe('closed');
  await expect.poll(() => cluster.stdout(1) + cluster.stderr(1)).toContain('TLS');
});

test('random frames, malformed requests and incomplete large frames do not increase the memory usage of a broker', {
  timeout: 60_000,
}, async () => {
  const random = new SeededRandom(seed);
  await checkOtherConnection();
  const before = residentMegabytes(cluster.pid(1));

  const idle: RawConnection[] = [];
  for (let i = 0; i < 300; i++) {
    const connection = await RawConnection.open(port);
    const kind = random.below(4);
    if (kind === 0) {
      // Announce a frame of the maximum length, send only its first bytes, and keep the connection open.
      connection.send(int32(100 * 1024 * 1024), random.bytes(8));
      idle.push(connection);
      continue;
    }
    if (kind === 1) connection.send(withLength(random.bytes(8 + random.below(500))));
    if (kind === 2) connection.send(buildRequest(random.below(93), random.below(14), random.bytes(random.below(300))));
    if (kind === 3) {
      const bytes = validRequest();
      bytes[4 + random.below(bytes.length - 4)]! ^= 1 << random.below(8);
      connection.send(bytes);
    }
    connection.finish();
    await connection.next();
    connection.close();
  }

  await checkOtherConnection();
  expect(residentMegabytes(cluster.pid(1)) - before, `seed ${seed}`).toBeLessThan(150);
  for (const connection of idle) connection.close();
  expect(cluster.isRunning(1)).toBe(true);
});

test('the log explains why a limit has closed an HTTP connection', async () => {
  const response = await fetch(cluster.url(1, '/healthz'), { headers: { cookie: 'x'.repeat(40_000) } });

  expect(await response.text()).toContain('Send fewer cookies');
  await expect.poll(() => cluster.stderr(1)).toContain('got HTTP status 431 Request Header Fields Too Large; closing the connection');
});
