import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { mainFile, Program } from '#cli/testing.ts';
import { applyExport, parseConsoleBlock } from '../support/console-block.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { freePorts } from '../support/ports.ts';
import { runSuccessfully } from '../support/processes.ts';
import { temporaryDirectory } from './cluster.ts';

const root = join(import.meta.dirname, '..', '..');
/** The code blocks in docs/getting-started.md that no other test runs. */
const blocks = codeBlocksOf('docs/getting-started.md')
  .filter(({ note, language }) => note === undefined && ['console', 'js'].includes(language))
  // After the first release, the page uses npx. Tests must run this checkout instead of the published package.
  .map(({ code }) => ({ code: code.replaceAll('npx kafka-lite-cluster', './kafka-lite-cluster') }));
/** The first words of each code block that this file runs, in the order of the page. */
const firstWords = {
  beside: '$ ./kafka-lite-cluster up --memory --',
  up: '$ ./kafka-lite-cluster up\n',
  records: '$ export KAFKA_BOOTSTRAP_SERVERS',
  tail: '$ kafka-lite-cluster tail',
  kafkajs: "import { Kafka } from 'kafkajs'",
  kcat: '$ kcat ',
  curl: "$ curl 'localhost:8080/v1/topics",
  listen: '$ ./kafka-lite-cluster up --listen',
  elsewhere: '$ curl 192.168.1.5',
};
const findBlock = (name: keyof typeof firstWords): string => here(blocks.find(({ code }) => code.startsWith(firstWords[name]))!.code);

const folder = temporaryDirectory();
const ownAddress = Object.values(networkInterfaces())
  .flat()
  .find((address) => address?.family === 'IPv4' && !address.internal)?.address;
/** The environment variables of the second terminal, in which a reader runs most commands of the page. */
const variables: Record<string, string> = {};
let firstPort: number;
/** The program in the first terminal, in which a reader starts the cluster. */
let up: Program | undefined;

const here = (text: string) =>
  text
    .replaceAll(/:808([0-2])\b/g, (_, digit: string) => `:${firstPort + Number(digit)}`)
    .replaceAll('192.168.1.5', ownAddress ?? '127.0.0.1');

beforeAll(async () => {
  firstPort = (await freePorts(3))[0]!;
  const bin = join(folder, 'bin');
  mkdirSync(bin);
  // Scripts that replace the installed command and curl. curl must not show its progress.
  const programs = {
    'kafka-lite-cluster': `exec "${process.execPath}" "${mainFile}" "$@"`,
    curl: `exec ${spawnSync('sh', ['-c', 'command -v curl'], { encoding: 'utf8' }).stdout.trim()} -s "$@"`,
  };
  for (const [name, script] of Object.entries(programs)) {
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(bin, name), 0o755);
  }
  variables['PATH'] = `${bin}:${process.env['PATH']}`;
  symlinkSync(join(bin, 'kafka-lite-cluster'), join(folder, 'kafka-lite-cluster'));
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
});
afterAll(async () => {
  up?.signal('SIGKILL');
  await up?.ended;
  rmSync(folder, { recursive: true, force: true });
});

const runInTerminal = (command: string) => new Program('bash', ['-o', 'pipefail', '-c', command], { cwd: folder, env: variables });

/** Runs each command of a documented code block and compares its output. */
async function runBlock(name: keyof typeof firstWords): Promise<void> {
  for (const { command, prints, isInterrupted } of parseConsoleBlock(findBlock(name))) {
    if (applyExport(command, variables)) continue;
    const program = runInTerminal(isInterrupted ? command : `{ ${command}; } 2>&1`);
    if (isInterrupted) {
      await program.until(prints);
      program.signal('SIGINT');
    }
    expect(await program.ended, `${command}\n${program.output}${program.errors}`).toBe(isInterrupted ? 130 : 0);
    // Some responses of the HTTP API do not end with a newline.
    expect({ command, prints: program.output.replace(/([^\n])$/, '$1\n') }).toEqual({ command, prints });
  }
}

/** Starts the documented command in the first terminal, and waits until the cluster is ready. */
async function startUp(name: 'up' | 'listen'): Promise<string> {
  up = runInTerminal(`${parseConsoleBlock(findBlock(name))[0]!.command} --port=${firstPort}`);
  await up.until('Stop               Ctrl-C', { timeoutMs: 60_000 });
  return up.output.trimEnd();
}

test('this file runs every code block in docs/getting-started.md that no other test runs', () => {
  expect(blocks.map(({ code }) => Object.values(firstWords).find((beginning) => code.startsWith(beginning)) ?? code)).toEqual(
    Object.values(firstWords),
  );
});

test('the documented command starts a cluster and runs a test command next to it', { timeout: 60_000 }, async () => {
  const [{ command, prints }, ...others] = parseConsoleBlock(findBlock('beside')) as [ReturnType<typeof parseConsoleBlock>[number]];
  expect(others).toEqual([]);

  const program = runInTerminal(command);

  expect(await program.ended, program.errors).toBe(0);
  expect(program.output.replaceAll(/:\d+/g, '')).toBe(prints.replaceAll(/:\d+/g, ''));
});

test('the CLI and kafkajs write to and read from a local cluster', { timeout: 120_000 }, async () => {
  expect(await startUp('up')).toBe(parseConsoleBlock(findBlock('up'))[0]!.prints.trimEnd());
  await runBlock('records');
  await runBlock('tail');
  const env = { KAFKAJS_NO_PARTITIONER_WARNING: '1' };
  await runSuccessfully(process.execPath, ['--input-type=module', '--eval', findBlock('kafkajs')], { cwd: folder, env });
});

test.runIf(spawnSync('kcat', ['-V']).status === 0)(
  'kcat reads the records that the CLI and kafkajs have written (skipped without kcat)',
  () => runBlock('kcat'),
);

test('curl creates topics, and writes and reads messages', () => runBlock('curl'));

test('after a restart with --listen, the cluster still has its records, and accepts connections from other machines', async () => {
  up!.signal('SIGINT');
  expect(await up!.ended, up!.errors).toBe(0);

  await startUp('listen');

  await runBlock('elsewhere');
});
