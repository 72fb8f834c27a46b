import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeMessage, encodeMessage } from '#protocol';
import { Writer } from '#protocol/schema/index.ts';
import { everyMessage, valuesOf, versionsOf } from './arbitrary.ts';

const cases = everyMessage.flatMap((message) => versionsOf(message).map((version) => ({ name: message.name, message, version })));

test.each(cases)('decoding a $name message of version $version returns the value that was encoded', async ({ message, version }) => {
  await fc.assert(
    fc.property(valuesOf(message, version), (value) => {
      const decoded = decodeMessage(message, version, encodeMessage(message, version, value));

      if (!isDeepStrictEqual(decoded, value)) expect(decoded).toEqual(value);
    }),
    // Do not shrink failing values. They are small enough to read, and shrinking can take minutes.
    { numRuns: 12, endOnFailure: true },
  );
});

test('encoding a message in steps creates the same bytes as encoding it at once', async () => {
  for (const { message, version } of cases) {
    await fc.assert(
      fc.property(valuesOf(message, version), (value) => {
        const writer = new Writer();
        for (const _ of message.encodeInSteps(version, writer, value));
        expect(Buffer.concat(writer.finish()).equals(encodeMessage(message, version, value)), `${message.name} ${version}`).toBe(true);
      }),
      { numRuns: 3, endOnFailure: true },
    );
  }
});
