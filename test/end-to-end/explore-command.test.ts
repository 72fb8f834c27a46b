import { expect, test } from 'vitest';
import { explore, relay, startExploring } from '../support/explore-command.ts';
import { until } from '../support/until.ts';

test('explore replays the run that KAFKA_FAULT specifies, and reports how a record was lost', async () => {
  const result = await explore(relay('swallows-errors'), { env: { KAFKA_FAULT: 'failed-write:invoices#2' } });

  expect(result).toMatchObject({ code: 1, leftovers: [] });
  expect(result.stderr).toBe('Running the service twice without faults.\n1/1 failed-write:invoices#2\n');
  expect(result.stdout).toMatch(/^The service passes without faults, but fails if a write fails, and the service is restarted:\n/);
  expect(result.stdout).toContain('  > the next write to invoices fails, and so do retries with the same content\n');
  expect(result.stdout).toContain('    group relay commits offset 3 of orders-0\n');
  expect(result.stdout).toContain('  invoices lacks: "bob: invoice for milk"\n');
  expect(result.stdout).toContain('The write to invoices was never stored.\nCommit an offset, or remove');
  expect(result.stdout).toMatch(
    /\nRepeat this run: KAFKA_FAULT='failed-write:invoices#2'\nThe last lines of output that look like errors:\n.*unexpected error/,
  );
});

test('explore shows the last output of a service that exits at once', async () => {
  const { code, stdout } = await explore(['sh', '-c', 'echo no database >&2; exit 3']);

  expect(code).toBe(1);
  expect(stdout).toMatch(/^The service fails without faults, so nothing was explored\.\n/);
  expect(stdout).toMatch(/it exits with code 3\nThe last output of the service:\n {2}no database\n$/);
});

test('explore exits with 130 after Ctrl-C, and leaves no process and no directory', async () => {
  const { program, pids, leftovers } = startExploring(['sh', '-c', '"$@"; true', 'sh', ...relay('ignores-sigterm')]);
  await until(() => pids().length > 0);
  expect(leftovers()).toHaveLength(2);

  program.signal('SIGINT');

  expect(await program.ended).toBe(130);
  await expect.poll(leftovers).toEqual([]);
  expect(program.output).toBe('');
});
