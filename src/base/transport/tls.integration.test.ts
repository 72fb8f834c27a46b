import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import tls from 'node:tls';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { type ClientTls, NodeClock, NodeNetwork, type ServerTls, TlsServer } from '#platform';
import { TestAuthority, type TestCertificate } from '#platform/testing.ts';
import type { ClientConnection } from './client-connection.ts';
import { connectionOf } from './http-connection.ts';
import { KafkaServer, type KafkaServerOptions } from './kafka-server.ts';
import type { SecurityProtocol } from './listener-security.ts';
import { FakeClock, recordingLogger } from './testing.ts';

const network = new NodeNetwork();
const clock = new NodeClock();
const cleanups: (() => unknown)[] = [];
let authority: TestAuthority;
let broker: TestCertificate;
let alice: TestCertificate;

beforeAll(async () => {
  authority = await TestAuthority.create();
  broker = await authority.issue('CN=broker');
  alice = await authority.issue('O=Example,CN=alice');
});

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** Starts a server that responds to each request with its own bytes. */
async function startServer(settings: Partial<ServerTls> = {}, options: Partial<KafkaServerOptions> & { protocol?: SecurityProtocol } = {}) {
  const { log, lines } = recordingLogger();
  const seen: ClientConnection[] = [];
  const server = new TlsServer({
    ...broker,
    ca: authority.cert,
    clientAuth: 'none',
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    ...settings,
  });
  const { protocol = 'SSL', ...more } = options;
  const kafka = await KafkaServer.listen({
    network,
    clock,
    log,
    hosts: ['127.0.0.1'],
    port: 0,
    listener: { name: 'CLIENTS', protocol },
    tls: {
      server,
      identifiesClients: true,
      userNameOf: (name) => (name.includes('alice') ? name : undefined),
      certificateExpiresAt: 0,
      close() {},
    },
    onRequest(frame, connection) {
      seen.push(connection);
      const length = Buffer.alloc(4);
      length.writeInt32BE(frame.length);
      return [length, Buffer.from(frame)];
    },
    ...more,
  });
  cleanups.push(() => kafka.close({ graceMs: 0 }));
  return { port: kafka.port, server, kafka, lines, seen };
}

/** Sends a request over TLS and returns the response. */
function exchange(port: number, clientTls: Partial<ClientTls> = {}, bytes = 100): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const connection = network.connect({ host: '127.0.0.1', port }, { timeoutMs: 10_000, tls: { ca: authority.cert, ...clientTls } });
    const chunks: Buffer[] = [];
    let received = 0;
    connection.onData((chunk) => {
      chunks.push(chunk);
      received += chunk.length;
      if (received < bytes + 4) return;
      connection.destroy();
      resolve(Buffer.concat(chunks));
    });
    connection.onClose((error) => reject(error ?? new Error('closed without a response')));
    connection.write([requestFrame(bytes)]);
  });
}

function requestFrame(bytes: number): Buffer {
  const frame = Buffer.alloc(bytes + 4, 7);
  frame.writeInt32BE(bytes);
  return frame;
}

test('a TLS port serves Kafka requests of all sizes', async () => {
  const { port, seen } = await startServer();

  expect(await exchange(port)).toEqual(requestFrame(100));
  expect((await exchange(port, {}, 500_000)).equals(requestFrame(500_000))).toBe(true);
  expect(seen[0]).toMatchObject({ listener: { name: 'CLIENTS', protocol: 'SSL' }, peerCertificate: undefined });
  expect(seen[0]!.principal).toEqual({ type: 'User', name: 'ANONYMOUS' });
});

test.each(['TLSv1.2', 'TLSv1.3'] as const)('a client certificate sets the principal with %s', async (version) => {
  const { port, seen } = await startServer({ clientAuth: 'required', maxVersion: version, minVersion: version });

  await exchange(port, alice);

  expect(seen[0]!.principal).toEqual({ type: 'User', name: 'CN=alice,O=Example' });
  expect(seen[0]!.peerCertificate!.distinguishedName).toBe('CN=alice,O=Example');
});

test('on a SASL listener, a client certificate does not set the principal', async () => {
  const { port, seen } = await startServer({ clientAuth: 'optional' }, { protocol: 'SASL_SSL' });

  await exchange(port, alice);

  expect(seen[0]!.principal.name).toBe('ANONYMOUS');
  expect(seen[0]!.peerCertificate!.distinguishedName).toBe('CN=alice,O=Example');
});

