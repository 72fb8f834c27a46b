import { beforeEach, expect, test } from 'vitest';
import { NetworkError } from '#platform';
import { type InvalidRecordsError, RecordBatch } from '#protocol';
import { SimulatedWorld } from '#simulated';
import { PartitionWriter } from './partition-writer.ts';
import { SharedWriter } from './shared-writer.ts';
import { FakeLeader, responseWith } from './testing.ts';

let world: SimulatedWorld;
let leader: FakeLeader;
let writer: SharedWriter<{ id: string }>;
let revoked: string | undefined;

beforeEach(() => {
  world = new SimulatedWorld({ seed: 1 });
  const { clock } = world.node('client').platform;
  leader = new FakeLeader(clock);
  revoked = undefined;
  const retryTimeouts = { leaderMs: 5_000, outcomeMs: 15_000 };
  const newIdentity = async () => ({ producerId: 1n, producerEpoch: 0 });
  writer = new SharedWriter({ clock, leaderMs: 5_000, newWriter: () => new PartitionWriter({ link: leader, retryTimeouts, newIdentity }) });
});

/** Writes the name of each user. The first one gets its own batch, and the others share the second batch. */
function writeAs(...users: string[]): Promise<(bigint | 'denied')[]> {
  const write = (user: string) => {
    const authorize = () => expect(user).not.toBe(revoked);
    return writer.write({ id: 'orders' }, 0, [{ value: user, timestamp: 0 }], { authorize }).catch(() => 'denied' as const);
  };
  return world.finish(Promise.all(users.map(write)));
}

test("if a user loses access while a shared batch waits for a leader, the batch is written without that user's records", async () => {
  leader.intercept = () => {
    if (leader.sent.length !== 2) return;
    revoked = 'bob';
    throw new NetworkError('ECONNREFUSED', 'the leader is down');
  };

  expect(await writeAs('alice', 'bob', 'carol')).toEqual([0n, 'denied', 1n]);
  expect(leader.stored).toEqual(['alice', 'carol']);
});

test('a shared batch whose response was lost is retried unchanged, so that every caller learns the outcome of its write', async () => {
  leader.intercept = (sent) => {
    if (leader.sent.length !== 2) return;
    leader.append(sent);
    revoked = 'bob';
    throw new NetworkError('ECONNRESET', 'reset');
  };

  expect(await writeAs('alice', 'bob', 'carol')).toEqual([0n, 1n, 2n]);
  expect(leader.stored).toEqual(['alice', 'bob', 'carol']);
});

test("an invalid record fails only its own write and that caller's later writes; the error gives its index in the write", async () => {
  leader.intercept = ({ batch }) => {
    const recordErrors = [...new RecordBatch(batch).records()].flatMap(({ value }, batchIndex) =>
      String(value) === 'bad' ? [{ batchIndex, batchIndexErrorMessage: 'no schema id' }] : [],
    );
    return recordErrors.length === 0 ? undefined : { ...responseWith('INVALID_RECORD'), recordErrors };
  };
  const bob = {};
  const write = (values: string[], series = {}) =>
    writer
      .write(
        { id: 'orders' },
        0,
        values.map((value) => ({ value, timestamp: 0 })),
        { series },
      )
      .catch((error: InvalidRecordsError) => error.recordErrors ?? error.errorName);

  const writes = [write(['first']), write(['alice']), write(['bob'], bob), write(['x', 'bad'], bob), write(['y'], bob), write(['carol'])];

  expect(await world.finish(Promise.all(writes))).toEqual([0n, 1n, 2n, [{ batchIndex: 1, message: 'no schema id' }], 'INVALID_RECORD', 3n]);
  expect(leader.stored).toEqual(['first', 'alice', 'bob', 'carol']);
  expect(leader.sent).toHaveLength(4);
});
