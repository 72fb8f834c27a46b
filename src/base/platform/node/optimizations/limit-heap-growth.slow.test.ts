import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

/**
 * Runs a process that keeps 30 MB of live objects and gradually replaces them.
 * The young generation briefly exceeds its capacity on a busy machine, so its peak is not a reliable measure.
 * @returns the median size of the young generation and the peak size of the old generation in the second half of the run, in MiB
 */
async function heapSizes(rareMs: number): Promise<{ young: number; old: number }> {
  const program = `
    import { getHeapSpaceStatistics } from 'node:v8';
    import { setHeapFlags } from '${new URL('heap-flags.ts', import.meta.url).href}';
    import { limitHeapGrowth } from '${new URL('limit-heap-growth.ts', import.meta.url).href}';
    setHeapFlags();
    limitHeapGrowth({ major: ${rareMs}, minor: ${rareMs} });
    const sizeOf = (name) => getHeapSpaceStatistics().find(({ space_name }) => space_name === name).space_size / 2 ** 20;
    const kept = [];
    const [young, old] = [[], []];
    for (let round = 0; round < 1200; round++) {
      kept[round % 100] = JSON.parse(JSON.stringify(Array.from({ length: 7500 }, (_, i) => ({ i }))));
      await new Promise((resolve) => setTimeout(resolve, 1));
      if (round < 600) continue;
      young.push(sizeOf('new_space'));
      old.push(sizeOf('old_space'));
    }
    console.log(JSON.stringify({ young: young.sort((a, b) => a - b)[young.length / 2], old: Math.max(...old) }));
  `;
  const { stdout } = await promisify(execFile)(process.execPath, ['--max-semi-space-size=32', '--input-type=module', '--eval', program]);
  return JSON.parse(stdout);
}

test('the heap stays small if garbage collections are rare, and grows if they are frequent', async () => {
  const [rare, frequent] = await Promise.all([heapSizes(0), heapSizes(600_000)]);

  expect(rare.young).toBeLessThanOrEqual(16);
  expect(frequent.young).toBeGreaterThan(32);
  expect(rare.old).toBeLessThan(0.8 * frequent.old);
}, 120_000);
