import { describe, expect, test } from 'vitest';
import { configRecord, newLeaderRecord, removeTopicRecord } from '#metadata/testing.ts';
import { baseOffsetOfCondition, buildRecordBatch, crc32c, RecordBatch, type RequestInput, type ResponseOf } from '#protocol';
import { produce } from '#protocol/apis/produce.ts';
import { readOptions } from '#replication/testing.ts';
import { buildBatch, decodeFrame, ordersId, recordTexts, TestBroker } from '../../testing.ts';

const versionsWithTopicNames = [3, 4, 5, 6, 7, 8, 9, 10, 11, 12];

function buildProduceRequest(
  version: number,
  records: Buffer | null,
  options: { acks?: number; timeoutMs?: number; topicId?: string; index?: number } = {},
) {
  const { acks = -1, timeoutMs = 30_000, topicId = ordersId, index = 0 } = options;
  const topic = version >= 13 ? { topicId } : { name: 'orders' };
  return { acks, timeoutMs, topicData: [{ ...topic, partitionData: [{ index, records }] }] } satisfies RequestInput<typeof produce>;
}

function only(response: ResponseOf<typeof produce>) {
  return response.responses[0]!.partitionResponses[0]!;
}

async function startWithOrdersTopic(leaders: readonly number[] = [1]): Promise<TestBroker> {
  const broker = await TestBroker.start();
  await broker.createTopic('orders', ordersId, leaders);
  return broker;
}

async function recordTextsOf(broker: TestBroker): Promise<string[]> {
  return recordTexts((await broker.done(broker.leader().read(readOptions(0n)))).records);
}

