import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { NodeClock } from '#platform';
import { Database } from './database.ts';

function createDatabase() {
  const database = new Database(new NodeClock());
  onTestFinished(() => database.close());
  return database;
}

class Accounts {
  readonly history: number[] = [];
  #cents = 0;

  async add(cents: number) {
    return (this.#cents += cents);
  }

  read() {
    return Promise.resolve(this.#cents);
  }
}

test('during an outage, methods that return a promise reject, and other uses throw', async () => {
  const database = createDatabase();
  const store = database.wrap({ accounts: new Accounts(), names: new Map([[1, 'ann']]), count: 0 }, () => false);
  expect([await store.accounts.read(), [...store.names.values()], store.names.size]).toEqual([0, ['ann'], 1]);

  database.isDown = () => true;

  await expect(store.accounts.add(5)).rejects.toMatchObject({ code: 'ECONNREFUSED' });
  await expect(store.accounts.read()).rejects.toThrow('unavailable');
  for (const use of [() => store.names.get(1), () => store.count++, () => store.accounts.history.push(1)])
    expect(use).toThrow('unavailable');
  database.isDown = () => false;
  expect(await store.accounts.add(5)).toBe(5);
});

test('the wrapper changes nothing while the database is up', () => {
  const database = createDatabase();
  const repository = database.wrap({ has: () => Promise.resolve(true) }, () => false);
  const accounts = [new Accounts(), new Accounts()];
  const [list, seen] = [database.wrap(accounts, () => false), database.wrap(new Set(), () => false)];
  const store = database.wrap(Object.freeze({ rows: [{ id: 1 }], save() {} }), () => false);
  void repository.has();

  expect([list.indexOf(list[1]!), structuredClone(store.rows)]).toEqual([1, [{ id: 1 }]]);
  database.isDown = () => true;
  for (const use of [() => seen.has(1), store.save]) expect(use).toThrow('unavailable');
});

test("the test's own calls neither fail nor count as a use", () => {
  const database = createDatabase();
  database.isDown = () => true;

  database.wrap(new Map(), () => true).set('ann', 1);

  expect(database).toMatchObject({ usedAt: 0, failedAt: 0 });
});

test.each([
  ['localhost:5432', 'PROXY'],
  ['postgres://app:1234@db.example:5432/shop?sslmode=disable', 'postgres://app:1234@PROXY/shop?sslmode=disable'],
  ['jdbc:postgresql://[::1]:5432/shop', 'jdbc:postgresql://PROXY/shop'],
  ['jdbc:sqlserver://localhost:1433;database=shop', 'jdbc:sqlserver://PROXY;database=shop'],
  ['redis://:secret@localhost:6379', 'redis://:secret@PROXY'],
])('the proxy for %s is %s', async (address, expected) => {
  const { text, proxy } = await createDatabase().proxy(address);

  expect(text).toBe(expected.replace('PROXY', `127.0.0.1:${proxy.port}`));
});

test.each(['postgres://app:1234@localhost/shop', 'localhost', 'localhost:70000'])(
  '%s is refused, without showing a password',
  async (address) => {
    await expect(createDatabase().proxy(address)).rejects.toThrow(/^(?!.*1234).*has no host and port/);
  },
);

async function proxyEchoServer(database: Database) {
  const server = createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => {}).pipe(socket)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { proxy } = await database.proxy(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  return () => connect(proxy).on('error', () => {});
}

test('the proxy relays more data than its buffers hold', async () => {
  const open = await proxyEchoServer(createDatabase());
  const sent = Buffer.alloc(20_000_000, 'abcdefg');

  expect((await buffer(open().end(sent))).equals(sent)).toBe(true);
});

test('a fault can hold a call through the proxy, and later bytes do not overtake it', async () => {
  const database = createDatabase();
  const socket = (await proxyEchoServer(database))();
  const [arrived, released] = [Promise.withResolvers<void>(), Promise.withResolvers<undefined>()];
  database.onCall = () => {
    arrived.resolve();
    return released.promise;
  };

  socket.write('a');
  await arrived.promise;
  socket.write('b');
  await vi.waitFor(() => expect(database.usedAt).toBeGreaterThan(0));
  expect(socket.readableLength).toBe(0);
  released.resolve(undefined);

  let echoed = '';
  socket.on('data', (bytes) => (echoed += bytes));
  await vi.waitFor(() => expect(echoed).toBe('ab'));
  socket.destroy();
});

test('each call in a chain is a step', () => {
  const database = createDatabase();
  const onCall = (database.onCall = vi.fn());

  database
    .wrap(new Map(), () => false)
    .set('a', 1)
    .set('b', 2);

  expect(onCall).toHaveBeenCalledTimes(2);
});

test('an outage closes new connections and those that are used, and leaves idle ones open', async () => {
  const database = createDatabase();
  const open = await proxyEchoServer(database);
  const [used, idle] = [open(), open()];
  const echo = (socket: typeof used) => socket.write('x') && once(socket, 'data');
  const closing = (socket: typeof used) => new Promise((resolve) => socket.resume().on('close', resolve));
  await Promise.all([echo(used), echo(idle)]);

  database.isDown = () => true;
  used.write('x');
  await Promise.all([closing(used), closing(open())]);
  database.isDown = () => false;

  expect(database.failedAt).toBeGreaterThan(0);
  expect(String(await echo(idle))).toBe('x');
  idle.destroy();
});
