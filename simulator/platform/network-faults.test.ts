import { expect, test } from 'vitest';
import type { Connection } from '#platform';
import { SimulatedWorld } from './world.ts';

/** Events and byte counts at one end of a connection. */
interface EndStatistics {
  sent: number;
  received: number;
  closed: number;
  connection: Connection;
}

const hosts = ['a', 'b', 'c'];

const period = Uint8Array.from({ length: 65_536 }, (_, index) => index * 31 + (index >> 8));
/** The bytes of every stream, enough for 150 writes. The receiver uses them to detect missing, duplicate or reordered bytes. */
const stream = Buffer.alloc(150 * 30_000, period);
const streamBytesAt = (index: number, count: number): Buffer => stream.subarray(index, index + count);

test('with network faults and kills, each receiver gets a prefix of the sent bytes, and onClose is called at most once', async () => {
  let closed = 0;
  let bytes = 0;
  for (let seed = 0; seed < 20; seed++) {
    const { pairs } = await runWithNetworkFaults(seed);
    for (const { dialled, accepted } of pairs) {
      expect(accepted?.received ?? 0).toBeLessThanOrEqual(dialled.sent);
      expect(dialled.received).toBeLessThanOrEqual(accepted?.sent ?? 0);
      for (const end of [dialled, accepted]) expect(end?.closed ?? 0).toBeLessThanOrEqual(1);
      closed += dialled.closed;
      bytes += dialled.received;
    }
  }
  expect(closed).toBeGreaterThan(100);
  expect(bytes).toBeGreaterThan(1_000_000);
});

test('two runs with network faults and the same seed are identical', async () => {
  for (const seed of [3, 4]) {
    const [first, again] = [await runWithNetworkFaults(seed), await runWithNetworkFaults(seed)];
    expect(again.digest).toBe(first.digest);
    expect(again.pairs.map(({ dialled }) => [dialled.sent, dialled.received])).toEqual(
      first.pairs.map(({ dialled }) => [dialled.sent, dialled.received]),
    );
  }
});

test('connections that survive the network faults deliver all bytes after the faults have ended', async () => {
  for (let seed = 0; seed < 10; seed++) {
    const { world, pairs } = await runWithNetworkFaults(seed, { fatal: false });
    world.network.healAll();
    world.network.setConditions({ lossProbability: 0, resetProbability: 0 });
    for (const name of hosts) world.node(name).resume();
    await world.run({ forMs: 60_000 });
    const whole = pairs.filter(({ dialled, accepted }) => dialled.closed === 0 && accepted?.closed === 0);
    expect(whole.length).toBeGreaterThan(0);
    for (const { dialled, accepted } of whole) {
      expect(accepted!.received).toBe(dialled.sent);
      expect(dialled.received).toBe(accepted!.sent);
      expect(dialled.connection.pendingBytes + accepted!.connection.pendingBytes).toBe(0);
    }
  }
});

/**
 * Runs three hosts that exchange data while the network drops, delays and splits TCP segments. With `fatal`, the run also kills processes
 * and resets connections.
 */
async function runWithNetworkFaults(seed: number, { fatal } = { fatal: true }) {
  const world = new SimulatedWorld({ seed });
  const random = world.random.fork('chaos');
  const pairs: { dialled: EndStatistics; accepted: EndStatistics | undefined }[] = [];
  world.network.setConditions({ lossProbability: 0.02, splitProbability: 0.3, meanExtraDelayMs: 3, resetProbability: fatal ? 0.002 : 0 });
  const byPort = new Map<string, (typeof pairs)[number]>();
  const start = async (name: string): Promise<void> => {
    await world.node(name).platform.network.listen({ hosts: [name], port: 9092 }, (connection) => {
      const pair = byPort.get(`${connection.remote.host}:${connection.remote.port}`)!;
      pair.accepted = collectStatistics(connection);
    });
  };
  const dial = (from: string, to: string): void => {
    const connection = world.node(from).platform.network.connect({ host: to, port: 9092 }, { timeoutMs: 10_000 });
    const pair = { dialled: collectStatistics(connection), accepted: undefined };
    byPort.set(`${from}:${connection.local.port}`, pair);
    pairs.push(pair);
  };
  for (const name of hosts) await start(name);
  for (const from of hosts) for (const to of hosts) dial(from, to);

  for (let step = 0; step < 150; step++) {
    await world.run({ forMs: random.below(100) });
    const [one, other] = [hosts[random.below(3)]!, hosts[random.below(3)]!];
    const { dialled, accepted } = pairs[random.below(pairs.length)]!;
    const action = random.below(fatal ? 16 : 11);
    if (action < 4) send(dialled, random.below(30_000));
    else if (action < 7 && accepted) send(accepted, random.below(30_000));
    else if (action === 7) world.network.cut(one, other, random.chance(0.5) ? 'both' : 'one-way');
    else if (action === 8) world.network.healAll();
    else if (action === 9) world.node(one).pause();
    else if (action === 10) for (const name of hosts) world.node(name).resume();
    else if (action === 11) world.network.reset(one, other);
    else if (action === 12) dialled.connection.end();
    else if (action === 13) dialled.connection.destroy();
    else if (action === 14) {
      if (random.chance(0.5)) world.node(one).kill();
      else world.node(one).cutPower('hostile');
      await start(one);
    } else dial(one, other);
  }
  return { world, pairs, digest: world.digest };
}

function collectStatistics(connection: Connection): EndStatistics {
  const end: EndStatistics = { sent: 0, received: 0, closed: 0, connection };
  connection.onData((bytes) => {
    if (end.closed > 0) throw new Error('data arrived after onClose');
    if (!streamBytesAt(end.received, bytes.length).equals(bytes))
      throw new Error(`the bytes from ${end.received} of the connection differ from the bytes that were sent`);
    end.received += bytes.length;
  });
  connection.onClose(() => end.closed++);
  return end;
}

function send(end: EndStatistics, count: number): void {
  if (end.closed > 0) return;
  end.connection.write([Buffer.from(streamBytesAt(end.sent, count))]);
  end.sent += count;
}
