import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const hasGlibc = 'glibcVersionRuntime' in (process.report.getReport() as { header: object }).header;

/** Frees 160 MB of large buffers, between which smaller ones stay in use. @returns the growth of the resident memory in MB */
async function growthAfter(setup: string): Promise<number> {
  const program = `
    import { returnLargeBuffers } from '${new URL('return-large-buffers.ts', import.meta.url).href}';
    ${setup}
    const free = ({ buffer }) => buffer.transfer(0);
    free(Buffer.alloc(20e6, 1));
    const before = process.memoryUsage.rss();
    const pairs = Array.from({ length: 20 }, () => [Buffer.alloc(8e6, 1), Buffer.alloc(1e6, 1)]);
    for (const [large] of pairs) free(large);
    console.log((process.memoryUsage.rss() - before) / 1e6);
  `;
  const { stdout } = await promisify(execFile)(process.execPath, ['--max-old-space-size=256', '--input-type=module', '--eval', program]);
  return Number(stdout);
}

test.runIf(hasGlibc)(
  'freed large buffers no longer count as resident memory',
  async () => {
    const [byDefault, returned] = await Promise.all([growthAfter(''), growthAfter('returnLargeBuffers();')]);

    expect(byDefault).toBeGreaterThan(120);
    expect(returned).toBeLessThan(60);
  },
  30_000,
);
