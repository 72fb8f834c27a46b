import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { type RequestInput, withDefaults } from '#protocol';
import { type FetchRequest, fetch } from '#protocol/apis/fetch.ts';
import { finishSteps } from '#util';
import type { CachedPartition, FetchedPartition } from './cached-partitions.ts';
import { type FetchContext, FetchSessions, isFullFetch } from './fetch-sessions.ts';

const fetchVersion = 12;

class SessionTest {
  now = 0;
  readonly sessions: FetchSessions;
  /** Callbacks that the fetch sessions have registered, by partition. */
  readonly #watchers = new Map<number, Set<() => void>>();

  constructor(slots?: number, maxPartitions?: number) {
    this.sessions = new FetchSessions({
      random: new SeededRandom('sessions'),
      now: () => this.now,
      ...(slots === undefined ? {} : { slots }),
      ...(maxPartitions === undefined ? {} : { maxPartitions }),
    });
  }

  plan(partitions: readonly number[], options: Partial<RequestInput<typeof fetch>> = {}, apiVersion = fetchVersion) {
    return planFetch(this.sessions, buildFetchRequest(partitions, options), apiVersion);
  }

  /**
   * Sends a fetch request.
   * @throws if the fetch session rejects it
   */
  planFetch(partitions: readonly number[], options: Partial<RequestInput<typeof fetch>> = {}): FetchContext {
    const plan = this.plan(partitions, options);
    if (typeof plan === 'string') throw new Error(plan);
    return plan;
  }

  startSession(partitions: readonly number[], options: Partial<RequestInput<typeof fetch>> = {}): FetchContext {
    return this.planFetch(partitions, { sessionEpoch: 0, ...options });
  }