test.each([
  { clientAuth: 'required', client: 'none', accepted: false, log: 'ssl.client.auth=required' },
  { clientAuth: 'required', client: 'other CA', accepted: false, log: "the client's certificate is not valid" },
  { clientAuth: 'required', client: 'bob', accepted: false, log: 'no rule in ssl.principal.mapping.rules matches' },
  { clientAuth: 'requested', client: 'none', accepted: true, log: undefined },
  { clientAuth: 'requested', client: 'other CA', accepted: false, log: "the client's certificate is not valid" },
  { clientAuth: 'optional', client: 'other CA', accepted: true, log: undefined },
  { clientAuth: 'none', client: 'other CA', accepted: true, log: undefined },
] as const)(
  'ssl.client.auth $clientAuth with the certificate $client: accepted $accepted',
  async ({ clientAuth, client, accepted, log }) => {
    const { port, lines, seen } = await startServer({ clientAuth });
    const issuer = client === 'other CA' ? await TestAuthority.create('CN=Other CA') : authority;
    const certificate = client === 'none' ? {} : await issuer.issue(`CN=${client}`);

    const outcome = await exchange(port, certificate).then(
      () => true,
      () => false,
    );

    expect(outcome).toBe(accepted);
    if (accepted) expect(seen[0]!.peerCertificate).toBeUndefined();
    if (log !== undefined) await expect.poll(() => lines.join('\n')).toContain(log);
  },
);

test('a client rejects a certificate of an unknown authority', async () => {
  const { port } = await startServer();
  const other = await TestAuthority.create('CN=Other CA');

  await expect(exchange(port, { ca: other.cert })).rejects.toThrow('the certificate is not issued by a trusted authority');
});

