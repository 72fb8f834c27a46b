import * as fc from 'fast-check';
import { test } from 'vitest';
import { transactionRecordCodec } from '#coordinators/transaction/records.ts';
import { TestCoordinator, transactionalId } from '#coordinators/transaction/testing.ts';
import { encodeMessage, KafkaError } from '#protocol';
import { type TransactionLogValueInput, transactionLogKey, transactionLogValue } from '#protocol/stored/transactions.ts';
import { valuesOf } from './arbitrary.ts';

const valueVersion = 1;

test('the transaction coordinator loads and serves a transactional id whose record has arbitrary valid values', async () => {
  await fc.assert(
    fc.property(valuesOf(transactionLogValue, valueVersion), fc.nat({ max: 7 }), (value, transactionStatus) => {
      const stored = { ...(value as TransactionLogValueInput), transactionStatus };
      const record = transactionRecordCodec.decode(
        withVersion(0, encodeMessage(transactionLogKey, 0, { transactionalId })),
        withVersion(valueVersion, encodeMessage(transactionLogValue, valueVersion, stored)),
      );
      if (record === undefined) return;
      const coordinator = new TestCoordinator();
      coordinator.apply({ records: [record], response: true });
      coordinator.failover();
      const { producerId, producerEpoch } = record.transaction!;

      ignoreRejection(() => coordinator.init());
      ignoreRejection(() => coordinator.add({ producerId, producerEpoch }));
      ignoreRejection(() => coordinator.end({ producerId, producerEpoch }, true));
      coordinator.complete();
      coordinator.tick(60_000);
      coordinator.complete();
      coordinator.failover();
    }),
    { numRuns: 1000 },
  );
});

/** Runs a request that may be rejected. Any exception other than a KafkaError fails the test. */
function ignoreRejection(request: () => unknown): void {
  try {
    request();
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
  }
}

function withVersion(version: number, body: Buffer): Buffer {
  return Buffer.concat([Buffer.from([0, version]), body]);
}
