import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { mainFile, Program } from '#cli/testing.ts';
import { runConsoleBlock } from '../support/console-block.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { Cluster, runCommand, temporaryDirectory } from './cluster.ts';

/** The shell examples that run in the order of the page. An example with its own comment has its own test. */
const examples = codeBlocksOf('docs/operating/command-line.md').filter(
  ({ language, note }) => ['sh', 'console'].includes(language) && note === undefined,
);

/** Returns the lines of the code block that this file must run, according to a comment on the documentation page. */
function linesOf(page: string): string[] {
  const blocks = codeBlocksOf(page).filter(({ note }) => note === 'run by test/end-to-end/command-line.slow.test.ts');
  expect(blocks).toHaveLength(1);
  return blocks[0]!.code.trimEnd().split('\n');
}

let clusters: Cluster[] = [];
let directory: string;
/** Programs to stop after the test. */
const programs: Program[] = [];

beforeAll(async () => {
  directory = temporaryDirectory();
  writeFileSync(join(directory, 'picture.png'), Buffer.from([0x89, 0x50, 0x4e, 0x47, 0, 10, 255]));
  clusters = await Promise.all([Cluster.start(1), Cluster.start(1)]);
}, 60_000);
afterAll(async () => {
  for (const program of programs) program.signal('SIGKILL');
  for (const cluster of clusters) await cluster.destroy();
  rmSync(directory, { recursive: true, force: true });
});

test('every command in docs/operating/command-line.md succeeds and prints what the page describes', { timeout: 180_000 }, async () => {
  const [here, there] = clusters.map((cluster) => cluster.address(1)) as [string, string];
  const withAddresses = (text: string) => text.replaceAll('localhost:8080', here).replaceAll('localhost:9092', there);
  const run = async (commands: string) => {
    const script = `exec 2>&1\nkafka-lite-cluster() { "${process.execPath}" "${mainFile}" "$@"; }\n${commands}`;
    const shell = kept(new Program('bash', ['-eo', 'pipefail', '-c', script], { cwd: directory, env: { KAFKA_BOOTSTRAP_SERVERS: here } }));
    shell.endInput();
    expect(await shell.ended, `${commands}\n${shell.output}`).toBe(0);
    return shell.output;
  };
  let output = '';

  for (const { language, code } of examples) {
    if (language === 'console') await runConsoleBlock(withAddresses(code), run);
    else output += await run(withAddresses(code));
  }

  expect(examples.length).toBeGreaterThanOrEqual(6);
  expect(output).toContain('"headers":[["trace","a"],["trace","b"]]');
  expect(output).toContain('Wrote 6 records to piped.');
  const [pipe] = /^.*--resume.*$/m.exec(examples.map(({ code }) => code).join(''))!;
  expect(await run(withAddresses(pipe))).toContain('Wrote 0 records to piped; 6 records already existed.');
});

const kept = (program: Program): Program => {
  programs.push(program);
  return program;
};
const command = async (args: readonly string[], input = '') => {
  const program = kept(runCommand(args));
  program.type(input);
  program.endInput();
  expect(await program.ended, program.errors).toBe(0);
  return program.output;
};
const secondBootstrap = () => clusters[1]!.address(1);

/**
 * Replaces the broker addresses in a documented line with those of the test clusters, and runs the line in a shell. The last command
 * replaces the shell process, so that it receives the signals that the test sends.
 */
function startInShell(line: string): Program {
  const here = clusters[0]!.address(1);
  const ours = line.replaceAll('localhost:8080', here).replaceAll('kafka.example.org:9092', secondBootstrap());
  const own = `exec "${process.execPath}" "${mainFile}" `;
  return kept(new Program('bash', ['-c', `shopt -s lastpipe\n${ours.replace(/(^|\| )kafka-lite-cluster /, `$1${own}`)}`]));
}

test('the documented producer and consumer commands read their input from a pipe', { timeout: 60_000 }, async () => {
  const [produce, consume, ...others] = linesOf('docs/operating/command-line.md');
  expect(others).toEqual([]);
  await command(['topic', 'create', 'test', '--partitions=2', '-b', clusters[0]!.address(1)]);

  const producer = startInShell(produce!);
  expect(await producer.ended, producer.errors).toBe(0);
  const consumer = startInShell(consume!);
  await consumer.until('[Offset 0] Hello World\n');
  consumer.signal('SIGINT');

  expect(await consumer.ended).toBe(130);
});

test('the commands in docs/migration.md copy a topic once and then continuously', { timeout: 120_000 }, async () => {
  // Both clusters have a topic `orders` for the other tests, so use other names.
  const [copy, follow, ...others] = linesOf('docs/migration.md').map((line) => line.replace('copy orders', 'copy moved'));
  expect(others).toEqual([]);
  const write = (value: string) => command(['produce', 'moved', '-b', secondBootstrap()], `${value}\n`);
  const read = (count: number) => command(['consume', 'moved', '-c', String(count), '-b', clusters[0]!.address(1)]);
  await command(['topic', 'create', 'moved', '--partitions=1', '-b', secondBootstrap()]);
  await write('before');

  const copied = startInShell(copy!);
  expect(await copied.ended, copied.errors).toBe(0);
  expect(await read(1)).toBe('before\n');
  const following = startInShell(follow!);
  await write('after');

  expect(await read(2)).toBe('before\nafter\n');
  following.signal('SIGINT');
  expect(await following.ended, following.errors).toBe(130);
});

test('the curl command in docs/operating/metrics.md prints the metrics', async () => {
  const [line, ...others] = linesOf('docs/operating/metrics.md');
  expect(others).toEqual([]);

  const curl = startInShell(line!);

  expect(await curl.ended, curl.errors).toBe(0);
  expect(curl.output).toMatch(/^kafka_brokers 1$/m);
});
