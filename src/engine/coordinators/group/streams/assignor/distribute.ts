import { getOrInsert, type Steps } from '#util';

export interface Task {
  readonly name: string;
  readonly subtopologyId: string;
  readonly partition: number;
  readonly isStateful: boolean;
}

/** The holders of a task: the processes or threads that can run the task without restoring all of its state. */
export interface Holders<Owner> {
  /** The processes or threads on which the task is active. */
  readonly active: readonly Owner[];
  /** The processes or threads with the most recent copy of the task's state. */
  readonly recent: readonly Owner[];
  readonly all: readonly Owner[];
}

/**
 * Limits on how many tasks of one subtopology a process or thread may get: its proportional share rounded down, its share rounded up, or
 * any number.
 */
const spreadLimits = ['rounded down', 'rounded up', 'none'] as const;
type SpreadLimit = (typeof spreadLimits)[number];

/**
 * Number of search steps allowed per task. This limit keeps the search for task swaps linear in the number of tasks, regardless of what the
 * members report.
 */
const searchStepsPerTask = 50;
const roundingError = 1e-9;

/**
 * Distributes active tasks over owners: the processes of a group, or the threads of a process. The rules, by priority:
 * 1. Each owner gets its share of all tasks, rounded down or up.
 * 2. Tasks stay where they run, or go to their state.
 * 3. Each owner gets its share of each subtopology, because their costs differ.
 * @param weights number of threads of each owner
 */
export function* distribute<Owner>(
  tasks: readonly Task[],
  weights: ReadonlyMap<Owner, number>,
  holdersOf: (task: Task) => Holders<Owner>,
): Steps<ReadonlyMap<Owner, ReadonlySet<Task>>> {
  if (weights.size === 1) return new Map(weights.keys().map((owner) => [owner, new Set(tasks)]));
  const distribution = new Distribution(tasks, weights, holdersOf);
  // First assign the tasks whose state exists on only one owner. An overloaded owner then loses the other tasks, whose state also exists
  // elsewhere.
  const { single = [], several = [] } = Object.groupBy(tasks, (task) => (holdersOf(task).all.length > 1 ? 'several' : 'single'));
  let open = [...single, ...several];
  for (const kind of ['active', 'recent'] as const)
    for (const limit of spreadLimits) open = yield* distribution.giveToHolders(open, kind, limit);
  const rest = new Map<string, Task[]>();
  for (const task of open) {
    if (!task.isStateful || !(yield* distribution.swapIn(task))) getOrInsert(rest, task.subtopologyId, () => []).push(task);
    yield;
  }
  for (const limit of spreadLimits) for (const [id, left] of rest) rest.set(id, yield* distribution.deal(left, limit));
  yield* distribution.spreadMoves();
  return distribution.tasksByOwner;
}

/**
 * Divides a number of tasks among owners, in proportion to their weights. Each share is rounded down. The leftover tasks go to the first
 * owners that ask for more than their rounded-down share.
 */
class Shares<Owner> {
  readonly #counts = new Map<Owner, number>();
  readonly #shareOf: (owner: Owner) => number;
  #remainder: number;

  constructor(tasks: number, weights: ReadonlyMap<Owner, number>) {
    const total = weights.values().reduce((sum, weight) => sum + weight, 0);
    this.#shareOf = (owner) => (tasks * weights.get(owner)!) / total;
    this.#remainder = weights.values().reduce((left, weight) => left - Math.floor((tasks * weight) / total), tasks);
  }

  /** How many more tasks an owner should get: its unrounded share, minus the number of tasks that it has. */
  roomOf(owner: Owner): number {
    return this.#shareOf(owner) - (this.#counts.get(owner) ?? 0);
  }

  allows(owner: Owner, limit: SpreadLimit = 'rounded up'): boolean {
    const room = this.roomOf(owner);
    return limit === 'none' || room >= 1 || (limit === 'rounded up' && room > 0 && this.#remainder > 0);
  }

  change(owner: Owner, by: 1 | -1): void {
    const wasAbove = this.roomOf(owner) < 0;
    this.#counts.set(owner, (this.#counts.get(owner) ?? 0) + by);
    if (wasAbove || this.roomOf(owner) < 0) this.#remainder -= by;
  }
}

/**
 * A step in a chain of task swaps. If `task` is undefined, no task moves. Instead, the right to round up a share moves from the owner to
 * `from`.
 */
interface Swap<Owner> {
  readonly from?: Owner;
  readonly task?: Task;
}

class Distribution<Owner> {
  readonly tasksByOwner: ReadonlyMap<Owner, Set<Task>>;
  readonly #owners: readonly Owner[];
  readonly #holdersOf: (task: Task) => Holders<Owner>;
  readonly #total: Shares<Owner>;
  readonly #sharesOf: (task: Task) => Shares<Owner>;
  /** Owners that cannot take another task. They have their full share, and no chain of task swaps can make room. */
  readonly #deadEnds = new Set<Owner>();
  #searchSteps: number;

