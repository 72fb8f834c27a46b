import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encodeText } from '../../../../decode/bytes.ts';
import { parseRecord, recordToJson } from './record-json.ts';

const json = fc.json().map(encodeText);
const bytes = fc.oneof(
  json,
  fc
    .string({ unit: 'binary' })
    .filter((text) => text.isWellFormed())
    .map(encodeText),
  fc.uint8Array(),
  fc.constantFrom('{"base64":"AA=="}', ' {"a":1}', '{"a":1}\n', '{"b":1,"1":2.0,"b":12345678901234567890}', '\ufeffa').map(encodeText),
);
const optionalBytes = fc.option(bytes);

test('a record that is exported and then imported has the same bytes as before', async () => {
  const headers = fc.array(fc.tuple(fc.string(), optionalBytes), { maxLength: 3 });
  await fc.assert(
    fc.property(optionalBytes, optionalBytes, headers, fc.nat(), (key, value, pairs, number) => {
      const line = recordToJson({
        topic: 'orders',
        partition: number,
        offset: '9223372036854775807',
        timestamp: number,
        key,
        value,
        headers: pairs,
      });

      expect(line).not.toMatch(/[\r\n]/);
      expect(parseRecord(line)).toEqual({ topic: 'orders', key, value, headers: pairs, partition: number, timestamp: number });
    }),
  );
});

test('a JSON value is exported as nested JSON instead of as a string, so that other tools can read it', () => {
  const line = recordToJson({ topic: 'a', partition: 0, offset: 1, timestamp: 2, key: null, value: encodeText('{"n": 1.0}'), headers: [] });

  expect(line).toBe('{"topic":"a","partition":0,"offset":1,"timestamp":2,"key":null,"value":{"n": 1.0},"headers":[]}');
});

test('a value that is not base64 is rejected with an explanation', () => {
  expect(() => parseRecord('{"value":{"base64":"%"}}')).toThrow('"value" is not base64');
});
