import { expect, test } from 'vitest';
import { type Clock, Scheduler, type Timer } from '#platform';
import { SimulatedWorld } from '#simulated';
import { Broker } from '../../broker.ts';
import { StallDetector } from './stall-detector.ts';

/** A clock that advances only when the test says so, and whose timers can fire late. */
class ManualClock implements Clock {
  readonly scheduler: Scheduler = new Scheduler(this);
  time = 0;
  fire: () => void = () => {};

  now(): number {
    return this.time;
  }
  monotonic(): number {
    return this.time;
  }
  elapsed(): number {
    return this.time;
  }
  after(): Timer {
    throw new Error('not used');
  }
  every(_intervalMs: number, callback: () => void): Timer {
    this.fire = callback;
    return { cancel: () => {} };
  }
  async nextTurn(): Promise<void> {}
}

function startDetector() {
  const clock = new ManualClock();
  const watch = new StallDetector({ clock, minStallMs: 1_500, recoveryMs: 4_000 });
  /** Advances the clock and fires timers on time. */
  const run = (ms: number) => {
    for (const end = clock.time + ms; clock.time < end; clock.time += 500) clock.fire();
  };
  return { clock, watch, run };
}

test('no stall is detected if timers fire a little late', () => {
  const { clock, watch, run } = startDetector();
  run(60_000);
  clock.time += 900;

  expect(watch.isAwake).toBe(true);
});

test('a stall is detected even before the next timer has fired', () => {
  const { clock, watch, run } = startDetector();
  run(60_000);
  clock.time += 10_000;

  expect(watch.isAwake).toBe(false);
  run(3_500);
  expect(watch.isAwake).toBe(false);
  run(1_000);
  expect(watch.isAwake).toBe(true);
});

test('a timer that fires late detects a stall', () => {
  const { clock, watch, run } = startDetector();
  run(60_000);
  clock.time += 10_000;
  clock.fire();

  expect(watch.isAwake).toBe(false);
});

test('a broker that was suspended during startup has a controller session as soon as it is ready', async () => {
  const world = new SimulatedWorld({ seed: 1 });
  const { platform } = world.node('host');
  let suspendedMs = 0;
  const monotonic = () => platform.clock.monotonic() + suspendedMs;
  const clock = new Proxy(platform.clock, {
    get: (target, name: keyof Clock) =>
      name === 'monotonic' ? monotonic : name === 'scheduler' ? target.scheduler : target[name].bind(target),
  });
  const config = { nodeId: 1, port: 9092, hosts: ['host'], advertisedHost: 'host', peers: [], directory: '/data', properties: new Map() };
  const broker = await world.finish(Broker.start({ platform: { ...platform, clock }, config }));

  const wasReady = broker.status.readiness().ready;
  suspendedMs = 2_000;
  await world.finish(broker.whenReady(10_000));

  expect([wasReady, broker.status.hasBrokerSession]).toEqual([false, true]);
  await world.finish(broker.stop());
});
