import type { Cluster } from '#client';
import {
  applyToView,
  brokerLoads,
  type ControllerService,
  type ControllerState,
  changeGoals,
  createPlan,
  type DiskUse,
  describeObstacles,
  findGoalWarnings,
  hasOpenGoals,
  isPlanValid,
  layoutBeforeMoves,
  type MetadataImage,
  measureProgress,
  nextStep,
  type Obstacle,
  type Plan,
  type Progress,
  readGoals,
  throttledRateOf,
  unknownDiskUse,
} from '#metadata';
import { background, LogLimiter, type Timer } from '#platform';
import { KafkaError, type RequestOf, type ResponseInput } from '#protocol';
import { type alterClusterGoals, type describeClusterGoals, maxListedMoves } from '#protocol/extensions/cluster-goals.ts';
import { ascending } from '#text';
import { Semaphore } from '#util';
import { CopySpeed } from './copy-speed.ts';
import { readDiskUse } from './disk-use.ts';
import { VoterKeeper, type VoterKeeperOptions } from './voter-keeper.ts';
import { describeMove, openMoves, sumWork } from './work.ts';

const busyIntervalMs = 100;
const idleIntervalMs = 1000;
/** Interval between plans while no move can start. A new plan picks up new partitions and freed disk space. */
const replanIntervalMs = 5000;
/**
 * Maximum number of plans that try to balance disk usage. Under load, partition sizes change while each plan runs, so replanning might
 * otherwise never end.
 */
const maxPlansForBytes = 3;
/** How long the sizes of moving partitions are cached for clients that watch the progress. */
const sizesMaxAgeMs = 500;

export interface GoalRunnerOptions extends VoterKeeperOptions {
  readonly controller: Pick<ControllerService, 'state' | 'change'>;
  /** Sends requests with the rights of this broker. */
  readonly cluster: () => Cluster;
}

/** Starts a {@link GoalRunner} whenever this node becomes the active controller. */
export class GoalService {
  readonly #options: GoalRunnerOptions;
  #runner: GoalRunner | undefined;

  constructor(options: GoalRunnerOptions) {
    this.#options = options;
  }

