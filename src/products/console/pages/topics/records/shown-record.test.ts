import { expect, test } from 'vitest';
import type { KafkaRecord } from '#http/client/index.ts';
import { toShownRecord } from './shown-record.ts';

test('a record from the HTTP API is converted to the bytes that were written, even if they are not UTF-8', () => {
  const json: KafkaRecord = {
    topic: 'orders',
    partition: 1,
    offset: 5,
    timestamp: 0,
    key: { base64: '/wA=' },
    value: '"é"',
    headers: [['a', null]],
  };

  const record = toShownRecord(json);

  expect([...record.key!]).toEqual([0xff, 0x00]);
  expect(new TextDecoder().decode(record.value!)).toBe('"é"');
  expect(record.headers).toEqual([['a', null]]);
});
