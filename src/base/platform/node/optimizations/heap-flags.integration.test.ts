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
