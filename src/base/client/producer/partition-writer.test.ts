import { beforeEach, describe, expect, test } from 'vitest';
import { NetworkError } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import { SimulatedWorld } from '#simulated';
import { UnknownOutcomeError } from '../unknown-outcome.ts';
import { PartitionWriter, type PartitionWriterOptions } from './partition-writer.ts';
import { FakeLeader, responseWith, type SentBatch } from './testing.ts';

let world: SimulatedWorld;
let leader: FakeLeader;
/** Number of producer ids that were allocated. */
let ids: number;
let writer: PartitionWriter;

beforeEach(() => {
  world = new SimulatedWorld({ seed: 1 });
  leader = new FakeLeader(world.node('client').platform.clock);
  ids = 0;
  writer = createWriter({ newIdentity: async () => ({ producerId: BigInt(1000 + ids++), producerEpoch: 0 }) });
});

function createWriter(options: Partial<PartitionWriterOptions>): PartitionWriter {
  return new PartitionWriter({ link: leader, retryTimeouts: { leaderMs: 5_000, outcomeMs: 15_000 }, ...options });
}

/** Writes records. Returns their first offset, 'unknown' if they may be in the log, or the name of the error. */
async function write(...values: string[]): Promise<bigint | string> {
  const written = writer.write(values.map((value) => ({ value, timestamp: 0 }))).catch((error: unknown) => {
    if (error instanceof UnknownOutcomeError) return 'unknown';
    if (error instanceof KafkaError) return error.errorName;
    throw error;
  });
  return world.finish(written);
}

/** Defines the responses to the first Produce requests. All later requests succeed. */
function scriptResponses(...steps: ((sent: SentBatch) => unknown)[]): void {
  leader.intercept = (sent) => steps.shift()?.(sent);
}

const loseRequest = () => {
  throw new NetworkError('ECONNRESET', 'reset');
};
const loseResponse = (sent: SentBatch) => {
  leader.append(sent);
  throw new NetworkError('ECONNRESET', 'reset');
};

test('batches have the same producer id and consecutive sequence numbers', async () => {
  expect([await write('a'), await write('b', 'c'), await write('d')]).toEqual([0n, 1n, 3n]);

  expect(leader.identities).toEqual(['1000/0/0', '1000/0/1', '1000/0/3']);
});

