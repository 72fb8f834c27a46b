import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

test('a process that has loaded koffi exits with the requested exit code, even if an fsync of stderr fails', { timeout: 60_000 }, () => {
  const program = `
    import { closeSync } from 'node:fs';
    import { requireKoffi } from '${new URL('libc.ts', import.meta.url).href}';
    requireKoffi();
    closeSync(2);
    process.exit(3);
  `;

  const { status } = spawnSync(process.execPath, ['--input-type=module', '--eval', program], { timeout: 30_000, killSignal: 'SIGKILL' });

  expect(status).toBe(3);
});
