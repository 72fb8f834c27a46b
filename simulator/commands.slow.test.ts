import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { codeBlocksOf } from '../test/support/pages.ts';
import { run } from '../test/support/processes.ts';
import { expandNpmCommand } from '../test/support/shown-commands.ts';
import { drawPlan } from './plan/draw-plan.ts';
import { writePlan } from './plan/plan-file.ts';

const root = join(import.meta.dirname, '..');
const documentedCommands = codeBlocksOf('docs/internals/simulator.md')
  .filter(({ note }) => note === 'run by simulator/commands.slow.test.ts')
  .flatMap(({ code }) => code.trimEnd().split('\n'));

/**
 * A shorter version of each documented command, with its expected exit code and output. The shorter versions run for only a few seconds.
 * Most of them use seed 5, because its run is short.
 */
const shortenedCommands: readonly { shown: RegExp; instead: string; code: number; says: RegExp }[] = [
  { shown: /^--seeds 500$/, instead: '--seeds 1 --from 5', code: 0, says: /^1 passed, 0 failed$/m },
  { shown: /^--hours 8$/, instead: '--hours 0.0002 --from 5 --jobs 1', code: 0, says: /^\d+ passed, 0 failed$/m },
  { shown: /^--seed 42 --trace$/, instead: '--seed 5 --trace', code: 0, says: /^ *\d+\.\d{3} s .*\nseed 5: passed; /m },
  { shown: /^--seed 42 --shrink$/, instead: '--seed 5 --shrink', code: 0, says: /^seed 5 passes: there is nothing to shrink$/m },
  { shown: /^--plan FILE --trace$/, instead: '--plan plan.json --trace', code: 0, says: /^seed 5: passed; /m },
  { shown: /^--check-determinism 20$/, instead: '--check-determinism 1 --from 5', code: 0, says: /^2 passed, 0 failed$/m },
  { shown: /^--mutant NAME$/, instead: '--mutant respond-before-sync --seeds 1', code: 1, says: /^FAILED seeds: 1$/m },
  { shown: /^--mutants$/, instead: '--mutants --mutant no-aborted-list', code: 0, says: /^no-aborted-list: caught by T2 /m },
  {
    shown: /^--find-counterexample --mutant NAME --workload KIND$/,
    // No plan catches this mutant, so the command stores nothing.
    instead: '--find-counterexample --mutant http-sends-again --workload queues --seeds 0',
    code: 1,
    says: /^No counterexample found/m,
  },
  { shown: /^--workload transactions --seeds 300$/, instead: '--workload transactions --seeds 1', code: 0, says: /^1 passed, 0 failed$/m },
];
const simulate = 'node simulator/main.ts ';

let directory: string;
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'kafka-lite-simulate-'));
  writeFileSync(join(directory, 'plan.json'), writePlan(drawPlan(5, 'records')));
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

test('every simulator command in docs/internals/simulator.md has a shorter version in this test', () => {
  expect(documentedCommands.map(expandNpmCommand)).toHaveLength(shortenedCommands.length);
});

test.each(documentedCommands)('the documented command "%s" exits with the expected code and output', { timeout: 60_000 }, async (line) => {
  const command = expandNpmCommand(line);
  expect(command.startsWith(simulate), command).toBe(true);
  const args = command.slice(simulate.length);
  const cut = shortenedCommands.find(({ shown }) => shown.test(args));
  expect(cut, `add "${args}" to the shortened commands in simulator/commands.slow.test.ts`).toBeDefined();

  const ended = await run(
    'bash',
    ['-c', `${simulate}${args.replace(cut!.shown, cut!.instead)}`.replace('plan.json', join(directory, 'plan.json'))],
    {
      cwd: root,
      // Use a new compile cache directory, so that earlier runs of Node do not influence this test.
      env: { PATH: `${join(root, 'node_modules', '.bin')}${delimiter}${process.env['PATH']}`, NODE_COMPILE_CACHE: directory },
    },
  );

  expect(ended.code, ended.stderr).toBe(cut!.code);
  expect(ended.stdout).toMatch(cut!.says);
});
