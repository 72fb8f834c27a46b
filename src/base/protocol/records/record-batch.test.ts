import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Codec } from '../compression/codec.ts';
import { summarize } from '../testing.ts';
import { batchesIn, batchSizeAt, nextBatch } from './batches.ts';
import { buildRecordBatch } from './build.ts';
import { layout, recordBatchHeaderSize } from './layout.ts';
import { RecordBatch } from './record-batch.ts';
import { arbitraryRecord, errorNameOf, withModifiedBytes, withRecordData } from './testing.ts';

const codecs: Codec[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
const compressingCodecs = codecs.slice(1);
const helloBatch = buildRecordBatch({ records: [{ key: 'greeting', value: 'Hello', timestamp: 1000 }, { value: 'World' }] });

test.each(codecs)('records survive encoding and decoding with compression %s', async (compression) => {
  const anyBatch = fc.record({
    records: fc.array(arbitraryRecord, { minLength: 1, maxLength: 30 }),
    baseOffset: fc.bigInt({ min: 0n, max: 2n ** 62n }),
    leaderEpoch: fc.nat(),
    producerId: fc.bigInt({ min: 0n, max: 2n ** 63n - 1n }),
    producerEpoch: fc.nat(32767),
    baseSequence: fc.nat(),
    isTransactional: fc.boolean(),
  });
  await fc.assert(
    fc.property(anyBatch, (input) => {
      const batch = new RecordBatch(buildRecordBatch({ ...input, compression }));

      expect(errorNameOf(() => batch.validateForProduce())).toBe('NONE');
      expect(errorNameOf(() => summarize(batch))).toBe('NONE');
      expect([...batch.records()]).toEqual(input.records.map((record, index) => ({ offset: input.baseOffset + BigInt(index), ...record })));
      expect(batch.baseOffset).toBe(input.baseOffset);
      expect(batch.lastOffset).toBe(input.baseOffset + BigInt(input.records.length - 1));
      expect(batch.partitionLeaderEpoch).toBe(input.leaderEpoch);
      expect(batch.compression).toBe(compression);
      expect(batch.producerId).toBe(input.producerId);
      expect(batch.producerEpoch).toBe(input.producerEpoch);
      expect(batch.baseSequence).toBe(input.baseSequence);
      expect(batch.isTransactional).toBe(input.isTransactional);
      expect(batch.baseTimestamp).toBe(input.records[0]!.timestamp);
      expect(batch.maxTimestamp).toBe(input.records.map(({ timestamp }) => timestamp).reduce((one, other) => (other > one ? other : one)));
    }),
  );
});

test('buildRecordBatch encodes strings as UTF-8, and uses defaults for missing fields', () => {
  const batch = new RecordBatch(buildRecordBatch({ records: [{ value: 'größer' }] }));

  expect([...batch.records()]).toEqual([{ offset: 0n, timestamp: -1n, key: null, value: Buffer.from('größer'), headers: [] }]);
  expect(batch.partitionLeaderEpoch).toBe(-1);
  expect(batch.producerId).toBe(-1n);
  expect(batch.lastSequence).toBe(-1);
  expect(batch.timestampType).toBe('CreateTime');
});

test('lastSequence wraps around to 0 after 2^31-1', () => {
  const records = [{ value: 'a' }, { value: 'b' }, { value: 'c' }];
  const batch = new RecordBatch(buildRecordBatch({ records, producerId: 1n, producerEpoch: 0, baseSequence: 2 ** 31 - 2 }));

  expect(batch.lastSequence).toBe(0);
});

test('a compacted batch can have offset gaps, its original last offset and a delete horizon', () => {
  const records = [
    { offset: 12n, value: 'a', timestamp: 5n },
    { offset: 15n, value: 'b', timestamp: 9n },
  ];

  const batch = new RecordBatch(buildRecordBatch({ records, baseOffset: 10n, lastOffsetDelta: 9, deleteHorizonMs: 1000n }));

  expect([...batch.records()].map(({ offset, timestamp }) => ({ offset, timestamp }))).toEqual([
    { offset: 12n, timestamp: 5n },
    { offset: 15n, timestamp: 9n },
  ]);
  expect(batch.lastOffset).toBe(19n);
  expect(batch.deleteHorizonMs).toBe(1000n);
  expect(batch.maxTimestamp).toBe(9n);
});

test.each(codecs)('a batch with compression %s remains valid after compaction has removed all its records', (compression) => {
  const batch = new RecordBatch(buildRecordBatch({ records: [], lastOffsetDelta: 4, compression }));

  expect([...batch.records()]).toEqual([]);
  expect(batch.isValidCrc()).toBe(true);
  expect(batch.lastOffset).toBe(4n);
});

test.each([
  { problem: 'there are neither records nor a last offset', input: { records: [] } },
  {
    problem: 'an offset occurs twice',
    input: {
      records: [
        { offset: 1n, value: 'a' },
        { offset: 1n, value: 'b' },
      ],
    },
  },
  { problem: 'an offset is below the base offset', input: { baseOffset: 5n, records: [{ offset: 4n, value: 'a' }] } },
  { problem: 'the last offset is below that of the last record', input: { records: [{ offset: 4n, value: 'a' }], lastOffsetDelta: 3 } },
])('buildRecordBatch throws if $problem', ({ input }) => {
  expect(() => buildRecordBatch(input)).toThrow(RangeError);
});

test('assignOffsets sets the base offset and leader epoch, and the checksum remains valid', () => {
  const batch = new RecordBatch(Buffer.from(helloBatch));

  batch.assignOffsets(1n << 60n, 77);

  expect(batch.isValidCrc()).toBe(true);
  expect(batch.baseOffset).toBe(1n << 60n);
  expect(batch.partitionLeaderEpoch).toBe(77);
  expect([...batch.records()].map(({ offset }) => offset)).toEqual([1n << 60n, (1n << 60n) + 1n]);
});

test('setLogAppendTime sets the timestamp of all records and updates the checksum', () => {
  const batch = new RecordBatch(Buffer.from(helloBatch));

  batch.setLogAppendTime(5555);

  expect(batch.isValidCrc()).toBe(true);
  expect(batch.timestampType).toBe('LogAppendTime');
  expect([...batch.records()].map(({ timestamp }) => timestamp)).toEqual([5555n, 5555n]);
});

describe('consecutive record batches in one buffer', () => {
  const row = Buffer.concat([helloBatch, helloBatch, helloBatch]);

  test('batchesIn returns consecutive batches in order', () => {
    const found = [...batchesIn(row)];

    expect(found.map(({ position }) => position)).toEqual([0, helloBatch.length, 2 * helloBatch.length]);
    for (const batch of found) expect(batch.buffer.equals(helloBatch)).toBe(true);
  });

  test('batchesIn stops before an incomplete batch', () => {
    for (let length = 0; length < row.length; length++) {
      expect([...batchesIn(row.subarray(0, length))].length).toBe(Math.floor(length / helloBatch.length));
    }
  });

  test('assignOffsets changes the batch in the original buffer, not a copy', () => {
    const copy = Buffer.from(row);
    let offset = 100n;
    for (const batch of batchesIn(copy)) {
      batch.assignOffsets(offset, 4);
      offset = batch.lastOffset + 1n;
    }

    expect([...batchesIn(copy)].map((batch) => batch.baseOffset)).toEqual([100n, 102n, 104n]);
    expect([...batchesIn(copy)].every((batch) => batch.isValidCrc())).toBe(true);
  });

  test('if the buffer contains only the header of a batch, sizeInBytes includes the missing records and isComplete is false', () => {
    const batch = new RecordBatch(helloBatch.subarray(0, recordBatchHeaderSize));

    expect(batch.sizeInBytes).toBe(helloBatch.length);
    expect(batch.isComplete).toBe(false);
    expect(batch.isValidCrc()).toBe(false);
    expect(errorNameOf(() => batch.buffer)).toBe('CORRUPT_MESSAGE');
    expect(errorNameOf(() => [...batch.records()])).toBe('CORRUPT_MESSAGE');
  });

  test('batchSizeAt returns the size of a batch if at least its first 17 bytes are available', () => {
    expect(batchSizeAt(helloBatch.subarray(0, 17), 0)).toBe(helloBatch.length);
    expect(batchSizeAt(helloBatch.subarray(0, 16), 0)).toBeUndefined();
    expect(batchSizeAt(row, helloBatch.length)).toBe(helloBatch.length);
  });

  test.each([
    { content: 'zeros', bytes: Buffer.alloc(100) },
    { content: 'a batch of magic 1', bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt8(1, layout.magic)) },
    { content: 'a negative length', bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt32BE(-1, layout.batchLength)) },
    {
      content: 'a length shorter than a header',
      bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt32BE(48, layout.batchLength)),
    },
  ])('nextBatch throws CORRUPT_MESSAGE for a buffer with $content', ({ bytes }) => {
    expect(errorNameOf(() => nextBatch(bytes, 0))).toBe('CORRUPT_MESSAGE');
  });
});

