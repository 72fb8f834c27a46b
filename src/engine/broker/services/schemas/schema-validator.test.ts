import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { configRecord } from '#metadata/testing.ts';
import { sleep } from '#platform';
import { buildRecordBatch, type RecordBatchInput, type RecordInput } from '#protocol';
import { produce } from '#protocol/apis/produce.ts';
import { addIdPrefix, RegistryError, SchemaCodecs, type SchemaId, type SchemaRegistry, type SchemaType } from '#schemas';
import { decodeFrame, FakeClient, ordersId, TestBroker } from '../../testing.ts';

const orderSchema = '{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"item","type":"string"}]}';
const guid = '01010101-0101-0101-0101-010101010101';
const guidHeader = { key: '__value_schema_id', value: Buffer.alloc(17, 1) };
const payload = Buffer.from('\x06tea');
const good = { value: addIdPrefix(1, payload) };
const withId = (id: number) => ({ value: addIdPrefix(id, payload) });
const checksIds = { 'confluent.value.schema.validation': 'true' };
const checksPayloads = { 'value.payload.validation': 'true' };

interface Registered {
  readonly schema: string;
  readonly schemaType?: SchemaType;
  readonly subjects: string[];
  readonly deleted?: string[];
}

/** A broker whose registry takes 10 ms for each request, and reports no changes, like a registry that other brokers write to. */
async function start(configs: Record<string, string>) {
  const order = { schema: orderSchema, subjects: ['orders-value'] };
  const schemas = new Map<SchemaId, Registered>([
    [1, order],
    [guid, order],
    [2, { schema: '"string"', subjects: ['orders-key'] }],
  ]);
  const registry = { schemas, reads: 0, state: 'up' as 'up' | 'down' | 'hanging' };
  const broker = await TestBroker.start({
    async schemaCodecs(clock) {
      const read = async (id: SchemaId) => {
        const found = schemas.get(id);
        await sleep(clock, registry.state === 'hanging' ? 3_600_000 : 10);
        if (registry.state === 'down') throw new RegistryError('STORE_ERROR', 'The registry is down.');
        if (found === undefined) throw new RegistryError('SCHEMA_NOT_FOUND', 'Schema not found');
        return found;
      };
      const remote: Partial<SchemaRegistry> = {
        async getSchema(id) {
          registry.reads++;
          return { schemaType: 'AVRO', ...(await read(id)) };
        },
        async listVersionsOfSchema(id, options) {
          const { subjects, deleted = [] } = await read(id);
          return [...subjects, ...(options?.deleted ? deleted : [])].map((subject) => ({ subject, version: 1 }));
        },
      };
      return new SchemaCodecs({ registry: remote as SchemaRegistry, clock });
    },
  });
  await broker.createTopic('orders', ordersId);
  async function configure(changes: Record<string, string>) {
    broker.commitMetadata(...Object.entries(changes).map(([name, value]) => configRecord(2, 'orders', name, value)));
    await broker.waitUntilApplied();
  }
  await configure(configs);
  async function send(records: readonly RecordInput[], options: Partial<RecordBatchInput> = {}, client = broker.client) {
    const batch = buildRecordBatch({ records, timestamp: broker.clock.now(), ...options });
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batch }] }];
    const request = { transactionalId: options.isTransactional ? 'pay' : null, acks: -1, timeoutMs: 30_000, topicData };
    return decodeFrame(produce, 9, await broker.dispatch(produce, 9, request, client)).responses[0]!.partitionResponses[0]!;
  }
  const write = (...request: Parameters<typeof send>) => broker.done(send(...request));
  const codeOf = async (...request: Parameters<typeof send>) => (await write(...request)).errorCode;
  return { broker, registry, configure, send, write, codeOf };
}

