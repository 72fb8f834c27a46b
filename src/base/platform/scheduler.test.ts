import { describe, expect, test } from 'vitest';
import { SimulatedWorld } from '#simulated';
import { finishSteps, type Steps, type Task, wait } from '#util';
import { sleep } from './clock.ts';
import { Scheduler } from './scheduler.ts';

/** An event loop whose time advances only when work spends it. */
class Loop {
  readonly scheduler = new Scheduler(this);
  #now = 0;
  #turn = Promise.withResolvers<void>();

  monotonic(): number {
    return this.#now;
  }

  nextTurn(): Promise<void> {
    return this.#turn.promise;
  }

  /** Runs the next tick, and returns how long it took. */
  async tick(): Promise<number> {
    const [startedAt, { resolve }] = [this.#now, this.#turn];
    this.#turn = Promise.withResolvers();
    resolve();
    await new Promise(setImmediate);
    return this.#now - startedAt;
  }

  *work(count: number, stepMs = 0.25): Steps<number> {
    for (let step = 0; step < count; step++) {
      this.#now += stepMs;
      yield;
    }
    return count;
  }
}

describe('the budget of a tick', () => {
  test('a steady stream of new connections delays queued tasks, but does not starve them', async () => {
    const loop = new Loop();
    void loop.scheduler.run(loop.work(1000));
    const busyTicks: number[] = [];

    for (let tick = 1; tick <= 40; tick++) {
      finishSteps(loop.work(1));
      loop.scheduler.pollAgain();
      if ((await loop.tick()) > 0) busyTicks.push(tick);
    }

    expect(busyTicks).toEqual([17, 34]);
    expect(await loop.tick()).toBeGreaterThan(0);
  });

  test('after one very long step of a task, the scheduler runs no queued tasks for one tick', async () => {
    const loop = new Loop();

    void loop.scheduler.run(loop.work(3, 100));

    expect([await loop.tick(), await loop.tick(), await loop.tick(), await loop.tick()]).toEqual([0, 100, 0, 100]);
  });

  test('a request does not have to wait until all queued requests of another user have run', async () => {
    const loop = new Loop();
    const started: string[] = [];
    void loop.scheduler.run(loop.work(1, 5));
    for (const user of ['busy', 'busy', 'busy', 'quiet']) loop.scheduler.admit(() => void started.push(user), user);

    await loop.tick();

    expect(started).toEqual(['busy', 'quiet', 'busy', 'busy']);
  });

  test("a user's request does not wait for tasks that only started after that user's previous request", async () => {
    const loop = new Loop();
    const { scheduler } = loop;
    const started: string[] = [];
    expect(scheduler.admit(() => {}, 'quiet')).toBe(true);
    scheduler.actFor('quiet', () => finishSteps(loop.work(1, 5)));
    for (let count = 0; count < 3; count++) void scheduler.map(['other'], (name) => started.push(name));
    scheduler.admit(() => void started.push('quiet'), 'quiet');

    await loop.tick();

    expect(started).toEqual(['other', 'quiet', 'other', 'other']);
  });

  test("the tasks that a user's request starts wait in the queue of that user", async () => {
    const loop = new Loop();
    const { scheduler } = loop;
    const started: string[] = [];
    void scheduler.run(loop.work(1, 5));
    for (const user of ['busy', 'busy', 'busy', 'quiet'])
      void scheduler.actFor(user, () => scheduler.map([user], () => started.push(user)));

    await loop.tick();

    expect(started).toEqual(['busy', 'quiet', 'busy', 'busy']);
  });

  test("work runs synchronously if it fits into the tick's time budget, and the budget is reset for each tick", async () => {
    const loop = new Loop();

    for (let tick = 0; tick < 3; tick++) {
      expect(loop.scheduler.run(loop.work(12))).toBe(12);
      await loop.tick();
    }
  });

  test('a hundred long tasks share the time budget of each tick, and all of them finish', async () => {
    const loop = new Loop();
    const tasks = Array.from({ length: 100 }, () => loop.scheduler.run(loop.work(40)));
    const ticks = [loop.monotonic()];

    while (ticks.at(-1)! > 0) ticks.push(await loop.tick());

    expect(Math.max(...ticks)).toBe(4);
    expect(await Promise.all(tasks)).toEqual(Array(100).fill(40));
  });

  test('a hundred loops that call pause() share the time budget of each tick', async () => {
    const loop = new Loop();
    for (let task = 0; task < 100; task++) {
      void (async () => {
        const steps = loop.work(1000);
        do await loop.scheduler.pause();
        while (!steps.next().done);
      })();
    }
    await loop.tick();

    for (const tickMs of [await loop.tick(), await loop.tick()]) expect(tickMs >= 2 && tickMs <= 4).toBe(true);
  });

  test('new work starts in the next tick, in order of arrival, even if many long tasks are waiting', async () => {
    const loop = new Loop();
    for (let task = 0; task < 20; task++) void loop.scheduler.run(loop.work(1000));
    for (let tick = 0; tick < 20; tick++) await loop.tick();
    const started: number[] = [];
    finishSteps(loop.work(8));

    const isAdmitted = [1, 2, 3].map((id) => loop.scheduler.admit(() => started.push(id)));
    await loop.tick();

    expect(isAdmitted).toEqual([false, false, false]);
    expect(started).toEqual([1, 2, 3]);
  });

  test('a task with steps longer than a tick does not starve new work', async () => {
    const loop = new Loop();
    void loop.scheduler.run(loop.work(1000, 10));
    await loop.tick();

    const short = loop.scheduler.run(loop.work(2));
    await loop.tick();

    expect(await short).toBe(2);
  });
});

describe('in simulated time', () => {
  const world = new SimulatedWorld({ seed: 'scheduler' });
  const { clock } = world.node('host').platform;
  const { scheduler } = clock;

  test("a task that yields a promise resumes with the promise's result or error; yielding a plain value does not pause it", async () => {
    function* double(value: number | Promise<number>): Task<number | string> {
      try {
        return 2 * (yield* wait(value));
      } catch (error) {
        return (error as Error).message;
      }
    }

    expect(scheduler.run(double(1))).toBe(2);
    expect(await scheduler.run(double(Promise.resolve(2)))).toBe(4);
    expect(await scheduler.run(double(Promise.reject(new Error('failed'))))).toBe('failed');
  });

  test('map keeps the order of the items, and lets timers fire', async () => {
    const items = Array.from({ length: 1000 }, (_, index) => index);
    let timeouts = 0;
    const timer = clock.every(0, () => timeouts++);

    const results = await world.finish(scheduler.map(items, (item) => (item % 2 === 0 ? item : sleep(clock, item % 3).then(() => item))));
    timer.cancel();

    expect(results).toEqual(items);
    expect(timeouts).toBeGreaterThan(6);
  });

  test('forEach waits for at most `parallel` items at the same time', async () => {
    let [active, maxActive] = [0, 0];
    const act = async () => {
      maxActive = Math.max(maxActive, ++active);
      await clock.nextTurn();
      active--;
    };

    await world.finish(scheduler.forEach(Array.from({ length: 100 }), act, { parallel: 7 }));

    expect(maxActive).toBe(7);
  });

  test('after an error, forEach starts no further items, and throws when the started items have ended', async () => {
    const [started, ended]: [number[], number[]] = [[], []];
    const act = async (item: number) => {
      started.push(item);
      await sleep(clock, item === 0 ? 5 : 20);
      if (item === 0) throw new Error('the first item failed');
      ended.push(item);
    };

    await expect(world.finish(scheduler.forEach([0, 1, 2, 3], act, { parallel: 2 }))).rejects.toThrow('the first item failed');
    expect({ started, ended }).toEqual({ started: [0, 1], ended: [1] });
  });
});
