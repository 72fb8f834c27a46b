import { describe, expect, test } from 'vitest';
import { type Connection, NetworkError } from '../index.ts';
import { platformsUnderTest, type TestContext } from './testing.ts';

describe.each(platformsUnderTest)('network of the $name platform', ({ run }) => {
  const testNetwork = (name: string, body: (context: TestContext) => Promise<void>): void => {
    test(name, () => run(body));
  };

  testNetwork('bytes arrive in order in both directions, including those written before the connection is established', async (context) => {
    const { client, server, clientSide, serverSide } = await connectClientToServer(context);
    client.write([Buffer.from('a'), Buffer.from(''), Buffer.from('b')]);
    client.write([Buffer.from('c')]);
    await context.until(() => serverSide.text() === 'hello abc');
    server().write([Buffer.from('response')]);
    await context.until(() => clientSide.text() === 'response');

    expect(clientSide.events[0]).toBe('connect');
    expect(client.pendingBytes).toBe(0);
    client.destroy();
  });

  testNetwork('client and server report the local and remote address of a connection', async (context) => {
    const { client, server, port, clientSide } = await connectClientToServer(context);
    await context.until(() => clientSide.events.includes('connect'));

    expect(client.remote).toEqual({ host: context.host, port });
    expect(server().local.port).toBe(port);
    expect(server().local.host).toBe(context.host);
    expect(server().remote).toEqual(client.local);
    client.destroy();
  });

  testNetwork('a connection that is paused and resumed before onData is set delivers all data', async (context) => {
    const { platform, host, until } = context;
    let bytes = '';
    const listener = await platform.network.listen({ hosts: [host], port: 0 }, (connection) => {
      connection.pause();
      platform.clock.after(20, () => {
        connection.resume();
        connection.onData((part) => {
          bytes += part.toString();
        });
      });
    });
    const client = platform.network.connect({ host, port: listener.port });
    client.write([Buffer.from('hello')]);

    await until(() => bytes === 'hello');
    client.destroy();
    await listener.close();
  });

  testNetwork('large writes arrive completely and unchanged', async (context) => {
    const { client, serverSide } = await connectClientToServer(context);
    const bytes = context.platform.random.bytes(3_000_000);
    for (let at = 0; at < bytes.length; at += 100_001)
      client.write([bytes.subarray(at, at + 50_000), bytes.subarray(at + 50_000, at + 100_001)]);
    await context.until(() => serverSide.size() === 3_000_006);

    expect(serverSide.bytes().subarray(6).equals(bytes)).toBe(true);
    client.destroy();
  });

  testNetwork('a paused receiver causes backpressure, and onDrain is called when all bytes have been sent', async (context) => {
    const { client, server, serverSide } = await connectClientToServer(context);
    await context.until(() => serverSide.text() === 'hello ');
    server().pause();
    let drained = 0;
    client.onDrain(() => drained++);
    let written = 0;
    while (client.write([Buffer.alloc(100_000, 1)])) {
      written += 100_000;
      expect(written).toBeLessThan(50_000_000);
      await context.until(() => true);
    }
    // Keep writing although write() may have returned false: the connection must still accept and deliver the data.
    client.write([Buffer.alloc(20_000_000, 2)]);
    written += 20_100_000;
    expect(client.pendingBytes).toBeGreaterThan(1024 * 1024);
    const paused = serverSide.size();
    expect(drained).toBe(0);

    server().resume();
    await context.until(() => drained === 1);
    await context.until(() => serverSide.size() === written + 6);
    expect(client.pendingBytes).toBe(0);
    expect(paused).toBeLessThan(written);
    client.destroy();
  });

  testNetwork('onData is not called while the connection is paused or after it is destroyed', async (context) => {
    const { client, server, serverSide } = await connectClientToServer(context);
    await context.until(() => serverSide.text() === 'hello ');
    server().pause();
    client.write([Buffer.from('late')]);
    await wait(context, 30);
    expect(serverSide.text()).toBe('hello ');
    server().resume();
    await context.until(() => serverSide.text() === 'hello late');

    server().pause();
    client.write([Buffer.from('too late')]);
    await wait(context, 30);
    server().resume();
    server().destroy();
    await context.until(() => serverSide.events.length > 0);
    expect(serverSide.text()).toBe('hello late');
    expect(serverSide.events).toEqual(['close']);
  });

  testNetwork('data that arrives before onData is set is delivered as soon as onData is set', async (context) => {
    let accepted: Connection | undefined;
    const listener = await context.platform.network.listen({ hosts: [context.host], port: 0 }, (connection) => {
      accepted = connection;
    });
    const client = context.platform.network.connect({ host: context.host, port: listener.port });
    client.write([Buffer.from('early')]);
    await context.until(() => accepted !== undefined);
    accepted!.resume();
    await wait(context, 30);
    const received = collectEvents(accepted!);
    await context.until(() => received.text() === 'early');
    client.destroy();
    await listener.close();
  });

  testNetwork('end() closes the connection at both ends without an error', async (context) => {
    const { client, clientSide, serverSide } = await connectClientToServer(context);
    client.write([Buffer.from('last words')]);
    client.end();
    client.write([Buffer.from('dropped')]);
    await context.until(() => clientSide.closed() && serverSide.closed());

    expect(serverSide.text()).toBe('hello last words');
    expect(clientSide.events).toEqual(['connect', 'close']);
    expect(serverSide.events).toEqual(['close']);
  });

  testNetwork('end() after a large write first sends all bytes in order', async (context) => {
    const { client, clientSide, serverSide } = await connectClientToServer(context);
    const bytes = context.platform.random.bytes(2_000_000);
    client.write([bytes.subarray(0, 1_500_000), Buffer.alloc(0), bytes.subarray(1_500_000, 1_999_990)]);
    client.write([bytes.subarray(1_999_990)]);
    client.end();
    await context.until(() => clientSide.closed() && serverSide.closed());

    expect(serverSide.bytes().subarray(6).equals(bytes)).toBe(true);
    expect(clientSide.events).toEqual(['connect', 'close']);
  });

  testNetwork('a server with an onEnd handler can still respond on a half-closed connection', async (context) => {
    const { client, server, clientSide, serverSide } = await connectClientToServer(context);
    server().onEnd(() => serverSide.events.push('end'));
    client.end();
    await context.until(() => serverSide.events.includes('end'));
    await wait(context, 20);
    expect(clientSide.closed()).toBe(false);
    server().write([Buffer.from('response after the end')]);
    server().end();
    await context.until(() => clientSide.closed() && serverSide.closed());

    expect(clientSide.text()).toBe('response after the end');
    expect(serverSide.events).toEqual(['end', 'close']);
  });

  testNetwork('destroy() closes the connection, and each end calls onClose exactly once', async (context) => {
    const { client, server, clientSide, serverSide } = await connectClientToServer(context);
    await context.until(() => serverSide.text() === 'hello ');
    client.destroy();
    client.destroy();
    client.end();
    expect(clientSide.closed()).toBe(false);
    expect(client.write([Buffer.from('x')])).toBe(true);
    await context.until(() => clientSide.closed() && serverSide.closed());
    server().destroy();
    await wait(context, 20);

    expect(clientSide.events).toEqual(['connect', 'close']);
    expect(serverSide.events).toHaveLength(1);
    expect(client.pendingBytes).toBe(0);
  });

  testNetwork('a write to a connection that the peer has destroyed closes it with ECONNRESET or EPIPE', async (context) => {
    const { client, server, clientSide, serverSide } = await connectClientToServer(context);
    client.onEnd(() => {});
    await context.until(() => serverSide.text() === 'hello ');
    server().destroy();
    for (let attempt = 0; attempt < 200 && !clientSide.closed(); attempt++) {
      client.write([Buffer.from('anybody there?')]);
      await wait(context, 5);
    }
    expect(clientSide.events.at(-1)).toMatch(/^close (ECONNRESET|EPIPE)$/);
  });

  testNetwork('connecting to a port without a listener fails with ECONNREFUSED', async (context) => {
    const { network } = context.platform;
    const listener = await network.listen({ hosts: [context.host], port: 0 }, () => {});
    await listener.close();
    const side = collectEvents(network.connect({ host: context.host, port: listener.port }));
    await context.until(() => side.closed());
    expect(side.events).toEqual(['close ECONNREFUSED']);
  });

  for (const host of ['a\0b', '', 'a b', 'x'.repeat(300)]) {
    testNetwork(
      `connecting to the invalid host ${JSON.stringify(host.slice(0, 9))} fails without an exception`,
      async ({ platform, until }) => {
        const connection = platform.network.connect({ host, port: 9092 });
        let error: NetworkError | undefined;
        connection.onClose((reason) => {
          error = reason;
        });
        connection.write([Buffer.from('hello')]);

        await until(() => error !== undefined);
        expect(error).toBeInstanceOf(NetworkError);
      },
    );
  }

  testNetwork('connecting to an invalid port fails without an exception', async ({ platform, host, until }) => {
    const errors: unknown[] = [];
    for (const port of [0, 65_536, -1]) platform.network.connect({ host, port }).onClose((error) => errors.push(error));

    await until(() => errors.length === 3);
    for (const error of errors) expect(error).toBeInstanceOf(NetworkError);
  });

  testNetwork('a connection that is destroyed before it is established closes without an error', async (context) => {
    const { network } = context.platform;
    const accepted: Connection[] = [];
    const listener = await network.listen({ hosts: [context.host], port: 0 }, (connection) => accepted.push(connection));
    const client = network.connect({ host: context.host, port: listener.port }, { timeoutMs: 1000 });
    const side = collectEvents(client);
    client.destroy();
    await context.until(() => side.closed());
    expect(side.events).toEqual(['close']);
    for (const connection of accepted) connection.destroy();
    await listener.close();
  });

  testNetwork('a port is free again after its listener is closed, and open connections continue to work', async (context) => {
    const { network } = context.platform;
    const { client, server, port, listener, clientSide } = await connectClientToServer(context);
    const again = network.listen({ hosts: [context.host], port }, () => {});
    await expect(again).rejects.toThrow(NetworkError);
    await expect(again).rejects.toMatchObject({ code: 'EADDRINUSE' });

    await listener.close();
    await listener.close();
    const second = await network.listen({ hosts: [context.host], port }, () => {});
    expect(second.port).toBe(port);
    server().write([Buffer.from('still here')]);
    await context.until(() => clientSide.text() === 'still here');
    client.destroy();
    await second.close();
  });

  testNetwork('a listener uses the same port on IPv4 and IPv6, and rejects an address of another machine', async (context) => {
    const { network } = context.platform;
    const side: Connection[] = [];
    const listener = await network.listen({ hosts: ['127.0.0.1', '::1'], port: 0 }, (connection) => side.push(connection));
    for (const host of ['127.0.0.1', 'localhost']) {
      const client = network.connect({ host, port: listener.port });
      const before = side.length;
      await context.until(() => side.length > before);
      client.destroy();
    }
    await listener.close();
    await expect(network.listen({ hosts: ['127.0.0.1', '192.0.2.1'], port: 0 }, () => {})).rejects.toMatchObject({ code: 'EADDRNOTAVAIL' });
  });
});

