import { expect, test } from 'vitest';
import { type ErrorName, encodeRequest, KafkaError } from '#protocol';
import { addPartitionsToTxn } from '#protocol/apis/add-partitions-to-txn.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { decodeFrame, TestBroker } from '../testing.ts';
import type { DispatcherOptions } from './dispatcher.ts';
import { handler } from './handler.ts';

const frameOf = (buffers: Buffer[]) => Buffer.concat(buffers).subarray(4);
const header = { correlationId: 1, clientId: 'billing' };

async function sendHeartbeat(broker: TestBroker, thrown: ErrorName, options: Partial<DispatcherOptions> = {}): Promise<ErrorName> {
  const failing = handler(heartbeat, { versions: '4', access: 'per resource' }, () => Promise.reject(new KafkaError(thrown)));
  const frame = frameOf(encodeRequest(heartbeat, 4, header, { groupId: 'billing', generationId: 1, memberId: 'one' }));
  const response = broker.createDispatcher([failing.bind(undefined)], options).dispatch(frame, broker.client);
  return decodeFrame(heartbeat, 4, await broker.done(response)).errorCode;
}

test('the error of a partition is translated if the handler of a coordinator API throws it (K1)', async () => {
  const broker = await TestBroker.start();

  expect(await sendHeartbeat(broker, 'KAFKA_STORAGE_ERROR')).toBe('NOT_COORDINATOR');
  expect(broker.lines).toEqual([]);
});

test('the broker sends and logs an unexpected error code, even if only the last of many partitions has it (K1)', async () => {
  const broker = await TestBroker.start();
  const errors: ErrorName[] = [...Array(5_000).fill('OPERATION_NOT_ATTEMPTED'), 'PRODUCER_FENCED'];
  const resultsByPartition = errors.map((partitionErrorCode, partitionIndex) => ({ partitionIndex, partitionErrorCode }));
  const wrong = handler(addPartitionsToTxn, { versions: '1', access: 'per resource' }, () => ({
    throttleTimeMs: 0,
    resultsByTopicV3AndBelow: [{ name: 'orders', resultsByPartition }],
  }));
  const frame = frameOf(encodeRequest(addPartitionsToTxn, 1, header, {}));

  const response = await broker.done(broker.createDispatcher([wrong.bind(undefined)]).dispatch(frame, broker.client));

  expect(decodeFrame(addPartitionsToTxn, 1, response).resultsByTopicV3AndBelow).toEqual([{ name: 'orders', resultsByPartition }]);
  expect(broker.lines).toEqual([
    expect.stringContaining('AddPartitionsToTxn v1 returned PRODUCER_FENCED, which Kafka clients do not expect'),
  ]);
});

test('an injected error is neither translated nor logged', async () => {
  const broker = await TestBroker.start();

  const error = await sendHeartbeat(broker, 'NOT_COORDINATOR', {
    intercept: ({ failed, request }) => failed(request, new KafkaError('KAFKA_STORAGE_ERROR')),
  });

  expect(error).toBe('KAFKA_STORAGE_ERROR');
  expect(broker.lines).toEqual([]);
});

test('OffsetFetch returns NOT_COORDINATOR if the coordinator is not available, because Java 3.6 retries only that (K1)', async () => {
  const broker = await TestBroker.start();

  const { groups } = await broker.send(offsetFetch, 8, { groups: [{ groupId: 'billing', topics: null }] });

  expect(groups[0]!.errorCode).toBe('NOT_COORDINATOR');
});