  /** Notifies the fetch sessions that these partitions have changed. */
  reportChange(...partitions: readonly number[]): void {
    for (const partition of partitions) for (const changed of [...(this.#watchers.get(partition) ?? [])]) changed();
  }

  /** Reads the partitions that have changed since the previous fetch. */
  readChangedPartitions(plan: FetchContext, changes: Record<number, Partial<FetchedPartition>> = {}) {
    const due = plan.targets.takeChangedPartitions();
    for (const target of due) target.watch((changed) => this.#watch(target.requested.partition, changed));
    return new Map(
      due.map((target) => [target, { found: partitionResponse(target, changes[target.requested.partition]), mustReadAgain: false }]),
    );
  }

  /** Completes the fetch, and returns the indexes of the partitions in the response. */
  completeFetch(plan: FetchContext, changes: Record<number, Partial<FetchedPartition>> = {}): number[] {
    const reads = this.readChangedPartitions(plan, changes);
    const named = [...reads].filter(([target, look]) => plan.mustInclude(target, look.found)).map(([target]) => target.requested.partition);
    plan.done(reads);
    return named;
  }

  get watchedPartitionCount(): number {
    return [...this.#watchers.values()].reduce((sum, watchers) => sum + watchers.size, 0);
  }

  #watch(partition: number, changed: () => void): () => void {
    const watchers = this.#watchers.get(partition) ?? new Set();
    this.#watchers.set(partition, watchers.add(changed));
    return () => watchers.delete(changed);
  }
}

function buildFetchRequest(partitions: readonly number[], options: Partial<RequestInput<typeof fetch>>) {
  return withDefaults(fetch.request, {
    maxWaitMs: 0,
    minBytes: 0,
    topics: [{ topic: 'orders', partitions: partitions.map((partition) => ({ partition, fetchOffset: 5n, partitionMaxBytes: 100 })) }],
    ...options,
  });
}

function replicaStateOf(replicaId: number, replicaEpoch = 1n) {
  return { replicaState: { replicaId, replicaEpoch } };
}

function partitionIndexes(reads: ReadonlyMap<CachedPartition, unknown>): number[] {
  return [...reads.keys()].map(({ requested }) => requested.partition);
}

function partitionResponse(target: CachedPartition, changes: Partial<FetchedPartition> = {}): FetchedPartition {
  return {
    partitionIndex: target.requested.partition,
    errorCode: 'NONE',
    highWatermark: 5n,
    logStartOffset: 0n,
    records: Buffer.alloc(0),
    ...changes,
  };
}

describe('Fetch without a session', () => {
  test.each([
    { options: {}, because: 'the client does not support sessions' },
    { options: { sessionEpoch: -1 }, because: 'the client requests no session' },
    { options: { sessionEpoch: 0, topics: [] }, because: 'the request has no partitions' },
  ])('a fetch without a session has session id 0 and returns all partitions: $because', ({ options }) => {
    const world = new SessionTest();
    const plan = world.planFetch([0, 1], options);

    expect([plan.sessionId, world.sessions.size]).toEqual([0, 0]);
    expect(world.completeFetch(plan)).toEqual(options.topics === undefined ? [0, 1] : []);
    expect(world.watchedPartitionCount).toBe(0);
  });
});

describe('Incremental fetch', () => {
  test('an incremental fetch reads only changed partitions, not thousands of idle ones', () => {
    const world = new SessionTest();
    const first = world.startSession(Array.from({ length: 5000 }, (_, i) => i));
    expect(world.completeFetch(first)).toHaveLength(5000);

    world.reportChange(7, 4000);
    const second = world.planFetch([11], { sessionId: first.sessionId, sessionEpoch: 1 });

    expect(partitionIndexes(world.readChangedPartitions(second))).toEqual([7, 4000, 11]);
  });

  test('an incremental fetch returns a partition only if its offsets or records have changed', () => {
    const world = new SessionTest();
    const first = world.startSession([0, 1, 2]);
    world.completeFetch(first);

    world.reportChange(0, 1, 2);
    const second = world.planFetch([], { sessionId: first.sessionId, sessionEpoch: 1 });

    expect(world.completeFetch(second, { 1: { highWatermark: 6n }, 2: { logStartOffset: 1n } })).toEqual([1, 2]);
  });

  test('an incremental fetch updates and adds partitions of the session, and removes forgotten partitions', () => {
    const world = new SessionTest();
    const first = world.startSession([0, 1]);
    world.completeFetch(first);

    const second = world.planFetch([], {
      sessionId: first.sessionId,
      sessionEpoch: 1,
      topics: [
        { topic: 'orders', partitions: [{ partition: 0, fetchOffset: 9n, partitionMaxBytes: 7 }] },
        { topic: 'bills', partitions: [{ partition: 4, fetchOffset: 1n, partitionMaxBytes: 7 }] },
      ],
      forgottenTopicsData: [{ topic: 'orders', partitions: [1] }],
    });
    world.reportChange(1);

    expect(
      second.targets.takeChangedPartitions().map(({ requested }) => [requested.topic, requested.partition, requested.fetchOffset]),
    ).toEqual([
      ['orders', 0, 9n],
      ['bills', 4, 1n],
    ]);
  });

  test('an incremental fetch returns a partition after its error has cleared, even if nothing else has changed', () => {
    const world = new SessionTest();
    const first = world.startSession([0]);
    world.completeFetch(first);
    const next = (sessionEpoch: number) => {
      world.reportChange(0);
      return world.planFetch([], { sessionId: first.sessionId, sessionEpoch });
    };

    expect(world.completeFetch(next(1), { 0: { errorCode: 'NOT_LEADER_OR_FOLLOWER' } })).toEqual([0]);
    expect(world.completeFetch(next(2), { 0: { errorCode: 'NOT_LEADER_OR_FOLLOWER' } })).toEqual([0]);
    expect(world.completeFetch(next(3))).toEqual([0]);
    expect(world.completeFetch(next(4))).toEqual([]);
  });

  test('an incremental fetch reads a partition again if the previous fetch could not return all its records', () => {
    const world = new SessionTest();
    const first = world.startSession([0, 1]);
    const reads = world.readChangedPartitions(first);
    first.done(new Map([...reads].map(([target, look]) => [target, { ...look, mustReadAgain: target.requested.partition === 1 }])));

    expect(partitionIndexes(world.readChangedPartitions(world.planFetch([], { sessionId: first.sessionId, sessionEpoch: 1 })))).toEqual([
      1,
    ]);
  });

  test('a new incremental fetch ends the wait of the previous fetch in the same session', () => {
    const world = new SessionTest();
    const first = world.startSession([0]);
    world.completeFetch(first);
    const waiting = world.planFetch([], { sessionId: first.sessionId, sessionEpoch: 1 });
    let woken = false;
    waiting.targets.onPartitionChanged = () => {
      woken = true;
    };

    const next = world.planFetch([], { sessionId: first.sessionId, sessionEpoch: 2 });

    expect([woken, waiting.isSuperseded, next.isSuperseded]).toEqual([true, true, false]);
  });

  test('an incremental fetch reads all partitions if the broker epoch of the follower has changed', () => {
    const world = new SessionTest();
    const first = world.startSession([0, 1], replicaStateOf(2, 5n));
    world.completeFetch(first);

    const second = world.planFetch([], { sessionId: first.sessionId, sessionEpoch: 1, ...replicaStateOf(2, 6n) });

    expect(partitionIndexes(world.readChangedPartitions(second))).toEqual([0, 1]);
  });

  test('an incremental fetch returns a partition with a diverging epoch even if nothing else has changed', () => {
    const world = new SessionTest();
    const first = world.startSession([0]);
    world.completeFetch(first);

    const second = world.planFetch([0], { sessionId: first.sessionId, sessionEpoch: 1 });

    expect(world.completeFetch(second, { 0: { divergingEpoch: { epoch: 1, endOffset: 2n } } })).toEqual([0]);
  });

  test('after a response with a diverging epoch, the next response to the follower contains the high watermark again (L3)', () => {
    const world = new SessionTest();
    const first = world.startSession([0]);
    world.completeFetch(first);
    const next = (sessionEpoch: number) => {
      world.reportChange(0);
      return world.planFetch([], { sessionId: first.sessionId, sessionEpoch });
    };
    const rises = { 0: { highWatermark: 9n } };

    expect(world.completeFetch(next(1), { 0: { highWatermark: 9n, divergingEpoch: { epoch: 1, endOffset: 2n } } })).toEqual([0]);
    expect(world.completeFetch(next(2), rises)).toEqual([0]);
    expect(world.completeFetch(next(3), rises)).toEqual([]);
  });

  test('a partition that has returned records moves to the end of the read order of its fetch session', () => {
    const world = new SessionTest();
    const first = world.startSession([0, 1, 2]);
    const returnedRecords = { 0: { records: Buffer.from('records') } };
    const reads = [...world.readChangedPartitions(first, returnedRecords)].map(
      ([target, look]) => [target, { ...look, mustReadAgain: true }] as const,
    );
    world.reportChange(0);
    first.done(new Map(reads));

    expect(partitionIndexes(world.readChangedPartitions(world.planFetch([], { sessionId: first.sessionId, sessionEpoch: 1 })))).toEqual([
      1, 2, 0,
    ]);
  });

  test.each([
    { change: { sessionId: 12345 }, expected: 'FETCH_SESSION_ID_NOT_FOUND' },
    { change: { sessionEpoch: 2 }, expected: 'INVALID_FETCH_SESSION_EPOCH' },
    { change: { sessionEpoch: 7 }, expected: 'INVALID_FETCH_SESSION_EPOCH' },
  ])('an incremental fetch with $change returns $expected, and the session stays open', ({ change, expected }) => {
    const world = new SessionTest();
    const { sessionId } = world.startSession([0]);

    expect(world.plan([], { sessionId, sessionEpoch: 1, ...change })).toBe(expected);
    expect(typeof world.plan([], { sessionId, sessionEpoch: 1 })).toBe('object');
  });

  test('an incremental fetch with an old session epoch is rejected, because the client has missed a response', () => {
    const world = new SessionTest();
    const { sessionId } = world.startSession([0]);
    world.completeFetch(world.planFetch([], { sessionId, sessionEpoch: 1 }));

    expect(world.plan([], { sessionId, sessionEpoch: 1 })).toBe('INVALID_FETCH_SESSION_EPOCH');
  });

  test.each([
    { before: 12, after: 13 },
    { before: 13, after: 12 },
  ])('a fetch session cannot change from version $before to $after, because topic ids exist only since version 13', ({ before, after }) => {
    const world = new SessionTest();
    const { sessionId } = world.plan([0], { sessionEpoch: 0 }, before) as FetchContext;

    expect(world.plan([], { sessionId, sessionEpoch: 1 }, after)).toBe('FETCH_SESSION_TOPIC_ID_ERROR');
  });
});

describe('End of a fetch session', () => {
  test.each([-1, 0])('a full fetch with session epoch %i and a session id closes that session', (sessionEpoch) => {
    const world = new SessionTest();
    const { sessionId } = world.startSession([0]);

    const plan = world.planFetch([0], { sessionId, sessionEpoch });

    expect(world.sessions.size).toBe(sessionEpoch === 0 ? 1 : 0);
    expect(plan.sessionId).not.toBe(sessionId);
    expect(world.plan([], { sessionId, sessionEpoch: 1 })).toBe('FETCH_SESSION_ID_NOT_FOUND');
  });

  test('an incremental fetch that removes the last partition closes the session', () => {
    const world = new SessionTest();
    const { sessionId } = world.startSession([0]);

    const plan = world.planFetch([], {
      sessionId,
      sessionEpoch: 1,
      topics: [],
      forgottenTopicsData: [{ topic: 'orders', partitions: [0] }],
    });

    expect([plan.sessionId, plan.targets.size, world.sessions.size, world.watchedPartitionCount]).toEqual([0, 0, 0, 0]);
  });
});

describe('Limits of fetch sessions', () => {
  test('a client gets no fetch session if the fetch session cache is full of recently used sessions', () => {
    const world = new SessionTest(2);
    world.startSession([0]);
    world.startSession([0]);

    expect([world.startSession([0]).sessionId, world.sessions.size]).toEqual([0, 2]);
  });

  test('a new fetch session evicts the least recently used session from a full cache, if it has been idle for two minutes', () => {
    const world = new SessionTest(2);
    const first = world.startSession([0]);
    const second = world.startSession([0]);
    world.now = 100_000;
    world.planFetch([], { sessionId: first.sessionId, sessionEpoch: 1 });
    world.now = 120_000;

    expect(world.startSession([0]).sessionId).toBeGreaterThan(0);

    expect(world.plan([], { sessionId: second.sessionId, sessionEpoch: 1 })).toBe('FETCH_SESSION_ID_NOT_FOUND');
    expect(typeof world.plan([], { sessionId: first.sessionId, sessionEpoch: 2 })).toBe('object');
  });

  test('when the fetch session cache is full, a new session of a follower evicts the session of a consumer', () => {
    const world = new SessionTest(2);
    const consumer = world.startSession([0]);
    world.now = 1;
    world.startSession([0]);

    expect(world.startSession([0], replicaStateOf(2)).sessionId).toBeGreaterThan(0);

    expect(world.sessions.size).toBe(2);
    expect(world.plan([], { sessionId: consumer.sessionId, sessionEpoch: 1 })).toBe('FETCH_SESSION_ID_NOT_FOUND');
  });

  test('a new fetch session of a follower closes the previous fetch session of the same follower', () => {
    const world = new SessionTest();
    const sessions = [2, 3, 2].map((replicaId) => world.startSession([0], replicaStateOf(replicaId)));
    for (const plan of sessions) world.completeFetch(plan);

    expect([world.sessions.size, world.watchedPartitionCount]).toEqual([2, 2]);
  });

  test('the total number of partitions in all fetch sessions is limited', () => {
    const world = new SessionTest(1000, 10);
    const [first, second] = [world.startSession([0, 1, 2, 3, 4]), world.startSession([0, 1, 2])];

    expect(world.startSession([0, 1, 2]).sessionId).toBe(0);
    expect(world.plan([5, 6, 7], { sessionId: first.sessionId, sessionEpoch: 1 })).toBe('FETCH_SESSION_ID_NOT_FOUND');
    expect([world.sessions.size, world.sessions.partitionCount]).toEqual([1, 3]);
    expect(world.startSession([0, 1, 2, 3, 4, 5, 6, 7], replicaStateOf(2)).sessionId).toBeGreaterThan(0);

    expect(world.plan([], { sessionId: second.sessionId, sessionEpoch: 1 })).toBe('FETCH_SESSION_ID_NOT_FOUND');
    expect(world.sessions.partitionCount).toBe(8);
  });

  test('a client gets no fetch session for more than 20,000 partitions', () => {
    const world = new SessionTest();
    const many = Array.from({ length: 20_001 }, (_, i) => i);

    expect(world.startSession(many).sessionId).toBe(0);
    const { sessionId } = world.startSession(many.slice(0, 20_000));
    expect(world.plan([20_000], { sessionId, sessionEpoch: 1 })).toBe('FETCH_SESSION_ID_NOT_FOUND');
    expect(world.sessions.size).toBe(0);
  });
});

test('a fetch session identifies topics by id if its requests contain topic ids', () => {
  const world = new SessionTest();
  const topics = ['b3JkZXJzLW9yZGVycy1vcg', 'YmlsbHMtYmlsbHMtYmlsbA'].map((topicId) => ({
    topicId,
    partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }],
  }));
  const plan = planFetch(world.sessions, buildFetchRequest([], { topics, sessionEpoch: 0 }), 13) as FetchContext;

  expect(plan.targets.takeChangedPartitions().map(({ requested }) => requested.topicId)).toEqual(topics.map(({ topicId }) => topicId));
  const next = planFetch(
    world.sessions,
    buildFetchRequest([], { topics: [], sessionId: plan.sessionId, sessionEpoch: 1 }),
    13,
  ) as FetchContext;
  expect(next.targets.size).toBe(2);
});

test('after random fetches and changes, the client has the current state of all partitions in its session', async () => {
  const step = fc.record({
    changes: fc.dictionary(fc.constantFrom('0', '1', '2', '3'), fc.bigInt(0n, 3n), { maxKeys: 3 }),
    add: fc.array(fc.integer({ min: 0, max: 3 }), { maxLength: 2 }),
    forget: fc.array(fc.integer({ min: 0, max: 3 }), { maxLength: 1 }),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
      const world = new SessionTest();
      const truth = new Map<number, bigint>([0, 1, 2, 3].map((partition) => [partition, 0n]));
      const notified = new Map<number, bigint>();
      const hear = (plan: FetchContext) => {
        const named = world.completeFetch(
          plan,
          Object.fromEntries([...truth].map(([partition, highWatermark]) => [partition, { highWatermark }])),
        );
        for (const partition of named) notified.set(partition, truth.get(partition)!);
      };
      const first = world.startSession([0, 1, 2]);
      hear(first);
      const wanted = new Set([0, 1, 2]);
      for (const [index, { changes, add, forget }] of steps.entries()) {
        for (const [partition, highWatermark] of Object.entries(changes)) {
          truth.set(Number(partition), highWatermark);
          world.reportChange(Number(partition));
        }
        for (const partition of add) wanted.add(partition);
        for (const partition of forget) {
          wanted.delete(partition);
          notified.delete(partition);
        }
        if (wanted.size === 0) return;
        hear(
          world.planFetch(add, {
            sessionId: first.sessionId,
            sessionEpoch: index + 1,
            forgottenTopicsData: [{ topic: 'orders', partitions: forget }],
          }),
        );
        for (const partition of wanted) expect(notified.get(partition)).toBe(truth.get(partition));
      }
    }),
  );
});

test('topic names that are too long to exist do not fill the memory of the sessions', () => {
  const world = new SessionTest();
  const topics = [{ topic: 'x'.repeat(250), partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }] }];

  const full = planFetch(world.sessions, buildFetchRequest([], { topics, sessionEpoch: 0 }), fetchVersion) as FetchContext;
  const { sessionId } = world.startSession([0]);
  const incremental = planFetch(world.sessions, buildFetchRequest([], { topics, sessionId, sessionEpoch: 1 }), fetchVersion);

  expect([full.sessionId, full.targets.size, incremental]).toEqual([0, 1, 'FETCH_SESSION_ID_NOT_FOUND']);
  expect(world.sessions.partitionCount).toBe(0);
});

test('the planning of a full fetch can yield to the event loop after each partition', () => {
  const sessions = new FetchSessions({ random: new SeededRandom(1), now: () => 0 });
  const partitions = Array.from({ length: 1_000 }, (_, partition) => partition);

  expect([...sessions.planFull(buildFetchRequest(partitions, {}), 13)]).toHaveLength(1_000);
});

function planFetch(sessions: FetchSessions, request: FetchRequest, apiVersion: number) {
  return isFullFetch(request) ? finishSteps(sessions.planFull(request, apiVersion)) : sessions.planIncremental(request, apiVersion);
}