describe('a batch with an unknown outcome is retried with the same producer id, epoch and sequence number', () => {
  test('a batch whose response was lost is retried, and the log contains it once (H2)', async () => {
    await write('before');
    scriptResponses(loseResponse);

    expect(await write('once')).toBe(1n);

    expect(leader.stored).toEqual(['before', 'once']);
    expect(leader.identities).toEqual(['1000/0/0', '1000/0/1', '1000/0/1']);
    expect(await write('after')).toBe(2n);
  });

  test('a batch whose request was lost twice is retried with the same sequence number', async () => {
    scriptResponses(loseRequest, loseRequest);

    expect(await write('once')).toBe(0n);
    expect(leader.stored).toEqual(['once']);
  });

  test('a batch is sent to the new leader if the old leader lost leadership before the batch was committed (KAFKA-13574)', async () => {
    scriptResponses(() => {
      leader.elect(3);
      return responseWith('NOT_LEADER_OR_FOLLOWER', 7n);
    });

    expect(await write('once')).toBe(0n);

    expect(leader.sent.map((sent) => sent.leader)).toEqual([1, 3]);
    expect(leader.identities).toEqual(['1000/0/0', '1000/0/0']);
  });

  test('a batch is sent to a new leader soon after its election if the old leader hangs', async () => {
    scriptResponses(() => new Promise(() => {}));
    world.after(3_000, () => leader.elect(2));

    expect(await write('once')).toBe(0n);

    expect(world.nowMs).toBeLessThan(3_500);
    expect(leader.identities).toEqual(['1000/0/0', '1000/0/0']);
  });

  test.each<ErrorName>(['REQUEST_TIMED_OUT', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND', 'KAFKA_STORAGE_ERROR'])(
    'a batch that was appended is sent again with the same sequence number after the error %s',
    async (name) => {
      scriptResponses((sent) => responseWith(name, leader.append(sent).baseOffset));

      expect(await write('once')).toBe(0n);
      expect(leader.stored).toEqual(['once']);
    },
  );
});

describe('writes with an unknown outcome', () => {
  test('after a write with an unknown outcome, the next write uses a new producer id', async () => {
    leader.intercept = loseRequest;

    expect(await write('lost')).toBe('unknown');
    expect(world.nowMs).toBeGreaterThan(14_000);
    expect(world.nowMs).toBeLessThan(16_500);
    const late = leader.sent.at(-1)!;
    leader.intercept = undefined;
    expect(await write('next')).toBe(0n);
    leader.append(late);
    leader.append(late);

    expect(await write('last')).toBe(2n);
    expect(leader.stored).toEqual(['next', 'lost', 'last']);
    expect(ids).toBe(2);
  });

  test('a write has an unknown outcome if the leader changes after the append and no new leader accepts it (KAFKA-13574)', async () => {
    leader.intercept = (sent) => responseWith('NOT_LEADER_OR_FOLLOWER', leader.sent.length > 1 ? -1n : leader.append(sent).baseOffset);

    expect(await write('perhaps')).toBe('unknown');
    leader.intercept = undefined;
    expect(await write('next')).toBe(1n);

    expect(leader.stored).toEqual(['perhaps', 'next']);
  });

  test('a write has an unknown outcome if the topic is deleted after an attempt without a response', async () => {
    scriptResponses(() => {
      leader.deleteTopic();
      return loseRequest();
    });

    expect(await write('lost?')).toBe('unknown');
    expect(await write('never')).toBe('UNKNOWN_TOPIC_ID');
  });

  test.each<ErrorName>([
    'MESSAGE_TOO_LARGE',
    'TOPIC_AUTHORIZATION_FAILED',
    'OUT_OF_ORDER_SEQUENCE_NUMBER',
    'INVALID_PRODUCER_EPOCH',
    'UNKNOWN_PRODUCER_ID',
  ])('a write has an unknown outcome if the first attempt gets no response and the second attempt fails with %s', async (name) => {
    scriptResponses(loseResponse, () => responseWith(name));

    expect(await write('once')).toBe('unknown');

    expect(leader.identities).toEqual(['1000/0/0', '1000/0/0']);
    expect(leader.stored).toEqual(['once']);
    expect(await write('next')).toBe(1n);
    expect(ids).toBe(2);
  });

  test('a write to a leader that hangs ends within 17 s with an unknown outcome', async () => {
    scriptResponses(() => new Promise((_, reject) => leader.clock.after(16_000, () => reject(new NetworkError('ECONNRESET', 'reset')))));

    expect(await write('lost')).toBe('unknown');
    expect(world.nowMs).toBeLessThan(17_000);
  });
});

describe('writes that fail on the first attempt', () => {
  test('if a batch was not appended, the next batch reuses its sequence number', async () => {
    await write('a');
    scriptResponses(() => responseWith('MESSAGE_TOO_LARGE'));

    expect(await write('large')).toBe('MESSAGE_TOO_LARGE');
    expect(await write('b')).toBe(1n);

    expect(leader.identities).toEqual(['1000/0/0', '1000/0/1', '1000/0/1']);
  });

  test.each<ErrorName>(['OUT_OF_ORDER_SEQUENCE_NUMBER', 'INVALID_PRODUCER_EPOCH', 'UNKNOWN_PRODUCER_ID'])(
    'if the first attempt fails with %s, the batch is retried with a new producer id',
    async (name) => {
      await write('a');
      scriptResponses(() => responseWith(name));

      expect(await write('b')).toBe(1n);
      expect(leader.identities).toEqual(['1000/0/0', '1000/0/1', '1001/0/0']);
    },
  );

  test('a write fails if the leader rejects two producer ids in a row', async () => {
    scriptResponses(
      () => responseWith('OUT_OF_ORDER_SEQUENCE_NUMBER'),
      () => responseWith('OUT_OF_ORDER_SEQUENCE_NUMBER'),
    );

    expect(await write('a')).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
    expect(leader.stored).toEqual([]);
  });
});

describe('writes without a producer id', () => {
  beforeEach(() => {
    writer = createWriter({});
  });

  test.each([
    { name: 'the response is lost', step: loseResponse },
    {
      name: 'the leader loses leadership before the batch is committed',
      step: (sent: SentBatch) => responseWith('NOT_LEADER_OR_FOLLOWER', leader.append(sent).baseOffset),
    },
    {
      name: 'the batch is not committed in time',
      step: (sent: SentBatch) => responseWith('REQUEST_TIMED_OUT', leader.append(sent).baseOffset),
    },
  ])('a batch without a producer id is not retried when $name', async ({ step }) => {
    scriptResponses(step);

    expect(await write('perhaps')).toBe('unknown');
    expect(leader.stored).toEqual(['perhaps']);
  });

  test('a batch without a producer id is retried if it was not appended', async () => {
    scriptResponses(
      () => responseWith('NOT_LEADER_OR_FOLLOWER'),
      () => responseWith('NOT_ENOUGH_REPLICAS'),
    );

    expect(await write('once')).toBe(0n);
    expect(leader.sent).toHaveLength(3);
  });
});

describe('writes to a partition without a leader', () => {
  test.each([
    { error: 'LEADER_NOT_AVAILABLE', cause: () => leader.resign() },
    {
      error: 'BROKER_NOT_AVAILABLE',
      cause: () => {
        leader.intercept = () => {
          throw new NetworkError('ECONNREFUSED', 'refused');
        };
      },
    },
    { error: 'NOT_ENOUGH_REPLICAS', cause: () => (leader.intercept = () => responseWith('NOT_ENOUGH_REPLICAS')) },
    { error: 'NOT_LEADER_OR_FOLLOWER', cause: () => (leader.intercept = () => responseWith('NOT_LEADER_OR_FOLLOWER')) },
  ])('a write waits 5 s for a leader and then fails with $error', async ({ error, cause }) => {
    cause();

    expect(await write('x')).toBe(error);

    expect(world.nowMs).toBeGreaterThan(4_800);
    expect(world.nowMs).toBeLessThan(5_200);
    expect(leader.stored).toEqual([]);
  });

  test('a write continues as soon as a leader is elected', async () => {
    leader.resign();
    world.after(1_700, () => leader.elect(2));

    expect(await write('x')).toBe(0n);
    expect(world.nowMs).toBeLessThan(1_800);
  });

  test('a write whose deadline has passed is attempted only once', async () => {
    leader.resign();

    await expect(world.finish(writer.write([{ value: 'x' }], 0))).rejects.toThrow('has no leader');
    expect(world.nowMs).toBeLessThan(100);
  });
});

test('a write fails without sending a batch if no producer id can be allocated', async () => {
  let refusal: KafkaError | undefined = new KafkaError('COORDINATOR_LOAD_IN_PROGRESS');
  writer = createWriter({
    newIdentity: async () => {
      if (refusal !== undefined) throw refusal;
      return { producerId: 7n, producerEpoch: 0 };
    },
  });

  expect(await write('x')).toBe('COORDINATOR_LOAD_IN_PROGRESS');
  expect(leader.sent).toEqual([]);
  refusal = undefined;
  expect(await write('x')).toBe(0n);
});
