import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { listMarkdownFiles } from '../../support/pages.ts';
import { expandNpmCommand, inlineCodeIn, runAsNpm } from '../../support/shown-commands.ts';
import { areThoroughTestsWanted } from './installed.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const documentedCommands = [...new Set(listMarkdownFiles('docs').flatMap((page) => inlineCodeIn(readFileSync(join(root, page), 'utf8'))))];

/** Shorter arguments for long test programs that docs/ mentions and that no other test runs. */
const shortenedPrograms: readonly {
  script: string;
  shorter: readonly [shown: RegExp, instead: string][];
  more: string;
  expectedOutput: RegExp;
}[] = [
  { script: 'chaos:pause', shorter: [[/--kills \d+/, '--kills 1']], more: '', expectedOutput: /^http +all +1 /m },
  { script: 'crash-points', shorter: [], more: '--seeds 1 --every 20000', expectedOutput: /failed: 0$/m },
  {
    script: 'test:copy',
    shorter: [],
    more: "--records=20000 --pair='ours to ours'",
    expectedOutput: /^ours to ours, consume \| produce: 20000 records, equal checksums/m,
  },
];
const commands = shortenedPrograms.flatMap((cut) =>
  documentedCommands.filter((span) => span.split(' -- ')[0] === `npm run ${cut.script}`).map((command) => ({ ...cut, command })),
);

test('docs/ mentions every test program that this file runs with shorter arguments', () => {
  expect(shortenedPrograms.filter(({ script }) => !commands.some((command) => command.script === script))).toEqual([]);
});

describe.runIf(areThoroughTestsWanted)('long test programs that docs/ mentions', { timeout: 200_000 }, () => {
  test.each(commands)('the documented command "$command" succeeds with shorter arguments', async ({
    command,
    shorter,
    more,
    expectedOutput,
  }) => {
    const short = shorter.reduce((so, [from, to]) => so.replace(from, to), expandNpmCommand(command));
    const ended = await runAsNpm(`${short} ${more}`, 190_000);

    expect(ended.code, ended.stdout + ended.stderr).toBe(0);
    expect(ended.stdout).toMatch(expectedOutput);
  });
});
