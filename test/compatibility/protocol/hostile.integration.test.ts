import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decodeMessage, decodeRequest, encodeMessage, type Message, ProtocolError } from '#protocol';
import { metadata } from '#protocol/apis/metadata.ts';
import { everyMessage, valuesOf } from './arbitrary.ts';

/** All messages of the protocol, each in its lowest version (usually without tagged fields) and its highest version (usually with them). */
const cases = everyMessage.flatMap((message) =>
  [...new Set([message.versions.min, message.versions.max])].map((version) => ({ name: message.name, message, version })),
);

/** Strings are short, because damage to any of their inner bytes is the same case. */
const shortStrings = fc.constantFrom('', 'a', 'abc', 'é', 'a€', '😀');

/** Returns the error that decoding throws, or undefined. */
function failureOf(message: Message, version: number, bytes: Buffer): unknown {
  // Stack traces would take most of the time of these tests.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    decodeMessage(message, version, bytes);
    return undefined;
  } catch (error) {
    return error;
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

describe.each(cases)('decoding of invalid $name messages, version $version', async ({ message, version }) => {
  const values = await fc.sample(valuesOf(message, version, shortStrings), { numRuns: 2, seed: 7 });
  const whole = values.map((value) => encodeMessage(message, version, value));

  test('a message that is truncated at any byte is rejected', () => {
    for (const bytes of whole) {
      for (let length = 0; length < bytes.length; length++) {
        const failure = failureOf(message, version, bytes.subarray(0, length));
        if (!(failure instanceof ProtocolError)) expect.fail(`${length} of ${bytes.toString('hex')}: ${failure}`);
      }
    }
  });

  test('a message with one changed byte is either decoded or rejected with a ProtocolError', () => {
    for (const bytes of whole) {
      // Long messages repeat their structure, so test only some bytes.
      const step = Math.ceil(bytes.length / 200);
      for (let at = 0; at < bytes.length; at += step) {
        for (const byte of [0x00, 0x7f, 0xff]) {
          const changed = Buffer.from(bytes);
          changed[at] = byte;
          const failure = failureOf(message, version, changed);
          if (failure !== undefined && !(failure instanceof ProtocolError)) expect.fail(`${changed.toString('hex')}: ${failure}`);
        }
      }
    }
  });
});

test('random bytes are either decoded or rejected with a ProtocolError', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...cases), fc.uint8Array({ maxLength: 60 }), ({ message, version }, bytes) => {
      const failure = failureOf(message, version, Buffer.from(bytes));

      expect(failure === undefined || failure instanceof ProtocolError).toBe(true);
    }),
    { numRuns: 5_000 },
  );
});

test.each([
  { count: 0x7fff_ffff, because: 'there are far fewer bytes' },
  { count: 6, because: 'each element has two bytes, but only ten are left' },
  { count: -2, because: 'only -1 means null' },
  { count: -0x8000_0000, because: 'it is negative' },
])('an array length of $count is rejected: $because', ({ count }) => {
  const bytes = Buffer.alloc(4 + 10);
  bytes.writeInt32BE(count, 0);

  expect(() => decodeRequest(metadata, 1, bytes, 0)).toThrow(ProtocolError);
});

test('a compact array length of 2^32 - 1 is rejected without allocating memory', () => {
  const bytes = Buffer.concat([Buffer.from('ffffffff0f', 'hex'), Buffer.alloc(100_000)]);
  const before = process.memoryUsage().heapUsed;

  expect(() => decodeRequest(metadata, 9, bytes, 0)).toThrow(/the array topics has 4294967294 elements, but the message has only/);

  expect(process.memoryUsage().heapUsed - before).toBeLessThan(10_000_000);
});

test('null is rejected for a field that is not nullable in this version', () => {
  const nullTopics = Buffer.from('ffffffff', 'hex');

  expect(() => decodeRequest(metadata, 0, nullTopics, 0)).toThrow(/the array topics has the invalid element count -1/);
  expect(decodeRequest(metadata, 1, nullTopics, 0).topics).toBeNull();
});

test('a request with an array of more than 100,000 elements is rejected, even if all elements are present', () => {
  const bytes = Buffer.alloc(4 + 2 * 100_001);
  bytes.writeInt32BE(100_001, 0);

  expect(() => decodeRequest(metadata, 1, bytes, 0)).toThrow(/more than 100000 list elements/);
});
