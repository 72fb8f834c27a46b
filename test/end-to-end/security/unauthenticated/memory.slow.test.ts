/** Measures what a broker really retains for connections without a login, and compares that with their places. Also checks that it forgets them. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { duplexPair } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import tls from 'node:tls';
import { exportJWK, generateKeyPair } from 'jose';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { openRoutes } from '#http/security/open-routes.ts';
import { smallLoginFrameBytes } from '#transport';
import { defaultLimits } from '#transport/limits.ts';
import { until } from '../../../support/until.ts';
import { createCertificate, keepCertificatesUntilEndOfFile, keyStores } from '../broker-certificates.ts';
import { httpInputs, kafkaInputs, routeInputs, unfinishedClientHello } from './inputs.ts';
import type { Measurement, Ports } from './measured-broker.ts';

const connectionCount = 30;
/** Measurements without any connection differ by up to this much, because V8 compiles and discards code. */
const noiseBytes = 100_000;

keepCertificatesUntilEndOfFile();
const directory = mkdtempSync(join(tmpdir(), 'unauthenticated-'));
let broker: ChildProcess;
let ports: Ports;
let script: string;

function ask(question: 'measure'): Promise<Measurement>;
function ask(question: 'charged' | 'retained'): Promise<number>;
async function ask(question: string): Promise<unknown> {
  broker.send(question);
  return (await once(broker, 'message'))[0];
}

async function connectPlain(port: number): Promise<net.Socket> {
  const socket = net.connect(port, '127.0.0.1').on('error', () => {});
  await once(socket, 'connect');
  return socket;
}

async function connectTls(port = ports.TLS, secureContext?: tls.SecureContext): Promise<tls.TLSSocket> {
  const options = { host: '127.0.0.1', port, rejectUnauthorized: false, ...(secureContext && { secureContext }) };
  const socket = tls.connect(options).on('error', () => {});
  await new Promise((resolve) => socket.once('secureConnect', resolve).once('close', resolve));
  return socket;
}

/**
 * Opens connections that send the input and read nothing. Checks that they retain no more memory than they are charged, and
 * none after they have closed.
 */
async function expectCharged(name: string, connect: () => Promise<net.Socket>, input: Buffer = Buffer.alloc(0)): Promise<void> {
  const before = await ask('measure');
  const sockets = await Promise.all(Array.from({ length: connectionCount }, connect));
  for (const socket of sockets) socket.write(input);
  // Let the broker read as much as it accepts.
  await sleep(700);
  const open = await ask('measure');
  for (const socket of sockets) socket.destroy();
  await until(async () => (await ask('charged')) === 0);
  expect(await ask('retained'), 'closed connections in memory').toBe(0);
  // Compare with both ends, because V8 may load or discard megabytes of code at any time.
  const retainedBytes = open.retainedBytes - Math.max(before.retainedBytes, (await ask('measure')).retainedBytes);

  const [retained, charged] = [retainedBytes, open.chargedBytes].map((bytes) => Math.round(bytes / connectionCount / 1024));
  console.log(`${name}: retained ${retained} KiB, charged ${charged} KiB`);
  // An open route may have responded at once, and closed its connections. For other inputs, that would mean that nothing was measured.
  if (open.chargedBytes === 0) return expect(Object.keys(openRoutes)).toContain(name.split(', ')[1]);
  expect(retainedBytes).toBeLessThan(open.chargedBytes + noiseBytes);
}

test('each route that works without a login has an input', () => {
  expect(Object.keys(routeInputs()).sort()).toEqual(Object.keys(openRoutes).sort());
});

