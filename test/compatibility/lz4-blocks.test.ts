/** Tests the LZ4 block decoder with random and damaged blocks, and compares it with liblz4. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { requireKoffi } from '#platform/node/optimizations/libc.ts';
import { MalformedDataError } from '#protocol/compression/failures.ts';
import { chunkBytes, DecoderOutput } from '#protocol/compression/format.ts';
import { Lz4BlockDecoder } from '#protocol/compression/lz4-block.ts';

/** Stands for the data of an earlier batch. */
const marker = 0xee;
const maxBlockBytes = 4 * 1024 * 1024;

/** An output whose unwritten bytes are all {@link marker}. */
class UsedOutput extends DecoderOutput {
  #previous: Buffer | undefined;

  override buffer(size: number, keptBytes = 0): Buffer {
    const buffer = super.buffer(size, keptBytes);
    if (buffer !== this.#previous) buffer.fill(marker, keptBytes);
    this.#previous = buffer;
    return buffer;
  }
}

/**
 * Decodes a block that is linked to the uncompressed block `history`. Markers surround both in the input.
 * @returns undefined if the decoder rejects the block
 */
function decode(block: Buffer, history: Buffer = Buffer.alloc(0), maxBytes = maxBlockBytes) {
  const margin = Buffer.alloc(16, marker);
  const from = history.length + margin.length;
  let memoryBytes = 0;
  const output = new UsedOutput({ add: (bytes) => void (memoryBytes += bytes) }, Number.POSITIVE_INFINITY);
  const decoder = new Lz4BlockDecoder(Buffer.concat([margin, history, margin, block, margin]).subarray(margin.length), output);
  try {
    decoder.copy(0, history.length);
    const chunks = Array.from(decoder.decode(from, from + block.length, maxBytes), (chunk) => Buffer.from(chunk));
    return { content: Buffer.concat(chunks), memoryBytes };
  } catch (error) {
    if (error instanceof MalformedDataError) return undefined;
    throw error;
  } finally {
    output.close();
  }
}

interface Sequence {
  readonly literals: Uint8Array;
  readonly distance: number;
  readonly matchBytes: number;
}

function buildBlock(sequences: readonly Sequence[], lastLiterals: Uint8Array): Buffer {
  const extension = (length: number) =>
    length < 15 ? [] : [...Array<number>(Math.floor((length - 15) / 255)).fill(255), (length - 15) % 255];
  const start = (literals: Uint8Array, matchCode: number) => [
    Buffer.from([(Math.min(literals.length, 15) << 4) | Math.min(matchCode, 15), ...extension(literals.length)]),
    literals,
  ];
  return Buffer.concat([
    ...sequences.flatMap(({ literals, distance, matchBytes }) => [
      ...start(literals, matchBytes - 4),
      Buffer.from([distance & 0xff, distance >> 8, ...extension(matchBytes - 4)]),
    ]),
    ...start(lastLiterals, 0),
  ]);
}

/** Returns bytes without markers and without a short period. Many of them are NaNs if read as float64. */
function noise(size: number, seed = 1): Buffer {
  const bytes = Buffer.alloc(size);
  for (let at = 0, state = seed; at < size; at++) {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) | 0;
    bytes[at] = [0x7f, 0xf0, 0xff][state >>> 29] ?? (state >>> 16) % marker;
  }
  return bytes;
}

const noises = (sizes: fc.Arbitrary<number>) => fc.tuple(sizes, fc.integer()).map(([size, seed]) => noise(size, seed));
const lengths = fc.oneof(
  { arbitrary: fc.nat(20), weight: 40 },
  { arbitrary: fc.nat(600), weight: 10 },
  { arbitrary: fc.nat(300_000), weight: 1 },
);
/** The last kind of history fills the buffer almost completely, so that the window moves within the block. */
const histories = noises(fc.oneof(fc.constant(0), fc.nat(100), fc.integer({ min: chunkBytes - 600, max: chunkBytes })));

/** Blocks that follow the specification. With `overshoot`, a match may start that many bytes before the output, or at distance 0. */
function blocks(overshoot = 0) {
  const sequence = fc.record({
    literals: noises(lengths),
    reach: fc.oneof(fc.nat(20), fc.nat(65_535), fc.constant(65_535)),
    extra: lengths,
  });
  const lastLiterals = noises(lengths.map((length) => length + 12));
  return fc.tuple(histories, fc.array(sequence, { maxLength: 12 }), lastLiterals).map(([history, drafts, last]) => {
    let written = history.length;
    const sequences = drafts.map((draft) => {
      const literals = written + draft.literals.length === 0 ? noise(1) : draft.literals;
      const distance = Math.max(overshoot === 0 ? 1 : 0, Math.min(draft.reach, written + literals.length + overshoot));
      written += literals.length + draft.extra + 4;
      return { literals, distance, matchBytes: draft.extra + 4 };
    });
    return { history, block: buildBlock(sequences, last), size: written + last.length - history.length };
  });
}

