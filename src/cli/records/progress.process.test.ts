import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { Program } from '../testing.ts';
import { formatBytes } from './progress.ts';

const showCursorSequence = '\u001b[?25h';

test.skipIf(spawnSync('script', ['--version']).status !== 0)(
  'the cursor is visible again after a process exits while showing a progress bar',
  async () => {
    const file = fileURLToPath(new URL('./progress.ts', import.meta.url));
    const source = `const { progressBar } = await import("${file}"); (await progressBar("x", 10)).at(5); process.exit(130);`;
    const program = new Program('script', ['-qec', `exec '${process.execPath}' --input-type=module -e '${source}'`, '/dev/null'], {
      env: { TERM: 'xterm' },
    });

    expect(await program.ended).toBe(130);
    expect(program.output).toMatch(/x =+-+ 50% \| 5\/10/);
    expect(program.output.lastIndexOf(showCursorSequence)).toBeGreaterThan(program.output.lastIndexOf('50%'));
  },
);

test.each([
  [0, '0 B'],
  [999, '999 B'],
  [1_500, '1.5 kB'],
  [20_000_000, '20.0 MB'],
  [3e15, '3000.0 TB'],
])('%d bytes are formatted as %s', (amount, shown) => {
  expect(formatBytes(amount)).toBe(shown);
});
