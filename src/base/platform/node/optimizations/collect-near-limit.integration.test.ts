import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const urlOf = (path: string) => new URL(path, import.meta.url).href;

async function run(program: string): Promise<string> {
  const flags = ['--max-old-space-size=112', '--input-type=module', '--eval', program];
  return (await promisify(execFile)(process.execPath, flags)).stdout.trim();
}

/** Drops 64 MiB of buffers in small steps. @returns the most that were in memory at a time, in MB */
async function mostGarbageAfter(setup: string): Promise<number> {
  const program = `
    import { collectNearLimit } from '${urlOf('collect-near-limit.ts')}';
    ${setup}
    let most = 0;
    for (let step = 0; step < 128; step++) {
      for (let count = 0; count < 8; count++) Buffer.allocUnsafeSlow(64 * 1024).fill(1);
      most = Math.max(most, process.memoryUsage().arrayBuffers);
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
    console.log(most / 1e6);
  `;
  return Number(await run(program));
}

test.runIf(process.platform === 'linux')('a process near its memory limit frees unreachable buffers long before V8 would', async () => {
  const [byDefault, nearLimit] = await Promise.all([mostGarbageAfter(''), mostGarbageAfter('collectNearLimit(72 * 2 ** 20);')]);

  expect(byDefault).toBeGreaterThan(25);
  expect(nearLimit).toBeLessThan(20);
});

test("a background thread fails at its own heap limit, which is lower than the main thread's limit", async () => {
  const program = `
    import { BackgroundThread, isThreadOutOfMemory, limitThreadHeaps } from '${urlOf('../background-thread.ts')}';
    limitThreadHeaps(24 * 2 ** 20);
    const fill = 'port.on("message", (count) => port.postMessage(Array.from({ length: count }, () => ({ a: 1 })).length))';
    const thread = new BackgroundThread('const port = require("node:worker_threads").parentPort;' + fill);
    const keepAlive = setInterval(() => {}, 1000);
    console.log(await thread.run(1_500_000).catch(isThreadOutOfMemory), await thread.run(1000));
    clearInterval(keepAlive);
  `;

  expect(await run(program)).toBe('true 1000');
});
