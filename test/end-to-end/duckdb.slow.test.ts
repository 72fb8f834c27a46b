import { rmSync } from 'node:fs';
import { delimiter, dirname } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { mainFile } from '#cli/testing.ts';
import { thirdParty } from '../compatibility/clients/installed.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { runSuccessfully } from '../support/processes.ts';
import { Cluster, temporaryDirectory } from './cluster.ts';

test.runIf(thirdParty.python !== undefined)('DuckDB queries the output of consume as documented', { timeout: 60_000 }, async () => {
  const { code } = codeBlocksOf('docs/operating/command-line.md').find(({ note }) => note?.endsWith('duckdb.slow.test.ts'))!;
  const directory = temporaryDirectory();
  const cluster = await Cluster.start(1);
  onTestFinished(async () => {
    await cluster.destroy();
    rmSync(directory, { recursive: true });
  });
  const script = `kafka-lite-cluster() { "${process.execPath}" "${mainFile}" "$@"; }
kafka-lite-cluster topic create orders -b localhost:8080
printf 'tea={"price":2.5}\\ntea={"price":4}\\ncake={"price":3}\\ncake=paid\\n' | kafka-lite-cluster produce orders -K = -b localhost:8080
${code}`.replaceAll('localhost:8080', cluster.address(1));
  const env = { PATH: `${dirname(thirdParty.python!)}${delimiter}${process.env['PATH']}` };

  const output = await runSuccessfully('bash', ['-ec', script], { cwd: directory, env });

  expect(output).toMatch(/│ tea +│ +6\.50* │/);
  expect(output).toMatch(/│ cake +│ +3\.0* │/);
});
