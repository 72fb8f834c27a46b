import { beforeEach, describe, expect, test } from 'vitest';
import type { KnownTopic } from '#client';
import { type Clock, NetworkError } from '#platform';
import { buildRecordBatch } from '#protocol';
import type { FetchRequest } from '#protocol/apis/fetch.ts';
import type { ListOffsetsRequest } from '#protocol/apis/list-offsets.ts';
import { SimulatedWorld } from '#simulated';
import type { HttpProblem } from '../errors/problem.ts';
import { defaultRetryTimeouts } from '../server/retry-timeouts.ts';
import { FakeBackend, type SentRequest } from '../testing.ts';
import { type MessageContext, readMessage } from './message-reader.ts';

let world: SimulatedWorld;
let clock: Clock;
let backend: FakeBackend;
let context: MessageContext;
let topic: KnownTopic;

beforeEach(() => {
  world = new SimulatedWorld({ seed: 1 });
  clock = world.node('broker').platform.clock;
  backend = new FakeBackend();
  topic = backend.addTopic('test', 1, 3);
  backend.clock = clock;
  context = {
    ...backend.accessOf(),
    server: backend,
    broker: backend.broker,
    caller: backend.caller,
    clock,
    retryTimeouts: defaultRetryTimeouts,
  };
});

/** Reads the message at an offset. Returns the message, 204 past the end of the log, or the status of the HTTP error. */
async function read(offset: bigint): Promise<string | null | number> {
  const reading = readMessage(context, topic, 0, offset).then(
    (result) => (result === 'past-the-end' ? 204 : result.message),
    (problem: HttpProblem) => problem.status,
  );
  return world.finish(reading);
}

function appendMessages(...texts: string[]): void {
  backend.append(topic.id, 0, buildRecordBatch({ records: texts.map((text) => ({ value: Buffer.from(text) })) }));
}

const apis = () => backend.sent.map(({ api }) => api);
const listOffsetsErrorResponse = (errorCode: string) => ({ topics: [{ name: 'test', partitions: [{ partitionIndex: 0, errorCode }] }] });

function emptyFetchResponse(errorCode = 'NONE') {
  const partition = { partitionIndex: 0, errorCode, records: null, divergingEpoch: { epoch: -1, endOffset: -1n } };
  return { errorCode: 'NONE', responses: [{ topicId: topic.id, partitions: [partition] }] };
}

/** Simulates a new leader that learns the high watermark only at `atMs`. */
function delayHighWatermarkUntil(atMs: number): void {
  backend.intercept = ({ api }) => {
    if (world.nowMs >= atMs) return undefined;
    return api === 'Fetch' ? emptyFetchResponse() : listOffsetsErrorResponse('OFFSET_NOT_AVAILABLE');
  };
}

test('reading an existing message takes a single Fetch request', async () => {
  appendMessages('Hello');

  expect(await read(0n)).toBe('Hello');
  expect(apis()).toEqual(['Fetch']);
});

describe('a read past the end of the log', () => {
  test('a read past the end of the log requests the end offset from the leader before it returns 204', async () => {
    appendMessages('Hello');

    expect(await read(1n)).toBe(204);
    expect(apis()).toEqual(['Fetch', 'ListOffsets']);
  });

  test('a read far beyond the end of the log returns 204', async () => {
    expect(await read(1_000_000n)).toBe(204);
  });

  test('a read does not return 204 before a new leader knows the high watermark (invariant H4, KIP-207)', async () => {
    appendMessages('acknowledged');
    delayHighWatermarkUntil(700);

    expect(await read(0n)).toBe('acknowledged');
    expect(world.nowMs).toBeLessThan(900);
  });

  test('a read fetches again if the high watermark advances between Fetch and ListOffsets (invariant H4)', async () => {
    appendMessages('acknowledged');
    backend.intercept = () => (backend.sent.length === 1 ? emptyFetchResponse() : undefined);

    expect(await read(0n)).toBe('acknowledged');
    expect(apis()).toEqual(['Fetch', 'ListOffsets', 'Fetch']);
  });

  test('a read past the end of the log returns 204 as soon as a new leader knows the high watermark', async () => {
    appendMessages('acknowledged');
    delayHighWatermarkUntil(700);

    expect(await read(1n)).toBe(204);
    expect(world.nowMs).toBeGreaterThanOrEqual(700);
  });

  test('a read returns 503 after 5 s if no leader knows the high watermark (invariant H4)', async () => {
    delayHighWatermarkUntil(Number.POSITIVE_INFINITY);

    expect(await read(0n)).toBe(503);
    expect(world.nowMs).toBeGreaterThan(4_800);
    expect(world.nowMs).toBeLessThan(5_300);
  });
});