  constructor(tasks: readonly Task[], weights: ReadonlyMap<Owner, number>, holdersOf: (task: Task) => Holders<Owner>) {
    this.#owners = [...weights.keys()];
    this.tasksByOwner = new Map(this.#owners.map((owner) => [owner, new Set()]));
    this.#holdersOf = holdersOf;
    this.#total = new Shares(tasks.length, weights);
    const subtopologies = Map.groupBy(tasks, ({ subtopologyId }) => subtopologyId);
    const shares = new Map<string, Shares<Owner>>();
    this.#sharesOf = ({ subtopologyId: id }) => getOrInsert(shares, id, () => new Shares(subtopologies.get(id)!.length, weights));
    this.#searchSteps = tasks.length * searchStepsPerTask;
  }

  /**
   * Gives each task to an owner that already has its state. Prefers the owner that is furthest below its share. @returns the tasks that
   * could not be assigned
   */
  *giveToHolders(tasks: readonly Task[], kind: keyof Holders<Owner>, limit: SpreadLimit): Steps<Task[]> {
    const left: Task[] = [];
    for (const task of tasks) {
      const [owner] = this.#findTakers(this.#holdersOf(task)[kind], task, limit);
      if (owner === undefined) left.push(task);
      else this.#change(owner, task, 1);
      yield;
    }
    return left;
  }

  /**
   * Gives a task to an owner that already has the task's state. If that owner is full, it passes one of its tasks to another owner that has
   * the state for it. This can repeat, forming a chain of swaps. @returns false if no such chain exists
   */
  *swapIn(task: Task): Steps<boolean> {
    const swaps = new Map<Owner, Swap<Owner>>();
    const reach = (owners: readonly Owner[], swap: Swap<Owner>): boolean => {
      this.#searchSteps -= 1 + owners.length;
      for (const owner of owners) {
        if (swaps.has(owner) || this.#deadEnds.has(owner)) continue;
        swaps.set(owner, swap);
        if (!this.#total.allows(owner)) continue;
        this.#applySwaps(owner, swaps);
        return true;
      }
      return false;
    };
    if (reach(this.#holdersOf(task).all, { task })) return true;
    let hasTriedRemainder = false;
    for (const from of swaps.keys()) {
      if (this.#searchSteps <= 0) return false;
      for (const other of this.tasksByOwner.get(from)!) {
        if (reach(this.#holdersOf(other).all, { from, task: other })) return true;
        yield;
      }
      if (hasTriedRemainder || this.#total.roomOf(from) <= 0) continue;
      hasTriedRemainder = true;
      const roundedUp = this.#owners.filter((owner) => this.#total.roomOf(owner) < 0);
      reach(roundedUp, { from });
    }
    for (const owner of swaps.keys()) this.#deadEnds.add(owner);
    return false;
  }

  /**
   * Assigns the tasks of one subtopology round-robin, starting with the owners that are furthest below their share. @returns the tasks that
   * could not be assigned
   */
  *deal(tasks: readonly Task[], limit: SpreadLimit): Steps<Task[]> {
    let next = 0;
    for (let takers = this.#owners; takers.length > 0 && next < tasks.length;) {
      takers = this.#findTakers(takers, tasks[next]!, limit);
      for (const owner of takers) {
        if (next === tasks.length) break;
        if (this.#allows(owner, tasks[next]!, limit)) this.#change(owner, tasks[next++]!, 1);
        yield;
      }
      yield;
    }
    return tasks.slice(next);
  }

  /**
   * Spreads the subtopologies more evenly, without moving more tasks. For each task that moves to another owner, checks whether it is
   * better to move a different task instead.
   */
  *spreadMoves(): Steps<void> {
    for (const [to, tasks] of this.tasksByOwner)
      for (const task of tasks) {
        const { active, all } = this.#holdersOf(task);
        if (active[0] !== undefined && !all.includes(to)) yield* this.#improveMove(task, active[0], to);
        yield;
      }
  }

  *#improveMove(moved: Task, from: Owner, to: Owner): Steps<void> {
    const needOf = (task: Task) => this.#sharesOf(task).roomOf(to) - this.#sharesOf(task).roomOf(from);
    if (needOf(moved) >= 0) return;
    // Swap only if the other task's `needOf` is higher by more than two. A swap changes both values by two, so a smaller difference gains
    // nothing.
    let best = { task: moved, need: needOf(moved) + 2 + roundingError };
    for (const task of this.tasksByOwner.get(from)!) {
      if (this.#searchSteps-- <= 0) break;
      if (needOf(task) > best.need) best = { task, need: needOf(task) };
      yield;
    }
    if (best.task === moved) return;
    this.#change(to, moved, -1);
    this.#change(from, best.task, -1);
    this.#change(from, moved, 1);
    this.#change(to, best.task, 1);
  }

  #applySwaps(last: Owner, swaps: ReadonlyMap<Owner, Swap<Owner>>): void {
    for (let to: Owner | undefined = last; to !== undefined; to = swaps.get(to)!.from) {
      const { from, task } = swaps.get(to)!;
      if (task === undefined) continue;
      if (from !== undefined) this.#change(from, task, -1);
      this.#change(to, task, 1);
    }
  }

  #findTakers(owners: readonly Owner[], task: Task, limit: SpreadLimit): Owner[] {
    return owners.filter((owner) => this.#allows(owner, task, limit)).sort((a, b) => this.#total.roomOf(b) - this.#total.roomOf(a));
  }

  #allows(owner: Owner, task: Task, limit: SpreadLimit): boolean {
    return this.#total.allows(owner) && this.#sharesOf(task).allows(owner, limit);
  }

  #change(owner: Owner, task: Task, by: 1 | -1): void {
    if (by === 1) this.tasksByOwner.get(owner)!.add(task);
    else this.tasksByOwner.get(owner)!.delete(task);
    this.#total.change(owner, by);
    this.#sharesOf(task).change(owner, by);
  }
}
