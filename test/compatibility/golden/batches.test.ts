import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { batchesIn, buildRecordBatch, controlRecordType, RecordBatch, readEndTransactionMarker } from '#protocol';
import { summarize } from '../../../src/base/protocol/testing.ts';
import { describeBatches } from './describe-batches.ts';

interface Golden {
  file: string;
  bytes: Buffer;
  batches: object[];
}

const all: Golden[] = readdirSync(import.meta.dirname)
  .filter((file) => file.startsWith('batches-') && file.endsWith('.json'))
  .map(golden);

function golden(file: string): Golden {
  const { bytes, batches } = JSON.parse(readFileSync(new URL(file, import.meta.url), 'utf8'));
  return { file, bytes: Buffer.from(bytes, 'hex'), batches };
}

/** Decodes a record batch and encodes its records again. */
function encodeAgain(batch: RecordBatch): Buffer {
  return buildRecordBatch({
    records: [...batch.records()],
    baseOffset: batch.baseOffset,
    leaderEpoch: batch.partitionLeaderEpoch,
    compression: batch.compression,
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    baseSequence: batch.baseSequence,
    isTransactional: batch.isTransactional,
    isControl: batch.isControl,
    timestampType: batch.timestampType,
    timestamp: batch.maxTimestamp,
    lastOffsetDelta: batch.lastOffsetDelta,
    deleteHorizonMs: batch.deleteHorizonMs,
  });
}

test.each(all)('our decoder and the decoder of Kafka return the same records for the record batches in $file', ({ bytes, batches }) => {
  expect(describeBatches(bytes)).toEqual(batches);
});

test.each(all)('every record batch that Kafka wrote to $file is valid, and there are no other bytes between the batches', ({ bytes }) => {
  let position = 0;
  for (const batch of batchesIn(bytes)) {
    expect(batch.position).toBe(position);
    if (!batch.isControl && batch.timestampType === 'CreateTime' && batch.deleteHorizonMs === undefined) {
      expect(() => new RecordBatch(batch.buffer).validateForProduce()).not.toThrow();
    }
    expect(() => summarize(batch)).not.toThrow();
    position += batch.sizeInBytes;
  }

  expect(position).toBe(bytes.length);
});

const uncompressed = all.flatMap(({ file, bytes }) =>
  [...batchesIn(bytes)].filter((batch) => batch.compression === 'none').map((batch) => ({ file, at: batch.baseOffset, batch })),
);

test.each(uncompressed)('encoding the uncompressed batch with base offset $at in $file returns the same bytes as Kafka', ({ batch }) => {
  expect(encodeAgain(batch).toString('hex')).toBe(batch.buffer.toString('hex'));
});

const compressed = all.flatMap(({ file, bytes }) =>
  [...batchesIn(bytes)].filter((batch) => batch.compression !== 'none').map((batch) => ({ file, at: batch.baseOffset, batch })),
);

test.each(compressed)(
  'the compressed batch with base offset $at in $file has the same records after it was decoded and encoded again',
  ({ batch }) => {
    const again = new RecordBatch(encodeAgain(batch));

    expect([...again.records()]).toEqual([...batch.records()]);
    expect(again.deleteHorizonMs).toBe(batch.deleteHorizonMs);
    expect(again.lastOffset).toBe(batch.lastOffset);
  },
);

test('control records of the Raft log are decoded to their types', () => {
  const types = [...batchesIn(golden('batches-raft-control.json').bytes)].flatMap((batch) =>
    [...batch.records()].map((record) => controlRecordType(record.key)),
  );

  expect(types).toEqual(['LEADER_CHANGE', 'SNAPSHOT_HEADER', 'SNAPSHOT_FOOTER', 'KRAFT_VERSION', 'KRAFT_VOTERS']);
});

test.each([
  { file: 'batches-commit-marker.json', expected: { type: 'COMMIT', coordinatorEpoch: 12 } },
  { file: 'batches-abort-marker.json', expected: { type: 'ABORT', coordinatorEpoch: 0 } },
])('the transaction marker in $file is decoded to its type and coordinator epoch', ({ file, expected }) => {
  const [record] = new RecordBatch(golden(file).bytes).records();

  expect(readEndTransactionMarker(record!)).toEqual(expected);
});
