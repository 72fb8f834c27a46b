import { expect, test } from 'vitest';
import { originOfDeadLetter } from './dead-letters.ts';

const originOf = (headers: object) => originOfDeadLetter(Object.entries(headers).map(([name, value]) => [name, Buffer.from(value)]));

test.each([
  {
    of: 'a share group',
    headers: { '__dlq.errors.topic': 'a', '__dlq.errors.partition': '12', '__dlq.errors.offset': '7' },
    partition: 12,
    offset: 7n,
  },
  { of: 'Spring', headers: { 'kafka_dlt-original-topic': 'a', 'kafka_dlt-original-partition': '\0\0\x01\x02' }, partition: 258 },
  { of: 'Kafka Connect, with an invalid partition,', headers: { '__connect.errors.topic': 'a', '__connect.errors.partition': '-1' } },
])('the origin of a dead letter from $of is read from its headers', ({ headers, partition, offset }) => {
  expect(originOf(headers)).toMatchObject({ topic: 'a', partition, offset });
});

test('if a record has failed twice, `isAdded` is true only for the dead letter headers of the last failure', () => {
  const origin = originOf({ '__connect.errors.topic': 'first', '__dlq.errors.topic': 'second' })!;

  expect([origin.topic, origin.isAdded('__dlq.errors.group'), origin.isAdded('__connect.errors.topic')]).toEqual(['second', true, false]);
  expect(originOf({ trace: 'x', '__dlq.errors.topic': '' })).toBeUndefined();
});
