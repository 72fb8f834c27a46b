import type { Task } from '#util';

/** Time in milliseconds that all work together may take in one tick of the event loop. */
const tickBudgetMs = 4;
/** If one step of a task exceeds the time budget by this many milliseconds, the scheduler runs no queued work for one tick. */
const maxOverrunMs = 40;
/**
 * The budget of one tick in a simulation. It counts steps, because simulated time stands still while code runs. The budget is small, so
 * that simulations pause work in many places.
 */
const simulatedBudgetSteps = 64;

/** The part of a `Clock` that the scheduler uses. */
interface Ticks {
  monotonic(): number;
  nextTurn(): Promise<void>;
}

/**
 * Shares the event loop among all work of a process. All requests and tasks share one time budget per tick. When the budget is used up,
 * work is queued for a later tick, so that timers and sockets are served in between. Long tasks and new requests have separate queues, and
 * each queue is guaranteed half of a tick. The queue for new requests serves users round-robin. As a result, a heartbeat waits neither for
 * all long tasks nor for all requests of another user.
 */
export class Scheduler {
  readonly #clock: Ticks;
  readonly #newWork = new Turns();
  readonly #longWork = new Queue();
  readonly #idleCallbacks = new Set<() => void>();
  /** Monotonic time at which the budget ends. Undefined until the first work of a tick. */
  #endsAt: number | undefined;
  #lastReadAt = 0;
  /** The user whose code is running inside {@link actFor}. Empty at all other times. */
  #user = '';
  #stepsSinceTimeAdvanced = 0;
  #mustPollAgain = false;
  /** Monotonic time at which {@link pollAgain} began to postpone the queued work. */
  #pollingSince: number | undefined;

  constructor(clock: Ticks) {
    this.#clock = clock;
  }

  /**
   * Runs a task synchronously while the tick's time budget lasts. Returns a promise only if the task had to pause or wait.
   * @param user the user who sent the request. Default: the user of the enclosing {@link actFor}. Pass it explicitly if the request has
   * waited since then, because tasks without a user share one queue
   */
  run<Result>(task: Task<Result>, user = this.#user): Result | Promise<Result> {
    while (this.#hasTime()) {
      const { done, value } = task.next();
      if (done) return value;
      if (value instanceof Promise) return this.#finishLater(task, value, user);
    }
    return this.#finishLater(task, undefined, user);
  }

  /**
   * Calls `work`, and attributes the tasks that it starts synchronously to a user. The attribution ends when `work` returns. Otherwise, one
   * user's tasks could land in the queue of another user, and delay that user's heartbeats.
   */
  actFor<Result>(user: string, work: () => Result): Result {
    const outerUser = this.#user;
    this.#user = user;
    try {
      return work();
    } finally {
      this.#user = outerUser;
    }
  }

  /**
   * Lets a loop in an async function pause when the tick's time budget is used up. Await the result after each item. Returns undefined
   * while the budget lasts.
   */
  pause(): Promise<void> | undefined {
    return this.#hasTime() ? undefined : this.#waitIn(this.#longWork);
  }

  /**
   * Returns whether new work, such as a request, may start now. If the result is false, `resume` is called later, when the work may start.
   */
  admit(resume: () => void, user = ''): boolean {
    if (this.#hasTime()) return true;
    this.#newWork.push(resume, user);
    return false;
  }

  /**
   * Lets the event loop poll its sockets once more before queued work continues. Node accepts only one connection per tick, so a busy
   * broker would otherwise need seconds to accept a burst of clients. Queued work is delayed by at most one tick's time budget.
   */
  pollAgain(): void {
    this.#mustPollAgain = this.#endsAt !== undefined;
  }

  /**
   * Resolves when `work` ends, or earlier if the scheduler becomes idle, which means that a tick has ended with no paused task. `work` is
   * then waiting for something other than the scheduler.
   */
  untilIdle(work: Promise<unknown>): Promise<void> {
    // Start a tick, if none is running.
    this.#hasTime();
    return new Promise((resolve) => {
      const end = () => {
        this.#idleCallbacks.delete(end);
        resolve();
      };
      this.#idleCallbacks.add(end);
      work.then(end, end);
    });
  }

  /**
   * Converts each item, like `Promise.all(items.map(convert))`, but within the budget. After an error, it starts no further items.
   * @param options.parallel maximum number of conversions that wait at the same time. Set it if each item sends a request or opens a file
   * @throws the first error, after all started conversions have ended
   */
  async map<Item, Result>(
    items: Iterable<Item>,
    convert: (item: Item) => Result,
    { parallel = Number.POSITIVE_INFINITY }: { parallel?: number } = {},
  ): Promise<Awaited<Result>[]> {
    return this.run(convertAll(items, convert, parallel));
  }

  /** Like {@link map}, but returns no results. By default, handles 16 items at a time. */
  async forEach<Item>(items: Iterable<Item>, act: (item: Item) => unknown, { parallel = 16 }: { parallel?: number } = {}): Promise<void> {
    await this.map(items, act, { parallel });
  }

  async #finishLater<Result>(task: Task<Result>, firstAwaited: Promise<void> | undefined, user: string): Promise<Result> {
    let queue: Queue | Turns = this.#newWork;
    const step = () => task.next();
    for (let awaited: unknown = firstAwaited; ;) {
      if (awaited instanceof Promise) await awaited;
      if (!this.#hasTime()) {
        await this.#waitIn(queue, user);
        queue = this.#longWork;
      }
      const { done, value } = this.actFor(user, step);
      if (done) return value;
      awaited = value;
    }
  }

