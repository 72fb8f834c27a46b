import { type GoalProgress, readGoalProgress } from '#admin';
import { type Cluster, ClusterWithTimeouts, isRetriableFailure } from '#client';
import { backoffMs, sleep } from '#platform';
import type { ObstacleKind } from '#protocol/extensions/cluster-goals.ts';
import { formatBytes } from '#text';
import { type Progress, progressBar } from '../common/progress.ts';
import { printNotice } from '../print.ts';
import type { Goal } from './goal.ts';

/** Poll quickly at first, because small goals are reached within a second. */
const polling = { initialMs: 50, maxMs: 500 };
const requestTimeoutMs = 3_000;
const lineIntervalMs = 5_000;
/** An obstacle is printed only after this time, because restarts and elections cause brief obstacles. */
const reportAfterMs = 3_000;
/** These obstacles need a decision of the operator, so the command stops waiting. */
const blockingKinds: readonly string[] = ['no-leader', 'too-few-brokers'] satisfies ObstacleKind[];
const blockedAfterMs = 10_000;
/** How long to wait for a controller. This is long enough for the only voter of a cluster to restart. */
const controllerTimeoutMs = 60_000;
/** With fewer bytes to copy than this, the bar counts partitions instead of bytes. */
const minShownBytes = 1024n * 1024n;

/** Why the command has stopped waiting. */
export type Outcome = { readonly state: 'reached' | 'cancelled' | 'interrupted' } | { readonly state: 'blocked'; readonly reason: string };

/**
 * Shows the progress and the obstacles of a stored goal, until the controller removes the goal or cannot continue.
 * @throws KafkaError, NetworkError if there is no controller for a minute
 */
export async function watchGoal(anyCluster: Cluster, goal: Goal, isInterrupted: () => boolean): Promise<Outcome> {
  const cluster = new ClusterWithTimeouts(anyCluster, 0, requestTimeoutMs);
  const { clock } = cluster;
  const display = new GoalDisplay();
  const obstacles = new ObstacleTimes();
  let respondedAt = clock.monotonic();
  try {
    for (let polls = 0; !isInterrupted(); await sleep(clock, backoffMs(polling, polls++))) {
      try {
        // Refresh the metadata to find a broker that responds, and to learn of new brokers. The bootstrap broker itself may be retiring.
        await cluster.refresh([]);
        const progress = await readGoalProgress(cluster);
        if (isInterrupted()) break;
        if (goal.pending(progress) !== 'all') {
          if (!(await goal.isReached(progress, cluster))) return { state: 'cancelled' };
          display.complete();
          return { state: 'reached' };
        }
        respondedAt = clock.monotonic();
        await display.show(progress);
        const lasting = obstacles.update(progress.obstacles, respondedAt);
        const blocking = lasting.find(({ kind, ms }) => blockingKinds.includes(kind) && ms >= blockedAfterMs);
        if (blocking !== undefined) return { state: 'blocked', reason: blocking.message };
        for (const { key, message, ms } of lasting) if (ms >= reportAfterMs) display.noteOnce(key, message);
      } catch (error) {
        const silentMs = clock.monotonic() - respondedAt;
        if (!isRetriableFailure(error) || silentMs >= controllerTimeoutMs) throw error;
        if (silentMs >= reportAfterMs && !isInterrupted())
          display.noteOnce('controller', 'Waiting for a controller. A majority of the voters must run.');
      }
    }
    return { state: 'interrupted' };
  } finally {
    display.end();
  }
}

/**
 * Tracks how long each obstacle to a goal has lasted. Obstacles are identified by kind and broker, not by message, because the list of
 * partitions in the message changes.
 */
class ObstacleTimes {
  #since: ReadonlyMap<string, number> = new Map();

  update(obstacles: GoalProgress['obstacles'], now: number) {
    const keyed = obstacles.map((obstacle) => ({ ...obstacle, key: `${obstacle.kind} ${obstacle.brokerId}` }));
    this.#since = new Map(keyed.map(({ key }) => [key, this.#since.get(key) ?? now]));
    return keyed.map((obstacle) => ({ ...obstacle, ms: now - this.#since.get(obstacle.key)! }));
  }
}

/** The progress bar of a goal, and the messages above it. */
class GoalDisplay {
  #bar: Progress | undefined;
  #countsBytes = false;
  /**
   * The total amount of work for the progress bar. The total never decreases, even if a new controller restarts its count of completed work
   * at 0.
   */
  #total = 0;
  readonly #noted = new Set<string>();

  async show({ completedBytes, remainingBytes, completedMoves, remainingMoves, remainingMs, obstacles }: GoalProgress): Promise<void> {
    if (this.#bar === undefined) this.#countsBytes = completedBytes + remainingBytes >= minShownBytes;
    const [completed, remaining] = this.#countsBytes ? [Number(completedBytes), Number(remainingBytes)] : [completedMoves, remainingMoves];
    this.#total = Math.max(this.#total, completed + remaining);
    if (this.#total === 0) return;
    const [label, format] = this.#countsBytes ? ['Copying', formatBytes] : ['Moving partitions', undefined];
    this.#bar ??= await progressBar(label, this.#total, format, { lineIntervalMs });
    // Show the remaining time only if copying is all that remains, because the controller's estimate covers nothing else.
    const isKnown = this.#countsBytes && obstacles.every(({ kind }) => kind === 'out-of-sync');
    this.#bar.at(this.#total - remaining, { total: this.#total, remainingMs: isKnown ? Number(remainingMs) : -1 });
  }

  noteOnce(key: string, line: string): void {
    if (!this.#noted.has(key)) (this.#bar?.note ?? printNotice)(line);
    this.#noted.add(key);
  }

  complete(): void {
    this.#bar?.at(this.#total, { total: this.#total, remainingMs: 0 });
  }

  end(): void {
    this.#bar?.end();
  }
}