describe('Produce', () => {
  test('pipelined Produce requests are appended in order, even if the validation of the first request yields', async () => {
    const broker = await startWithOrdersTopic();
    const large = buildBatch(Array(400).fill('x'.repeat(100_000)), { compression: 'zstd' });

    const pending = [large, buildBatch(['small'])].map((records) => broker.dispatch(produce, 9, buildProduceRequest(9, records)));

    const responses = await broker.done(Promise.all(pending));
    expect(responses.map((frame) => only(decodeFrame(produce, 9, frame)).baseOffset)).toEqual([0n, 400n]);
  });

  describe('the first batch of an unknown idempotent producer', () => {
    const refused = 'NOT_ENOUGH_REPLICAS';

    async function write(broker: TestBroker, baseSequence: number, producerId = 7n, version = 9) {
      const records = buildBatch([`${baseSequence}`], { producerId, producerEpoch: 0, baseSequence });
      return only(await broker.send(produce, version, buildProduceRequest(version, records))).errorCode;
    }

    async function writeAll(broker: TestBroker, sequences: readonly number[]) {
      const errors = [];
      for (const sequence of sequences) errors.push(await write(broker, sequence));
      return errors;
    }

    test('is not overtaken by later batches in a partition that has never had a record (KAFKA-15591, I1)', async () => {
      const broker = await startWithOrdersTopic();

      expect(await writeAll(broker, [1, 2, 0, 1, 2])).toEqual([refused, refused, 'NONE', 'NONE', 'NONE']);
      expect(await recordTextsOf(broker)).toEqual(['0:0', '1:1', '2:2']);
    });

    test('may have any sequence when it comes again, because the producer may have outlived its topic (I6)', async () => {
      const broker = await startWithOrdersTopic();

      expect(await writeAll(broker, [5, 6, 5, 6, 7])).toEqual([refused, refused, 'NONE', 'NONE', 'NONE']);
      expect(await recordTextsOf(broker)).toEqual(['0:5', '1:6', '2:7']);
    });

    test('is not overtaken after its refusal, even if another producer has written since (I6)', async () => {
      const broker = await startWithOrdersTopic();
      await write(broker, 5);
      await write(broker, 0, 8n);

      expect(await writeAll(broker, [6, 5, 6])).toEqual([refused, 'NONE', 'NONE']);
    });

    test("may have any sequence if the partition has had records, because the producer's state may have expired (I6)", async () => {
      const broker = await startWithOrdersTopic();
      await write(broker, 0, 8n);

      expect([await write(broker, 5), await write(broker, 0), await write(broker, 6)]).toEqual([
        'NONE',
        'OUT_OF_ORDER_SEQUENCE_NUMBER',
        'NONE',
      ]);
    });

    test('may have any sequence in the Produce version of kafkajs (I6)', async () => {
      expect(await write(await startWithOrdersTopic(), 5, 7n, 7)).toBe('NONE');
    });

    test('may have any sequence if the producer id is derived from an Idempotency-Key', async () => {
      expect(await write(await startWithOrdersTopic(), 5, 2n ** 62n)).toBe('NONE');
    });
  });

  test.each([
    { limit: 2n ** 63n - 1n, timestamp: 1_700_000_000_000_000_000n, errorCode: 'NONE' },
    { limit: 2n ** 63n - 1n, timestamp: 2n ** 63n - 1n, errorCode: 'NONE' },
    { limit: 2n ** 60n, timestamp: 2n ** 60n, errorCode: 'NONE' },
    { limit: 2n ** 60n, timestamp: 2n ** 61n, errorCode: 'INVALID_TIMESTAMP' },
  ])('with message.timestamp.after.max.ms=$limit, the timestamp $timestamp returns $errorCode', async ({ limit, timestamp, errorCode }) => {
    const broker = await startWithOrdersTopic();
    broker.commitMetadata(configRecord(2, 'orders', 'message.timestamp.after.max.ms', String(limit)));
    await broker.waitUntilApplied();

    const response = await broker.send(produce, 9, buildProduceRequest(9, buildBatch([], { records: [{ value: 'a', timestamp }] })));

    expect(only(response).errorCode).toBe(errorCode);
  });

  test.each([...versionsWithTopicNames, 13])('Produce v%i appends a batch and returns its base offset', async (version) => {
    const broker = await startWithOrdersTopic();
    await broker.appendCommitted(buildBatch(['before']));

    const result = only(await broker.send(produce, version, buildProduceRequest(version, buildBatch(['a', 'b']))));

    expect(result).toMatchObject({ errorCode: 'NONE', baseOffset: 1n, logAppendTimeMs: -1n, errorMessage: null });
    expect(result.logStartOffset).toBe(version < 5 ? -1n : 0n);
    expect(await recordTextsOf(broker)).toEqual(['0:before', '1:a', '2:b']);
    expect(broker.lines).toEqual([]);
  });

  test("if a producer sets the timestamp type LogAppendTime, the broker logs this and uses the topic's timestamp type instead", async () => {
    const broker = await startWithOrdersTopic();
    const batch = buildRecordBatch({ timestamp: 1000, timestampType: 'LogAppendTime', records: [{ value: 'a' }] });

    const result = only(await broker.send(produce, 12, buildProduceRequest(12, batch)));

    expect(result.errorCode).toBe('NONE');
    const stored = new RecordBatch((await broker.done(broker.leader().read(readOptions(0n)))).records);
    expect(() => stored.validateForProduce()).not.toThrow();
    expect([stored.timestampType, stored.maxTimestamp]).toEqual(['CreateTime', 1000n]);
    expect(JSON.stringify(broker.lines)).toContain('a producer has set the timestamp type LogAppendTime');
  });

  test.each([-1, 1])('Produce with acks=%i responds only when the batch is flushed and readable (P15)', async (acks) => {
    const broker = await startWithOrdersTopic();

    const response = await broker.send(produce, 9, buildProduceRequest(9, buildBatch(['a']), { acks }));

    expect(only(response).errorCode).toBe('NONE');
    expect([broker.leader().log.flushedOffset, broker.leader().highWatermark]).toEqual([1n, 1n]);
  });

  test('a Produce request for thousands of partitions gets a result for each partition, and is appended before later requests', async () => {
    const broker = await startWithOrdersTopic();
    const many = Array.from({ length: 2000 }, (_, index) => ({ index, records: index === 0 ? buildBatch(['a']) : null }));
    const request = { acks: -1, timeoutMs: 30_000, topicData: [{ name: 'orders', partitionData: many }] };

    const results = [request, buildProduceRequest(9, buildBatch(['b']))].map((each) => broker.dispatch(produce, 9, each));
    const frames = await broker.done(Promise.all(results));
    const [first, second] = frames.map((frame) => decodeFrame(produce, 9, frame));

    expect(first!.responses[0]!.partitionResponses.map(({ errorCode }) => errorCode)).toEqual([
      'NONE',
      ...Array(1999).fill('UNKNOWN_TOPIC_OR_PARTITION'),
    ]);
    expect(only(second!).baseOffset).toBe(1n);
  });

  test('Produce with acks=0 appends the records and returns no response', async () => {
    const broker = await startWithOrdersTopic();

    expect(broker.dispatch(produce, 9, buildProduceRequest(9, buildBatch(['a']), { acks: 0 }))).toBeNull();
    await broker.pass(100);

    expect(await recordTextsOf(broker)).toEqual(['0:a']);
  });

  test('Produce with acks=0 closes the connection if the append fails', async () => {
    const broker = await startWithOrdersTopic([2]);

    expect(broker.dispatch(produce, 9, buildProduceRequest(9, buildBatch(['a']), { acks: 0 }))).toBe('close');
    expect(broker.dispatch(produce, 9, buildProduceRequest(9, null, { acks: 0 }))).toBe('close');
  });

  test.each([2, -2, 32767])('Produce with acks=%i is rejected, and nothing is appended', async (acks) => {
    const broker = await startWithOrdersTopic();

    expect(only(await broker.send(produce, 9, buildProduceRequest(9, buildBatch(['a']), { acks }))).errorCode).toBe(
      'INVALID_REQUIRED_ACKS',
    );
    expect(broker.leader().log.logEndOffset).toBe(0n);
  });

  test('Produce to a topic with LogAppendTime returns the append time', async () => {
    const broker = await startWithOrdersTopic();
    broker.leader().log.updateConfig({ ...broker.leader().log.config, messageTimestampType: 'LogAppendTime' });

    const { logAppendTimeMs } = only(await broker.send(produce, 9, buildProduceRequest(9, buildBatch(['a'], { timestamp: 5 }))));

    expect(logAppendTimeMs > 1_700_000_000_000n).toBe(true);
  });
});

