import { expect, test } from 'vitest';
import { ClusterClock, type Connection, EmbeddedProcess, memoryDisk, NodeClock, nodePlatform, ReservedPort, sleep } from '../index.ts';

const host = '127.0.0.1';

function startProcess(port?: ReservedPort) {
  const real = nodePlatform();
  const disk = memoryDisk();
  disk.makeDirectory('/data');
  const sharedClock = new ClusterClock(new NodeClock());
  const process = new EmbeddedProcess({ ...real, clock: sharedClock, disk, port });
  const { clock, network } = process.platform;
  return { process, real, disk, clock, sharedClock, network };
}

/** Gives events time to happen. One call does not prove that they have happened. */
const waitForEvents = (ms = 40) => new Promise<void>((resolve) => setTimeout(resolve, ms));

test('after a process is killed, its timers and disk callbacks no longer run, and its connections are closed', async () => {
  const { process, real, disk, clock, network } = startProcess();
  const events: string[] = [];
  const listener = await process.platform.network.listen({ hosts: [host], port: 0 }, (connection) => {
    connection.onClose(() => events.push('closed in the process'));
    connection.onData(() => events.push('data in the process'));
  });
  const peer = real.network.connect({ host, port: listener.port });
  peer.onClose(() => events.push('closed at the peer'));
  peer.onEnd(() => events.push('end at the peer'));
  peer.write([Buffer.from('hello')]);
  await expect.poll(() => events).toEqual(['data in the process']);
  clock.after(10, () => events.push('timer'));
  const file = process.platform.disk.open('/data/log', 'create');
  file.write([Buffer.from('written')], 0);
  process.platform.disk.lock('/data');
  void file.sync().then(() => events.push('synced'));

  await process.kill();
  await expect.poll(() => events.some((event) => event.endsWith('at the peer'))).toBe(true);
  await waitForEvents();

  expect(events.filter((event) => !event.endsWith('at the peer'))).toEqual(['data in the process']);
  expect(disk.readFile('/data/log').toString()).toBe('written');
  disk.lock('/data').release();
  expect(() => process.platform.disk.open('/data/log', 'read')).toThrow('killed');
  await expect(connectionOutcome(real.network.connect({ host, port: listener.port }))).resolves.toBe('ECONNREFUSED');
  expect(
    await Promise.race([connectionOutcome(network.connect({ host, port: listener.port })), waitForEvents().then(() => 'silence')]),
  ).toBe('silence');
});

test("a killed process keeps its directory lock until its last write ends, so the write cannot damage the next run's data", async () => {
  const { process, disk } = startProcess();
  const write = Promise.withResolvers<void>();
  const open = disk.open.bind(disk);
  disk.open = (path, mode) => Object.assign(open(path, mode), { writeInBackground: () => write.promise });
  const file = process.platform.disk.open('/data/log', 'create');
  process.platform.disk.lock('/data');
  void file.writeInBackground([Buffer.from('old')], 0);

  const killed = process.kill();
  await waitForEvents();

  expect(() => disk.lock('/data')).toThrow();
  write.resolve();
  await killed;
  disk.lock('/data').release();
});

test('timers that expire while the process is stopped fire once when it resumes', async () => {
  const { process, clock, sharedClock } = startProcess();
  const events: string[] = [];
  clock.after(5, () => events.push('once'));
  clock.every(5, () => events.push('again'));

  process.stop();
  // The timers of the shared clock expire in order, even after a stall.
  await sleep(sharedClock, 40);
  expect(events).toEqual([]);
  process.resume();

  expect(events.toSorted()).toEqual(['again', 'once']);
  await process.kill();
});

test('data and FINs sent during a network partition arrive after the partition ends', async () => {
  const { process, real, network } = startProcess();
  const events: string[] = [];
  let accepted: Connection | undefined;
  const listener = await real.network.listen({ hosts: [host], port: 0 }, (connection) => {
    accepted = connection;
    connection.onData((bytes) => events.push(`there: ${bytes}`));
    connection.onEnd(() => events.push('end there'));
  });
  const connection = network.connect({ host, port: listener.port });
  connection.onData((bytes) => events.push(`here: ${bytes}`));
  connection.onClose(() => events.push('closed here'));
  connection.write([Buffer.from('one')]);
  while (events.length < 1) await waitForEvents(5);

  process.cutConnections(() => true);
  connection.write([Buffer.from('two')]);
  accepted!.write([Buffer.from('three')]);
  expect(connection.pendingBytes).toBe(3);
  await waitForEvents();
  expect(events).toEqual(['there: one']);
  process.cutConnections(undefined);
  while (events.length < 3) await waitForEvents(5);
  expect(events.toSorted()).toEqual(['here: three', 'there: one', 'there: two']);

  process.cutConnections(() => true);
  connection.destroy();
  while (!events.includes('closed here')) await waitForEvents(5);
  await waitForEvents();
  expect(events).not.toContain('end there');
  process.cutConnections(undefined);
  while (!events.includes('end there')) await waitForEvents(5);
  await process.kill();
  await listener.close();
});

test('a connection attempt during a network partition waits until the partition ends or the timeout expires', async () => {
  const { process, real, network, clock } = startProcess();
  const listener = await real.network.listen({ hosts: [host], port: 0 }, () => {});
  process.cutConnections((dialled) => dialled !== undefined);

  const withTimeout = connectionOutcome(network.connect({ host, port: listener.port }, { timeoutMs: 20 }));
  const withoutTimeout = connectionOutcome(network.connect({ host, port: listener.port }));

  expect(await withTimeout).toBe('ETIMEDOUT');
  await sleep(clock, 20);
  process.cutConnections(undefined);
  expect(await withoutTimeout).toBe('connected');
  await process.kill();
  await listener.close();
});

test('a connection to a reserved port waits until the process listens', async () => {
  const port = await ReservedPort.bind(nodePlatform().network, { hosts: [host], port: 0 });
  const { process, real } = startProcess(port);
  const peer = real.network.connect({ host, port: port.port });
  peer.write([Buffer.from('early')]);
  await waitForEvents();
  let received = '';

  await process.platform.network.listen({ hosts: [host], port: port.port }, (connection) => {
    connection.onData((bytes) => {
      received += bytes.toString();
    });
  });
  while (received === '') await waitForEvents(5);

  expect(received).toBe('early');
  peer.destroy();
  await process.kill();
});

/** Resolves with 'connected', or with the error code of the failed connection attempt. */
function connectionOutcome(connection: Connection): Promise<string> {
  return new Promise((resolve) => {
    connection.onConnect(() => {
      resolve('connected');
      connection.destroy();
    });
    connection.onClose((error) => resolve(error?.code ?? 'closed'));
  });
}
