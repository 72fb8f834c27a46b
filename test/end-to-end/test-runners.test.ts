/** `useCluster` and `startCluster` in the processes of real test runners. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { installPackage } from '../support/installed-package.ts';
import { run } from '../support/processes.ts';

const project = mkdtempSync(join(tmpdir(), 'test-runners-'));
const vitest = join(import.meta.dirname, '..', '..', 'node_modules', 'vitest');
const env = { NO_COLOR: '1', VITEST: undefined, VITEST_POOL_ID: undefined, VITEST_WORKER_ID: undefined, NODE_TEST_CONTEXT: undefined };

beforeAll(() => {
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(vitest, join(project, 'node_modules', 'vitest'));
  installPackage(join(project, 'node_modules'));
  writeFileSync(join(project, 'vitest.config.mjs'), 'export default { test: { hookTimeout: 60000, testTimeout: 60000 } };');
});
afterAll(() => rmSync(project, { recursive: true, force: true }));

test.each([
  {
    runner: 'vitest',
    entry: 'vitest',
    command: [join(vitest, 'vitest.mjs'), 'run'],
    concurrent: '{ concurrent: true }',
    summary: /1 failed \| 9 passed/,
  },
  {
    runner: 'node:test',
    entry: 'node-test',
    command: ['--test', '--test-reporter=tap'],
    concurrent: '{ concurrency: 5 }',
    summary: /# pass 9\n/,
  },
])(
  'with $runner, concurrent tests keep their records, and a timeout shows the state of the cluster',
  async ({ runner, entry, command, concurrent, summary }) => {
    const file = `${entry}.test.mjs`;
    writeFileSync(
      join(project, file),
      `import assert from 'node:assert/strict';
    import { describe, test } from '${runner}';
    import { useCluster } from 'kafka-lite-cluster/${entry}';
    const topics = [...'abcdefgh'];
    const cluster = useCluster({ topics });
    describe('concurrent', ${concurrent}, () => {
      for (const topic of topics)
        test(topic, async () => {
          await cluster.produce(topic, 'own');
          // The last test starts while the first one runs.
          if (topic === 'a') await cluster.records('h', { n: 1 });
          assert.equal((await cluster.records(topic)).length, 1);
        });
    });
    test('later', async () => assert.equal((await cluster.records('a')).length, 0));
    test('timeout', { timeout: 100 }, () => cluster.waitFor.group('billing', 'stable'));`,
    );

    const { stdout, stderr } = await run(process.execPath, [...command, file], { cwd: project, env });

    expect(stdout + stderr).toMatch(summary);
    expect(stdout + stderr).toContain('still waiting for group billing stable');
  },
);

test.each([
  { config: {}, explores: false, expected: [30_000, 30_000] },
  { config: { testTimeout: 4_000, hookTimeout: 45_000 }, explores: false, expected: [4_000, 45_000] },
  { config: { testTimeout: 900_000 }, explores: true, expected: [900_000, 30_000] },
])(
  'with the Vitest config $config, useCluster leaves tests and hooks the timeouts $expected, and a test keeps its own',
  async ({ config, explores, expected }) => {
    writeFileSync(join(project, 'own.config.mjs'), `export default { test: ${JSON.stringify(config)} };`);
    writeFileSync(
      join(project, 'timeouts.test.mjs'),
      `import { test } from 'vitest';
    import { useCluster } from 'kafka-lite-cluster/vitest';
    useCluster(); // ${explores ? 'cluster.explore(...)' : ''}
    test('usual', ({ task }) => console.log('usual', task.timeout + ',' + __vitest_worker__.config.hookTimeout));
    test('own', ({ task }) => console.log('own', String(task.timeout)), 5000);`,
    );

    const args = [join(vitest, 'vitest.mjs'), 'run', '--config=own.config.mjs', '--disableConsoleIntercept', 'timeouts.test.mjs'];
    const { stdout } = await run(process.execPath, args, { cwd: project, env });

    expect(stdout).toContain(`usual ${expected}\n`);
    expect(stdout).toContain('own 5000\n');
  },
);

test("the directory of storage: 'disk' is removed after its process was interrupted", async () => {
  const temporary = mkdtempSync(join(project, 'tmp-'));
  const program = `import { readdirSync } from 'node:fs';
    import { startCluster } from 'kafka-lite-cluster';
    await startCluster({ storage: 'disk' });
    console.log(readdirSync(process.env.TMPDIR).join());
    process.kill(process.pid, 'SIGINT');`;

  const { stdout } = await run(process.execPath, ['--input-type=module', '-e', program], { cwd: project, env: { TMPDIR: temporary } });

  // The compiled code stays for the next run.
  const isData = (name: string) => name.startsWith('kafka-lite-cluster-') && !/^kafka-lite-cluster-code-\d+$/.test(name);
  expect(stdout.trim().split(',').filter(isData)).toHaveLength(1);
  await expect.poll(() => readdirSync(temporary).filter(isData)).toEqual([]);
});