  /** @throws KafkaError NOT_CONTROLLER */
  get runner(): GoalRunner {
    if (this.#runner === undefined) throw new KafkaError('NOT_CONTROLLER', 'this broker is not the active controller');
    return this.#runner;
  }

  /**
   * Starts or stops the goal runner after a leader change of the metadata log. Call this after the controller service has handled the same
   * change.
   */
  handleLeaderChange(): void {
    const { state } = this.#options.controller;
    if (state === this.#runner?.state) return;
    this.close();
    if (state !== undefined) this.#runner = new GoalRunner(this.#options, state);
  }

  close(): void {
    this.#runner?.close();
    this.#runner = undefined;
  }
}

/**
 * Works towards the goals in the metadata during one term of the controller. It asks the brokers for replica sizes, makes a plan, and
 * appends the plan's steps to the metadata log. The code in the metadata folder chooses these steps. The runner's in-memory state may be
 * lost at any time. See docs/internals/goals.md.
 */
class GoalRunner {
  readonly state: ControllerState;
  readonly voters: VoterKeeper;
  readonly #options: GoalRunnerOptions;
  readonly #obstacleLog: LogLimiter;
  /** Lets only one client request compute a plan at a time, because planning is expensive. */
  readonly #requests = new Semaphore(1);
  #timer: Timer | undefined;
  #isClosed = false;
  #plan: { readonly plan: Plan; readonly at: number } | undefined;
  #plansForBytes = 0;
  /** The inputs of the last step, if that step changed nothing. Further steps are skipped while the inputs stay the same. */
  #settled: { readonly image: MetadataImage; readonly plan: Plan; readonly voters: string } | undefined;
  #progress: Progress | undefined;
  #started = { moves: 0, bytes: 0 };
  #speed = new CopySpeed();
  #sizes: { readonly at: number; readonly disks: Promise<DiskUse> } | undefined;
  /** The replica sizes for reporting the progress of a new goal. They are used only until the runner has made a plan. */
  #previewedDisks = unknownDiskUse;
  #wasBalanceCancelled = false;

  constructor(options: GoalRunnerOptions, state: ControllerState) {
    this.state = state;
    this.#options = options;
    this.voters = new VoterKeeper(options, state);
    this.#obstacleLog = new LogLimiter(options.clock, { intervalMs: 60_000 });
    this.#schedule(busyIntervalMs);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /**
   * Handles AlterClusterGoals. Computes the plan for the response before it stores the goals, because the first moves start as soon as the
   * goals are stored.
   */
  alter(request: RequestOf<typeof alterClusterGoals>): Promise<ResponseInput<typeof alterClusterGoals>> {
    const { clock, controller, log } = this.#options;
    return this.#requests.run(async () => {
      const now = { configs: this.state.configs, image: this.state.image };
      const { records, fewerReplicas } = await clock.scheduler.run(changeGoals(now, request, this.voters.voterIds));
      const preview = await this.#preview(applyToView(now, records));
      if (request.validateOnly) return { ...preview, fewerReplicas };
      const voters = this.voters;
      const hadBalance = await controller.change(function* (state) {
        return { records: (yield* changeGoals(state, request, voters.voterIds)).records, response: readGoals(state.image).balance };
      });
      if (request.balance && (hadBalance || !request.cancel)) this.#wasBalanceCancelled = request.cancel;
      const { cancel, retire, balance, replicationFactors } = request;
      log.info({ retire, balance, topics: replicationFactors.length }, cancel ? 'cancelled goals' : 'stored goals');
      this.#speed = new CopySpeed();
      if (this.#timer !== undefined) this.#schedule(0);
      return { ...preview, fewerReplicas };
    });
  }

  /** DescribeClusterGoals. */
  async describe(): Promise<ResponseInput<typeof describeClusterGoals>> {
    const { clock, controller } = this.#options;
    // Respond only after this metadata is committed, because an operator deletes a data directory when the response says "retired".
    const view = await controller.change(({ configs, image }) => ({ records: [], response: { configs, image } }));
    const { image } = view;
    const goals = readGoals(image);
    const known = this.#plan?.plan;
    const plan =
      known !== undefined && isPlanValid(known, image)
        ? known
        : await this.#requests.run(async () => clock.scheduler.run(createPlan(view, known?.disks ?? this.#previewedDisks, 'counts')));
    const progress = await clock.scheduler.run(measureProgress(view, plan));
    const disks = await this.#readMovingSizes(image, progress);
    const moves = openMoves(progress);
    const throttledRate = throttledRateOf(image, view.configs);
    const { remainingBytes, fastestMs } = sumWork(moves, disks, throttledRate);
    const { remainingMs, isStuck } = this.#speed.estimate(clock.monotonic(), remainingBytes, fastestMs);
    const obstacles = this.#obstaclesOf(image, progress);
    if (isStuck && obstacles.length === 0 && hasOpenGoals(goals)) obstacles.push({ kind: 'throttle' });
    const runningBytes = sumWork(progress.running, disks, throttledRate).remainingBytes;
    return {
      errorCode: 'NONE',
      retiring: goals.retiring,
      retired: [...goals.retired.keys()].sort(ascending),
      balance: goals.balance,
      wasBalanceCancelled: this.#wasBalanceCancelled && !goals.balance,
      replicationFactors: [...goals.replicationFactors].flatMap(([id, replicationFactor]) => {
        const topic = image.topics.byId(id)?.name;
        return topic === undefined ? [] : [{ topic, replicationFactor }];
      }),
      remainingMoves: moves.length,
      remainingBytes: BigInt(remainingBytes),
      remainingMs: BigInt(Math.ceil(remainingMs)),
      throttledRate: BigInt(throttledRate),
      obstacles: describeObstacles(obstacles),
      completedMoves: Math.max(0, this.#started.moves - progress.running.length),
      completedBytes: BigInt(Math.max(0, this.#started.bytes - runningBytes)),
      runningMoves: progress.running.slice(0, maxListedMoves).map((move) => describeMove(move, disks)),
    };
  }

  async #preview(view: Pick<ControllerState, 'image' | 'configs'>) {
    const { clock, cluster } = this.#options;
    const { image } = view;
    const disks = await readDiskUse(cluster(), image, image.topics.all());
    this.#previewedDisks = disks;
    const plan = await clock.scheduler.run(createPlan(view, disks, 'bytes'));
    const progress = await clock.scheduler.run(measureProgress(view, plan));
    const moves = openMoves(progress);
    const throttledRate = throttledRateOf(image, view.configs);
    const { remainingBytes, fastestMs } = sumWork(moves, disks, throttledRate);
    const [before, after] = [brokerLoads(layoutBeforeMoves(plan)), brokerLoads(plan.layout, plan.moves)];
    const loadOf = (loads: typeof before, id: number) => {
      const { replicas = 0, leaders = 0, bytes = 0 } = loads.get(id) ?? {};
      return { replicas, leaders, bytes: BigInt(bytes) };
    };
    return {
      errorCode: 'NONE' as const,
      remainingMoves: moves.length,
      remainingBytes: BigInt(remainingBytes),
      remainingMs: BigInt(Math.ceil(fastestMs)),
      throttledRate: BigInt(throttledRate),
      obstacles: describeObstacles(progress.obstacles),
      moves: moves.slice(0, maxListedMoves).map((move) => describeMove(move, disks)),
      brokers: image.brokers.all().map(({ id, rack }) => ({ brokerId: id, rack, before: loadOf(before, id), after: loadOf(after, id) })),
      warnings: findGoalWarnings(view),
      votersBefore: this.voters.voterIds,
      votersAfter: await this.voters.preview(image),
    };
  }

  #readMovingSizes(image: MetadataImage, { running }: Progress): Promise<DiskUse> {
    const { clock, cluster } = this.#options;
    if (running.length === 0) return Promise.resolve(unknownDiskUse);
    if (this.#sizes === undefined || clock.monotonic() - this.#sizes.at > sizesMaxAgeMs)
      this.#sizes = { at: clock.monotonic(), disks: readDiskUse(cluster(), image, [...new Set(running.map(({ topic }) => topic))]) };
    return this.#sizes.disks;
  }

  #obstaclesOf(image: MetadataImage, { obstacles, brokersWithReplicas }: Progress): Obstacle[] {
    const { voterIds } = this.voters;
    const voting = readGoals(image).retiring.filter((id) => !brokersWithReplicas.has(id) && voterIds.includes(id));
    return [...obstacles, ...(this.voters.isBlocked ? voting : []).map((brokerId) => ({ kind: 'voters' as const, brokerId }))];
  }

  #schedule(delayMs: number): void {
    const { clock, log } = this.#options;
    this.#timer?.cancel();
    if (this.#isClosed) return;
    this.#timer = clock.after(delayMs, () => {
      this.#timer = undefined;
      let isBusy = false;
      const step = this.#step().then((busy) => {
        isBusy = busy;
      });
      const next = () => this.#schedule(isBusy || hasOpenGoals(readGoals(this.state.image)) ? busyIntervalMs : idleIntervalMs);
      background(step.finally(next), log, 'work towards the goals of the cluster', 'debug');
    });
  }

  /** Performs one step towards the goals. @returns true if the voters are changing */
  async #step(): Promise<boolean> {
    const goals = readGoals(this.state.image);
    const drained = goals.retiring.filter((id) => this.#progress?.brokersWithReplicas.has(id) === false);
    const areVotersSettled = await this.voters.step(drained);
    if (this.#isClosed) return false;
    if (!hasOpenGoals(goals)) {
      this.#plan = this.#settled = this.#progress = undefined;
      this.#started = { moves: 0, bytes: 0 };
    } else {
      // Unregister a retiring broker only after all voter changes have finished. `VoterKeeper` must first see that the broker has no
      // replicas left.
      await this.#advance(await this.#currentPlan(), areVotersSettled ? drained : []);
    }
    return !areVotersSettled;
  }

  async #currentPlan(): Promise<Plan> {
    const { clock, cluster } = this.#options;
    const known = this.#plan;
    const isValid = known !== undefined && isPlanValid(known.plan, this.state.image);
    const progress = this.#progress;
    const isIdle = progress?.running.length === 0;
    const isUsedUp = progress?.pending.length === 0;
    if (isValid) {
      const isOld = clock.monotonic() - known.at > replanIntervalMs;
      const isComplete = isIdle && isUsedUp && known.plan.image !== this.state.image;
      const isBlocked = isIdle && progress?.ready.length === 0;
      const needsNewPlan = isComplete || (isOld && (isUsedUp || isBlocked));
      if (!needsNewPlan) return known.plan;
    }
    if (!isValid) this.#plansForBytes = 0;
    else if (isIdle && isUsedUp && known.plan.moves.length > 0) this.#plansForBytes++;
    const disks = await readDiskUse(cluster(), this.state.image, this.state.image.topics.all());
    const view = { configs: this.state.configs, image: this.state.image };
    const plan = await clock.scheduler.run(createPlan(view, disks, this.#plansForBytes < maxPlansForBytes ? 'bytes' : 'counts'));
    this.#plan = { plan, at: clock.monotonic() };
    return plan;
  }

  async #advance(plan: Plan, drained: readonly number[]): Promise<void> {
    const { controller, log } = this.#options;
    const withoutVote = () => drained.filter((id) => !this.voters.voterIds.includes(id));
    const inputs = { image: this.state.image, plan, voters: withoutVote().join() };
    const settled = this.#settled;
    if (settled?.image !== inputs.image || settled.plan !== plan || settled.voters !== inputs.voters) {
      const own = this.state;
      const { records, progress, started, reached } = await controller.change(function* (state) {
        if (state !== own) throw new KafkaError('NOT_CONTROLLER');
        const step = yield* nextStep(state, plan, withoutVote());
        return { records: step.records, response: step };
      });
      this.#settled = records.length === 0 ? inputs : undefined;
      this.#progress = progress ?? this.#progress;
      this.#started.moves += started.length;
      for (const { bytes, receivers } of started) this.#started.bytes += bytes * receivers.length;
      if (started.length > 0)
        log.info({ partitions: started.length, waiting: progress!.pending.length - started.length }, 'moving replicas');
      if (reached !== undefined) log.info({}, reached);
    }
    const obstacles = this.#progress === undefined ? [] : this.#obstaclesOf(this.state.image, this.#progress);
    const unlogged = obstacles.filter(({ kind }) => kind !== 'out-of-sync');
    if (unlogged.length > 0 && this.#obstacleLog.admit('obstacles'))
      log.warn({ obstacles: describeObstacles(unlogged).map(({ message }) => message) }, 'a goal of the cluster is blocked');
  }
}