describe('schema validation', () => {
  test('a topic without validation never asks the registry', async () => {
    const { codeOf, registry } = await start({ 'confluent.value.schema.validation': 'false', 'schema.validation.action': 'log' });

    expect([await codeOf([{ value: 'text' }, withId(9)]), registry.reads]).toEqual(['NONE', 0]);
  });

  test('the error for a rejected batch gives the index, field, reason and fix for each invalid record', async () => {
    const { broker, write } = await start(checksPayloads);

    const result = await write([good, { value: addIdPrefix(1, Buffer.from('\x7etea')) }, { value: 'text' }, withId(9), good, withId(2)]);

    expect(result.errorCode).toBe('INVALID_RECORD');
    expect(result.errorMessage).toMatch(/^4 records are invalid.* index 1: The value does not match schema id 1: field item: /);
    expect(result.recordErrors.map((each) => `${each.batchIndex} ${each.batchIndexErrorMessage}`)).toEqual([
      expect.stringMatching(/^1 .*field item: .+ Correct the value/),
      expect.stringMatching(/^2 The value has no schema id\. Write it with .* the subject orders-value exists/),
      expect.stringMatching(/^3 .* id 9, which the registry does not have\. Check/),
      expect.stringMatching(/^5 .* id 2, which is not registered under subject orders-value\. Register/),
    ]);
    expect([broker.leader().log.logEndOffset, broker.leader().traffic.schemaInvalidRecords]).toEqual([0n, 4]);
  });

  test('schema id validation ignores the payload, and uses separate subjects for keys and values', async () => {
    const { codeOf, configure } = await start({ ...checksIds, 'confluent.key.schema.validation': 'true' });
    const key = addIdPrefix(2, Buffer.from('\x7e'));

    expect(await codeOf([{ key, value: addIdPrefix(1, Buffer.from('junk')) }, good, { key: 'old key', value: null }])).toBe('NONE');
    expect(await codeOf([{ key: good.value, ...good }])).toBe('INVALID_RECORD');
    expect(await codeOf([{ key, value: '' }])).toBe('INVALID_RECORD');
    await configure({ 'key.payload.validation': 'true' });
    expect(await codeOf([{ key, ...good }])).toBe('INVALID_RECORD');
  });

  test('with cached schemas, the id check finds exactly the invalid records of any batch', async () => {
    const { write } = await start(checksIds);
    const long = (start: Buffer, bytes: number) => Buffer.concat([start, Buffer.alloc(bytes)]);
    const otherGuid = { ...guidHeader, value: Buffer.from([...Buffer.alloc(16, 1), 2]) };
    const valid: RecordInput[] = [
      good,
      { value: null },
      { value: payload, headers: [otherGuid, guidHeader, { key: 'trace', value: null }] },
      { value: null, headers: [guidHeader] },
      { ...good, headers: [guidHeader, { ...guidHeader, value: null }] },
      { ...good, headers: [{ ...guidHeader, value: Buffer.alloc(17, 7) }] },
      { key: 'key', value: long(good.value, 300_000) },
    ];
    const invalid: RecordInput[] = [
      withId(0),
      withId(2),
      { value: good.value.subarray(0, 4), headers: [{ key: 'a', value: 'b' }] },
      { key: good.value, value: payload },
      { value: payload, headers: [guidHeader, { ...guidHeader, value: 'short' }] },
      { value: payload, headers: [{ ...guidHeader, key: '__value_schema_ix' }] },
      { ...good, headers: [guidHeader, otherGuid] },
      { value: long(payload, 300_000) },
      { value: long(payload, 1_500_000) },
    ];
    await write([good, { value: payload, headers: [guidHeader] }]);
    const validRecords = fc.array(fc.constantFrom(...valid), { maxLength: 3 });

    for (const bad of invalid)
      for (const [before, after] of await fc.sample(fc.tuple(validRecords, validRecords), { seed: 1, numRuns: 4 })) {
        const compression = (bad.value?.length ?? 0) > 1000 || before.length % 2 === 0 ? 'zstd' : 'none';
        const { recordErrors } = await write([...before, bad, ...after], { compression });
        expect(recordErrors.map(({ batchIndex }) => batchIndex)).toEqual([before.length]);
      }
    expect((await write([...valid, { value: long(good.value, 1_500_000) }], { compression: 'zstd' })).errorCode).toBe('NONE');
  });

  test.each([
    { strategy: 'io.confluent.kafka.serializers.subject.RecordNameStrategy', subject: 'shop.Order', expected: 'NONE' },
    { strategy: 'RecordNameStrategy', subject: 'orders-value', expected: 'INVALID_RECORD' },
    { strategy: 'TopicRecordNameStrategy', subject: 'orders-shop.Order', expected: 'NONE' },
    { strategy: 'TopicRecordNameStrategy', subject: 'shop.Order', expected: 'INVALID_RECORD' },
    { strategy: 'TopicNameStrategy', subject: ':.staging:orders-value', expected: 'INVALID_RECORD' },
    { strategy: 'TopicNameStrategy', subject: ':.staging:bills-value', expected: 'INVALID_RECORD' },
  ])('with $strategy, a schema in $subject returns $expected', async ({ strategy, subject, expected }) => {
    const { codeOf, registry } = await start({ ...checksIds, 'confluent.value.subject.name.strategy': strategy });
    registry.schemas.set(3, { schema: orderSchema, subjects: [subject] });

    expect([await codeOf([withId(3)]), await codeOf([withId(3)])]).toEqual([expected, expected]);
  });

  test('with RecordNameStrategy, the message type of each Protobuf record determines its subject', async () => {
    const { write, registry } = await start({ ...checksIds, 'confluent.value.subject.name.strategy': 'RecordNameStrategy' });
    registry.schemas.set(3, { schemaType: 'PROTOBUF', schema: 'syntax = "proto3"; message A {} message B {}', subjects: ['A'] });
    const [a, b] = [[0], [2, 2]].map((path) => ({ value: addIdPrefix(3, Buffer.from(path)) }));

    expect((await write([a!])).errorCode).toBe('NONE');
    expect((await write([a!, b!])).recordErrors).toEqual([{ batchIndex: 1, batchIndexErrorMessage: expect.stringContaining('subject B') }]);
  });

  test('a record that was just rejected is accepted as soon as its schema or subject is registered', async () => {
    const { codeOf, registry } = await start(checksIds);
    expect([await codeOf([withId(3)]), await codeOf([withId(2)])]).toEqual(['INVALID_RECORD', 'INVALID_RECORD']);

    registry.schemas.set(3, { schema: '"bytes"', subjects: ['orders-value'] });
    registry.schemas.set(2, { schema: '"string"', subjects: ['orders-key', 'orders-value'] });

    expect([await codeOf([withId(3)]), await codeOf([withId(2)])]).toEqual(['NONE', 'NONE']);
  });

  test('a soft-deleted schema version is rejected after 10 s, but a retry of an already appended batch succeeds', async () => {
    const { broker, write, registry } = await start(checksIds);
    const producer = { producerId: 7n, producerEpoch: 0, baseSequence: 0 };
    await write([good], producer);

    registry.schemas.set(1, { schema: orderSchema, subjects: [], deleted: ['orders-value'] });
    await broker.pass(10_000);

    expect((await write([good])).errorMessage).toContain('was deleted from subject orders-value');
    expect(await write([good], producer)).toMatchObject({ errorCode: 'NONE', baseOffset: 0n });
  });

  test('pipelined requests keep their order while a schema loads', async () => {
    const { broker, send } = await start(checksIds);

    const results = await broker.done(Promise.all([send([good]), send([{ value: null }])]));

    expect(results.map(({ baseOffset }) => baseOffset)).toEqual([0n, 1n]);
  });

  test('the batches of a transaction are validated', async () => {
    const { broker, codeOf } = await start(checksPayloads);
    broker.onTransaction = async () => {};
    const producer = { producerId: 7n, producerEpoch: 0, baseSequence: 0, isTransactional: true };

    expect([await codeOf([{ value: 'text' }], producer), await codeOf([good], producer)]).toEqual(['INVALID_RECORD', 'NONE']);
  });

  test.each(['down', 'hanging'] as const)(
    'while the registry is %s, records with known schema ids pass, and other records get a retriable error',
    async (state) => {
      const { broker, codeOf, registry } = await start(checksIds);
      await codeOf([good, withId(2)]);

      registry.state = state;
      await broker.pass(60_000);

      expect([await codeOf([good]), await codeOf([withId(9)]), await codeOf([withId(2)])]).toEqual([
        'NONE',
        'NOT_ENOUGH_REPLICAS',
        'NOT_ENOUGH_REPLICAS',
      ]);
      expect(broker.leader().traffic.schemaUncheckedBatches).toBe(2);
    },
  );

  test('the second batch of a new producer is not appended while its first batch still has to be retried', async () => {
    const { codeOf, registry } = await start(checksIds);
    const sendBoth = async () => [
      await codeOf([good], { producerId: 7n, producerEpoch: 0, baseSequence: 0 }),
      await codeOf([{ value: null }], { producerId: 7n, producerEpoch: 0, baseSequence: 1 }),
    ];

    registry.state = 'down';
    expect(await sendBoth()).toEqual(['NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS']);
    registry.state = 'up';
    expect(await sendBoth()).toEqual(['NONE', 'NONE']);
  });

  test('a flood of unknown ids causes at most 40 reads per second, and does not delay known ids', async () => {
    const { broker, send, registry, codeOf } = await start(checksIds);
    await codeOf([good]);
    const idsOf = (client: number) => Array.from({ length: 20 }, (_, index) => withId(100 + client * 20 + index));

    const flood = Promise.all(Array.from({ length: 30 }, (_, client) => send(idsOf(client), {}, new FakeClient())));
    await broker.pass(1000);

    expect(registry.reads).toBeLessThanOrEqual(41);
    expect([await codeOf([good]), registry.reads < 50]).toEqual(['NONE', true]);
    expect(new Set((await broker.done(flood)).map(({ errorCode }) => errorCode))).toEqual(new Set(['INVALID_RECORD']));
  });

  test('a batch may have hundreds of different schemas, but not more than 1000', async () => {
    const { codeOf, registry } = await start(checksIds);
    const ids = Array.from({ length: 1001 }, (_, index) => index + 10);
    for (const id of ids) registry.schemas.set(id, { schema: '"string"', subjects: ['orders-value'] });

    expect(await codeOf([...ids.slice(0, 150).map(withId), withId(9)])).toBe('INVALID_RECORD');
    expect(await codeOf(ids.slice(0, 150).map(withId))).toBe('NONE');
    let code = 'NOT_ENOUGH_REPLICAS';
    while (code === 'NOT_ENOUGH_REPLICAS') code = await codeOf(ids.map(withId));
    expect(code).toBe('MESSAGE_TOO_LARGE');
  });

  test('a compressed record that does not fit the memory of the broker is rejected', async () => {
    const { broker, codeOf } = await start(checksPayloads);
    const value = Buffer.concat([good.value, Buffer.alloc(broker.memory.decompression.limitBytes / 2)]);

    expect(await codeOf([{ value }], { compression: 'zstd' })).toBe('MESSAGE_TOO_LARGE');
  });

  test('with schema.validation.action=log, invalid records are appended and counted, and logged once', async () => {
    const { broker, codeOf, registry } = await start({ ...checksPayloads, 'schema.validation.action': 'log' });

    for (let round = 0; round < 5; round++) expect(await codeOf([good, { value: 'text' }, withId(9)])).toBe('NONE');

    expect([broker.leader().traffic.schemaInvalidRecords, registry.reads]).toEqual([10, 2]);
    expect(broker.lines.filter((line) => line.includes('fail schema validation'))).toHaveLength(1);
  });

  test('with schema.validation.action=log, the broker waits only once for a registry that does not respond', async () => {
    const { broker, codeOf, registry } = await start({ ...checksIds, 'schema.validation.action': 'log' });
    registry.state = 'hanging';
    expect(await codeOf([good])).toBe('NONE');
    const before = broker.clock.monotonic();

    expect(await codeOf([good])).toBe('NONE');

    expect(broker.clock.monotonic() - before).toBeLessThan(1000);
    expect(broker.leader().traffic.schemaUncheckedBatches).toBe(2);
  });
});
