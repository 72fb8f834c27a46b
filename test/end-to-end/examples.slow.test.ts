import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runConsoleBlock } from '../support/console-block.ts';
import { installPackage } from '../support/installed-package.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { run, runSuccessfully } from '../support/processes.ts';

const root = join(import.meta.dirname, '..', '..');
const examples = join(root, 'examples');
const scratch = mkdtempSync(join(tmpdir(), 'examples-'));
/** Environment variables for a separate test run that is started by this one. */
const env = {
  ...process.env,
  NODE_ENV: 'test',
  VITEST: undefined,
  VITEST_POOL_ID: undefined,
  VITEST_WORKER_ID: undefined,
  NODE_TEST_CONTEXT: undefined,
};

beforeAll(() => {
  // A node_modules directory as npm would create it, with the bundle of this checkout as the package.
  const modules = join(scratch, 'node_modules');
  mkdirSync(modules);
  for (const name of readdirSync(join(root, 'node_modules'))) symlinkSync(join(root, 'node_modules', name), join(modules, name));
  installPackage(modules);
});
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

/** The code snippets in the user documentation. Each is a complete program or test file. */
function snippets(kind: '' | ' vitest' | ' module'): string[] {
  const pages = ['README.md', 'docs/getting-started.md', 'docs/embedding.md']
    .map((page) => readFileSync(join(root, page), 'utf8'))
    .join('\n');
  return [...pages.matchAll(/```ts( vitest| module)?\n(.*?)```/gs)].filter(([, found = '']) => found === kind).map(([, , code]) => code!);
}

/** The JSON report of a Vitest run. */
interface VitestReport {
  readonly testResults: readonly {
    readonly name: string;
    readonly assertionResults: readonly { readonly title: string; readonly duration: number }[];
  }[];
}

function copyExample(example: string): string {
  const directory = join(scratch, example);
  cpSync(join(examples, example), directory, { recursive: true });
  return directory;
}

test('the documented example for node:test passes', { timeout: 60_000 }, async () => {
  const printed = await runSuccessfully(process.execPath, ['--test', '--test-reporter=tap'], { cwd: copyExample('node-test'), env });

  expect(printed).toContain('# pass 3');
  expect(printed).toContain('# fail 0');
});

test('the example for Vitest and all documented tests pass, and tests that inject faults take less than four seconds', {
  timeout: 120_000,
}, async () => {
  const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');

  const [cwd, outputFile] = [copyExample('vitest'), join(scratch, 'vitest.json')];

  // The first line of a module is a comment with the name of its file.
  for (const code of snippets(' module')) writeFileSync(join(cwd, /^\/\/ (\S+)/.exec(code)![1]!), code);
  const shown = snippets(' vitest');
  for (const [index, code] of shown.entries()) writeFileSync(join(cwd, `shown-${index}.test.ts`), code);

  await runSuccessfully(
    process.execPath,
    [vitest, 'run', '--no-isolate', '--maxWorkers=1', '--reporter=json', `--outputFile=${outputFile}`],
    {
      cwd,
      env,
    },
  );

  const report = JSON.parse(readFileSync(outputFile, 'utf8')) as VitestReport;
  expect(report).toMatchObject({ numPassedTests: 9, numTotalTests: 9, success: true });
  const faults = report.testResults.find(({ name }) => name.endsWith('faults.test.ts'))!.assertionResults;
  expect(faults.length).toBeGreaterThan(2);
  // Each of these tests takes less than a second on an idle machine.
  for (const { title, duration } of faults) expect(duration, title).toBeLessThan(4000);
});

/** Runs test files with a runner at its default settings. @returns its exit code and output */
async function runTests(runner: 'vitest' | 'node', files: Readonly<Record<string, string>>, more: object = {}) {
  const cwd = mkdtempSync(join(scratch, 'explore-'));
  for (const [name, code] of Object.entries({ ...files, 'package.json': '{"type":"module"}' })) writeFileSync(join(cwd, name), code);
  const args = runner === 'node' ? ['--test'] : [join(root, 'node_modules', 'vitest', 'vitest.mjs'), 'run'];
  const { code, stdout, stderr } = await run(process.execPath, args, { cwd, env: { ...env, NO_COLOR: '1', ...more }, timeoutMs: 100_000 });
  return { code, output: stdout + stderr };
}

