import { expect, test } from 'vitest';
import { type Decision, type DecisionContext, StateMemory } from '../runtime/index.ts';
import { type PruneEffect, ShareCoordinator } from './share-coordinator.ts';
import { type ShareRecord, shareRecordCodec } from './share-records.ts';

const key = { groupId: 'workers', topicId: 'dGhlLW9yZGVycy10b3BpYw', partition: 3 };
const config = { updatesPerSnapshot: 4, pruneIntervalMs: 300_000, coldSnapshotIntervalMs: 300_000 };

/** A share coordinator with a log in memory. */
class TestShareCoordinator {
  readonly log: { key: Buffer; value: Buffer | null }[];
  readonly core = new ShareCoordinator(() => config);
  now = 0;

  constructor(log: readonly { key: Buffer; value: Buffer | null }[] = []) {
    this.log = [];
    for (const record of log) this.#append(shareRecordCodec.decode(record.key, record.value)!);
  }

  run<Response>(decide: (core: ShareCoordinator, scope: DecisionContext) => Decision<Response, ShareRecord, PruneEffect>) {
    const decision = decide(this.core, { now: { wall: this.now, monotonic: this.now }, requestId: 1, leaderEpoch: 1 });
    for (const record of decision.records) this.#append(record);
    return decision;
  }

  write(leaderEpoch: number, startOffset: bigint, ...offsets: bigint[]) {
    const batches = offsets.map((offset) => ({
      firstOffset: offset,
      lastOffset: offset,
      state: 'acknowledged' as const,
      deliveryCount: 1,
    }));
    const state = { stateEpoch: 0, leaderEpoch, startOffset, deliveryCompleteCount: offsets.length, batches };
    return this.run((core, scope) => core.write(key, state, scope));
  }

  #append(record: ShareRecord): void {
    this.core.replay(record, { offset: BigInt(this.log.length) });
    this.log.push(shareRecordCodec.encode(record));
  }
}

function startWithState(): TestShareCoordinator {
  const coordinator = new TestShareCoordinator();
  coordinator.run((core, scope) => core.initialize(key, { stateEpoch: 0, startOffset: 5n }, scope));
  return coordinator;
}

test('a new coordinator restores the state from the log', () => {
  const coordinator = startWithState();
  for (let offset = 6n; offset < 16n; offset++) coordinator.write(2, -1n, offset);
  coordinator.write(2, 8n);

  const restored = new TestShareCoordinator(coordinator.log).run((core) => core.read(key, 2)).response;

  expect(restored).toMatchObject({
    startOffset: 8n,
    leaderEpoch: 2,
    batches: [{ firstOffset: 8n, lastOffset: 15n, state: 'acknowledged', deliveryCount: 1 }],
  });
});

test('a delayed state write changes neither the start offset nor the count of completed records', () => {
  const coordinator = startWithState();
  coordinator.write(1, 5n, 7n, 8n);
  coordinator.write(1, 9n);

  coordinator.write(1, 5n, 7n, 8n);

  const { state } = coordinator.run((core) => core.summarize(key)).response!;
  expect(state).toMatchObject({ startOffset: 9n, deliveryCompleteCount: 0 });
});

test('after a new leader has read the state, the previous leader cannot write', () => {
  const coordinator = startWithState();
  coordinator.run((core) => core.read(key, 3));

  expect(() => coordinator.write(2, 6n)).toThrow('leader epoch');
  coordinator.write(3, 6n);
});

test('after the offsets of a share group were reset, writes with the old state epoch fail', () => {
  const coordinator = startWithState();
  coordinator.run((core, scope) => core.initialize(key, { stateEpoch: 1, startOffset: 0n }, scope));

  expect(() => coordinator.write(1, 6n)).toThrow('state epoch');
});

test('records before the oldest snapshot are deleted, and old snapshots are written again', () => {
  const coordinator = startWithState();
  coordinator.run((core, scope) => core.initialize({ ...key, partition: 4 }, { stateEpoch: 0, startOffset: 0n }, scope));
  for (let count = 0; count < 4; count++) coordinator.write(1, 6n);
  coordinator.now = 300_000;

  const first = coordinator.run((core, scope) => core.tick(scope));
  const second = coordinator.run((core, scope) => core.tick(scope));

  expect(first.effects).toEqual([{ deleteBefore: 1n }]);
  expect(second.effects![0]!.deleteBefore).toBeGreaterThan(5n);
  expect(new TestShareCoordinator(coordinator.log.slice(6)).run((core) => core.read(key, 1)).response).toMatchObject({ startOffset: 6n });
});

test('at the memory limit for groups, no new share state is created until an existing state is deleted', () => {
  const memory = new StateMemory(1_000);
  const core = new ShareCoordinator(() => config, memory);
  core.stateSize.moveTo(memory.size);
  const scope = { now: { wall: 0, monotonic: 0 }, requestId: 1, leaderEpoch: 1 };
  const initialize = (partition: number) => core.initialize({ ...key, partition }, { stateEpoch: 0, startOffset: 0n }, scope);
  for (const record of initialize(0).records) core.replay(record, { offset: 0n });

  expect(() => initialize(1)).toThrow('memory of this broker for groups');

  for (const record of core.delete({ ...key, partition: 0 }).records) core.replay(record, { offset: 1n });
  expect(memory.size.bytes).toBe(0);
  expect(initialize(1).records).toHaveLength(1);
});
