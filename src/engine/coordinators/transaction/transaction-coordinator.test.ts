import { describe, expect, test } from 'vitest';
import { StateMemory } from '../runtime/index.ts';
import { errorNameThrownBy, TestCoordinator, testSettings, transactionalId } from './testing.ts';
import type { ProducerIdAndEpoch } from './transaction.ts';
import { TransactionCoordinator } from './transaction-coordinator.ts';

const firstProducer: ProducerIdAndEpoch = { producerId: 1n, producerEpoch: 0 };
const v1 = 0;

/** Creates a coordinator with one initialized producer that has no open transaction. */
function createCoordinatorWithProducer(producerEpoch = 0): TestCoordinator {
  const coordinator = new TestCoordinator();
  coordinator.init();
  const transaction = coordinator.core.get(transactionalId)!;
  if (producerEpoch > 0) coordinator.apply({ records: [{ transactionalId, transaction: { ...transaction, producerEpoch } }] });
  return coordinator;
}

function at(producerEpoch: number, producerId = 1n): ProducerIdAndEpoch {
  return { producerId, producerEpoch };
}

describe('InitProducerId requests to a transaction coordinator', () => {
  test('InitProducerId returns a new epoch on every call, which fences previous producers (T4)', () => {
    const coordinator = createCoordinatorWithProducer();
    expect(coordinator.core.get(transactionalId)).toMatchObject({ status: 'Empty', ...firstProducer });

    expect(coordinator.init()).toEqual({ errorCode: 'NONE', producer: at(1) });

    expect(errorNameThrownBy(() => coordinator.add(firstProducer))).toBe('PRODUCER_FENCED');
    expect(errorNameThrownBy(() => coordinator.end(firstProducer, false))).toBe('PRODUCER_FENCED');
    expect(coordinator.add(at(1))).toBe(true);
  });

  test('InitProducerId aborts an open transaction and returns CONCURRENT_TRANSACTIONS until the abort is complete (T4)', () => {
    const coordinator = createCoordinatorWithProducer();
    coordinator.add(firstProducer, [0, 1]);

    expect(coordinator.init().errorCode).toBe('CONCURRENT_TRANSACTIONS');
    expect(coordinator.markers).toEqual([
      { transactionalId, ...at(1), committed: false, transactionVersion: 0, partitions: new Map([['orders', new Set([0, 1])]]) },
    ]);
    expect(errorNameThrownBy(() => coordinator.init())).toBe('CONCURRENT_TRANSACTIONS');
    expect(errorNameThrownBy(() => coordinator.end(firstProducer, true))).toBe('PRODUCER_FENCED');

    coordinator.complete();
    expect(coordinator.init()).toEqual({ errorCode: 'NONE', producer: at(2) });
  });

  test('InitProducerId with the current epoch returns the next epoch, and a retry returns the same epoch (KIP-360)', () => {
    const coordinator = createCoordinatorWithProducer();

    expect(coordinator.init({ known: firstProducer }).producer).toEqual(at(1));
    expect(coordinator.init({ known: firstProducer }).producer).toEqual(at(1));
    expect(coordinator.init({ known: at(1) }).producer).toEqual(at(2));
    expect(errorNameThrownBy(() => coordinator.init({ known: firstProducer }))).toBe('PRODUCER_FENCED');
    expect(errorNameThrownBy(() => coordinator.init({ known: at(2, 9n) }))).toBe('PRODUCER_FENCED');

    const exhausted = createCoordinatorWithProducer(32766);
    expect(exhausted.init({ known: at(32766) }).producer).toEqual(at(0, 2n));
    expect(exhausted.init({ known: at(32766) }).producer).toEqual(at(0, 2n));
  });

  test('InitProducerId with an old epoch does not abort the transaction of a newer producer (KIP-360)', () => {
    const coordinator = createCoordinatorWithProducer(5);
    coordinator.add(at(5));

    expect(errorNameThrownBy(() => coordinator.init({ known: at(4) }))).toBe('PRODUCER_FENCED');
    expect(coordinator.status).toBe('Ongoing');
  });

  test('InitProducerId for an expired transactional id returns a new producer id', () => {
    const coordinator = new TestCoordinator();

    expect(coordinator.init({ known: at(7, 77n) }).producer).toEqual(firstProducer);
  });
});