test('a client rejects a certificate without the name of the broker, unless the check is disabled', async () => {
  const { port } = await startServer();

  await expect(exchange(port, { serverName: 'kafka.example.org' })).rejects.toMatchObject({ code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
  await expect(exchange(port, { serverName: 'kafka.example.org', verifiesHost: false })).resolves.toBeDefined();
});

test('an HTTPS request on the Kafka port reaches the HTTP server, which knows its client certificate', async () => {
  const names: (string | undefined)[] = [];
  const web = http.createServer((request, response) => {
    names.push(connectionOf(request.socket)?.user);
    response.end(request.url);
  });
  const { port } = await startServer({ clientAuth: 'requested' }, { onHttp: (socket) => web.emit('connection', socket) });

  const body = await new Promise<string>((resolve, reject) => {
    https
      .get({ host: '127.0.0.1', port, path: '/topics', ca: authority.cert, ...alice, agent: false }, (response) => {
        response.setEncoding('utf8').once('data', resolve);
      })
      .on('error', reject);
  });

  expect(body).toBe('/topics');
  expect(names).toEqual(['CN=alice,O=Example']);
});

test('a plaintext client on a TLS port is refused with a log message and a response', async () => {
  const { port, lines, seen } = await startServer({}, { onHttp: (socket) => socket.destroy() });
  const kafka = net.connect(port, '127.0.0.1', () => kafka.write(requestFrame(100)));
  const [alert] = (await once(kafka, 'data')) as [Buffer];
  await once(kafka, 'close');

  const response = await fetch(`http://127.0.0.1:${port}/topics`);

  expect(alert.toString('hex')).toBe('1503030002020a');
  expect(response.status).toBe(400);
  expect(await response.text()).toContain('Use https://');
  expect(seen).toEqual([]);
  expect(lines).toEqual([
    expect.stringContaining('uses plaintext on a TLS port. Set security.protocol=SSL'),
    expect.stringContaining('uses http:// on a TLS port. Use https://'),
  ]);
});

test('a plaintext listener with certificates accepts both plaintext and TLS', async () => {
  const { port, seen } = await startServer({}, { protocol: 'PLAINTEXT' });
  const plain = net.connect(port, '127.0.0.1', () => plain.write(requestFrame(100)));
  await once(plain, 'data');
  plain.destroy();

  await exchange(port);

  expect(seen).toHaveLength(2);
});

test('a SASL_SSL listener that allows plaintext requires a login on TLS connections, but not on plaintext connections', async () => {
  const { port, seen } = await startServer({}, { protocol: 'SASL_SSL', allowsPlaintext: true });
  const plain = net.connect(port, '127.0.0.1', () => plain.write(requestFrame(100)));
  await once(plain, 'data');
  plain.destroy();

  await exchange(port);

  expect(seen.map(({ listener, restricted }) => [listener.protocol, restricted])).toEqual([
    ['PLAINTEXT', false],
    ['SASL_SSL', true],
  ]);
});

test('a client that does not complete its TLS handshake in time is disconnected, even if it keeps sending', async () => {
  const { port, kafka } = await startServer({}, { limits: { loginTimeoutMs: 500 } });
  // The start of a TLS record of 16 KiB.
  const socket = net.connect(port, '127.0.0.1', () => socket.write(Buffer.from([0x16, 3, 1, 0x3f, 0xff, 1, 0, 0x3f, 0xfb])));
  socket.on('error', () => {});
  const sending = setInterval(() => socket.write(Buffer.alloc(1, 3)), 50);

  // events.once would fail if the connection is reset while the client sends.
  await new Promise((resolve) => socket.once('close', resolve));
  clearInterval(sending);

  await expect.poll(() => kafka.connectionCount).toBe(0);
});

test('a client that aborts its TLS handshake is disconnected at once, without waiting for a timeout', async () => {
  const { port, kafka, lines } = await startServer({}, { clock: new FakeClock() });

  net
    .connect(port, '127.0.0.1')
    .end(Buffer.from([0x16, 3, 1, 0x3f, 0xff]))
    .resume();

  await expect.poll(() => lines.join()).toContain('closed the connection during the handshake');
  expect(kafka.connectionCount).toBe(0);
});

test('new connections use the new certificate after an update, and open connections stay open', async () => {
  const { port, server } = await startServer();
  const open = tls.connect({ host: '127.0.0.1', port, ca: authority.cert });
  await once(open, 'secureConnect');
  const renewed = await authority.issue('CN=renewed');

  server.update({ ...renewed, clientAuth: 'none', minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' });
  const next = tls.connect({ host: '127.0.0.1', port, ca: authority.cert });
  await once(next, 'secureConnect');

  expect(next.getPeerCertificate().subject.CN).toBe('renewed');
  open.write(requestFrame(100));
  await once(open, 'data');
  open.destroy();
  next.destroy();
});

test('closing the server ends connections that are in the middle of a TLS handshake', async () => {
  const { port, kafka } = await startServer();
  const socket = net.connect(port, '127.0.0.1', () => socket.write(Buffer.from([0x16, 3, 1, 0x3f, 0xff])));
  socket.on('error', () => {});
  await expect.poll(() => kafka.connectionCount).toBe(1);

  await kafka.close({ graceMs: 50 });

  expect(kafka.connectionCount).toBe(0);
  socket.destroy();
});

test('after its TLS handshake, a client may wait before its first request, and that request may be large', async () => {
  const clock = new FakeClock();
  const { port, lines } = await startServer({}, { clock });
  const socket = tls.connect({ host: '127.0.0.1', port, ca: authority.cert });
  cleanups.push(() => socket.destroy());
  // The server sends the session when it has completed the handshake.
  await once(socket.resume(), 'session');
  await new Promise(setImmediate);

  await clock.advance(599_000);
  socket.write(requestFrame(2_000_000));

  expect(lines).toEqual([]);
  await expect.poll(() => socket.bytesRead).toBe(2_000_004);
});

test('a file range in a response is read and encrypted, and is never sent directly from the file to the socket', async () => {
  const content = Buffer.from(Uint32Array.from({ length: 200_000 }, (_, index) => index).buffer);
  const readNow = (start: number, length: number) => content.subarray(start, start + length);
  const file = {
    length: content.length,
    open() {},
    close() {},
    isInPageCache: () => true,
    readNow,
    read: () => expect.unreachable(),
    sendTo: () => expect.unreachable(),
  };
  const { port } = await startServer({}, { onRequest: () => [Buffer.alloc(4), file] });

  const response = await exchange(port, {}, content.length);

  expect(response.subarray(-content.length).equals(content)).toBe(true);
});
