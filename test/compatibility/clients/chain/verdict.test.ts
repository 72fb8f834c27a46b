import { expect, test } from 'vitest';
import { KafkaClient } from '../../../support/kafka-client.ts';
import type { ChainReport } from './chain.ts';
import { TopicReader } from './topic-reader.ts';
import { describeResult } from './verdict.ts';

const report: ChainReport = { levels: [], seconds: 1, kills: 0, joined: 0, left: 0, lost: 0, failures: [], isStuck: false };

test.each([
  { keys: [0, 1, 2], isRight: true, because: 'every key occurs once' },
  { keys: [0, 2], isRight: false, because: 'one key is missing' },
  { keys: [0, 1, 2, 2], isRight: false, because: 'one key is duplicated' },
  { keys: [0, 2, 1], isRight: false, because: 'a partition is out of order' },
])('T9: for a copied topic with the keys $keys, the check returns $isRight, because $because', ({ keys, isRight }) => {
  using client = new KafkaClient('localhost:1');
  const reader = new TopicReader(client, 'level-1', 1);

  for (const key of keys) reader.add(0, key);

  expect(describeResult({ ...report, levels: [reader.faults(3)] }, 3).isRight).toBe(isRight);
});

test('a test run fails if no record was copied for two minutes, even if all records were copied in the end', () => {
  expect(describeResult({ ...report, isStuck: true }, 0).isRight).toBe(false);
});