// The measurement needs mallinfo2() of the GNU C library.
describe.runIf(process.platform === 'linux')('a connection without a login retains no more than it is charged', () => {
  beforeAll(async () => {
    const keys = join(directory, 'keys.json');
    writeFileSync(keys, JSON.stringify({ keys: [await exportJWK((await generateKeyPair('RS256')).publicKey)] }));
    const authority = createCertificate('/CN=authority');
    const settings = {
      ...keyStores(createCertificate('/CN=broker', { issuer: authority }), authority),
      'listener.security.protocol.map': 'CERTIFICATES:SASL_SSL,TLS:SASL_SSL,TOKENS:SASL_SSL,PLAIN:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-512',
      'listener.name.tokens.sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-512,OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url': `file://${keys}`,
      'memory.max.bytes': String(2 ** 31),
      // Keep the requests with a wrong password in progress.
      'connection.failed.authentication.delay.ms': '6000',
    };
    // By default, V8 frees the buffers of a collection later, in another thread. The garbage of a busy broker would then count as retained.
    const execArgv = ['--expose-gc', '--no-concurrent-array-buffer-sweeping'];
    broker = fork(join(import.meta.dirname, 'measured-broker.ts'), [JSON.stringify(settings)], { execArgv });
    [ports] = await once(broker, 'message');
    const page = await (await fetch(`http://127.0.0.1:${ports.PLAIN}/console/`, { headers: { connection: 'close' } })).text();
    script = /assets\/[^"]+\.js/.exec(page)![0];
  }, 180_000);

  afterAll(() => {
    broker?.kill('SIGKILL');
    rmSync(directory, { recursive: true });
  });

  test('before its first byte', () => expectCharged('silence', () => connectPlain(ports.TLS)));

  test.each([2_000, 32_000])('in a TLS ClientHello of %i bytes', (length) =>
    expectCharged(`ClientHello of ${length} bytes`, () => connectPlain(ports.TLS), unfinishedClientHello(length)),
  );

  test('a larger ClientHello closes the connection', async () => {
    const socket = await connectPlain(ports.TLS);
    const startedAt = performance.now();

    await new Promise((resolve) => socket.resume().once('close', resolve).write(unfinishedClientHello(131_000)));

    expect(performance.now() - startedAt).toBeLessThan(defaultLimits.loginTimeoutMs / 2);
  });

  test.each([
    { state: 'before its first request', request: '' },
    { state: 'in an HTTP request', request: 'POST /produce HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n' },
  ])('an invalid TLS record $state closes the connection', async ({ request }) => {
    // Connect through a relay, so that the test can send bytes beside TLS, and the client cannot close the connection.
    const raw = await connectPlain(ports.TLS);
    onTestFinished(() => void raw.destroy());
    const [inner, relay] = duplexPair();
    raw.pipe(relay, { end: false }).on('data', (bytes) => raw.write(bytes));
    const socket = tls.connect({ socket: inner, rejectUnauthorized: false }).on('error', () => {});
    await once(socket, 'secureConnect');
    socket.write(request);
    if (request !== '') await once(socket, 'data');
    await sleep(100);

    raw.write(Buffer.concat([Buffer.from([0x17, 3, 3, 0, 100]), Buffer.alloc(100)]));

    await until(async () => (await ask('charged')) === 0, { forMs: defaultLimits.loginTimeoutMs / 6 });
  });

  test('a second handshake closes the connection', async () => {
    const socket = await connectTls(ports.TLS, tls.createSecureContext({ maxVersion: 'TLSv1.2' }));

    const outcome = await new Promise((resolve) =>
      socket
        .resume()
        .once('close', () => resolve('closed'))
        .renegotiate({}, resolve),
    );

    expect(outcome).toBe('closed');
  });

  test('after its handshake', () => expectCharged('idle', () => connectTls()));

  test.each([200, 1_200])('with an unknown certificate whose name has %i parts', (count) => {
    const secureContext = tls.createSecureContext(createCertificate('/CN=a'.repeat(count)));
    return expectCharged(`certificate with ${count} names`, () => connectTls(ports.CERTIFICATES, secureContext));
  });

  describe.each([
    { listener: 'TLS', maxBytes: smallLoginFrameBytes },
    { listener: 'TOKENS', maxBytes: 65_536 },
  ] as const)('on the listener $listener', ({ listener, maxBytes }) => {
    test.each(Object.entries(kafkaInputs(maxBytes)))('in SASL: %s', (name, input) =>
      expectCharged(`${listener}, SASL, ${name}`, () => connectTls(ports[listener]), input),
    );
  });

  describe.each([
    { transport: 'TLS', connect: () => connectTls() },
    { transport: 'plain TCP', connect: () => connectPlain(ports.PLAIN) },
  ])('over $transport', ({ transport, connect }) => {
    test.each(Object.keys(httpInputs))('in HTTP: %s', (name) => expectCharged(`${transport}, HTTP, ${name}`, connect, httpInputs[name]));

    test.each(Object.keys(openRoutes))('in GET %s', (path) => expectCharged(`${transport}, ${path}`, connect, routeInputs(script)[path]));
  });
});
