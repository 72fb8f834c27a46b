import { gzipSync, zstdCompressSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { finishSteps } from '#util';
import { compress } from '../compression/compressor.ts';
import { MemoryLease } from '../compression/memory.ts';
import { summarize } from '../testing.ts';
import { buildRecordBatch } from './build.ts';
import { recordBatchHeaderSize } from './layout.ts';
import { RecordBatch } from './record-batch.ts';
import { filterBatch } from './rewrite.ts';
import { arbitraryRecord, errorNameOf } from './testing.ts';

const arbitraryRecords = fc.array(arbitraryRecord, { minLength: 1, maxLength: 6 });

/** Compresses each piece of the records to its own frame, so that chunks end anywhere in a record. */
function inPieces(plain: Buffer, codec: 'snappy' | 'lz4' | 'zstd', pieceBytes: number, cutBytes = 0): RecordBatch {
  const content = plain.subarray(recordBatchHeaderSize, plain.length - cutBytes);
  const frames: Buffer[] = [];
  for (let at = 0; at < content.length; at += pieceBytes) frames.push(compress(codec, content.subarray(at, at + pieceBytes)));
  return new RecordBatch(new RecordBatch(plain).withCompressedRecords(codec, Buffer.concat(frames)));
}

test.each(['snappy', 'lz4', 'zstd'] as const)(
  'records that span several %s chunks are read in the same way as uncompressed records',
  async (codec) => {
    await fc.assert(
      fc.property(arbitraryRecords, fc.integer({ min: 1, max: 90 }), fc.integer({ min: 1, max: 6 }), (records, pieceBytes, cutBytes) => {
        const plain = new RecordBatch(buildRecordBatch({ records }));
        const batch = inPieces(plain.buffer, codec, pieceBytes);
        const truncated = inPieces(plain.buffer, codec, pieceBytes, cutBytes);

        expect([...batch.records()]).toEqual([...plain.records()]);
        expect(summarize(batch)).toEqual(summarize(plain));
        expect(errorNameOf(() => summarize(truncated))).toBe('INVALID_RECORD');
        expect(errorNameOf(() => [...truncated.records()])).toBe('INVALID_RECORD');
      }),
    );
  },
);

test.each([-1, 0, 1])('records are read correctly if a gzip member ends %i bytes after the end of a 64 KiB input block', (distance) => {
  const plain = new RecordBatch(buildRecordBatch({ records: [{ value: Buffer.alloc(70_000, 7) }] }));
  const content = plain.buffer.subarray(recordBatchHeaderSize);
  const stored = (length: number) => gzipSync(content.subarray(0, length), { level: 0, chunkSize: 100_000 });
  const length = 65_000 + (65_536 + distance - stored(65_000).length);
  expect(stored(length)).toHaveLength(65_536 + distance);

  const batch = plain.withCompressedRecords('gzip', Buffer.concat([stored(length), gzipSync(content.subarray(length))]));

  expect(summarize(new RecordBatch(batch))).toEqual(summarize(plain));
});

test('two batches can be read alternately, even though decoders reuse their buffers', () => {
  const readers = ['a', 'b'].map((text) => {
    const plain = buildRecordBatch({ records: Array(3).fill({ value: text }) });
    return new RecordBatch(
      new RecordBatch(plain).withCompressedRecords('zstd', zstdCompressSync(plain.subarray(recordBatchHeaderSize))),
    ).records();
  });

  const values = [0, 1, 0, 1, 0, 1].map((index) => readers[index]!.next().value!.value);

  expect(values.join('')).toBe('ababab');
});

test.each(['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const)(
  'a filtered %s batch equals a batch that is built from the kept records',
  async (compression) => {
    await fc.assert(
      fc.property(arbitraryRecords, fc.option(fc.bigInt(0n, 2n ** 41n), { nil: undefined }), (records, deleteHorizonMs) => {
        const batch = new RecordBatch(buildRecordBatch({ records, compression }));
        const kept = [...batch.records()].filter(({ offset }) => offset % 2n === 0n);

        const copy = new RecordBatch(
          finishSteps(filterBatch(batch, new MemoryLease(undefined), { deleteHorizonMs }, (_, offset) => offset % 2n === 0n)),
        );

        const built = new RecordBatch(
          buildRecordBatch({ records: kept, compression, deleteHorizonMs, lastOffsetDelta: batch.lastOffsetDelta }),
        );
        expect([...copy.records()]).toEqual(kept);
        expect(copy.isValidCrc()).toBe(true);
        expect(copy.buffer.subarray(21, recordBatchHeaderSize)).toEqual(built.buffer.subarray(21, recordBatchHeaderSize));
      }),
    );
  },
);

test('seeking finds the same record as reading one by one, also across chunks and offset gaps', async () => {
  const cases = fc.tuple(fc.array(arbitraryRecord, { minLength: 1, maxLength: 20 }), fc.integer({ min: 1, max: 400 }), fc.nat(3));
  await fc.assert(
    fc.property(cases, fc.array(fc.bigInt(0n, 90n), { maxLength: 4 }), ([given, pieceBytes, gap], targets) => {
      const records = given.map((record, index) => ({ ...record, offset: BigInt(5 + index * (gap + 1)) }));
      const plain = new RecordBatch(buildRecordBatch({ baseOffset: 5n, records }));
      for (const batch of [plain, inPieces(plain.buffer, 'lz4', pieceBytes)]) {
        const reader = batch.read(new MemoryLease(undefined));
        const rest = plain.records();
        for (const target of targets) {
          let expected = rest.next().value;
          while (expected && expected.offset < target) expected = rest.next().value;
          expect(finishSteps(reader.seek(target)) ? finishSteps(reader.decode()) : undefined).toEqual(expected);
        }
      }
    }),
  );
});