describe('validateForProduce', () => {
  const idempotent = buildRecordBatch({ records: [{ value: 'Hello' }], producerId: 5n, producerEpoch: 0, baseSequence: 0 });
  const { magic, attributes, recordCount, lastOffsetDelta, producerEpoch, baseSequence, producerId, batchLength } = layout;

  test.each([
    { property: 'of magic 1', bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt8(1, magic)), error: 'INVALID_RECORD' },
    { property: 'with a wrong checksum', bytes: Buffer.from(helloBatch).fill('h', 70, 71), error: 'CORRUPT_MESSAGE' },
    { property: 'that is truncated', bytes: helloBatch.subarray(0, -1), error: 'INVALID_RECORD' },
    {
      property: 'with a length below the header size',
      bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt32BE(0, batchLength)),
      error: 'CORRUPT_MESSAGE',
    },
    {
      property: 'with a length of 2 GiB',
      bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt32BE(2 ** 31 - 1, batchLength)),
      error: 'INVALID_RECORD',
    },
    { property: 'followed by another batch', bytes: Buffer.concat([helloBatch, helloBatch]), error: 'INVALID_RECORD' },
    {
      property: 'of an unknown codec',
      bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt16BE(5, attributes)),
      error: 'UNSUPPORTED_COMPRESSION_TYPE',
    },
    {
      property: 'of control records',
      bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt16BE(0x20, attributes)),
      error: 'INVALID_RECORD',
    },
    {
      property: 'with a delete horizon',
      bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt16BE(0x40, attributes)),
      error: 'INVALID_RECORD',
    },
    {
      property: 'with LogAppendTime',
      bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt16BE(0x08, attributes)),
      error: 'NONE',
    },
    {
      property: 'of no records',
      bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt32BE(0, recordCount)),
      error: 'INVALID_RECORD',
    },
    {
      property: 'of -1 records',
      bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt32BE(-1, recordCount)),
      error: 'INVALID_RECORD',
    },
    {
      property: 'whose count and last offset differ',
      bytes: withModifiedBytes(helloBatch, (copy) => copy.writeInt32BE(2, lastOffsetDelta)),
      error: 'INVALID_RECORD',
    },
    {
      property: 'with a record count that is too high for its length',
      bytes: withModifiedBytes(helloBatch, (copy) => {
        copy.writeInt32BE(2 ** 31 - 1, recordCount);
        copy.writeInt32BE(2 ** 31 - 2, lastOffsetDelta);
      }),
      error: 'INVALID_RECORD',
    },
    {
      property: 'whose records are missing',
      bytes: withRecordData(
        withModifiedBytes(helloBatch, (copy) => copy.writeInt16BE(1, attributes)),
        Buffer.alloc(0),
      ),
      error: 'INVALID_RECORD',
    },
    {
      property: 'with a producer id and no epoch',
      bytes: withModifiedBytes(idempotent, (copy) => copy.writeInt16BE(-1, producerEpoch)),
      error: 'INVALID_RECORD',
    },
    {
      property: 'with a producer id and no sequence',
      bytes: withModifiedBytes(idempotent, (copy) => copy.writeInt32BE(-1, baseSequence)),
      error: 'INVALID_RECORD',
    },
    {
      property: 'of a transaction without a producer id',
      bytes: withModifiedBytes(idempotent, (copy) => {
        copy.writeInt16BE(0x10, attributes);
        copy.writeBigInt64BE(-1n, producerId);
      }),
      error: 'INVALID_RECORD',
    },
    { property: 'that is valid', bytes: helloBatch, error: 'NONE' },
    { property: 'of an idempotent producer', bytes: idempotent, error: 'NONE' },
  ])('the result of validateForProduce for a batch $property is $error', ({ bytes, error }) => {
    expect(errorNameOf(() => new RecordBatch(bytes).validateForProduce())).toBe(error);
  });

  test.each(codecs)('validateForProduce detects each flipped bit and each truncation of a batch with compression %s', (compression) => {
    const batch = buildRecordBatch({ records: [{ key: 'k', value: 'a value, a value, a value' }, { value: 'b' }], compression });

    for (let bit = 8 * layout.batchLength; bit < 8 * batch.length; bit++) {
      const byte = bit >> 3;
      if (byte >= layout.partitionLeaderEpoch && byte < layout.magic) continue;
      const copy = Buffer.from(batch);
      copy[byte]! ^= 1 << (bit & 7);
      expect(`bit ${bit}: ${errorNameOf(() => new RecordBatch(copy).validateForProduce())}`).not.toBe(`bit ${bit}: NONE`);
    }
    for (let length = 0; length < batch.length; length++) {
      const expected = length < recordBatchHeaderSize ? 'CORRUPT_MESSAGE' : 'INVALID_RECORD';
      expect(errorNameOf(() => new RecordBatch(batch.subarray(0, length)).validateForProduce())).toBe(expected);
    }
  });
});

