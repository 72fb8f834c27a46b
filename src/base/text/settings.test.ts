import { expect, test } from 'vitest';
import { explainSetting, parseSetting } from './settings.ts';

test.each([
  ['retention.ms', '7d', '604800000'],
  ['retention.ms', '7 days', '604800000'],
  ['retention.ms', '1.5h', '5400000'],
  ['retention.ms', '10m', '600000'],
  ['retention.ms', 'PT10M', '600000'],
  ['retention.ms', '250 MS', '250'],
  ['quota.window.size.seconds', '2min', '120'],
  ['offsets.retention.minutes', '1w', '10080'],
  ['log.retention.hours', '2 days', '48'],
  ['retention.bytes', '10GiB', '10737418240'],
  ['log.cleaner.dedupe.buffer.size', '1MB', '1048576'],
  ['producer_byte_rate', '1MiB/s', '1048576'],
  ['leader.replication.throttled.rate', '1MiB', '1048576'],
  ['retention.ms', '-1', '-1'],
  ['retention.ms', '', ''],
  ['flush.ms', '9223372036854775807', '9223372036854775807'],
  ['log.cleaner.io.max.bytes.per.second', '1.7976931348623157E308', '1.7976931348623157E308'],
  ['cleanup.policy', '7d', '7d'],
  ['group.max.size', '1KiB', '1KiB'],
])('the setting %s=%s is converted to the value %s for Kafka', (name, text, value) => {
  expect(parseSetting(name, text)).toEqual({ value });
});

test.each([
  { name: 'retention.ms', text: '1GiB', example: '7d', because: 'a size is no duration' },
  { name: 'retention.bytes', text: '7d', example: '1GiB', because: 'a duration is no size' },
  { name: 'retention.bytes', text: '1MiB/s', example: '1GiB', because: 'a rate is no size' },
  { name: 'retention.ms', text: '6M', example: '7d', because: 'M could mean months' },
  { name: 'log.retention.hours', text: '20min', example: 'whole number of hours', because: 'it would round to 0' },
  { name: 'retention.bytes', text: '99999999TiB', example: '1GiB', because: 'the number would not be exact' },
  { name: 'consumer_byte_rate', text: 'fast', example: '10MiB/s', because: 'it has no number' },
])('the setting $name=$text is rejected because $because, and the error gives examples', ({ name, text, example }) => {
  expect(parseSetting(name, text)).toEqual({ value: text, problem: expect.stringContaining(example) });
});

test.each([
  ['retention.ms', '604800000', '7 days'],
  ['retention.ms', '3600000', '1 hour'],
  ['retention.ms', '-1', 'no limit'],
  ['max.compaction.lag.ms', '9223372036854775807', 'no limit'],
  ['retention.ms', '90061000', '90,061 seconds'],
  ['retention.ms', '90061001', '1 d 1 h'],
  ['log.retention.hours', '168', '7 days'],
  ['segment.bytes', '1073741824', '1.0 GiB'],
  ['producer_byte_rate', '1048576', '1.0 MiB/s'],
  ['segment.jitter.ms', '0', undefined],
  ['socket.send.buffer.bytes', '-1', undefined],
  ['flush.messages', '5000', undefined],
  ['retention.ms', null, undefined],
])('%s=%s means %s', (name, value, expected) => {
  expect(explainSetting(name, value)).toBe(expected);
});
