import dns from 'node:dns';
import fs from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import type { FileRange } from '../disk.ts';
import type { Connection, Listener } from '../network.ts';
import { NodeDisk } from './disk.ts';
import { NodeNetwork } from './network.ts';

const network = new NodeNetwork();
let listener: Listener | undefined;

afterEach(() => listener?.close());

/** Listens on a free port, and detaches the socket of each connection after its first bytes. Returns the port. */
async function listenAndDetach(onSocket: (socket: net.Socket) => void): Promise<number> {
  listener = await network.listen({ hosts: ['127.0.0.1'], port: 0 }, (connection: Connection) => {
    connection.onClose(() => expect.unreachable());
    connection.onData((bytes) => onSocket(connection.detach(bytes)!));
  });
  return listener.port;
}

test('an HTTP server can serve several requests on a detached socket', async () => {
  const server = http.createServer((request, response) => {
    let body = '';
    request.on('data', (chunk) => {
      body += chunk;
    });
    request.on('end', () => response.end(`${request.method} ${request.url} ${body}`));
  });
  const port = await listenAndDetach((socket) => server.emit('connection', socket));
  const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });

  const large = 'x'.repeat(300_000);
  const responses = [await post(agent, port, 'first'), await post(agent, port, large), await post(agent, port, 'third')];

  expect(responses).toEqual(['POST /path first', `POST /path ${large}`, 'POST /path third']);
  agent.destroy();
});

test('a detached socket can become the server side of a TLS connection', async () => {
  // TLS with a pre-shared key needs no certificates.
  const identity = { psk: Buffer.from('secret'), identity: 'client' };
  const ciphers = 'PSK+HIGH';
  const maxVersion = 'TLSv1.2';
  const port = await listenAndDetach((socket) => {
    const secure = new tls.TLSSocket(socket, {
      isServer: true,
      ciphers,
      maxVersion,
      pskCallback: () => identity.psk,
    } as tls.TLSSocketOptions);
    secure.on('data', (bytes) => secure.end(`received ${bytes}`));
  });
  const client = tls.connect({
    port,
    host: '127.0.0.1',
    ciphers,
    maxVersion,
    pskCallback: () => identity,
    checkServerIdentity: () => undefined,
  });
  client.write('hello');
  const response = await new Promise<string>((resolve, reject) => {
    client.on('data', (bytes) => resolve(bytes.toString()));
    client.on('error', reject);
  });
  expect(response).toBe('received hello');
  client.destroy();
});

test("a detached socket first emits the bytes passed as `unread`, then the data that arrives later, and then 'end'", async () => {
  const received: string[] = [];
  const ended = new Promise<void>((resolve) => {
    void listenAndDetach((socket) => {
      socket.on('data', (bytes) => received.push(bytes.toString()));
      socket.on('end', () => {
        socket.end();
        resolve();
      });
    }).then((port) => {
      const client = net.connect({ host: '127.0.0.1', port }, () => {
        client.write('one ');
        setTimeout(() => client.end('two'), 30);
      });
    });
  });
  await ended;

  expect(received.join('')).toBe('one two');
});

test('a connection attempt without a response fails after the timeout', async () => {
  // No machine responds at 192.0.2.0/24, because these addresses are reserved for documentation.
  // If the test machine has no route to these addresses, the connection attempt fails with another error.
  const connection = network.connect({ host: '192.0.2.1', port: 9 }, { timeoutMs: 100 });
  const error = await new Promise<Error | undefined>((resolve) => connection.onClose(resolve));
  expect(error).toMatchObject({ code: expect.stringMatching(/^(ETIMEDOUT|ENETUNREACH|EHOSTUNREACH|ECONNREFUSED|EACCES|EPERM)$/) });
});

test('connections to the same host name share one DNS query, and their connect timeout starts after the query', async () => {
  listener = await network.listen({ hosts: ['127.0.0.1'], port: 0 }, (connection) => connection.destroy());
  const lookup = vi.spyOn(dns, 'lookup').mockImplementation(() => {});
  onTestFinished(() => lookup.mockRestore());
  const address = { host: 'kafka-1.test', port: listener.port };
  const [impatient, patient] = [network.connect(address, { timeoutMs: 1 }), network.connect(address)];
  const onClose = vi.fn();
  impatient.onClose(onClose);

  await expect.poll(() => impatient.lookup!.elapsedMs).toBeGreaterThan(20);

  expect(onClose).not.toHaveBeenCalled();
  expect(lookup).toHaveBeenCalledOnce();
  const answer = lookup.mock.calls[0]!.at(-1) as unknown as (error: null, found: dns.LookupAddress[]) => void;
  answer(null, [{ address: '127.0.0.1', family: 4 }]);
  await new Promise<void>((resolve) => patient.onConnect(resolve));
  for (const connection of [impatient, patient]) connection.destroy();
});