describe('Produce errors', () => {
  const flipped = (at: number) => {
    const batch = buildBatch(['a', 'b']);
    batch[at]! ^= 1;
    return batch;
  };
  const count = buildBatch(['a', 'b']);
  count.writeInt32BE(5, 57);
  count.writeUInt32BE(crc32c(count, 21), 17);
  test.each([
    { what: 'no records', records: null, expected: 'INVALID_RECORD' },
    { what: 'empty records', records: Buffer.alloc(0), expected: 'INVALID_RECORD' },
    { what: 'two batches', records: Buffer.concat([buildBatch(['a']), buildBatch(['b'])]), expected: 'INVALID_RECORD' },
    { what: 'a batch with a flipped bit in a record', records: flipped(70), expected: 'CORRUPT_MESSAGE' },
    { what: 'a batch with a wrong checksum', records: flipped(18), expected: 'CORRUPT_MESSAGE' },
    { what: 'half a batch', records: buildBatch(['a']).subarray(0, 65), expected: 'INVALID_RECORD' },
    { what: 'half a batch header', records: buildBatch(['a']).subarray(0, 30), expected: 'INVALID_RECORD' },
    { what: 'a batch that begins at offset 5', records: buildBatch(['a'], { baseOffset: 5n }), expected: 'INVALID_RECORD' },
    { what: 'a batch that begins at offset -1', records: buildBatch(['a'], { baseOffset: -1n }), expected: 'INVALID_RECORD' },
    { what: 'a batch in an old format', records: Object.assign(buildBatch(['a']), { 16: 1 }), expected: 'INVALID_RECORD' },
    { what: 'a control batch', records: buildBatch(['a'], { isControl: true }), expected: 'INVALID_RECORD' },
    { what: 'a batch with a wrong record count', records: count, expected: 'INVALID_RECORD' },
    {
      what: 'a batch with a negative sequence',
      records: buildBatch(['a'], { producerId: 1n, producerEpoch: 0, baseSequence: -1 }),
      expected: 'INVALID_RECORD',
    },
    {
      what: 'a transactional batch without a transactional id',
      records: buildBatch(['a'], { producerId: 1n, producerEpoch: 0, baseSequence: 0, isTransactional: true }),
      expected: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    },
    { what: 'a batch above max.message.bytes', records: buildBatch(['a'.repeat(2_000_000)]), expected: 'MESSAGE_TOO_LARGE' },
    {
      what: 'a batch with a timestamp far in the future',
      records: buildBatch(['a'], { timestamp: Date.UTC(2030, 0, 1) }),
      expected: 'INVALID_TIMESTAMP',
    },
  ])('Produce of $what returns $expected for that partition, and appends nothing (P16)', async ({ records, expected }) => {
    const broker = await startWithOrdersTopic();

    const result = only(await broker.send(produce, 9, buildProduceRequest(9, records)));

    expect(result).toMatchObject({ errorCode: expected, baseOffset: -1n });
    expect(result.errorMessage).not.toBeNull();
    expect(broker.leader().log.logEndOffset).toBe(0n);
  });

  test('Produce to a compacted topic returns INVALID_RECORD with the indexes of the records that have no key', async () => {
    const broker = await startWithOrdersTopic();
    const { log } = broker.leader();
    log.updateConfig({ ...log.config, cleanupPolicy: ['compact'] });
    const records = [{ key: 'a', value: '1' }, { value: '2' }, { key: 'b', value: null }, { value: '3' }];

    const result = only(await broker.send(produce, 9, buildProduceRequest(9, buildBatch([], { records }))));

    expect(result).toMatchObject({ errorCode: 'INVALID_RECORD', baseOffset: -1n });
    expect(result.recordErrors.map(({ batchIndex }) => batchIndex)).toEqual([1, 3]);
    expect(result.recordErrors[0]!.batchIndexErrorMessage).toContain('must have a key');
    expect(log.logEndOffset).toBe(0n);
  });

  test.each([3, 600])(
    'the response to a Produce request with %i batches of 900 invalid records lists at most 1,000 invalid records',
    async (batches) => {
      const broker = await startWithOrdersTopic();
      const texts = Array.from({ length: 900 }, () => 'a');
      const records = buildBatch(texts, { timestamp: Date.UTC(2030, 0, 1) });
      const partitionData = Array.from({ length: batches }, () => ({ index: 0, records }));

      const response = await broker.send(produce, 9, { acks: -1, timeoutMs: 1, topicData: [{ name: 'orders', partitionData }] });

      const results = response.responses[0]!.partitionResponses;
      expect(results.map(({ recordErrors }) => recordErrors.length).slice(0, 3)).toEqual([900, 100, 0]);
      expect(results.every(({ errorCode }) => errorCode === 'INVALID_TIMESTAMP')).toBe(true);
    },
  );

  test.each([
    { version: 6, expected: 'UNSUPPORTED_COMPRESSION_TYPE' },
    { version: 7, expected: 'NONE' },
  ])('Produce v$version of a zstd batch returns $expected', async ({ version, expected }) => {
    const broker = await startWithOrdersTopic();

    const result = only(
      await broker.send(produce, version, buildProduceRequest(version, buildBatch(['a'.repeat(100)], { compression: 'zstd' }))),
    );

    expect(result.errorCode).toBe(expected);
  });

  test('an invalid batch does not affect other partitions of a Produce request', async () => {
    const broker = await startWithOrdersTopic([1, 2, 1]);
    const data = [0, 1, 2, 3].map((index) => ({ index, records: buildBatch(['a']) }));

    const { responses } = await broker.send(produce, 9, {
      acks: -1,
      timeoutMs: 1000,
      topicData: [{ name: 'orders', partitionData: data }],
    });

    expect(responses[0]!.partitionResponses.map(({ errorCode }) => errorCode)).toEqual([
      'NONE',
      'NOT_LEADER_OR_FOLLOWER',
      'NONE',
      'UNKNOWN_TOPIC_OR_PARTITION',
    ]);
  });

  test.each([
    { version: 12, topic: { name: 'missing' }, expected: 'UNKNOWN_TOPIC_OR_PARTITION' },
    { version: 12, topic: { name: '' }, expected: 'UNKNOWN_TOPIC_OR_PARTITION' },
    { version: 12, topic: { name: '__proto__' }, expected: 'UNKNOWN_TOPIC_OR_PARTITION' },
    { version: 13, topic: { topicId: 'bm9ib2R5LW5vYm9keS1ubw' }, expected: 'UNKNOWN_TOPIC_ID' },
    { version: 13, topic: {}, expected: 'UNKNOWN_TOPIC_ID' },
  ])('Produce v$version to an unknown topic returns $expected', async ({ version, topic, expected }) => {
    const broker = await startWithOrdersTopic();
    const topicData = [{ ...topic, partitionData: [{ index: 0, records: buildBatch(['a']) }] }];

    expect(only(await broker.send(produce, version, { acks: -1, timeoutMs: 1000, topicData })).errorCode).toBe(expected);
  });

  test('Produce with the old id of a recreated topic returns UNKNOWN_TOPIC_ID (M3)', async () => {
    const broker = await startWithOrdersTopic();
    broker.commitMetadata(removeTopicRecord(ordersId));
    await broker.createTopic('orders', 'b3JkZXJzLWFnYWluLW9yZA');

    expect(only(await broker.send(produce, 13, buildProduceRequest(13, buildBatch(['a'])))).errorCode).toBe('UNKNOWN_TOPIC_ID');
  });
});

