import { expect, test } from 'vitest';
import { runFollowCampaign } from './follow-campaign.ts';

test('clients that follow a topic over HTTP get each record once while brokers are killed', { timeout: 280_000 }, async () => {
  const lines: string[] = [];

  const { written, results } = await runFollowCampaign({ rate: 500, quietMs: 1_000, log: (line) => lines.push(line) });

  expect(written).toBeGreaterThan(0);
  expect(results, lines.join('\n')).toEqual(results.map(({ name }) => ({ name, count: written, problems: [] })));
});
