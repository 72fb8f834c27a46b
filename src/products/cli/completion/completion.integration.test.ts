import { spawnSync } from 'node:child_process';
import { expect, test, vi } from 'vitest';
import { mainFile } from '../testing.ts';
import { runInProcess } from '../testing-in-process.ts';

async function completeWords(...words: string[]): Promise<string[]> {
  vi.stubEnv('KAFKA_BOOTSTRAP_SERVERS', 'localhost:1');
  const { code, output, errors } = await runInProcess(['complete', '--', ...words]);
  expect({ code, errors }).toEqual({ code: 0, errors: '' });
  return output
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => line.split('\t')[0]!);
}

test('completion suggests commands, subcommands and flags even if the cluster is unreachable', async () => {
  expect(await completeWords('to')).toEqual(['topic']);
  expect(await completeWords('group', '--bootstrap-server', '=', 'localhost', ':', '1', 'des')).toEqual(['describe']);
  expect(await completeWords('consume', '--isol')).toEqual(['--isolation-level']);
  expect(await completeWords('consume', '')).toEqual([]);
  expect(await completeWords('topic', 'create', '--partitions', '')).toEqual([]);
});

test('completion for an unsupported shell exits with code 2 and lists the supported shells', async () => {
  expect(await runInProcess(['completion', 'csh'])).toMatchObject({
    code: 2,
    errors: expect.stringContaining('Use bash, zsh, fish, pwsh'),
  });
});

test.skipIf(spawnSync('bash', ['--version']).status !== 0)('bash completion suggests commands and never executes typed text', () => {
  const script = `
    kafka-lite-cluster() { "${process.execPath}" "${mainFile}" "$@"; }
    source <(kafka-lite-cluster completion bash)
    COMP_WORDS=(kafka-lite-cluster topic '$(echo evaluated >&2)' des); COMP_CWORD=3
    _kafka_lite_cluster
    echo "\${COMPREPLY[@]}"`;
  const { stdout, stderr } = spawnSync('bash', ['-c', script], { encoding: 'utf8' });

  expect(stderr).toBe('');
  expect(stdout).toBe('describe\n');
});