describe('Produce of a batch with an expected end offset', () => {
  const batch = (expectedEndOffset: bigint, options: object = {}) =>
    buildBatch(['a'.repeat(100)], { baseOffset: baseOffsetOfCondition(expectedEndOffset), ...options });

  test.each(['none', 'gzip'] as const)('a batch with the compression %s is appended only at its expected offset', async (compression) => {
    const broker = await startWithOrdersTopic();
    const send = async (expected: bigint) => only(await broker.send(produce, 9, buildProduceRequest(9, batch(expected, { compression }))));

    expect(await send(0n)).toMatchObject({ errorCode: 'NONE', baseOffset: 0n });
    expect(await send(0n)).toMatchObject({ errorCode: 'OFFSET_OUT_OF_RANGE', baseOffset: -1n });
    expect(await send(2n)).toMatchObject({ errorCode: 'OFFSET_OUT_OF_RANGE', baseOffset: -1n });
    expect(await send(1n)).toMatchObject({ errorCode: 'NONE', baseOffset: 1n });
    expect((await recordTextsOf(broker)).map((text) => text.slice(0, 3))).toEqual(['0:a', '1:a']);
  });

  test('a retried batch with an expected end offset returns the offset of the first attempt', async () => {
    const broker = await startWithOrdersTopic();
    const retried = () => buildProduceRequest(9, batch(0n, { producerId: 9n, producerEpoch: 0, baseSequence: 0 }));

    const results = [await broker.send(produce, 9, retried()), await broker.send(produce, 9, retried())];

    expect(results.map((result) => only(result).baseOffset)).toEqual([0n, 0n]);
    expect(broker.leader().log.logEndOffset).toBe(1n);
  });
});

