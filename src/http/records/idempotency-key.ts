import { createHash } from 'node:crypto';
import type { Principal } from '#transport';
import type { RecordsIdentity } from './message-producer.ts';

/** First producer id for requests with an `Idempotency-Key`. Controllers assign producer ids from 0 upwards, so they never reach it. */
const firstProducerId = 2n ** 62n;
/** Limits the first sequence number to 30 bits. Sequence numbers have 31 bits, so those of all records in the request fit. */
const sequenceMask = 2 ** 30 - 1;

/**
 * Derives the producer id of a request from its `Idempotency-Key`, and the first sequence number from its content.
 *
 * The leader of a partition accepts any first sequence number from an unknown producer id. It detects a repeated request as a duplicate. It
 * rejects a different request with the same key, because the sequence number is not the next one. All replicas remember the producer id for
 * producer.id.expiration.ms, so the HTTP server needs no state.
 * @param content everything that determines the records
 */
export function identifyRequest(key: string, topic: string, user: Principal, content: readonly (string | Buffer)[]): RecordsIdentity {
  const id = hash([`${user.type}:${user.name}`, topic, key]).readBigUInt64BE();
  return { producerId: firstProducerId + (id % firstProducerId), baseSequence: hash(content).readUInt32BE() & sequenceMask };
}

function hash(parts: readonly (string | Buffer)[]): Buffer {
  const sum = createHash('sha256');
  for (const part of parts) sum.update(`${Buffer.byteLength(part)}:`).update(part);
  return sum.digest();
}