test('if listening fails on the second host, the port on the first host is released', async () => {
  const taken = await network.listen({ hosts: ['127.0.0.2'], port: 0 }, () => {});
  await expect(network.listen({ hosts: ['127.0.0.1', '127.0.0.2'], port: taken.port }, () => {})).rejects.toMatchObject({
    code: 'EADDRINUSE',
    message: `listening on 127.0.0.2:${taken.port}: the port is in use (EADDRINUSE)`,
  });
  listener = await network.listen({ hosts: ['127.0.0.1'], port: taken.port }, () => {});
  await taken.close();
});

function post(agent: http.Agent, port: number, body: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = http.request({ agent, port, host: '127.0.0.1', method: 'POST', path: '/path' }, (response) => {
      let text = '';
      response.on('data', (chunk) => {
        text += chunk;
      });
      response.on('end', () => resolve(text));
    });
    request.on('error', reject);
    request.end(body);
  });
}

const runsOnLinux = process.platform === 'linux';

test.runIf(runsOnLinux)('parts of files arrive complete and in order, although the client reads slowly', async () => {
  const directory = fs.mkdtempSync(join(tmpdir(), 'kafka-lite-'));
  const content = Buffer.from(Uint32Array.from({ length: 2_000_000 }, (_, index) => index).buffer);
  const file = new NodeDisk().open(join(directory, 'file'), 'create');
  file.write([content], 0);
  let sentDirectly = 0;
  const part = (from: number, length: number): FileRange => ({
    length,
    open: () => {},
    close: () => {},
    isInPageCache: () => true,
    read: (start, count) => file.read(from + start, count),
    readNow: (start, count) => file.readNow(from + start, count),
    sendTo: (socket, start, count) => {
      const sent = file.sendTo!(socket, from + start, count);
      sentDirectly += sent;
      return sent;
    },
  });
  const parts = [Buffer.from('head'), part(1000, 3_000_000), Buffer.from('middle'), part(4_000_001, 3_999_999), Buffer.from('end')];
  const expected = Buffer.concat([
    Buffer.from('head'),
    content.subarray(1000, 3_001_000),
    Buffer.from('middle'),
    content.subarray(4_000_001),
    Buffer.from('endlater'),
  ]);
  expect(file.isInPageCache!(0, content.length)).toBe(true);
  expect(file.isInPageCache!(0, content.length + 100_000)).toBe(false);
  listener = await network.listen({ hosts: ['127.0.0.1'], port: 0 }, (connection) => {
    expect(connection.sendsFiles).toBe(true);
    connection.write(parts);
    connection.write([Buffer.from('later')]);
    connection.end();
  });

  const received: Buffer[] = [];
  for await (const bytes of net.connect(listener.port, '127.0.0.1')) {
    received.push(bytes as Buffer);
    if (received.length % 20 === 0) await new Promise((resolve) => setTimeout(resolve, 1));
  }

  expect(Buffer.concat(received).equals(expected)).toBe(true);
  expect(sentDirectly).toBeGreaterThan(1_000_000);
  file.close();
  fs.rmSync(directory, { recursive: true });
});

test.runIf(runsOnLinux)('the connection is closed if a file has fewer bytes than expected', async () => {
  const directory = fs.mkdtempSync(join(tmpdir(), 'kafka-lite-'));
  const file = new NodeDisk().open(join(directory, 'file'), 'create');
  file.write([Buffer.alloc(100_000)], 0);
  const part: FileRange = {
    length: 200_000,
    open: () => {},
    close: () => {},
    isInPageCache: () => true,
    read: (start, count) => file.read(start, count),
    readNow: (start, count) => file.readNow(start, count),
    sendTo: (socket, start, count) => file.sendTo!(socket, start, count),
  };
  const closed = new Promise((resolve) => {
    void network
      .listen({ hosts: ['127.0.0.1'], port: 0 }, (connection) => {
        connection.onClose(resolve);
        connection.write([Buffer.from('head'), part]);
      })
      .then((created) => {
        listener = created;
        net
          .connect(created.port, '127.0.0.1')
          .on('error', () => {})
          .resume();
      });
  });

  expect(String(await closed)).toContain('EIO');
  file.close();
  fs.rmSync(directory, { recursive: true });
});
