import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

/** Creates 100 MB of garbage that survives young collections, and waits until half of the heap has been released, or for `seconds`. */
const script = (seconds: number, releasing: string) => `
  import { releaseIdleMemory } from '${new URL('release-idle-memory.ts', import.meta.url).href}';
  ${releasing}
  const allocate = (count) => Array.from({ length: count }, (_, i) => ({ i }));
  const heapBytes = () => process.memoryUsage().heapTotal;
  let kept = allocate(1_000_000);
  const before = heapBytes();
  kept = undefined;
  const started = performance.now();
  const timer = setInterval(() => {
    allocate(10_000);
    const isReleased = heapBytes() < before / 2;
    if (!isReleased && performance.now() - started < ${seconds * 1000}) return;
    console.log(isReleased);
    process.exit();
  }, 100);
`;

async function isReleasedWithin(seconds: number, releasing = ''): Promise<boolean> {
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script(seconds, releasing)]);
  return JSON.parse(stdout);
}

test('an idle process releases the memory that it used during its last period of load', async () => {
  expect(await Promise.all([isReleasedWithin(5), isReleasedWithin(30, 'releaseIdleMemory(300);')])).toEqual([false, true]);
}, 60_000);

test('after idle memory was released, new load does not cause constant garbage collections', async () => {
  const program = `
    import { constants, PerformanceObserver } from 'node:perf_hooks';
    import { releaseIdleMemory } from '${new URL('release-idle-memory.ts', import.meta.url).href}';
    releaseIdleMemory(300);
    const allocate = (count) => Array.from({ length: count }, (_, i) => ({ i }));
    let kept = allocate(1_000_000);
    kept = undefined;
    let collections = 0;
    new PerformanceObserver((entries) => {
      for (const { detail } of entries.getEntries()) if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) collections++;
    }).observe({ type: 'gc' });
    const nextTurn = () => new Promise((resolve) => setTimeout(resolve, 5));
    while (collections === 0) { allocate(10_000); await new Promise((resolve) => setTimeout(resolve, 100)); }
    collections = 0;
    for (let round = 0; round < 200; round++) { kept = allocate(50_000); await nextTurn(); }
    console.log(collections);
  `;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program]);
  // About 12 here, 100 if the flags stay changed, and 2 in a process that never releases memory.
  expect(Number(stdout)).toBeLessThan(50);
}, 60_000);

test('an idle period of a few seconds does not discard optimized code', async () => {
  const program = `
    import { releaseIdleMemory } from '${new URL('release-idle-memory.ts', import.meta.url).href}';
    releaseIdleMemory(300);
    const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
    const idle = () => { Array.from({ length: 10_000 }, (_, i) => ({ i })); return sleep(100); };
    class Batch { constructor(size) { this.size = size; this.records = size >> 4; } }
    const countRecords = (batch) => batch.size + batch.records;
    // V8 sets bit 3 for both of its compilers. Bit 4 means Maglev, and is cleared when TurboFan takes over.
    const isOptimized = () => (%GetOptimizationStatus(countRecords) & 8) !== 0;
    let garbage = Array.from({ length: 1_000_000 }, (_, i) => ({ i }));
    garbage = undefined;
    // Wait for the first release before starting the load. Keep allocating, because allocations trigger the collection.
    const before = process.memoryUsage().heapTotal;
    while (process.memoryUsage().heapTotal > before / 2) await idle();
    await idle();
    let sum = 0;
    while (!isOptimized()) {
      for (let i = 0; i < 100_000; i++) sum += countRecords(new Batch(i));
      await sleep(1);
    }
    garbage = Array.from({ length: 1_000_000 }, (_, i) => ({ i }));
    garbage = undefined;
    for (let i = 0; i < 25; i++) await idle();
    console.log(isOptimized());
  `;
  const flags = ['--allow-natives-syntax', '--input-type=module', '--eval', program];
  const { stdout } = await promisify(execFile)(process.execPath, flags);
  expect(JSON.parse(stdout)).toBe(true);
}, 60_000);
