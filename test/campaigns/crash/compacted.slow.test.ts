import { expect, test } from 'vitest';
import { testSeed as seed } from '../../support/seed.ts';
import { runCompacted } from './compacted.ts';

test('a compacted topic keeps the latest value of each key, and no deleted key comes back, while brokers are killed under load (S10)', {
  timeout: 120_000,
}, async () => {
  const lines = [`seed ${seed}; to run it again, and longer: npm run campaign crash -- --compacted --seed ${seed}`];

  const { problems, acknowledged, left, cluster } = await runCompacted({ kills: 3, seed, progress: (line) => lines.push(line) });

  expect(problems, lines.join('\n')).toEqual([]);
  expect(acknowledged, lines.join('\n')).toBeGreaterThan(500);
  // Without compaction, the three replicas together would contain three times as many records as were acknowledged.
  expect(left, lines.join('\n')).toBeLessThan(acknowledged * 2);
  await cluster.stop();
});