describe('a broker that has lost contact with the controller', () => {
  beforeEach(() => {
    backend.hasBrokerSession = false;
  });

  test('a broker that has lost contact with the controller still returns messages that exist on the leader', async () => {
    appendMessages('Hello');

    expect(await read(0n)).toBe('Hello');
  });

  test('a broker that has lost contact with the controller does not return 204 for a read past the end of the log (invariant H4)', async () => {
    world.after(700, () => {
      backend.moveLeader('test', 0, 2);
      appendMessages('acknowledged by the next leader');
      backend.hasBrokerSession = true;
    });

    expect(await read(0n)).toBe('acknowledged by the next leader');
  });

  test('a read past the end of the log returns 503 if the broker has no contact with the controller for 5 s', async () => {
    expect(await read(0n)).toBe(503);
    expect(world.nowMs).toBeGreaterThan(4_800);
    expect(world.nowMs).toBeLessThan(5_300);
  });
});

describe('the leader epoch in read requests', () => {
  const epochOf = ({ api, request }: SentRequest) =>
    api === 'Fetch'
      ? (request as FetchRequest).topics[0]!.partitions[0]!.currentLeaderEpoch
      : (request as ListOffsetsRequest).topics[0]!.partitions[0]!.currentLeaderEpoch;

  test('a read request contains the latest leader epoch that the broker knows, so that former leaders reject the request (invariant H4)', async () => {
    backend.moveLeader('test', 0, 2);

    await read(0n);

    expect(backend.sent.map(epochOf)).toEqual([1, 1]);
  });

  test.each(['FENCED_LEADER_EPOCH', 'UNKNOWN_LEADER_EPOCH', 'NOT_LEADER_OR_FOLLOWER'])(
    'a read is retried with the next leader if the old leader returns %s',
    async (name) => {
      appendMessages('Hello');
      backend.intercept = ({ to }) => {
        if (to !== 1) return undefined;
        if (backend.sent.length === 3) backend.moveLeader('test', 0, 2);
        return emptyFetchResponse(name);
      };

      expect(await read(0n)).toBe('Hello');
      expect(backend.sent.map(({ to }) => to)).toEqual([1, 1, 1, 2]);
    },
  );
});

describe('retries of a failed read request', () => {
  test.each(['ECONNRESET', 'ETIMEDOUT', 'ECONNREFUSED'])(
    'a read is retried with the new leader if the connection to the old leader fails with %s',
    async (code) => {
      appendMessages('Hello');
      world.after(1_500, () => backend.moveLeader('test', 0, 3));
      backend.intercept = ({ to }) => {
        if (to === 1) throw new NetworkError(code, code);
      };

      expect(await read(0n)).toBe('Hello');
      expect(world.nowMs).toBeLessThan(1_700);
    },
  );

  test('a read is retried with the new leader if the old leader does not respond', async () => {
    appendMessages('Hello');
    world.after(3_000, () => backend.moveLeader('test', 0, 3));
    backend.intercept = ({ to }) => (to === 1 ? new Promise(() => {}) : undefined);

    expect(await read(0n)).toBe('Hello');
    expect(world.nowMs).toBeLessThan(3_400);
  });

  test('a read returns 503 if the partition has no leader for 5 s', async () => {
    backend.moveLeader('test', 0, -1);

    expect(await read(0n)).toBe(503);
    expect(world.nowMs).toBeGreaterThan(4_800);
    expect(world.nowMs).toBeLessThan(5_300);
  });
});