describe('decoding malformed records', () => {
  const one = buildRecordBatch({ records: [{ value: 'v' }] });
  // The bytes are: length, attributes, timestamp delta, offset delta, key length, value length, value, header count.
  const good = [14, 0, 0, 0, 1, 2, 118, 0];

  test.each([
    { content: 'valid records', records: good, error: 'NONE' },
    { content: 'extra bytes after the last record', records: [...good, 0], error: 'INVALID_RECORD' },
    { content: 'more records than in the header', records: [...good, ...good], error: 'INVALID_RECORD' },
    { content: 'fewer records than in the header', records: [], error: 'INVALID_RECORD' },
    { content: 'a record with a negative length', records: [13, 0, 0, 0, 1, 2, 118, 0], error: 'INVALID_RECORD' },
    { content: 'a record that exceeds the batch', records: [16, 0, 0, 0, 1, 2, 118, 0], error: 'INVALID_RECORD' },
    { content: 'a record shorter than its fields', records: [12, 0, 0, 0, 1, 2, 118, 0], error: 'INVALID_RECORD' },
    { content: 'a record longer than its fields', records: [16, 0, 0, 0, 1, 2, 118, 0, 0], error: 'INVALID_RECORD' },
    { content: 'an empty record', records: [0], error: 'INVALID_RECORD' },
    { content: 'a key of length -2', records: [14, 0, 0, 0, 3, 2, 118, 0], error: 'INVALID_RECORD' },
    { content: 'a key that exceeds the record', records: [14, 0, 0, 0, 100, 2, 118, 0], error: 'INVALID_RECORD' },
    { content: 'a value that exceeds the record', records: [14, 0, 0, 0, 1, 100, 118, 0], error: 'INVALID_RECORD' },
    { content: '-1 headers', records: [14, 0, 0, 0, 1, 2, 118, 1], error: 'INVALID_RECORD' },
    { content: 'a billion headers', records: [22, 0, 0, 0, 1, 2, 118, 0x80, 0xa8, 0xd6, 0xb9, 0x07], error: 'INVALID_RECORD' },
    { content: 'a header without a key', records: [18, 0, 0, 0, 1, 2, 118, 2, 1, 1], error: 'INVALID_RECORD' },
    { content: 'a negative offset delta', records: [14, 0, 0, 1, 1, 2, 118, 0], error: 'INVALID_RECORD' },
    { content: 'an offset after the last of the batch', records: [14, 0, 0, 2, 1, 2, 118, 0], error: 'INVALID_RECORD' },
  ])('the result of records() for a batch with $content is $error', ({ records, error }) => {
    const batch = new RecordBatch(withRecordData(one, Buffer.from(records)));

    expect(errorNameOf(() => summarize(batch))).toBe(error);
    expect(errorNameOf(() => [...batch.records()])).toBe(error);
  });

  test('summarize() throws INVALID_RECORD for offsets that do not increase', () => {
    const two = buildRecordBatch({ records: [{ value: 'v' }, { value: 'v' }] });
    const batch = new RecordBatch(withRecordData(two, Buffer.from([...good, ...good])));

    expect(errorNameOf(() => summarize(batch))).toBe('INVALID_RECORD');
  });

  test('records() rejects a record count of 2^31-1 without allocating memory for it', () => {
    const batch = new RecordBatch(
      withModifiedBytes(one, (copy) => {
        copy.writeInt32BE(2 ** 31 - 1, layout.recordCount);
        copy.writeInt32BE(2 ** 31 - 2, layout.lastOffsetDelta);
      }),
    );

    expect(errorNameOf(() => [...batch.records()])).toBe('INVALID_RECORD');
  });

  test('for random bytes, records() and summarize() either both succeed or both throw the same KafkaError', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), fc.nat(5), fc.nat(4), (bytes, count, codec) => {
        const batch = new RecordBatch(
          withModifiedBytes(withRecordData(one, bytes), (copy) => {
            copy.writeInt32BE(count, layout.recordCount);
            copy.writeInt32BE(10, layout.lastOffsetDelta);
            copy.writeInt16BE(codec, layout.attributes);
          }),
        );

        const error = errorNameOf(() => [...batch.records()]);

        expect(['NONE', 'INVALID_RECORD', 'MESSAGE_TOO_LARGE']).toContain(error);
        expect(errorNameOf(() => summarize(batch))).toBe(error);
      }),
      { numRuns: 700 },
    );
  });

  test('summarize() returns the lowest and highest timestamp, and whether a key is missing', async () => {
    await fc.assert(
      fc.property(fc.array(arbitraryRecord, { minLength: 1, maxLength: 20 }), (records) => {
        const timestamps = records.map(({ timestamp }) => timestamp).sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));

        expect(summarize(new RecordBatch(buildRecordBatch({ records })))).toMatchObject({
          minTimestamp: timestamps[0],
          maxTimestamp: timestamps.at(-1),
          hasNullKey: records.some(({ key }) => key === null),
          hasOffsetGaps: false,
        });
      }),
      { examples: [[[{ key: null, value: null, headers: [], timestamp: -(2n ** 63n) }]]] },
    );
  });

  test.each(compressingCodecs)(
    'a %s decompression bomb passes validateForProduce, but decompressing its records throws MESSAGE_TOO_LARGE',
    (compression) => {
      const bomb = buildRecordBatch({ compression, records: [{ value: Buffer.alloc(4 * 1024 * 1024) }] });
      const batch = new RecordBatch(bomb);

      expect(errorNameOf(() => batch.validateForProduce())).toBe('NONE');
      expect(errorNameOf(() => summarize(batch, 1024 * 1024))).toBe('MESSAGE_TOO_LARGE');
    },
  );

  test.each(compressingCodecs)('records() throws INVALID_RECORD for invalid %s data', (compression) => {
    const header = buildRecordBatch({ compression, records: [{ value: 'x' }] });
    const batch = new RecordBatch(withRecordData(header, Buffer.from('these bytes are not compressed')));

    expect(errorNameOf(() => [...batch.records()])).toBe('INVALID_RECORD');
  });
});
