import { expect, test } from 'vitest';
import { runFollowCampaign } from './follow-campaign.ts';

test('clients that follow a topic over HTTP get each record once while brokers are killed', { timeout: 280_000 }, async () => {
  const lines: string[] = [];

  const { written, problems } = await runFollowCampaign({ rate: 500, quietMs: 1_000, log: (line) => lines.push(line) });

  expect(written).toBeGreaterThan(0);
  expect(problems, lines.join('\n')).toEqual([]);
});
