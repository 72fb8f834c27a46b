import { type DecodedOf, decodeMessageAt, encodeWithPrefix, type Message, ProtocolError } from '#protocol';
import { transactionLogKey, transactionLogValue } from '#protocol/stored/transactions.ts';
import type { RecordCodec } from '../runtime/index.ts';
import { type TransactionRecord, transactionStatuses } from './transaction.ts';

const keyVersion = 0;
/** Value version 1, which contains the fields for transaction version 2. Kafka 3.8 and later can read this version. */
const valueVersion = 1;

/** Encodes and decodes the records of `__transaction_state` in Kafka's format. `lastProducerEpoch` is not stored. */
export const transactionRecordCodec: RecordCodec<TransactionRecord> = {
  encode({ transactionalId, transaction }) {
    const key = encodeWithPrefix(keyVersion, transactionLogKey, keyVersion, { transactionalId });
    if (transaction === null) return { key, value: null };
    const {
      producerId,
      previousProducerId,
      nextProducerId,
      producerEpoch,
      timeoutMs,
      status,
      partitions,
      startMs,
      updatedMs,
      clientVersion,
    } = transaction;
    const value = encodeWithPrefix(valueVersion, transactionLogValue, valueVersion, {
      producerId,
      previousProducerId,
      nextProducerId,
      producerEpoch,
      transactionTimeoutMs: timeoutMs,
      transactionStatus: transactionStatuses.indexOf(status),
      // Kafka writes null if the transactional id has not had a transaction yet.
      transactionPartitions:
        status === 'Empty' ? null : Array.from(partitions, ([topic, indexes]) => ({ topic, partitionIds: [...indexes] })),
      transactionLastUpdateTimestampMs: BigInt(updatedMs),
      transactionStartTimestampMs: BigInt(startMs),
      clientTransactionVersion: clientVersion,
    });
    return { key, value };
  },

  decode(key, value) {
    if (key.length < 2 || key.readInt16BE(0) !== keyVersion) return undefined;
    const { transactionalId } = decodeWithVersion(transactionLogKey, key);
    if (value === null) return { transactionalId, transaction: null };
    const stored = decodeWithVersion(transactionLogValue, value);
    const status = transactionStatuses[stored.transactionStatus];
    if (status === undefined) return undefined;
    const partitions = new Map(
      (stored.transactionPartitions ?? []).map(({ topic, partitionIds }) => [topic, new Set(partitionIds)] as const),
    );
    return {
      transactionalId,
      transaction: {
        transactionalId,
        status,
        producerId: stored.producerId,
        producerEpoch: stored.producerEpoch,
        lastProducerEpoch: -1,
        previousProducerId: stored.previousProducerId,
        nextProducerId: stored.nextProducerId,
        timeoutMs: stored.transactionTimeoutMs,
        partitions,
        startMs: toMilliseconds(stored.transactionStartTimestampMs),
        updatedMs: toMilliseconds(stored.transactionLastUpdateTimestampMs),
        clientVersion: stored.clientTransactionVersion,
      },
    };
  },
};

function decodeWithVersion<M extends Message>(message: M, bytes: Buffer): DecodedOf<M> {
  if (bytes.length < 2) throw new ProtocolError(`a ${message.name} in __transaction_state has no version`);
  return decodeMessageAt(message, bytes.readInt16BE(0), bytes, 2).value as DecodedOf<M>;
}

/** Converts a stored timestamp to a number. Limits it to the range of safe integers, so that it can be stored again. */
function toMilliseconds(timestamp: bigint): number {
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number(timestamp), Number.MAX_SAFE_INTEGER));
}