  #waitIn(queue: Queue | Turns, user = ''): Promise<void> {
    return new Promise((resolve) => queue.push(resolve, user));
  }

  #hasTime(): boolean {
    const now = this.#clock.monotonic();
    if (this.#endsAt === undefined) {
      this.#startTick(now + tickBudgetMs);
    } else if (now !== this.#lastReadAt) {
      this.#stepsSinceTimeAdvanced = 0;
    } else if (++this.#stepsSinceTimeAdvanced >= simulatedBudgetSteps) {
      this.#endsAt = now;
    }
    this.#lastReadAt = now;
    return now < this.#endsAt!;
  }

  #startTick(endsAt: number): void {
    this.#setBudget(endsAt);
    void this.#clock.nextTurn().then(this.#endTick);
  }

  #setBudget(endsAt: number): void {
    this.#endsAt = endsAt;
    this.#stepsSinceTimeAdvanced = 0;
  }

  readonly #endTick = (): void => {
    const mustPollAgain = this.#mustPollAgain;
    this.#mustPollAgain = false;
    if (this.#newWork.isEmpty && this.#longWork.isEmpty) {
      this.#endsAt = undefined;
      for (const callback of this.#idleCallbacks) callback();
    } else if (mustPollAgain && this.#mayPollAgain()) {
      void this.#clock.nextTurn().then(this.#endTick);
    } else if (this.#clock.monotonic() - this.#endsAt! > maxOverrunMs) {
      // Skip a tick, so that timers can run first. Node calls this function right after socket events, before any timer. Without the skip,
      // timers would wait for two long steps in a row.
      void this.#clock.nextTurn().then(() => this.#resumeWaitingWork());
    } else void this.#resumeWaitingWork();
  };

  #mayPollAgain(): boolean {
    const now = this.#clock.monotonic();
    return now - (this.#pollingSince ??= now) < tickBudgetMs;
  }

  async #resumeWaitingWork(): Promise<void> {
    this.#pollingSince = undefined;
    const startedAt = this.#clock.monotonic();
    this.#setBudget(startedAt + tickBudgetMs / 2);
    try {
      await this.#resume(this.#longWork);
      this.#setBudget(Math.max(startedAt + tickBudgetMs, this.#clock.monotonic() + tickBudgetMs / 2));
      await this.#resume(this.#newWork);
    } finally {
      void this.#clock.nextTurn().then(this.#endTick);
    }
  }

  /** Resumes waiting work in order of arrival. Always resumes at least one item, so that no queue starves. */
  async #resume(queue: Queue | Turns): Promise<void> {
    for (let resume = queue.shift(); resume !== undefined; resume = this.#hasTime() ? queue.shift() : undefined) {
      resume();
      // Wait for one microtask, so that a resumed async function runs before the remaining time budget is measured.
      await undefined;
    }
  }
}

/** A first-in, first-out queue. Avoids `Array.shift`, which copies long arrays. */
class Queue {
  #incoming: (() => void)[] = [];
  #outgoing: (() => void)[] = [];

  get isEmpty(): boolean {
    return this.#incoming.length === 0 && this.#outgoing.length === 0;
  }

  push(resume: () => void): void {
    this.#incoming.push(resume);
  }

  shift(): (() => void) | undefined {
    if (this.#outgoing.length === 0) [this.#outgoing, this.#incoming] = [this.#incoming.reverse(), this.#outgoing];
    return this.#outgoing.pop();
  }
}

/** One queue for each user, served round-robin. */
class Turns {
  /** The queues by user, in round-robin order. No queue is empty. */
  readonly #queues = new Map<string, Queue>();

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  push(resume: () => void, user: string): void {
    if (!this.#queues.has(user)) this.#queues.set(user, new Queue());
    this.#queues.get(user)!.push(resume);
  }

  shift(): (() => void) | undefined {
    const [next] = this.#queues;
    if (next === undefined) return undefined;
    const [user, queue] = next;
    const resume = queue.shift();
    this.#queues.delete(user);
    if (!queue.isEmpty) this.#queues.set(user, queue);
    return resume;
  }
}

function* convertAll<Item, Result>(items: Iterable<Item>, convert: (item: Item) => Result, parallel: number): Task<Awaited<Result>[]> {
  const results: unknown[] = [];
  let failure: { error: unknown } | undefined;
  let waitingCount = 0;
  let onEnd: (() => void) | undefined;
  const nextEnd = () => new Promise<void>((resolve) => (onEnd = resolve));
  const storeLater = async (index: number, result: Promise<unknown>) => {
    waitingCount++;
    try {
      results[index] = await result;
    } catch (error) {
      failure ??= { error };
    }
    waitingCount--;
    onEnd?.();
  };
  try {
    for (const item of items) {
      const result = convert(item);
      const index = results.push(result) - 1;
      if (result instanceof Promise) void storeLater(index, result);
      yield waitingCount < parallel ? undefined : nextEnd();
      if (failure !== undefined) break;
    }
  } catch (error) {
    failure ??= { error };
  }
  while (waitingCount > 0) yield nextEnd();
  if (failure !== undefined) throw failure.error;
  return results as Awaited<Result>[];
}