interface ConnectionEvents {
  events: string[];
  text(): string;
  bytes(): Buffer;
  size(): number;
  closed(): boolean;
}

/** Collects the data and events of a connection for later checks. */
function collectEvents(connection: Connection): ConnectionEvents {
  const events: string[] = [];
  const chunks: Buffer[] = [];
  connection.onConnect(() => events.push('connect'));
  connection.onData((bytes) => chunks.push(bytes));
  connection.onClose((error) => events.push(error ? `close ${error.code}` : 'close'));
  return {
    events,
    bytes: () => Buffer.concat(chunks),
    text: () => Buffer.concat(chunks).toString(),
    size: () => chunks.reduce((sum, chunk) => sum + chunk.length, 0),
    closed: () => events.some((event) => event.startsWith('close')),
  };
}

/** Connects a client to a server, sends 'hello ' and collects the data and events at both ends. */
async function connectClientToServer(context: TestContext) {
  const { network } = context.platform;
  let accepted: Connection | undefined;
  let serverSide: ConnectionEvents | undefined;
  const listener = await network.listen({ hosts: [context.host], port: 0 }, (connection) => {
    accepted = connection;
    serverSide = collectEvents(connection);
  });
  const client = network.connect({ host: context.host, port: listener.port });
  const clientSide = collectEvents(client);
  expect(client.write([Buffer.from('hello ')])).toBe(true);
  await context.until(() => accepted !== undefined);
  return { client, clientSide, server: () => accepted!, serverSide: serverSide!, listener, port: listener.port };
}

async function wait(context: TestContext, forMs: number): Promise<void> {
  const end = context.platform.clock.monotonic() + forMs;
  await context.until(() => context.platform.clock.monotonic() >= end);
}