describe('producer ids whose epochs are exhausted (T10)', () => {
  test.each([32766, 32767])('InitProducerId returns a new producer id if the producer epoch is %i', (producerEpoch) => {
    expect(createCoordinatorWithProducer(producerEpoch).init().producer).toEqual(at(0, 2n));
  });

  test('a transaction that uses the reserved highest producer epoch is aborted on timeout, and its state survives a failover', () => {
    const coordinator = createCoordinatorWithProducer(32767);
    coordinator.add(at(32767));
    coordinator.tick(70_000);
    coordinator.complete();

    coordinator.failover();

    expect(coordinator.status).toBe('CompleteAbort');
  });

  test('after a transaction timeout in the last epoch, the producer needs a new id, and older epochs are fenced (KAFKA-18660)', () => {
    const coordinator = createCoordinatorWithProducer(32766);
    coordinator.add(at(32766));
    coordinator.tick(70_000);
    coordinator.complete();

    expect(coordinator.core.get(transactionalId)).toMatchObject({ status: 'CompleteAbort', producerEpoch: 32767 });
    expect(errorNameThrownBy(() => coordinator.end(at(32766), false))).toBe('INVALID_PRODUCER_EPOCH');
    expect(errorNameThrownBy(() => coordinator.init({ known: at(32765) }))).toBe('PRODUCER_FENCED');
    expect(coordinator.init({ known: at(32766) }).producer).toEqual(at(0, 2n));
    expect(coordinator.init({ known: at(32766) }).producer).toEqual(at(0, 2n));
  });

  test.each([true, false])(
    'EndTxn with committed=%s returns a new producer id, which is valid after the transaction markers are written (KAFKA-19367)',
    (committed) => {
      const coordinator = createCoordinatorWithProducer(32766);
      coordinator.add(at(32766));

      expect(coordinator.end(at(32766), committed)).toEqual({ errorCode: 'NONE', producer: at(0, 2n) });
      expect(coordinator.markers).toMatchObject([at(32767)]);
      expect(errorNameThrownBy(() => coordinator.add(at(0, 2n)))).toBe('CONCURRENT_TRANSACTIONS');
      expect(errorNameThrownBy(() => coordinator.end(at(32766), committed))).toBe('CONCURRENT_TRANSACTIONS');
      coordinator.failover();
      coordinator.complete();

      expect(coordinator.end(at(32766), committed)).toEqual({ errorCode: 'NONE', producer: at(0, 2n) });
      expect(errorNameThrownBy(() => coordinator.end(at(32766), !committed))).toBe('INVALID_TXN_STATE');
      expect(coordinator.add(at(0, 2n))).toBe(true);
    },
  );
});

describe('AddPartitionsToTxn requests to a transaction coordinator', () => {
  test('AddPartitionsToTxn starts a transaction, and adds partitions to it', () => {
    const coordinator = createCoordinatorWithProducer();
    coordinator.add(firstProducer, [0]);
    coordinator.now += 10;
    coordinator.add(firstProducer, [1]);
    const records = coordinator.log.length;
    coordinator.add(firstProducer, [0, 1]);

    expect(coordinator.log).toHaveLength(records);
    expect(coordinator.core.get(transactionalId)).toMatchObject({ status: 'Ongoing', startMs: 1_000_000, updatedMs: 1_000_010 });
    const verify = (partition: number, producer = firstProducer) =>
      errorNameThrownBy(() =>
        coordinator.core.verifyPartition({ transactionalId, ...producer, partitions: new Map([['orders', new Set([partition])]]) }),
      );
    expect([verify(0), verify(1), verify(2)]).toEqual([undefined, undefined, 'TRANSACTION_ABORTABLE']);
    expect([verify(0, at(1)), verify(0, at(0, 2n))]).toEqual(['PRODUCER_FENCED', 'INVALID_PRODUCER_ID_MAPPING']);
  });

  test.each([true, false])(
    'after EndTxn with committed=%s, AddPartitionsToTxn is rejected until the transaction is complete (T5)',
    (committed) => {
      const coordinator = createCoordinatorWithProducer();
      coordinator.add(firstProducer);
      const next = coordinator.end(firstProducer, committed).producer!;

      expect(errorNameThrownBy(() => coordinator.add(next))).toBe('CONCURRENT_TRANSACTIONS');
      expect(errorNameThrownBy(() => coordinator.add(firstProducer))).toBe('PRODUCER_FENCED');
      coordinator.complete();

      expect(errorNameThrownBy(() => coordinator.add(firstProducer))).toBe('PRODUCER_FENCED');
      expect(coordinator.add(next)).toBe(true);
    },
  );

  test('AddPartitionsToTxn is rejected for an unknown transactional id', () => {
    expect(errorNameThrownBy(() => new TestCoordinator().add(firstProducer))).toBe('INVALID_PRODUCER_ID_MAPPING');
  });
});