const blocksOf = (page: string, wanted: string) => codeBlocksOf(page).flatMap(({ language, code }) => (language === wanted ? code : []));
const [wallet, walletTest, walletFix] = blocksOf('docs/explore.md', 'ts') as [string, string, string];

test('the example test in the README prints the failure report that the README shows', { timeout: 120_000 }, async () => {
  const { code, output } = await runTests('vitest', { 'wallet.test.ts': blocksOf('README.md', 'ts')[0]! });

  expect([code, output]).toEqual([1, expect.stringContaining(blocksOf('README.md', 'text')[0]!.trim())]);
});

test('the example in docs/explore.md prints the documented report, fails again when replayed, and passes once fixed', {
  timeout: 120_000,
}, async () => {
  const story = blocksOf('docs/explore.md', 'text')[0]!;
  const files = { 'wallet.ts': wallet, 'wallet.test.ts': walletTest };

  expect(await runTests('vitest', files)).toEqual({ code: 1, output: expect.stringContaining(story) });
  expect(await runTests('vitest', files, { KAFKA_FAULT: /KAFKA_FAULT='(.*)'/.exec(story)![1] })).toEqual({
    code: 1,
    output: expect.stringContaining(story.replace(/^The test also fails.*\n/m, '')),
  });
  expect(await runTests('vitest', { ...files, 'wallet.ts': wallet.replace('database.set', `${walletFix}$&`) })).toMatchObject({ code: 0 });
});

test('explore prints its failure report under node:test too', { timeout: 120_000 }, async () => {
  const converted = walletTest
    .replace('cluster/vitest', 'cluster/node-test')
    .replace("import { expect, test } from 'vitest';", "import assert from 'node:assert'; import { test } from 'node:test';")
    .replace(/expect\((.*)\)\.toBe\(/, 'assert.equal($1, ');

  const result = await runTests('node', { 'wallet.ts': wallet, 'wallet.test.ts': converted });

  expect(result).toEqual({ code: 1, output: expect.stringContaining("KAFKA_FAULT='redelivery:payments-0@0'") });
});

test("when a test hits Vitest's timeout, explore still prints its failure report or the advice to raise the timeout", {
  timeout: 120_000,
}, async () => {
  const withTimeout = (ms: number, test: string) => test.replace(/\}\)\);\s*$/, `}), ${ms});`);
  // After the fault, this test waits in vain. Its wait is longer than its timeout, so the timeout ends it at any speed of the machine.
  const waiting = walletTest.replace(
    'expect(database',
    "await cluster.records('payments', { until: () => database.get('ann') === 500, timeout: 60_000 });\n$&",
  );
  const slow = walletTest.replace('expect(database', 'await new Promise((resolve) => setTimeout(resolve, 1_000));\n$&');

  const { output } = await runTests('vitest', {
    'wallet.ts': wallet,
    'a.test.ts': withTimeout(20_000, waiting),
    'b.test.ts': withTimeout(2_000, slow),
  });

  expect(output).toContain("KAFKA_FAULT='redelivery:payments-0@0'");
  expect(output).toContain("The test's timeout of 2 s is too short for all runs.");
  expect(output).not.toContain('Test timed out');
});

const [billing, billingTest] = blocksOf('docs/embedding.md', 'ts') as [string, string];

test('the first test of docs/embedding.md prints the documented result', { timeout: 120_000 }, async () => {
  await runConsoleBlock(blocksOf('docs/embedding.md', 'console')[0]!, async (command) => {
    expect(command).toBe('npx vitest run');
    return (await runTests('vitest', { 'billing.ts': billing, 'billing.test.ts': billingTest })).output;
  });
});

test('the service in docs/embedding.md keeps running through a reset, and repeats an invoice after a failed commit', {
  timeout: 120_000,
}, async () => {
  const second = `
    test('a failed commit repeats an invoice', async () => {
      await cluster.produce('orders', { value: { id: 'b', cents: 100 } });
      await cluster.waitFor.lag('billing', 0);
      cluster.inject({ api: 'OffsetCommit', error: 'REBALANCE_IN_PROGRESS', times: 1 });
      await cluster.produce('orders', { value: { id: 'c', cents: 100 } });
      expect(await cluster.records('invoices', { n: 3 })).toMatchObject([{ key: 'b' }, { key: 'c' }, { key: 'c' }]);
    });`;

  expect(await runTests('vitest', { 'billing.ts': billing, 'billing.test.ts': billingTest + second })).toMatchObject({ code: 0 });
});

