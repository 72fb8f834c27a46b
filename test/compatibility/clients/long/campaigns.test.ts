import { expect, test } from 'vitest';
import { runAsNpm } from '../../../support/shown-commands.ts';
import { campaignCommands, shorten } from '../short-runs.ts';

test.each(campaignCommands)('the documented command "$command" succeeds with shorter arguments', { timeout: 200_000 }, async (rule) => {
  const ended = await runAsNpm(shorten(rule.command, rule), 190_000);

  expect(ended.code, ended.stdout + ended.stderr).toBe(0);
  expect(ended.stdout).toMatch(rule.expectedOutput);
});
