import { gzipSync, zstdCompressSync } from 'node:zlib';
import { describe, expect, test, vi } from 'vitest';
import { finishSteps } from '#util';
import type { KafkaError } from '../errors.ts';
import { decompress } from '../testing.ts';
import { compress } from './compressor.ts';
import { Decompressor } from './decompressor.ts';
import { MemoryLease } from './memory.ts';
import { streamingZlib } from './zlib.ts';

function withFallback<Result>(work: () => Result): Result {
  using _ = vi.spyOn(streamingZlib, 'isActive', 'get').mockReturnValue(false);
  return work();
}

test('the probe for the streaming zlib optimization passes on this version of Node', () => {
  expect(streamingZlib.obstacle).toBeUndefined();
});

describe.each([
  ['gzip', gzipSync],
  ['zstd', zstdCompressSync],
] as const)('%s with only the public functions of zlib', (codec, compressWithNode) => {
  const large = Buffer.alloc(600_000, 'several chunks ');
  const small = compressWithNode('a sentence, and again: a sentence');

  test('the single-call fallback decoder returns the same data and the same errors as the streaming decoder', () => {
    const inputs = [
      compressWithNode(''),
      compressWithNode(large),
      ...[small, Buffer.alloc(4), Buffer.from('something else')].map((rest) => Buffer.concat([small, rest])),
      ...Array.from(small, (_, length) => small.subarray(0, length)),
      ...Array.from(small, (byte, at) => Buffer.from(small).fill(byte ^ 0x55, at, at + 1)),
    ];
    const outcomeOf = (input: Buffer, maxBytes: number) => {
      try {
        return decompress(codec, input, maxBytes).toString();
      } catch (error) {
        // A frame can be both corrupt and truncated. The decoders then name different details.
        return `${(error as KafkaError).errorName}: ${(error as KafkaError).message.split(':')[0]}`;
      }
    };
    const outcomes = () => [
      ...inputs.map((input) => outcomeOf(input, large.length)),
      ...[0, 1000, large.length - 1].map((maxBytes) => outcomeOf(inputs[1]!, maxBytes)),
    ];

    expect(withFallback(outcomes)).toEqual(outcomes());
  });

  test('the encoder writes several blocks as a single gzip member or zstd frame', () => {
    expect(withFallback(() => compress(codec, large))).toEqual(compressWithNode(large));
  });

  test('the decoder counts all of its output against the memory budget', () => {
    const limitBytes = 2 * large.length;
    const memory = new MemoryLease({ limitBytes, tryReserve: () => true, reserve: () => undefined, release: () => {} });
    const decompressor = new Decompressor(codec, compressWithNode(large), memory, Number.POSITIVE_INFINITY);

    expect(() => withFallback(() => finishSteps(decompressor.fill(1)))).toThrow('see memory.max.bytes');
  });
});