describe('Produce from an idempotent producer', () => {
  const batch = (sequence: number, epoch = 0) =>
    buildBatch([`sequence ${sequence}`], { producerId: 9n, producerEpoch: epoch, baseSequence: sequence });

  test('a retry of an idempotent producer returns the offset of the first attempt, but only after the batch is flushed (I3)', async () => {
    const broker = await startWithOrdersTopic();

    const first = broker.dispatch(produce, 9, buildProduceRequest(9, batch(0)));
    const again = broker.dispatch(produce, 9, buildProduceRequest(9, batch(0)));

    expect([first instanceof Promise, again instanceof Promise]).toEqual([true, true]);
    const results = await broker.done(Promise.all([first, again]));
    expect(results.map((result) => only(decodeFrame(produce, 9, result)).baseOffset)).toEqual([0n, 0n]);
    expect(await recordTextsOf(broker)).toEqual(['0:sequence 0']);
  });

  test.each([
    { next: batch(2), expected: 'OUT_OF_ORDER_SEQUENCE_NUMBER', because: 'a batch is missing (I1)' },
    { next: batch(1, 1), expected: 'OUT_OF_ORDER_SEQUENCE_NUMBER', because: 'a new epoch must start with sequence 0' },
    { next: batch(0, 1), expected: 'NONE', because: 'a new epoch starts with sequence 0' },
  ])('an idempotent producer gets $expected: $because', async ({ next, expected }) => {
    const broker = await startWithOrdersTopic();
    await broker.send(produce, 9, buildProduceRequest(9, batch(0)));

    expect(only(await broker.send(produce, 9, buildProduceRequest(9, next))).errorCode).toBe(expected);
  });

  test('an idempotent producer with an old epoch is fenced (I4)', async () => {
    const broker = await startWithOrdersTopic();
    await broker.send(produce, 9, buildProduceRequest(9, batch(0, 1)));

    expect(only(await broker.send(produce, 9, buildProduceRequest(9, batch(0)))).errorCode).toBe('INVALID_PRODUCER_EPOCH');
  });
});

