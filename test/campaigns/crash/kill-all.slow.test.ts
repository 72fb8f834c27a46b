import { expect, test } from 'vitest';
import { runCampaign } from './campaign.ts';

test('after all brokers were killed under load, every acknowledged record exists once and in order', { timeout: 600_000 }, async () => {
  const seed = Math.floor(Math.random() * 1_000_000);
  const lines = [`seed ${seed}; to run it again, and longer: npm run campaign crash -- --seed ${seed}`];

  const { acknowledged, problems, cluster, topics } = await runCampaign({ rounds: 3, seed, progress: (line) => lines.push(line) });

  expect(problems, lines.join('\n')).toEqual([]);
  expect(acknowledged).toBeGreaterThan(0);
  expect(topics).toBeGreaterThan(0);
  await cluster.stop();
});
