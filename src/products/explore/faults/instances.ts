/** The scripts that kill an instance of the services, or run a second one beside it. */
import type { InterceptedRequest } from '#broker';
import { type Step, topicOf } from '../observe/trace.ts';
import { clientTimerMs, retryMs } from '../times.ts';
import { withholdRecords } from './scripts.ts';
import type { FaultHooks, Phase, Stage } from './stage.ts';

/** Holds a step and all later ones until the services may have committed, and then kills the services. The steps never arrive. */
export function killAt({ baseline, progress, story, supervisor, trace }: Stage, isTarget: (step: Step) => boolean): FaultHooks {
  const killed = Promise.withResolvers<'close'>();
  let phase: Phase<'holding'> = 'armed';
  const end = () => {
    phase = 'over';
    killed.resolve('close');
  };
  const kill = async (step: Step) => {
    const heldAt = trace.now;
    trace.events.push({ type: 'hit', write: step.writes[0] });
    story.tell(`the service sends ${step.text}, which is slow`);
    await progress.until(
      () => trace.committedAt > heldAt,
      baseline.commitsPromptly || baseline.readers === 0 ? 2 * progress.quietMs : clientTimerMs,
    );
    await progress.until(() => progress.isTestWaiting, retryMs);
    story.happen(`the service is killed, and the ${step.place} never arrives`);
    trace.events.push({ type: 'interruption' });
    await supervisor.restart('kill', end);
  };
  return {
    step(step) {
      if (phase === 'armed' && isTarget(step)) {
        phase = 'holding';
        void progress.play(() => kill(step)).then(end);
      }
      return phase === 'holding' ? killed.promise : undefined;
    },
  };
}

/** Moves partitions to a second instance for a while, as after a network stall: the first one loses its session, and cannot join again. */
export class Takeover {
  readonly #stage: Stage;
  readonly #ofFirst = new WeakSet<object>();
  readonly #transactionalIds = new Set<unknown>();
  readonly #returned = Promise.withResolvers<void>();
  #partitions: readonly string[] = [];
  #phase: Phase<'starting' | 'moved'> = 'armed';

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  readonly hooks: FaultHooks = {
    request: (received) => this.#holdRequest(received),
    deliver: async ({ partition }, { connection }) =>
      this.#phase === 'moved' && this.#ofFirst.has(connection) && this.#moves(topicOf(partition))
        ? withholdRecords(this.#stage)
        : undefined,
  };

  /** Runs `work` while the second instance has the partitions. Then waits until the first one has them again. */
  async during(partitions: readonly string[], work: () => Promise<void>): Promise<void> {
    const { progress, supervisor, trace } = this.#stage;
    const readers = await progress.countReaders();
    [this.#phase, this.#partitions] = ['starting', partitions];
    await supervisor
      .withSecondInstance(async () => {
        const hasMoved = async () => this.#phase === 'moved' && (await progress.countReaders()) >= readers;
        if (!(await progress.until(hasMoved, progress.returnMs))) throw new Error('the second instance has not taken over');
        await work();
      })
      .finally(this.#returned.resolve);
    await progress.untilBack(trace.now, readers);
    this.#phase = 'over';
  }

  /** Moves the partitions when the second instance joins, and keeps the first one out until the second one has stopped. */
  #holdRequest(received: InterceptedRequest): Promise<unknown> | undefined {
    const { story, supervisor, trace } = this.#stage;
    const { api, connection, request } = received;
    const { transactionalId } = (api.name === 'InitProducerId' ? request : {}) as { transactionalId?: string };
    if (this.#phase === 'over') return undefined;
    if (this.#phase === 'armed') {
      this.#ofFirst.add(connection);
      if (transactionalId) this.#transactionalIds.add(transactionalId);
      return undefined;
    }
    if (!this.#ofFirst.has(connection) && this.#transactionalIds.has(transactionalId))
      story.fail(
        'fault',
        new Error(`a second instance would fence the first one, because both use the transactional id ${transactionalId}`),
      );
    // Leave other groups alone. The second instance may wait for their rebalance before it goes on.
    const topics = isJoin(received) ? trace.groups.get((request as { groupId: string }).groupId) : undefined;
    if (!topics?.values().some((topic) => this.#moves(topic))) return undefined;
    if (this.#ofFirst.has(connection)) return this.#phase === 'moved' ? this.#returned.promise : undefined;
    if (this.#phase === 'moved') return undefined;
    return supervisor.expireSessions(this.#partitions).then(() => {
      this.#phase = 'moved';
      story.happen(`the first instance loses its session, and the second one takes ${this.#partitions.join(' and ')}`);
    });
  }

  #moves(topic: string): boolean {
    return this.#partitions.some((partition) => topicOf(partition) === topic);
  }
}

/** Holds a step while a second instance handles the same records, and then lets the first instance go on. */
export function pauseAt(stage: Stage, isTarget: (step: Step) => boolean): FaultHooks {
  const { baseline, progress, story, trace } = stage;
  const takeover = new Takeover(stage);
  const resumed = Promise.withResolvers<undefined>();
  let paused: Step | undefined;
  const pause = (step: Step) => {
    const known = trace.steps.length;
    trace.events.push({ type: 'hit' });
    story.tell(`the service sends ${step.text}, which is slow`);
    return takeover.during([...trace.positions.keys()], async () => {
      const hasWorked = async () => trace.steps.length > known || (await progress.hasCommittedAll());
      if (!(await progress.until(hasWorked, progress.patienceMs))) throw new Error('the second instance has not handled the record');
      // Go on even without a commit, because the second instance may be waiting for a lock that the first one holds.
      await (baseline.commitsPromptly ? progress.until(() => progress.hasCommittedAll(), progress.patienceMs) : progress.untilIdle());
      story.tell(`the ${step.place} of the first instance arrives, and its handler goes on`);
      resumed.resolve(undefined);
      progress.noteChange();
      await progress.until(() => progress.isQuiet(), progress.patienceMs);
    });
  };
  return {
    ...takeover.hooks,
    step(step) {
      if (paused === undefined && isTarget(step)) {
        paused = step;
        void progress.play(() => pause(step)).then(() => resumed.resolve(undefined));
      }
      // Also hold later steps on the same connection, because they cannot overtake.
      return step === paused || (step.connection !== undefined && step.connection === paused?.connection) ? resumed.promise : undefined;
    },
  };
}

export function isJoin({ api, request }: InterceptedRequest): boolean {
  return api.name === 'JoinGroup' || (api.name.endsWith('GroupHeartbeat') && (request as { memberEpoch: number }).memberEpoch === 0);
}
