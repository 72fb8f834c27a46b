import { expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { SimulatedWorld } from '#simulated';
import { ReadinessLogger } from './readiness-logger.ts';

/** Starts a ReadinessLogger for a fake broker. */
function startLogger() {
  const world = new SimulatedWorld({ seed: 1 });
  const lines: { fields: object; message: string }[] = [];
  const note = (fields: object, message: string) => void lines.push({ fields, message });
  const broker = { ready: false, why: 'two brokers are missing', trouble: undefined as string | undefined, isStartReported: false };
  const watch = new ReadinessLogger({
    clock: world.node('broker').platform.clock,
    log: { ...silentLogger, info: note, warn: note },
    readiness: () => broker,
    isStartReported: () => broker.isStartReported,
    unreachablePeers: () => new Map([['b2:9092', 'ENOTFOUND']]),
    trouble: () => broker.trouble,
  });
  return { world, lines, broker, watch };
}

test('a broker that is not ready logs the reason and the unreachable brokers once a minute', async () => {
  const { world, lines } = startLogger();
  await world.run({ forMs: 50_000 });
  expect(lines).toEqual([
    { fields: { unreachablePeers: { 'b2:9092': 'ENOTFOUND' } }, message: 'this broker is not ready: two brokers are missing' },
  ]);

  await world.run({ forMs: 60_000 });
  expect(lines).toHaveLength(2);
});

test('a broker does not log why it is not ready while the `up` command prints the reason', async () => {
  const { world, lines, broker } = startLogger();
  broker.isStartReported = true;
  await world.run({ forMs: 50_000 });
  expect(lines).toEqual([]);

  broker.isStartReported = false;
  await world.run({ forMs: 5_000 });
  expect(lines).toHaveLength(1);
});

test('a broker logs immediately when the reason why it is not ready changes, and when it becomes ready', async () => {
  const { world, lines, broker } = startLogger();
  await world.run({ forMs: 6_000 });
  broker.why = 'it catches up';
  await world.run({ forMs: 5_000 });
  broker.ready = true;
  await world.run({ forMs: 60_000 });

  expect(lines.map(({ message }) => message)).toEqual([
    'this broker is not ready: two brokers are missing',
    'this broker is not ready: it catches up',
    'ready',
  ]);
});

test('a broker does not log that there is no controller during a short election', async () => {
  const { world, lines, broker } = startLogger();
  broker.ready = true;
  await world.run({ forMs: 9_000 });
  broker.ready = false;
  await world.run({ forMs: 2_000 });
  broker.ready = true;
  await world.run({ forMs: 60_000 });

  expect(lines).toEqual([]);
});

test('a stopped broker does not log why it is not ready', async () => {
  const { world, lines, watch } = startLogger();
  watch.stop();
  await world.run({ forMs: 60_000 });

  expect(lines).toEqual([]);
});

test('a ready broker logs persistent cluster problems once a minute, and logs when they are resolved', async () => {
  const { world, lines, broker } = startLogger();
  broker.ready = true;
  broker.trouble = 'broker 2 is fenced';
  await world.run({ forMs: 5_500 });
  expect(lines).toEqual([]);
  await world.run({ forMs: 50_000 });
  broker.trouble = undefined;
  await world.run({ forMs: 10_000 });
  broker.trouble = 'for a moment';
  await world.run({ forMs: 5_000 });
  broker.trouble = undefined;
  await world.run({ forMs: 10_000 });

  expect(lines.map(({ message }) => message)).toEqual([
    'cluster degraded: broker 2 is fenced',
    'all brokers are active and all replicas are in sync again',
  ]);
});
