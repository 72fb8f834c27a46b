import { expect, test } from 'vitest';
import { refuseMisplacedSettings } from './misplaced-settings.ts';

const broker = { kind: 'broker', name: '' } as const;

test("a topic's setting is refused for brokers, with the name that works", () => {
  expect(() => refuseMisplacedSettings(broker, { 'retention.ms': '-1' })).toThrow('has no effect on brokers. Set log.retention.ms');
});

test('settings that brokers have too, the removal of a stored mistake, and the settings of a topic pass', () => {
  expect(() => refuseMisplacedSettings(broker, { 'min.insync.replicas': '2', 'retention.ms': null })).not.toThrow();
  expect(() => refuseMisplacedSettings({ kind: 'topic', name: 'a' }, { 'retention.ms': '-1' })).not.toThrow();
});
