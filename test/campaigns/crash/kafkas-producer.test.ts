import { expect, test } from 'vitest';
import { checkAcknowledgements } from './kafkas-producer.ts';

const log = ['0', '2', '3', '7'].map((value, i) => ({ offset: BigInt(i), value }));
const acknowledgedRecords = log.map(({ offset, value }) => ({ partition: 1, offset, value }));

test('checkAcknowledgements accepts a partition with all its acknowledged records in order, and ignores other partitions', () => {
  expect(checkAcknowledgements(1, acknowledgedRecords, log)).toEqual([]);
  expect(checkAcknowledgements(0, acknowledgedRecords, [])).toEqual([]);
});

test('checkAcknowledgements reports a lost record, a duplicate record, and a record at the wrong offset', () => {
  expect(checkAcknowledgements(1, acknowledgedRecords, log.slice(0, 3))).toEqual([
    "Kafka's producer got an acknowledgement for 7 at 1/3, but there is nothing",
  ]);
  expect(checkAcknowledgements(1, acknowledgedRecords, [...log, { offset: 4n, value: '7' }])).toEqual([
    "Kafka's producer: 7 at 1/4 comes after 7",
  ]);
  expect(
    checkAcknowledgements(1, acknowledgedRecords, [...log.slice(0, 2), { offset: 2n, value: '7' }, { offset: 3n, value: '3' }]),
  ).toHaveLength(3);
});