const damagedBlocks = fc
  .tuple(blocks(), fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 }), fc.oneof(fc.constant(0), fc.nat(40)))
  .map(([{ history, block }, changes, cutBytes]) => {
    const damaged = Buffer.from(block);
    for (const [at, byte] of changes) damaged[at % damaged.length] = byte;
    return { history, block: damaged.subarray(0, Math.max(0, damaged.length - cutBytes)) };
  });
const randomBlocks = fc.record({ history: histories, block: fc.uint8Array({ maxLength: 30 }).map((bytes) => Buffer.from(bytes)) });

/** Loads the decoder of liblz4, the reference implementation. Most Linux systems have it, because apt and systemd need it. */
function loadReference() {
  try {
    const library = requireKoffi()?.load('liblz4.so.1');
    return library?.func('LZ4_decompress_safe_usingDict', 'int', ['void *', 'void *', 'int', 'int', 'void *', 'int']);
  } catch {
    return undefined;
  }
}
const reference = loadReference();

describe.runIf(reference !== undefined)('compared with liblz4', () => {
  const target = Buffer.alloc(maxBlockBytes);
  /** The result is valid until the next call. */
  function decodeWithReference(block: Buffer, history: Buffer): Buffer | undefined {
    const size = reference!(block, target, block.length, target.length, history, history.length);
    return size < 0 ? undefined : target.subarray(0, size);
  }

  test('a valid block decodes to the same bytes, and only if it fits the maximum block size', async () => {
    await fc.assert(
      fc.property(blocks(), ({ block, history, size }) => {
        expect(decode(block, history, size)?.content.equals(decodeWithReference(block, history)!)).toBe(true);
        expect(decode(block, history, size - 1) === undefined).toBe(true);
      }),
      { numRuns: 300 },
    );
  });

  /**
   * The specification wants five literals at the end of a block, which only liblz4 enforces. These bytes append a match and enough
   * literals to a block. 0xd0 is the length of the match if the last token announces one, and otherwise the next token.
   */
  const regularEnd = Buffer.from([1, 0, 0xd0, 0xc0, ...noise(12)]);

  test.each([
    { kind: 'a block with invalid distances', inputs: blocks(1) },
    { kind: 'a damaged block', inputs: damagedBlocks },
    { kind: 'a random block', inputs: randomBlocks },
  ])('$kind is rejected by both, or decodes to the same bytes', async ({ inputs }) => {
    await fc.assert(
      fc.property(inputs as typeof randomBlocks, ({ block, history }) => {
        const content = decode(block, history)?.content;

        let expected = decodeWithReference(block, history);
        if (content !== undefined)
          expected ??= decodeWithReference(Buffer.concat([block, regularEnd]), history)?.subarray(0, content.length);

        expect(content?.length).toBe(expected?.length);
        expect(content?.equals(expected!) ?? true).toBe(true);
      }),
      { numRuns: 500 },
    );
  });
});

test('a block with invalid distances never yields bytes of an earlier batch', async () => {
  await fc.assert(
    fc.property(blocks(1), ({ block, history }) => {
      expect(decode(block, history)?.content.includes(marker) ?? false).toBe(false);
    }),
  );
});

test('a match repeats the bytes before it, at each short distance and length', () => {
  for (let distance = 1; distance <= 17; distance++)
    for (const matchBytes of [4, 7, 8, 9, 15, 16, 17, 18, 19, 255, 256, 257, 1000]) {
      const literals = noise(distance);

      const content = decode(buildBlock([{ literals, distance, matchBytes }], Buffer.alloc(0)))?.content;

      expect(content).toEqual(Buffer.alloc(distance + matchBytes, literals));
    }
});

test('a large block of short sequences needs the memory of only one chunk', () => {
  const literals = noise(100);
  const block = buildBlock(Array<Sequence>(4000).fill({ literals, distance: 100, matchBytes: 900 }), literals);

  const { content, memoryBytes } = decode(block)!;

  expect(content.equals(Buffer.alloc(4_000_100, literals))).toBe(true);
  expect(memoryBytes).toBe(chunkBytes);
});

test('a match of 1 GB is rejected', () => {
  const block = Buffer.concat([Buffer.from([0x1f, 65, 1, 0]), Buffer.alloc(maxBlockBytes - 6, 255), Buffer.from([0, 0])]);

  expect(decode(block)).toBeUndefined();
});
