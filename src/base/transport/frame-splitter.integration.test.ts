import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { FrameError, FrameSplitter } from './frame-splitter.ts';

test('the frames do not depend on how the byte stream is split into chunks', async () => {
  const bodies = fc.array(fc.uint8Array({ minLength: 8, maxLength: 300 }), { minLength: 1, maxLength: 20 });
  const cuts = fc.array(fc.double({ min: 0, max: 1, noNaN: true }), { maxLength: 60 });
  await fc.assert(
    fc.property(bodies, cuts, fc.boolean(), (expected, fractions, takeLate) => {
      const stream = Buffer.concat(expected.map(withLengthPrefix));
      const positions = [0, ...fractions.map((fraction) => Math.round(fraction * stream.length)).sort((a, b) => a - b), stream.length];
      const splitter = createSplitter(1000);

      const frames: Buffer[] = [];
      for (let index = 1; index < positions.length; index++) {
        splitter.push(stream.subarray(positions[index - 1], positions[index]));
        if (!takeLate) frames.push(...readFrames(splitter));
      }
      frames.push(...readFrames(splitter));

      expect(frames.map((frame) => frame.toString('hex'))).toEqual(expected.map((body) => Buffer.from(body).toString('hex')));
      expect(splitter.hasPartialFrame).toBe(false);
    }),
  );
});

test('a long frame that arrives byte by byte is reassembled without affecting the next frame', () => {
  const body = Buffer.alloc(5000, 'x').fill('y', 2500);
  const stream = Buffer.concat([withLengthPrefix(body), withLengthPrefix(Buffer.from('the next'))]);
  const splitter = createSplitter(10_000);

  for (let position = 0; position < stream.length; position++) splitter.push(stream.subarray(position, position + 1));

  expect(readFrames(splitter).map(String)).toEqual([String(body), 'the next']);
});

test('a long frame of many large chunks is reassembled', () => {
  const body = Buffer.alloc(600 * 4096);
  for (let position = 0; position < body.length; position += 4) body.writeInt32BE(position, position);
  const stream = withLengthPrefix(body);
  const splitter = createSplitter(body.length);

  for (let position = 0; position < stream.length; position += 4096) splitter.push(stream.subarray(position, position + 4096));

  expect(splitter.next()?.equals(body)).toBe(true);
});

test('a frame is copied only if it spans several chunks', () => {
  const chunk = Buffer.concat([withLengthPrefix(Buffer.alloc(8, 1)), withLengthPrefix(Buffer.alloc(8, 2)).subarray(0, 6)]);
  const splitter = createSplitter(100);

  splitter.push(chunk);
  const whole = splitter.next()!;
  splitter.push(Buffer.alloc(6, 2));
  const spanning = splitter.next()!;
  chunk.fill(9);

  expect(whole).toEqual(Buffer.alloc(8, 9));
  expect(spanning).toEqual(Buffer.alloc(8, 2));
});

test('memory is allocated only for received bytes, even if the length prefix announces a longer frame', () => {
  const before = process.memoryUsage().arrayBuffers;

  const splitters = Array.from({ length: 50 }, () => {
    const splitter = createSplitter(100 * 1024 * 1024);
    splitter.push(lengthPrefix(100 * 1024 * 1024));
    expect(splitter.next()).toBeUndefined();
    return splitter;
  });

  expect(splitters.every((splitter) => splitter.hasPartialFrame)).toBe(true);
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(10 * 1024 * 1024);
});

test.each([
  { length: -1, says: '-1 is negative' },
  { length: -2147483648, says: 'is negative' },
  { length: 0, says: '0 bytes is less than the 8' },
  { length: 7, says: 'less than the 8 bytes of a header' },
  { length: 101, says: '101 bytes is more than the maximum of 100' },
  { length: 2147483647, says: '2147483647 bytes' },
  { length: Buffer.from('HTTP').readInt32BE(), says: 'This is an HTTP response' },
  { length: Buffer.from('GET ').readInt32BE(), says: "The bytes are 'GET '" },
  { length: Buffer.from([0x16, 3, 1, 2]).readInt32BE(), says: 'This is TLS' },
  { length: Buffer.from([0x15, 3, 3, 0]).readInt32BE(), says: 'This is TLS' },
])('a frame length of $length is rejected: $says', ({ length, says }) => {
  const splitter = createSplitter(100);
  splitter.push(lengthPrefix(length));

  expect(() => splitter.next()).toThrow(says);
});

test('FrameError contains the invalid frame length', () => {
  const splitter = createSplitter(100);
  splitter.push(lengthPrefix(-5));

  let caught: unknown;
  try {
    splitter.next();
  } catch (error) {
    caught = error;
  }

  expect(caught).toBeInstanceOf(FrameError);
  expect((caught as FrameError).size).toBe(-5);
});

test.each([8, 100])('a frame of %i bytes is accepted if this is exactly the minimum or maximum frame size', (length) => {
  const splitter = createSplitter(100);
  splitter.push(withLengthPrefix(Buffer.alloc(length)));

  expect(splitter.next()).toHaveLength(length);
});

test('a new maximum frame size applies to the next frame', () => {
  const splitter = createSplitter(10);
  splitter.push(Buffer.concat([withLengthPrefix(Buffer.alloc(10)), withLengthPrefix(Buffer.alloc(50))]));

  splitter.next();
  splitter.maxFrameBytes = 50;

  expect(splitter.next()).toHaveLength(50);
});

function createSplitter(maxFrameBytes: number): FrameSplitter {
  return new FrameSplitter({ maxFrameBytes, minFrameBytes: 8 });
}

function readFrames(splitter: FrameSplitter): Buffer[] {
  const frames: Buffer[] = [];
  for (let frame = splitter.next(); frame !== undefined; frame = splitter.next()) frames.push(frame);
  return frames;
}

function lengthPrefix(length: number): Buffer {
  const prefix = Buffer.alloc(4);
  prefix.writeInt32BE(length);
  return prefix;
}

function withLengthPrefix(body: Uint8Array): Buffer {
  return Buffer.concat([lengthPrefix(body.length), body]);
}
