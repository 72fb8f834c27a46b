import assert from 'node:assert/strict';
import { describe, expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { KafkaError, ProtocolError } from '#protocol';
import { SimulatedWorld } from '#simulated';
import type { CoordinatorCore, EndTransactionMarker, RecordCodec, RecordPosition } from './core.ts';
import type { Decision, DecisionContext } from './decision.ts';
import { CoordinatorRuntime } from './runtime.ts';
import { MemoryLog } from './testing.ts';

interface KeyValueRecord {
  readonly name: string;
  readonly value: string | null;
}

const codec: RecordCodec<KeyValueRecord> = {
  encode: ({ name, value }) => ({ key: Buffer.from(name), value: value === null ? null : Buffer.from(value) }),
  decode: (key, value) => {
    if (key.toString() === 'malformed') throw new ProtocolError('truncated');
    return key.toString() === 'unknown' ? undefined : { name: key.toString(), value: value?.toString() ?? null };
  },
};

/** A test coordinator that stores keys and values. A `waitFor` request stays pending until its key is set. */
class KeyValueCore implements CoordinatorCore<KeyValueRecord, string> {
  readonly values = new Map<string, string>();
  readonly waiting = new Map<string, number>();
  readonly pending = new Map<bigint, KeyValueRecord[]>();
  nextDeadline: number | undefined;

  replay(entry: KeyValueRecord, { producerId }: RecordPosition): void {
    if (producerId >= 0n) this.pending.set(producerId, [...(this.pending.get(producerId) ?? []), entry]);
    else if (entry.value === null) this.values.delete(entry.name);
    else this.values.set(entry.name, entry.value);
  }

  replayEndTransactionMarker({ producerId, committed }: EndTransactionMarker): void {
    if (committed) for (const { name, value } of this.pending.get(producerId) ?? []) this.values.set(name, value ?? '');
    this.pending.delete(producerId);
  }

  onLoaded(): Decision<void, KeyValueRecord, string> {
    return { records: [], effects: [`loaded ${this.values.size}`] };
  }

  tick({ now }: DecisionContext): Decision<void, KeyValueRecord, string> {
    this.nextDeadline = undefined;
    return { records: [{ name: 'ticked', value: String(now.monotonic >= 100) }] };
  }

  set(name: string, value: string): Decision<string, KeyValueRecord, string> {
    const requestId = this.waiting.get(name);
    this.waiting.delete(name);
    return {
      records: [{ name, value }],
      response: `set ${name}`,
      deferredResponses: requestId === undefined ? [] : [{ requestId, response: value }],
      effects: [`notify ${name}`],
      onAppendFailure: () => (requestId === undefined ? [] : [{ requestId, response: 'nothing' }]),
    };
  }

  get(name: string): Decision<string, KeyValueRecord, string> {
    if (name === 'forbidden') throw new KafkaError('GROUP_AUTHORIZATION_FAILED');
    return { records: [], response: this.values.get(name) ?? 'none' };
  }

  waitFor(name: string, { requestId }: DecisionContext): Decision<string, KeyValueRecord, string> {
    this.waiting.set(name, requestId);
    return { records: [] };
  }
}

function startRuntime(log = new MemoryLog()) {
  const world = new SimulatedWorld({ seed: 1 });
  const { clock } = world.node('broker').platform;
  const effects: string[] = [];
  const fatalErrors: unknown[] = [];
  const cores: KeyValueCore[] = [];
  const runtime = new CoordinatorRuntime<KeyValueCore, KeyValueRecord, string>({
    topic: '__notes',
    clock,
    logger: silentLogger,
    codec,
    commitTimeoutMs: 5000,
    createCore: () => {
      cores.push(new KeyValueCore());
      return cores.at(-1)!;
    },
    runEffects: (_partition, newEffects) => effects.push(...newEffects),
    onFatalError: (error) => fatalErrors.push(error),
  });
  const pass = (ms = 10) => world.run({ forMs: ms });
  return {
    world,
    log,
    runtime,
    effects,
    broken: fatalErrors,
    cores,
    pass,
    lead: (epoch = 1, of = log) => runtime.becomeLeader(0, epoch, of),
  };
}

/** Stores the result or error of a promise, so that a test can check whether the promise is still pending. */
function trackOutcome<T>(promise: Promise<T>) {
  const outcome: { value?: T; error?: string } = {};
  promise.then(
    (value) => {
      outcome.value = value;
    },
    (error: KafkaError) => {
      outcome.error = error.errorName;
    },
  );
  return outcome;
}

test('a response is sent only after the records of the request are committed (G3)', async () => {
  const { runtime, log, lead, pass } = startRuntime(new MemoryLog({ commitsImmediately: false }));
  lead();
  await pass();

  const response = trackOutcome(runtime.request(0, (core) => core.set('a', '1')));
  await pass();
  expect(response).toEqual({});
  log.commit();
  await pass();

  expect(response.value).toBe('set a');
});

test('a read-only request sees uncommitted records, but gets its response only after these records are committed (G3)', async () => {
  const { runtime, log, lead, pass } = startRuntime(new MemoryLog({ commitsImmediately: false }));
  lead();
  await pass();

  void runtime.request(0, (core) => core.set('a', '1'));
  const read = trackOutcome(runtime.request(0, (core) => core.get('a')));
  const rejected = trackOutcome(runtime.request(0, (core) => core.get('forbidden')));
  await pass();
  expect([read, rejected]).toEqual([{}, {}]);
  log.commit();
  await pass();

  expect(read.value).toBe('1');
  expect(rejected.error).toBe('GROUP_AUTHORIZATION_FAILED');
});

test('requests fail with COORDINATOR_LOAD_IN_PROGRESS until the coordinator has loaded its log (G8)', async () => {
  const log = new MemoryLog({ commitsImmediately: false });
  const before = startRuntime(log);
  before.lead();
  await before.pass();
  void before.runtime.request(0, (core) => core.set('a', '1'));
  void before.runtime.request(0, (core) => core.set('b', '2'));
  log.commit(1n);

  const after = startRuntime(log);
  after.lead(2);
  await after.pass(1000);
  const early = trackOutcome(after.runtime.request(0, (core) => core.get('a')));
  await after.pass();
  expect(early.error).toBe('COORDINATOR_LOAD_IN_PROGRESS');
  expect(after.effects).toEqual([]);
  log.commit();
  await after.pass();

  expect(trackOutcome(after.runtime.request(0, (core) => core.get('b')))).toEqual({});
  expect(await after.world.finish(after.runtime.request(0, (core) => core.get('b')))).toBe('2');
  expect(after.effects).toEqual(['loaded 2']);
});

test('when the broker loses leadership of the partition, pending and new requests fail with NOT_COORDINATOR', async () => {
  const { runtime, log, lead, pass, effects } = startRuntime(new MemoryLog({ commitsImmediately: false }));
  lead();
  await pass();
  const waiting = trackOutcome(runtime.request(0, (core, scope) => core.waitFor('a', scope)));
  const uncommitted = trackOutcome(runtime.request(0, (core) => core.set('b', '1')));

  runtime.resign(0);
  log.commit();
  const late = trackOutcome(runtime.request(0, (core) => core.get('b')));
  await pass();

  expect([waiting.error, uncommitted.error, late.error]).toEqual(['NOT_COORDINATOR', 'NOT_COORDINATOR', 'NOT_COORDINATOR']);
  expect(effects).toEqual(['loaded 0']);
});

test('a coordinator on a new leader loads only committed records', async () => {
  const { runtime, log, lead, pass } = startRuntime();
  lead();
  await pass();
  void runtime.request(0, (core) => core.set('a', '1'));
  log.commitsImmediately = false;
  void runtime.request(0, (core) => core.set('a', '2')).catch(() => {});

  const next = startRuntime(log.committedCopy());
  next.lead(2);
  await next.pass();

  expect(await next.world.finish(next.runtime.request(0, (core) => core.get('a')))).toBe('1');
  runtime.close();
});

test('a coordinator keeps its state and its pending requests when its broker is elected leader again', async () => {
  const { runtime, lead, pass, cores, world } = startRuntime();
  lead(3);
  await pass();
  const waiting = trackOutcome(runtime.request(0, (core, scope) => core.waitFor('a', scope)));

  lead(4);
  const epoch = await world.finish(runtime.request(0, (_core, { leaderEpoch }) => ({ records: [], response: leaderEpoch })));
  await world.finish(runtime.request(0, (core) => core.set('a', '1')));
  await pass();

  expect(epoch).toBe(4);
  expect(waiting.value).toBe('1');
  expect(cores).toHaveLength(1);
});

test('a coordinator rejects a leader epoch that is lower than its current one (KAFKA-9144, coordinator-epoch-regress)', async () => {
  const { lead, pass } = startRuntime();
  lead(3);
  await pass();

  expect(() => lead(2)).toThrow('the leader epoch decreased from 3 to 2');
});

test('if the append fails, the request fails and the coordinator state stays unchanged', async () => {
  const { runtime, log, lead, pass, world, effects } = startRuntime();
  lead();
  await pass();
  const waiting = trackOutcome(runtime.request(0, (core, scope) => core.waitFor('a', scope)));

  log.appendError = new KafkaError('NOT_ENOUGH_REPLICAS');
  const request = trackOutcome(runtime.request(0, (core) => core.set('a', '1')));
  await pass();

  expect(request.error).toBe('COORDINATOR_NOT_AVAILABLE');
  expect(waiting.value).toBe('nothing');
  expect(await world.finish(runtime.request(0, (core) => core.get('a')))).toBe('none');
  expect(effects).toEqual(['loaded 0']);
});

test('if a request times out before its records are committed, the actions that it caused still run after the commit', async () => {
  const { runtime, log, lead, pass, effects } = startRuntime(new MemoryLog({ commitsImmediately: false }));
  lead();
  await pass();

  const request = trackOutcome(runtime.request(0, (core) => core.set('a', '1')));
  await pass(4990);
  expect(request).toEqual({});
  await pass(50);
  expect(request.error).toBe('COORDINATOR_NOT_AVAILABLE');
  expect(effects).toEqual(['loaded 0']);
  log.commit();

  expect(effects).toEqual(['loaded 0', 'notify a']);
});

test('a coordinator does not acknowledge an append if it becomes read-only before the append is committed (B17)', async () => {
  const { runtime, log, lead, pass, effects } = startRuntime(new MemoryLog({ commitsImmediately: false }));
  lead();
  await pass();
  const write = trackOutcome(runtime.request(0, (core) => core.set('a', '1')));
  await pass();

  log.acknowledgementRefusal = 'the lease has ended';
  log.commit();
  await pass();

  expect(write.error).toBe('COORDINATOR_NOT_AVAILABLE');
  expect(effects).toEqual(['loaded 0', 'notify a']);
});

test('the runtime calls tick() when the next deadline of the coordinator expires', async () => {
  const { runtime, lead, pass, world, cores } = startRuntime();
  lead();
  await pass();
  cores[0]!.nextDeadline = 100;
  await world.finish(runtime.request(0, (core) => core.get('a')));

  await pass(80);
  expect(cores[0]!.values.get('ticked')).toBeUndefined();
  await pass(50);

  expect(cores[0]!.values.get('ticked')).toBe('true');
});

test("an expired coordinator timer is delayed while the scheduler's time budget is used up", async () => {
  const { runtime, lead, pass, world, cores } = startRuntime();
  const { clock } = world.node('broker').platform;
  lead();
  await pass();
  let pause: Promise<void> | undefined;
  clock.after(100 - clock.monotonic(), () => {
    while (pause === undefined) pause = clock.scheduler.pause();
  });
  cores[0]!.nextDeadline = 100;
  await world.finish(runtime.request(0, (core) => core.get('a')));

  await world.run({ forMs: 100 - clock.monotonic() });
  expect([pause !== undefined, cores[0]!.nextDeadline]).toEqual([true, 100]);
  await pass();

  expect(cores[0]!.values.get('ticked')).toBe('true');
});

test('transactional records take effect when their transaction commits, even after a coordinator failover', async () => {
  const { runtime, log, lead, pass, world } = startRuntime();
  lead();
  await pass();
  const inTransaction = (producerId: bigint, name: string) =>
    runtime.request(0, () => ({ records: [{ name, value: '1' }], response: true, transaction: { producerId, producerEpoch: 0 } }));
  const end = { producerEpoch: 0, coordinatorEpoch: 1, transactionVersion: 2 };

  await world.finish(Promise.all([inTransaction(1n, 'a'), inTransaction(2n, 'b'), inTransaction(3n, 'open')]));
  expect(await world.finish(runtime.request(0, (core) => core.get('a')))).toBe('none');
  await world.finish(runtime.endTransaction(0, { ...end, producerId: 1n, committed: true }));
  await world.finish(runtime.endTransaction(0, { ...end, producerId: 2n, committed: false }));
  const next = startRuntime(log.committedCopy());
  next.lead(2);
  await next.pass();

  for (const { runtime: each, world: time } of [{ runtime, world }, next]) {
    const read = ['a', 'b', 'open'].map((name) => each.request(0, (core) => core.get(name)));
    expect(await time.finish(Promise.all(read))).toEqual(['1', 'none', 'none']);
  }
  expect([...next.cores[0]!.pending.keys()]).toEqual([3n]);
});

test('tombstones that exceed the maximum batch size are appended in several batches (KAFKA-13099)', async () => {
  const { runtime, log, lead, pass, world } = startRuntime();
  lead();
  await pass();
  log.maxBatchBytes = 500;
  const records = Array.from({ length: 100 }, (_, index) => ({ name: `name ${index}`, value: null }));

  const unsplit = trackOutcome(runtime.request(0, () => ({ records, response: 'done' })));
  await pass();
  const response = await world.finish(runtime.request(0, () => ({ records, response: 'done', maySplit: true })));

  expect(unsplit.error).toBe('UNKNOWN_SERVER_ERROR');
  expect(response).toBe('done');
  expect(log.batches.every(({ sizeInBytes }) => sizeInBytes <= 500)).toBe(true);
  expect(log.logEndOffset).toBe(100n);
});

describe('a request with thousands of records', () => {
  const records = Array.from({ length: 20_000 }, (_, index) => ({ name: `name ${index}`, value: '1' }));
  const addRecords = () => ({ records, response: 'done' });
  const countValues = ({ values }: KeyValueCore) => ({ records: [], response: values.size });

  test('a long request does not block other coordinators, and the next request to its coordinator sees all its records', async () => {
    const { runtime, log, lead, pass, world } = startRuntime();
    lead();
    runtime.becomeLeader(1, 1, new MemoryLog());
    await pass();

    const long = trackOutcome(runtime.request(0, addRecords));
    const next = trackOutcome(runtime.request(0, countValues));
    const other = await world.finish(runtime.request(1, countValues));
    expect([other, long, next, log.logEndOffset]).toEqual([0, {}, {}, 0n]);
    await pass(1_000);

    expect([long.value, next.value, log.batches.length]).toEqual(['done', 20_000, 1]);
  });

  test.each([
    { turns: 2, appended: 0n, when: 'before' },
    { turns: 400, appended: 20_000n, when: 'after' },
  ])('a request fails if the broker loses leadership $when the records were appended', async ({ turns, appended }) => {
    const { runtime, log, lead, pass, world, broken } = startRuntime();
    lead();
    await pass();

    const long = trackOutcome(runtime.request(0, addRecords));
    const next = trackOutcome(runtime.request(0, countValues));
    for (let turn = 0; turn < turns; turn++) await world.finish(world.node('broker').platform.clock.nextTurn());
    runtime.resign(0);
    await pass();
    lead(2);
    await pass(1_000);

    expect([long.error, next.error, log.logEndOffset]).toEqual(['NOT_COORDINATOR', 'NOT_COORDINATOR', appended]);
    expect(await world.finish(runtime.request(0, countValues))).toBe(Number(appended));
    expect(broken).toEqual([]);
  });

  test("delays the coordinator's timers, because a queued request may extend their deadlines", async () => {
    const { runtime, lead, pass, world, cores } = startRuntime();
    lead();
    await pass();
    cores[0]!.nextDeadline = world.node('broker').platform.clock.monotonic() + 2;
    void runtime.request(0, countValues);

    void runtime.request(0, addRecords);
    void runtime.request(0, (core) => {
      core.nextDeadline = undefined;
      return core.get('a');
    });
    await pass();

    expect(cores[0]!.values.has('ticked')).toBe(false);
  });
});

test('coordinators load long logs over many event loop iterations, and stop loading when their broker loses leadership', async () => {
  const { runtime, log, lead, pass, world, cores } = startRuntime();
  lead();
  await pass();
  const records = Array.from({ length: 5_000 }, (_, index) => ({ name: `name ${index}`, value: '1' }));
  await world.finish(runtime.request(0, () => ({ records, response: 'done' })));
  runtime.resign(0);
  const { clock } = world.node('broker').platform;

  for (const partition of [1, 2, 3]) runtime.becomeLeader(partition, 2, log);
  for (let turn = 0; turn < 10; turn++) await world.finish(clock.nextTurn());
  const replayed = () => cores.slice(1).map(({ values }) => values.size);
  const before = replayed();
  runtime.resign(3);
  await pass(1_000);

  expect(Math.max(...before)).toBeLessThan(1_000);
  expect(replayed().slice(0, 2)).toEqual([5_000, 5_000]);
  expect(replayed()[2]).toBeLessThan(1_000);
});

test('a coordinator skips malformed records when it loads its log', async () => {
  const { runtime, lead, pass } = startRuntime();
  lead();
  await pass();
  for (const name of ['a', 'malformed', 'b']) void runtime.request(0, (core) => core.set(name, '1'));
  await pass();

  runtime.resign(0);
  lead(2);
  await pass();

  const values = runtime.request(0, (core) => ({ records: [], response: [...core.values.keys()].join() }));
  await pass();
  expect(await values).toBe('a,b');
});

test('a coordinator loads its log again after an invariant violation, and the broker keeps running', async () => {
  const { runtime, lead, pass, broken } = startRuntime();
  lead();
  await pass();
  const waiting = trackOutcome(runtime.request(0, (core, scope) => core.waitFor('b', scope)));
  void runtime.request(0, (core) => core.set('a', '1'));
  const fail = () => assert.fail('impossible state');

  const failed = trackOutcome(runtime.request(0, fail));
  await pass();
  expect([failed.error, waiting.error]).toEqual(['UNKNOWN_SERVER_ERROR', 'NOT_COORDINATOR']);

  await pass(1000);
  runtime.notifyAll(fail);
  await pass(1010);
  expect(await runtime.request(0, (core) => core.get('a'))).toBe('1');
  expect(broken).toEqual([]);
});

test('if a committed record cannot be read from the log, the coordinator loads the log again after a backoff (KAFKA-9065, coordinator-load-endless)', async () => {
  const log = new MemoryLog();
  const { runtime, lead, pass, world } = startRuntime(log);
  log.append((await createBatch())!);
  let reads = 0;
  const read = log.read.bind(log);
  log.read = async (offset) => (++reads === 1 ? Buffer.alloc(0) : read(offset));

  lead();
  await pass(400);
  expect(reads).toBe(1);
  await pass(1000);

  expect(await world.finish(runtime.request(0, (core) => core.get('a')))).toBe('1');
});

test('a coordinator ignores records of an unknown type', async () => {
  const { runtime, log, lead, pass, world, cores } = startRuntime();
  lead();
  await pass();
  await world.finish(runtime.request(0, () => ({ records: [{ name: 'unknown', value: 'x' }], response: true })));

  const next = startRuntime(log.committedCopy());
  next.lead(2);
  await next.pass();

  expect(next.cores[0]!.values.size).toBe(0);
  expect(cores).toHaveLength(1);
});

async function createBatch(): Promise<Buffer | undefined> {
  const { runtime, log, lead, pass, world } = startRuntime();
  lead();
  await pass();
  await world.finish(runtime.request(0, (core) => core.set('a', '1')));
  return log.batches[0]?.buffer;
}
