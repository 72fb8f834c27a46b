import { expect, test } from 'vitest';
import { describeValidation, topicOfSubject } from './subject-topics.ts';

test.each([
  ['new-orders-value', { topic: 'new-orders', part: 'value', hasRecordName: false }],
  ['orders-key', { topic: 'orders', part: 'key', hasRecordName: false }],
  ['orders-shop.Order', { topic: 'orders', part: 'value', hasRecordName: true }],
  ['shop.Order', undefined],
  [':.staging:orders-value', undefined],
])('the subject %s is named after the topic %j', (subject, expected) => {
  expect(topicOfSubject(subject)).toEqual(expected);
});

test.each([
  [{ 'key.payload.validation': 'true' }, 'Off'],
  [{ 'confluent.value.schema.validation': 'TRUE' }, 'Schema id: rejects bad records'],
  [{ 'value.payload.validation': 'true', 'schema.validation.action': 'log' }, 'Schema id and payload: logs bad records'],
])('with the topic settings %j, the validation of record values is described as "%s"', (settings, expected) => {
  expect(describeValidation(settings, 'value')).toBe(expected);
});
