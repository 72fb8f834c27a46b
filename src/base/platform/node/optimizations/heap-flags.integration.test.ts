import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

test.each([
  { flags: [], globals: [] as string[] },
  { flags: ['--expose-gc'], globals: ['gc'] },
  { flags: ['--expose-gc-as=sweep'], globals: ['sweep'] },
])('collectGarbage leaves the V8 flags unchanged in a process that was started with $flags', ({ flags, globals }) => {
  // The tag is a hash of all flags of V8.
  const program = `
    import { cachedDataVersionTag } from 'node:v8';
    import { runInNewContext } from 'node:vm';
    import { collectGarbage } from '${new URL('heap-flags.ts', import.meta.url).href}';
    const tag = cachedDataVersionTag();
    const garbage = new WeakRef({});
    await new Promise(setImmediate);
    collectGarbage();
    const globals = ['gc', 'sweep'].filter((name) => runInNewContext('globalThis.' + name));
    console.log(JSON.stringify({ globals, hasSameFlags: cachedDataVersionTag() === tag, isCollected: !garbage.deref() }));
  `;

  const printed = execFileSync(process.execPath, [...flags, '--input-type=module', '--eval', program], { encoding: 'utf8' });

  expect(JSON.parse(printed)).toMatchObject({ globals, hasSameFlags: true, ...(!globals.includes('sweep') && { isCollected: true }) });
});

test('collectDeadBuffers keeps the dead buffers of work that creates few objects below 64 MiB', () => {
  const program = `
    import { collectDeadBuffers } from '${new URL('heap-flags.ts', import.meta.url).href}';
    let peak = 0;
    for (let count = 0; count < 500; count++) {
      Buffer.allocUnsafeSlow(1024 * 1024);
      collectDeadBuffers();
      peak = Math.max(peak, process.memoryUsage().arrayBuffers);
    }
    console.log(peak);
  `;
  // A broker sets the last flag too. The first one makes the result independent of the speed of V8's background threads.
  const flags = ['--no-concurrent-array-buffer-sweeping', '--min-semi-space-size=64', '--external-memory-accounted-in-global-limit'];

  const printed = execFileSync(process.execPath, [...flags, '--input-type=module', '--eval', program], { encoding: 'utf8' });

  expect(Number(printed)).toBeLessThan(64 * 1024 * 1024);
});
