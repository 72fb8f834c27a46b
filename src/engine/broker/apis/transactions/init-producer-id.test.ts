import { describe, expect, test } from 'vitest';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { TestBroker } from '../../testing.ts';

const idempotentProducerRequest = { transactionalId: null, transactionTimeoutMs: 60_000 };

describe('InitProducerId', () => {
  test.each([0, 1, 2, 3, 4, 5])('InitProducerId v%i returns a new producer id with epoch 0', async (version) => {
    const broker = await TestBroker.start();

    const first = await broker.send(initProducerId, version, idempotentProducerRequest);
    const second = await broker.send(initProducerId, version, idempotentProducerRequest);

    expect(first).toMatchObject({ errorCode: 'NONE', producerId: 1000n, producerEpoch: 0 });
    expect(second).toMatchObject({ errorCode: 'NONE', producerId: 1001n, producerEpoch: 0 });
  });

  test.each([
    { producerId: 1000n, producerEpoch: 3, because: 'the id may belong to another producer' },
    { producerId: 987_654_321n, producerEpoch: 0, because: 'the id was never assigned' },
  ])('InitProducerId returns a new producer id instead of the requested id (I5): $because', async ({ producerId, producerEpoch }) => {
    const broker = await TestBroker.start();
    await broker.send(initProducerId, 5, idempotentProducerRequest);

    expect(await broker.send(initProducerId, 5, { ...idempotentProducerRequest, producerId, producerEpoch })).toMatchObject({
      errorCode: 'NONE',
      producerId: 1001n,
      producerEpoch: 0,
    });
  });

  test.each([
    { change: { producerId: 5n }, expected: 'INVALID_REQUEST', because: 'the request has a producer id but no producer epoch' },
    { change: { producerEpoch: 5 }, expected: 'INVALID_REQUEST', because: 'the request has a producer epoch but no producer id' },
    { change: { transactionalId: '' }, expected: 'INVALID_REQUEST', because: 'the transactional id is empty' },
    { change: { transactionalId: 'tx' }, expected: 'COORDINATOR_NOT_AVAILABLE', because: '__transaction_state does not exist yet' },
  ])('InitProducerId fails with $expected: $because', async ({ change, expected }) => {
    const broker = await TestBroker.start();

    expect(await broker.send(initProducerId, 5, { ...idempotentProducerRequest, ...change })).toMatchObject({
      errorCode: expected,
      producerId: -1n,
      producerEpoch: -1,
    });
  });

  test('InitProducerId returns a retriable error while the controller allocates no producer ids', async () => {
    const broker = await TestBroker.start({
      allocate: async () => {
        throw new Error('the controller is unreachable');
      },
    });

    expect((await broker.send(initProducerId, 5, idempotentProducerRequest)).errorCode).toBe('COORDINATOR_LOAD_IN_PROGRESS');
    expect(broker.lines).toEqual([]);
  });
});
