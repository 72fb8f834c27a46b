import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

/** Keeps 30 MB of objects, and replaces them bit by bit. @returns the largest size of each generation in the second half, in MiB */
async function largestHeap(rareMs: number): Promise<{ young: number; old: number }> {
  const program = `
    import { getHeapSpaceStatistics } from 'node:v8';
    import { setHeapFlags } from '${new URL('heap-flags.ts', import.meta.url).href}';
    import { limitHeapGrowth } from '${new URL('limit-heap-growth.ts', import.meta.url).href}';
    setHeapFlags();
    limitHeapGrowth({ major: ${rareMs}, minor: ${rareMs} });
    const sizeOf = (name) => getHeapSpaceStatistics().find(({ space_name }) => space_name === name).space_size / 2 ** 20;
    const kept = [];
    const largest = { young: 0, old: 0 };
    for (let round = 0; round < 1200; round++) {
      kept[round % 100] = JSON.parse(JSON.stringify(Array.from({ length: 7500 }, (_, i) => ({ i }))));
      await new Promise((resolve) => setTimeout(resolve, 1));
      if (round < 600) continue;
      largest.young = Math.max(largest.young, sizeOf('new_space'));
      largest.old = Math.max(largest.old, sizeOf('old_space'));
    }
    console.log(JSON.stringify(largest));
  `;
  const { stdout } = await promisify(execFile)(process.execPath, ['--max-semi-space-size=32', '--input-type=module', '--eval', program]);
  return JSON.parse(stdout);
}

test('the heap stays small if garbage collections are rare, and grows if they are frequent', async () => {
  const [rare, frequent] = await Promise.all([largestHeap(0), largestHeap(600_000)]);

  expect(rare.young).toBeLessThanOrEqual(16);
  expect(frequent.young).toBeGreaterThan(32);
  expect(rare.old).toBeLessThan(0.8 * frequent.old);
}, 120_000);
