import { expect, test } from 'vitest';
import { EffectiveConfigs } from '#metadata';
import { SimulatedWorld } from '#simulated';
import { ConnectionRates } from './connection-rates.ts';
import { Quota } from './quota.ts';
import { createQuotasImage } from './testing.ts';
import { WindowedRate } from './windowed-rate.ts';

function start(properties: Record<string, string>, hostLimits: readonly (readonly [host: string | null, limit: number])[] = []) {
  const world = new SimulatedWorld({ seed: 1 });
  const createRate = () => new WindowedRate(11, 1000);
  const quota = new Quota('connection_creation_rate', createRate);
  quota.apply(
    createQuotasImage(
      quota.name,
      hostLimits.map(([ip, limit]) => [{ ip }, limit]),
    ),
  );
  const configs = new EffectiveConfigs({ nodeId: 1, properties: new Map(Object.entries(properties)) });
  const rates = new ConnectionRates({ clock: world.node('one').platform.clock, configs, createRate, sampleMs: 1000, quota });
  const connect = (count: number, { listener = 'PLAINTEXT', host = '10.0.0.7' } = {}) =>
    Array.from({ length: count }, () => rates.admit(listener, host));
  return { world, connect };
}

test('without limits, every connection is accepted immediately', () => {
  const { connect } = start({});

  expect(connect(1000).filter((delay) => delay !== undefined)).toEqual([]);
});

test('connections above max.connection.creation.rate are accepted at this rate, and closed if they would wait too long', () => {
  const { connect } = start({ 'max.connection.creation.rate': '10' });

  // An idle broker accepts the connections of 10 s at once.
  expect(connect(100).filter((delay) => delay !== undefined)).toEqual([]);
  const delays = connect(300);

  expect(delays.slice(0, 3)).toEqual([{ delayMs: 100 }, { delayMs: 200 }, { delayMs: 300 }]);
  expect(delays.at(-1)).toEqual({ delayMs: 0, refusal: 'too many new connections wait because of max.connection.creation.rate' });
  expect(Math.max(...delays.map((delay) => delay!.delayMs))).toBeLessThanOrEqual(10_000);
});

test('a listener can have its own limit', () => {
  const { connect } = start({ 'listener.name.outside.max.connection.creation.rate': '1' });

  expect(connect(20, { listener: 'OUTSIDE' }).filter((delay) => delay !== undefined)).toHaveLength(10);
  expect(connect(20).filter((delay) => delay !== undefined)).toEqual([]);
});

test('the broker-wide limit does not apply to the inter-broker listener if clients have another listener', () => {
  const { connect } = start({
    'max.connection.creation.rate': '1',
    listeners: 'INTERNAL://10.0.0.1:9092,OUTSIDE://10.0.0.1:9093',
    'inter.broker.listener.name': 'INTERNAL',
  });

  expect(connect(20, { listener: 'INTERNAL' }).filter((delay) => delay !== undefined)).toEqual([]);
  expect(connect(20, { listener: 'OUTSIDE' }).filter((delay) => delay !== undefined)).toHaveLength(10);
});

test('connections above the quota of their IP address are closed after a delay, and do not count towards the rate', async () => {
  const { world, connect } = start({}, [
    [null, 1],
    ['10.0.0.8', 2],
  ]);

  const delays = connect(12);
  expect(connect(20, { host: '10.0.0.8' }).filter((delay) => delay !== undefined)).toEqual([]);
  await world.run({ forMs: 12_000 });

  expect(delays.slice(0, 10).filter((delay) => delay !== undefined)).toEqual([]);
  expect(delays.slice(10)).toEqual([
    { delayMs: 1000, refusal: '10.0.0.7 has exceeded its quota connection_creation_rate=1' },
    { delayMs: 1000, refusal: '10.0.0.7 has exceeded its quota connection_creation_rate=1' },
  ]);
  expect(connect(1)).toEqual([undefined]);
});