test('the service in docs/embedding.md survives all faults', { timeout: 120_000 }, async () => {
  const test = `
    import { useCluster } from 'kafka-lite-cluster/vitest';
    import { expect, test } from 'vitest';
    import { startBilling } from './billing.ts';
    const cluster = useCluster({ topics: ['orders', 'invoices'] });
    test('bills', () => cluster.explore(async (run) => {
      await run.start(() => startBilling(cluster.brokers));
      await cluster.waitFor.group('billing', 'stable');
      await cluster.produce('orders', { value: { id: 'a', cents: 250 } });
      expect(await cluster.records('invoices', { n: 1 })).toMatchObject([{ key: 'a', value: '2.5 EUR' }]);
    }));`;

  expect(await runTests('vitest', { 'billing.ts': billing, 'billing.test.ts': test })).toMatchObject({ code: 0 });
});

test('every documented program runs without an error', { timeout: 60_000 }, async () => {
  const cwd = copyExample('node-test');
  const shown = snippets('');
  expect(shown.length).toBeGreaterThan(3);
  for (const [index, code] of shown.entries()) writeFileSync(join(cwd, `shown-${index}.ts`), code);
  const all = shown.map((_, index) => `await import('./shown-${index}.ts');`).join('');

  await runSuccessfully(process.execPath, ['--input-type=module', '--eval', `${all} console.log('done');`], { cwd, env });
});

test('the Jest setup starts a cluster, passes its address in the environment, and stops it', { timeout: 60_000 }, async () => {
  const directory = copyExample('jest');
  const { jest } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as { jest: Record<string, string> };
  // Do the same as Jest: load both files and call their default exports. Between the two calls, Jest runs the tests in other processes.
  const contract = `
    const [setup, teardown] = await Promise.all([import('${jest['globalSetup']}'), import('${jest['globalTeardown']}')]);
    await setup.default({}, {});
    const { Kafka, logLevel } = await import('kafkajs');
    const admin = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING }).admin();
    await admin.connect();
    await admin.createTopics({ topics: [{ topic: 'orders' }] });
    const response = await fetch(process.env.KAFKA_REST_URL + '/list-topics');
    console.log(JSON.stringify([await admin.listTopics(), response.status]));
    await admin.disconnect();
    await teardown.default({}, {});
    const gone = await fetch(process.env.KAFKA_REST_URL).then(() => 'there', () => 'gone');
    console.log(gone);
  `;

  const printed = await runSuccessfully(process.execPath, ['--input-type=module', '--eval', contract], { cwd: directory, env });

  const [topics, after] = printed.trim().split('\n');
  expect(JSON.parse(topics!)).toEqual([expect.arrayContaining(['orders']), 200]);
  expect(after).toBe('gone');
});

test('the package can be loaded with require() and import', { timeout: 60_000 }, async () => {
  const program = `require('kafka-lite-cluster').startCluster().then((cluster) => cluster.close()).then(() => console.log('closed'));`;

  const printed = await runSuccessfully(process.execPath, ['--input-type=commonjs', '--eval', program], {
    cwd: copyExample('node-test'),
    env,
  });

  expect(printed.trim()).toBe('closed');
});

test('a process exits after it has called close() or unref() on its embedded cluster', { timeout: 60_000 }, async () => {
  for (const ending of ['await cluster.close()', 'cluster.unref()']) {
    const program = `
      import { startCluster } from 'kafka-lite-cluster';
      const cluster = await startCluster({ brokers: 3, topics: { orders: 1 } });
      await cluster.produce('orders', 'one');
      const handlers = ['SIGINT', 'SIGTERM', 'uncaughtException', 'unhandledRejection', 'exit'].map((name) => process.listenerCount(name));
      console.log(JSON.stringify([(await cluster.records('orders')).length, handlers]));
      ${ending};
    `;

    const printed = await runSuccessfully(process.execPath, ['--input-type=module', '--eval', program], {
      cwd: copyExample('node-test'),
      env,
    });

    // The only listener saves the compiled code at exit.
    expect(JSON.parse(printed)).toEqual([1, [0, 0, 0, 0, 1]]);
  }
});
