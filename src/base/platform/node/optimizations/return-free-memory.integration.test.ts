import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const hasGlibc = 'glibcVersionRuntime' in (process.report.getReport() as { header: object }).header;

/** Frees 60 MB of buffers, between which smaller ones stay in use. Prints how many MB are still resident, at once and after the trim. */
const program = `
  import { setTimeout as sleep } from 'node:timers/promises';
  import { returnFreeMemory } from '${new URL('return-free-memory.ts', import.meta.url).href}';
  returnFreeMemory(50);
  await sleep(60);
  const before = process.memoryUsage.rss();
  const growth = () => (process.memoryUsage.rss() - before) / 1e6;
  const pairs = Array.from({ length: 600 }, () => [Buffer.alloc(100_000, 1), Buffer.alloc(10_000, 1)]);
  for (const [large] of pairs) large.buffer.transfer(0);
  const atOnce = growth();
  for (let wait = 0; wait < 400 && growth() > 30; wait++) await sleep(50);
  console.log(JSON.stringify([atOnce, growth(), pairs.length]));
`;

test.runIf(hasGlibc)(
  'free pages between buffers that are in use no longer count as resident memory',
  async () => {
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program]);
    const [atOnce, later] = JSON.parse(stdout) as [number, number];

    expect(atOnce).toBeGreaterThan(50);
    expect(later).toBeLessThanOrEqual(30);
  },
  60_000,
);