describe('Produce to a broker that is not the leader', () => {
  test.each([9, 10, 13])('Produce v%i to the wrong broker returns the current leader since version 10 (KIP-951)', async (version) => {
    const broker = await startWithOrdersTopic([2]);

    const response = await broker.send(produce, version, buildProduceRequest(version, buildBatch(['a'])));

    const knows = version >= 10;
    expect(only(response).errorCode).toBe('NOT_LEADER_OR_FOLLOWER');
    expect(only(response).currentLeader).toEqual(knows ? { leaderId: 2, leaderEpoch: 0 } : { leaderId: -1, leaderEpoch: -1 });
    expect(response.nodeEndpoints).toEqual(knows ? [{ nodeId: 2, host: 'localhost', port: 8081, rack: 'b' }] : []);
  });

  test('Produce to the wrong broker returns no current leader if the partition has no leader', async () => {
    const broker = await startWithOrdersTopic([-1]);

    const response = await broker.send(produce, 13, buildProduceRequest(13, buildBatch(['a'])));

    expect([only(response).errorCode, response.nodeEndpoints]).toEqual(['NOT_LEADER_OR_FOLLOWER', []]);
  });
});

describe('Produce with acks=all', () => {
  test('Produce with acks=all returns REQUEST_TIMED_OUT if the followers do not fetch the batch in time', async () => {
    const broker = await startWithOrdersTopic();
    broker.disk.setSlowness(100_000);

    const { errorCode } = only(await broker.send(produce, 9, buildProduceRequest(9, buildBatch(['slow']), { timeoutMs: 1000 })));

    expect(errorCode).toBe('REQUEST_TIMED_OUT');
  });

  test('Produce with acks=all returns NOT_LEADER_OR_FOLLOWER and the new leader as soon as this broker loses leadership', async () => {
    const broker = await startWithOrdersTopic();
    broker.disk.setSlowness(100_000);
    const waiting = broker.dispatch(produce, 13, buildProduceRequest(13, buildBatch(['whose?'])));

    broker.commitMetadata(newLeaderRecord(ordersId, 0, 2));
    const response = decodeFrame(produce, 13, await waiting);

    // The base offset shows that the batch was appended before the broker lost leadership.
    expect(only(response)).toMatchObject({
      errorCode: 'NOT_LEADER_OR_FOLLOWER',
      baseOffset: 0n,
      currentLeader: { leaderId: 2, leaderEpoch: 1 },
    });
  });

  test('Produce with acks=all is not acknowledged if the disk fails (S5)', async () => {
    const broker = await startWithOrdersTopic();
    broker.disk.failNext('sync', 'EIO', { path: 'orders-0' });

    expect(only(await broker.send(produce, 9, buildProduceRequest(9, buildBatch(['lost?'])))).errorCode).toBe('KAFKA_STORAGE_ERROR');
    expect(only(await broker.send(produce, 9, buildProduceRequest(9, buildBatch(['more'])))).errorCode).toBe('KAFKA_STORAGE_ERROR');
  });

  test('an invalid batch among thousands of partitions in a Produce request causes no unhandled rejection', async () => {
    const broker = await startWithOrdersTopic();
    const rejections: unknown[] = [];
    const record = (reason: unknown) => rejections.push(reason);
    process.on('unhandledRejection', record);
    // The content has more than 1 MB, and the request more partitions than the broker handles in one turn.
    const invalid = buildBatch(['x'.repeat(2_000_000)], { compression: 'lz4', timestamp: 4_000_000_000_000 });
    const others = Array.from({ length: 5_000 }, (_, index) => ({ index: index + 1, records: buildBatch(['a']) }));
    const request = {
      acks: -1,
      timeoutMs: 30_000,
      topicData: [{ name: 'orders', partitionData: [{ index: 0, records: invalid }, ...others] }],
    };

    const result = only(await broker.send(produce, 9, request));

    process.off('unhandledRejection', record);
    expect([result.errorCode, rejections]).toEqual(['INVALID_TIMESTAMP', []]);
  });
});
