import { expect, test } from 'vitest';
import { SingleFlight } from './single-flight.ts';

test.each(Array.from({ length: 12 }, (_, ticks) => ticks))(
  'SingleFlight never runs its task twice at the same time, even if a run is requested %i microtasks after the previous one has ended',
  async (ticks) => {
    const ends: (() => void)[] = [];
    let running = 0;
    let maxRunning = 0;
    const shared = new SingleFlight(async () => {
      maxRunning = Math.max(maxRunning, ++running);
      await new Promise<void>((resolve) => ends.push(resolve));
      running--;
    });
    const first = shared.run();
    const second = shared.run();

    ends.shift()!();
    for (let tick = 0; tick < ticks; tick++) await Promise.resolve();
    const third = shared.run();

    const all = Promise.all([first, second, third]);
    const drain = setInterval(() => ends.shift()?.(), 1);
    await all;
    clearInterval(drain);
    expect(maxRunning).toBe(1);
  },
);
