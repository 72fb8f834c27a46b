import { expect, test } from 'vitest';
import { UnknownOutcomeError } from '#client';
import { TickClock } from '#client/testing.ts';
import { NetworkError } from '#platform';
import { buildRecordBatch, KafkaError, RecordBatch, type RecordInput } from '#protocol';
import { SharedStreams } from './shared-streams.ts';
import { StreamLog, type Tail } from './stream-log.ts';
import type { StreamTopic } from './stream-topic.ts';

const clock = new TickClock();

/** A topic in memory. Each append takes the next outcome: the response arrives, or is lost before or after the append. */
class FakeTopic {
  readonly id = 'topic-id';
  readonly name = 'stream-test';
  readonly cluster = { clock };
  readonly batches: RecordBatch[] = [];
  outcomes: ('written' | 'lost request' | 'lost response')[] = [];
  end = 0;

  write(records: readonly RecordInput[]): number {
    const batch = new RecordBatch(buildRecordBatch({ records }), 0);
    const offset = this.end;
    batch.assignOffsets(BigInt(offset), 0);
    this.batches.push(batch);
    this.end += records.length;
    return offset;
  }

  async append(records: readonly RecordInput[]): Promise<number> {
    const outcome = this.outcomes.shift() ?? 'written';
    const offset = outcome === 'lost request' ? -1 : this.write(records);
    if (outcome !== 'written') throw new UnknownOutcomeError(new NetworkError('ECONNRESET', 'the connection was lost'), 'records');
    return offset;
  }

  async offsetOf(end: 'start' | 'end'): Promise<number> {
    return end === 'end' ? this.end : 0;
  }

  async read(offset: number): Promise<RecordBatch[]> {
    return this.batches.filter((batch) => Number(batch.lastOffset) >= offset);
  }
}

function logOf(topic: FakeTopic, outcomeMs = 5_000): StreamLog {
  const retryTimeouts = { leaderMs: outcomeMs, outcomeMs };
  const options = { clock, retryTimeouts, shared: new SharedStreams(), findTopic: async () => undefined };
  return new StreamLog(topic as unknown as StreamTopic, options);
}

/** Appends one message to the current state. */
const appendText = (text: string) => (tail: Tail) => {
  const state = { contentType: 'text/plain', tail: tail.end + 1 };
  return { append: { state, messages: [Buffer.from(text)] }, result: tail.end };
};

async function contentOf(log: StreamLog): Promise<string> {
  return (await log.readMessages(await log.readTail(), 0, 1_000)).messages.join('');
}

test.each(['lost request', 'lost response'] as const)('after a %s, an append is in the stream exactly once', async (outcome) => {
  const topic = new FakeTopic();
  const log = logOf(topic);
  await log.append(appendText('a'));
  topic.outcomes = [outcome, outcome];

  await log.append(appendText('b'));

  expect(await contentOf(log)).toBe('ab');
});

test('if another server appends first, an append is checked and written again', async () => {
  const topic = new FakeTopic();
  const [log, other] = [logOf(topic), logOf(topic)];
  const append = topic.append.bind(topic);
  topic.append = async (records) => {
    topic.append = append;
    await other.append(appendText('other '));
    return append(records);
  };

  const offset = await log.append(appendText('own'));

  expect(await contentOf(log)).toBe('other own');
  // The first attempt has offset 1, and is not part of the stream.
  expect(offset).toBe(2);
});

test('concurrent appends of a client share a batch, and a rejected append does not affect the others', async () => {
  const topic = new FakeTopic();
  const log = logOf(topic);
  const group = { client: 'User:alice', bytes: 1 };
  const reject = () => {
    throw new Error('rejected');
  };

  const results = await Promise.allSettled(['a', 'b', undefined, 'c'].map((text) => log.append(text ? appendText(text) : reject, group)));

  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'rejected', 'fulfilled']);
  expect(await contentOf(log)).toBe('abc');
  expect(topic.batches.map(({ recordCount }) => recordCount)).toEqual([1, 2]);
});

test('if an append gets no response in time, the error says that the messages may be in the stream', async () => {
  const topic = new FakeTopic();
  topic.outcomes = Array.from({ length: 100 }, () => 'lost request' as const);

  await expect(logOf(topic, 60).append(appendText('a'))).rejects.toThrow(UnknownOutcomeError);
});

test('records that other Kafka clients write to the topic of a stream are not part of the stream', async () => {
  const topic = new FakeTopic();
  const log = logOf(topic);
  await log.append(appendText('a'));
  topic.write([{ value: 'x' }, { value: 'y' }]);
  await log.append(appendText('b'));
  topic.write([{ value: 'z' }]);

  expect(await contentOf(log)).toBe('ab');
});

test("if an append's response is lost and the stream is unreadable, the error says that the messages may be in the stream", async () => {
  const topic = new FakeTopic();
  topic.outcomes = ['lost response'];
  topic.offsetOf = async () => {
    if (topic.end > 0) throw new KafkaError('LEADER_NOT_AVAILABLE');
    return 0;
  };

  await expect(logOf(topic).append(appendText('a'))).rejects.toThrow(UnknownOutcomeError);
});

test('a read beyond the end of a truncated stream reports that the offset is too high, not that messages were deleted', async () => {
  const topic = new FakeTopic();
  const log = logOf(topic);
  for (const text of ['a', 'b', 'c']) await log.append(appendText(text));
  const tail = await log.readTail();
  topic.read = () => Promise.reject(new KafkaError('OFFSET_OUT_OF_RANGE'));

  await expect(log.readMessages(tail, 1, 1_000)).rejects.toThrow('after the end of the stream');
});
