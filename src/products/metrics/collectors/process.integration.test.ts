import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { readProcessMetrics } from './process.ts';

/** Number of minor garbage collections that the process metrics report. */
async function countMinorCollections(): Promise<number> {
  const family = (await readProcessMetrics()).find(({ definition }) => definition.name === 'nodejs_gc_duration_seconds');
  const line = family?.lines.find(({ metricName, labels }) => metricName?.endsWith('_count') && labels['kind'] === 'minor');
  return line?.value ?? 0;
}

test('process metrics are registered only once, even if they are read several times', async () => {
  await readProcessMetrics();
  // Start the collection directly, because a large heap needs much garbage until it starts one.
  setFlagsFromString('--expose-gc');
  runInNewContext(`gc({ type: 'minor' })`);

  // Node reports garbage collections asynchronously.
  await expect.poll(countMinorCollections).toBeGreaterThan(0);
  const before = await countMinorCollections();
  expect(await countMinorCollections()).toBeGreaterThanOrEqual(before);
});