describe('EndTxn requests to a transaction coordinator', () => {
  test.each([
    { clientVersion: 2, committed: true, next: at(1), complete: 'CompleteCommit' },
    { clientVersion: 2, committed: false, next: at(1), complete: 'CompleteAbort' },
    { clientVersion: v1, committed: true, next: at(0), complete: 'CompleteCommit' },
    { clientVersion: v1, committed: false, next: at(0), complete: 'CompleteAbort' },
  ])('a repeated EndTxn succeeds, but fails if it swaps commit and abort ($complete, transaction version $clientVersion, T1)', (given) => {
    const { clientVersion, committed, next, complete } = given;
    const coordinator = createCoordinatorWithProducer();
    coordinator.add(firstProducer, [0], clientVersion);

    expect(coordinator.end(firstProducer, committed, clientVersion)).toEqual({ errorCode: 'NONE', producer: next });
    expect(errorNameThrownBy(() => coordinator.end(firstProducer, committed, clientVersion))).toBe('CONCURRENT_TRANSACTIONS');
    expect(errorNameThrownBy(() => coordinator.end(firstProducer, !committed, clientVersion))).toBe('INVALID_TXN_STATE');
    coordinator.complete();
    expect(coordinator.status).toBe(complete);

    expect(coordinator.end(firstProducer, committed, clientVersion)).toEqual({ errorCode: 'NONE', producer: next });
    expect(errorNameThrownBy(() => coordinator.end(firstProducer, !committed, clientVersion))).toBe('INVALID_TXN_STATE');
  });

  test('with transaction version 2, a delayed EndTxn does not end the next transaction (KAFKA-17754, delayed-endtxn-next-txn, T5)', () => {
    const coordinator = createCoordinatorWithProducer();
    coordinator.add(firstProducer);
    const second = coordinator.end(firstProducer, true).producer!;
    coordinator.complete();
    coordinator.add(second);

    expect(errorNameThrownBy(() => coordinator.end(firstProducer, true))).toBe('PRODUCER_FENCED');
    expect(errorNameThrownBy(() => coordinator.end(firstProducer, false))).toBe('PRODUCER_FENCED');
    expect(coordinator.status).toBe('Ongoing');
  });

  test.each(['Empty', 'CompleteCommit', 'CompleteAbort'])(
    'with transaction version 2, EndTxn without an open transaction can abort but not commit (state %s)',
    (state) => {
      const coordinator = createCoordinatorWithProducer();
      let producer = firstProducer;
      if (state !== 'Empty') {
        coordinator.add(producer);
        producer = coordinator.end(producer, state === 'CompleteCommit').producer!;
        coordinator.complete();
      }
      expect(coordinator.status).toBe(state);
      expect(errorNameThrownBy(() => coordinator.end(producer, true))).toBe('INVALID_TXN_STATE');

      const next = coordinator.end(producer, false).producer!;

      expect(next).toEqual(at(producer.producerEpoch + 1));
      expect(coordinator.status).toBe('CompleteAbort');
      expect(coordinator.end(producer, false).producer).toEqual(next);
      expect(coordinator.add(next)).toBe(true);
    },
  );

  test.each([true, false])('with transaction version 1, EndTxn with committed=%s is rejected if no transaction is open', (committed) => {
    expect(errorNameThrownBy(() => createCoordinatorWithProducer().end(firstProducer, committed, v1))).toBe('INVALID_TXN_STATE');
  });

  test('a repeated markersWritten() for an earlier transaction does not complete the current transaction (T8)', () => {
    const coordinator = createCoordinatorWithProducer();
    coordinator.add(firstProducer);
    const second = coordinator.end(firstProducer, true).producer!;
    const [old] = coordinator.markers;
    coordinator.complete();
    coordinator.add(second);
    coordinator.end(second, false);

    coordinator.apply(coordinator.core.markersWritten(old!, coordinator.scope));

    expect(coordinator.status).toBe('PrepareAbort');
  });
});

