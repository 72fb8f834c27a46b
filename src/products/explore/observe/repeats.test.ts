import { expect, test } from 'vitest';
import type { ReadRecord } from '#embed/explorer-interface.ts';
import { chooseIdentity, contentOfRecord, hideRepeats, restoreOrderAcrossKeys } from './repeats.ts';

/** Each word is a record. Its first letter is the key. */
const recordsOf = (text: string) =>
  text.split(' ').map((value) => ({ value, keyBytes: Buffer.from(value[0]!), valueBytes: Buffer.from(value) }) as ReadRecord);

function show(view: typeof hideRepeats, written: string, expected: string): string {
  return view(recordsOf(written), recordsOf(expected).map(contentOfRecord), contentOfRecord)
    .map(({ value }) => value)
    .join(' ');
}

test.each([
  { written: 'a a b', expected: 'a b', shown: 'a b', because: 'an identical repeat is allowed' },
  { written: 'a1 a2', expected: 'a1', shown: 'a1 a2', because: 'a repeat with a new value is not' },
  { written: 'a a b a', expected: 'a b a', shown: 'a b a', because: 'the service writes equal records on purpose' },
  { written: 'b a b', expected: 'a b', shown: 'a b', because: 'a redelivery has restored the order' },
  { written: 'b a', expected: 'a b', shown: 'b a', because: 'nothing has restored the order' },
  { written: 'a a', expected: 'a b', shown: 'a', because: 'a repeat does not replace a lost record' },
])('if a service writes $written instead of $expected, the test sees $shown: $because', ({ written, expected, shown }) => {
  expect(show(hideRepeats, written, expected)).toBe(shown);
});

test.each([
  { written: 'b1 a1 a2', shown: 'a1 a2 b1', because: 'Kafka promises no order across keys' },
  { written: 'b1 a2 a1', shown: 'b1 a2 a1', because: 'the order of one key has changed' },
  { written: 'b1 c1 a1', shown: 'b1 c1 a1', because: 'a record is new' },
])('if one partition is delayed and a service writes $written, the test sees $shown: $because', ({ written, shown }) => {
  expect(show(restoreOrderAcrossKeys, written, 'a1 a2 b1')).toBe(shown);
});

test.each([
  { expected: ['{"id":1,"at":1798888888123}'], repeat: '{"id":1,"at":1798888889999}', isHidden: true },
  { expected: ['{"id":1,"at":"2027-01-02T10:00:00.120Z"}'], repeat: '{"id":1,"at":"2027-01-02T10:00:01.003Z"}', isHidden: true },
  { expected: ['{"id":1,"at":1798888888123}'], repeat: '{"id":2,"at":1798888888123}', isHidden: false },
  { expected: ['{"cents":1700}'], repeat: '{"cents":1800}', isHidden: false },
  { expected: ['{"at":1798888888}', '{"at":1798888889}'], repeat: '{"at":1798888890}', isHidden: false },
])('after $expected, the record $repeat counts as a repeat: $isHidden', ({ expected, repeat, isHidden }) => {
  const usual = expected.flatMap(recordsOf);
  const identify = chooseIdentity(usual);

  const shown = hideRepeats([...usual, ...recordsOf(repeat)], usual.map(identify), identify);

  expect(shown).toHaveLength(expected.length + (isHidden ? 0 : 1));
});

test.each([
  { format: 'a Timestamp of Protobuf', at: ['120c0880c2e3d9061080cab5ee01', '120a0881c2e3d90610c0843d'] },
  { format: 'milliseconds as a fixed64', at: ['11a09b57d6a2010000', '11119c57d6a2010000'] },
  { format: 'milliseconds in Avro', at: ['80e0c8f5da68', '82e9c9f5da68'] },
])('a repeat is recognized in binary data with $format', ({ at: [first, second] }) => {
  const record = (id: string, at = '') => {
    const valueBytes = Buffer.from(`08${id}${at}`, 'hex');
    return { value: valueBytes.toString(), keyBytes: null, valueBytes } as ReadRecord;
  };
  const identify = chooseIdentity([record('01', first)]);

  expect(identify(record('01', second))).toBe(identify(record('01', first)));
  expect(identify(record('02', first))).not.toBe(identify(record('01', first)));
});
