import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { Program } from '../testing.ts';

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