describe('transaction timeouts and expiry of transactional ids', () => {
  function coordinatorAfterTimeout(clientVersion = 2): TestCoordinator {
    const coordinator = new TestCoordinator();
    coordinator.init({ timeoutMs: 5000 });
    coordinator.add(firstProducer, [0], clientVersion);
    coordinator.tick(4000);
    expect(coordinator.status).toBe('Ongoing');
    coordinator.tick(1001);
    expect(coordinator.markers).toMatchObject([{ ...at(1), committed: false }]);
    return coordinator;
  }

  test('a transaction is aborted after its timeout, and its producer can only continue in a new epoch (T7)', () => {
    const coordinator = coordinatorAfterTimeout();

    expect(errorNameThrownBy(() => coordinator.end(firstProducer, true))).toBe('INVALID_TXN_STATE');
    expect(errorNameThrownBy(() => coordinator.end(firstProducer, false))).toBe('CONCURRENT_TRANSACTIONS');
    coordinator.complete();
    expect(errorNameThrownBy(() => coordinator.add(firstProducer))).toBe('PRODUCER_FENCED');
    expect(coordinator.end(firstProducer, false)).toEqual({ errorCode: 'NONE', producer: at(1) });
    expect(coordinator.add(at(1))).toBe(true);
  });

  test.each([0, 2])(
    'after a transaction timeout, InitProducerId gives a producer with transaction version %i its next epoch (KIP-360)',
    (version) => {
      const coordinator = coordinatorAfterTimeout(version);
      coordinator.complete();

      expect(coordinator.init({ known: firstProducer }).producer).toEqual(at(1));
      expect(coordinator.add(at(1))).toBe(true);
    },
  );

  test('after a transaction timeout, a new producer fences the old producer (T4)', () => {
    const coordinator = coordinatorAfterTimeout();
    coordinator.complete();

    expect(coordinator.init().producer).toEqual(at(2));
    expect(errorNameThrownBy(() => coordinator.end(firstProducer, false))).toBe('PRODUCER_FENCED');
    expect(errorNameThrownBy(() => coordinator.init({ known: firstProducer }))).toBe('PRODUCER_FENCED');
  });

  test('a producer that requests an epoch bump during a transaction is not fenced, even if it retries the request (KIP-360)', () => {
    const coordinator = new TestCoordinator();
    coordinator.init();
    coordinator.add(firstProducer);

    expect(coordinator.init({ known: firstProducer }).errorCode).toBe('CONCURRENT_TRANSACTIONS');
    coordinator.complete();
    expect(coordinator.init({ known: firstProducer }).producer).toEqual(at(1));
  });

  test('a transactional id expires if it is not used, but not while it has an open transaction', () => {
    const coordinator = new TestCoordinator();
    for (const id of ['idle', 'also idle']) coordinator.init({ id });
    coordinator.init({ timeoutMs: 10_000_000 });
    coordinator.add(at(0, 3n));

    coordinator.tick(600_000);

    expect(coordinator.core.size).toBe(1);
    expect(coordinator.log.slice(-2)).toEqual([
      { transactionalId: 'idle', transaction: null },
      { transactionalId: 'also idle', transaction: null },
    ]);
    expect(coordinator.status).toBe('Ongoing');
  });
});

describe('transactions after a coordinator failover (KAFKA-16352, KAFKA-9777, txn-stuck-prepare)', () => {
  test.each([
    { committed: true, clientVersion: 2 },
    { committed: false, clientVersion: 2 },
    { committed: true, clientVersion: v1 },
  ])(
    'after a failover, the new coordinator writes the same transaction markers (committed=$committed, transaction version $clientVersion, T1, T7)',
    (given) => {
      const coordinator = createCoordinatorWithProducer();
      coordinator.add(firstProducer, [0, 3], given.clientVersion);
      const next = coordinator.end(firstProducer, given.committed, given.clientVersion).producer!;
      const before = coordinator.markers;

      coordinator.failover();

      expect(coordinator.markers).toEqual(before);
      expect(errorNameThrownBy(() => coordinator.end(firstProducer, given.committed, given.clientVersion))).toBe('CONCURRENT_TRANSACTIONS');
      coordinator.complete();
      expect(coordinator.end(firstProducer, given.committed, given.clientVersion).producer).toEqual(next);
      expect(coordinator.add(next)).toBe(true);
    },
  );

  test('an open transaction keeps its partitions and its timeout after a coordinator failover', () => {
    const coordinator = new TestCoordinator();
    coordinator.init({ timeoutMs: 5000 });
    coordinator.add(firstProducer, [0, 3]);

    coordinator.failover();
    coordinator.tick(6000);

    expect(coordinator.markers).toMatchObject([{ ...at(1), partitions: new Map([['orders', new Set([0, 3])]]) }]);
  });
});

test('when the memory for transactions is used up, new transactional ids are refused, and existing ones continue', () => {
  const memory = new StateMemory(1500);
  const core = new TransactionCoordinator(testSettings, memory);
  core.stateSize.moveTo(memory.size);
  const { scope } = new TestCoordinator();
  const init = (id: string) => {
    const { records } = core.initProducerId({ transactionalId: id, timeoutMs: 1000, currentProducer: undefined, newProducerId: 1n }, scope);
    for (const record of records) core.replay(record);
  };
  init('a');
  init('b');

  expect(errorNameThrownBy(() => init('c'))).toBe('COORDINATOR_NOT_AVAILABLE');
  init('a');
  core.replay({ transactionalId: 'b', transaction: null });
  init('c');
  expect(core.size).toBe(2);
});
