import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { mainFile } from '#cli/testing.ts';
import { run, runSuccessfully } from '../support/processes.ts';
import { expandNpmCommand } from '../support/shown-commands.ts';
import { Cluster, runCommand } from './cluster.ts';

const root = join(import.meta.dirname, '..', '..');
const quickstartPage = readFileSync(join(root, 'docs/quickstart.md'), 'utf8');
const pages = `${readFileSync(join(root, 'README.md'), 'utf8')}\n${quickstartPage}`;
const blocks = [...pages.matchAll(/^```(\w+)[^\n]*\n(.*?)^```$/gms)].map(([, language, text]) => ({
  language: language!,
  lines: text!.trimEnd().split('\n'),
}));
/** The first words of each block in the README and the quickstart page, in order. */
const firstWords = {
  clone: 'npm ci ',
  embedded: "import { startCluster } from 'kafka-lite-cluster'",
  http: 'curl localhost:8080/v1/topics -d \'{"name":"invoices"',
  schemas: 'echo \'{"type":"record"',
  brokers: './kafka-lite-cluster broker --id=1',
  quickstart: 'curl localhost:8080/v1/topics -d \'{"name":"test"',
  original: 'curl localhost:8081/list-topics',
  dialogue: '$ ./kafka-lite-cluster producer',
  up: './kafka-lite-cluster up --',
  kcat: 'kcat ',
  kafkajs: "import { Kafka } from 'kafkajs'",
  group: './kafka-lite-cluster consume test --group',
};
const findBlock = (name: keyof typeof firstWords): readonly string[] =>
  blocks.find(({ lines }) => lines[0]!.startsWith(firstWords[name]))!.lines;

let cluster: Cluster;
const programs: Program[] = [];
const startProgram = (args: readonly string[]): Program => {
  const program = runCommand(args);
  programs.push(program);
  return program;
};
/** The process of `npm run quickstart`. This command mostly waits for brokers, so it runs in parallel with the other tests. */
let quickstart: ReturnType<typeof run>;
beforeAll(async () => {
  const [, script] = /^`(npm run quickstart)` runs all of this automatically/m.exec(quickstartPage)!;
  quickstart = run('bash', ['-c', expandNpmCommand(script!).replace(/^node/, `exec "${process.execPath}"`)], {
    cwd: root,
    timeoutMs: 120_000,
  });
  quickstart.catch(() => {});
  cluster = await Cluster.start(3);
}, 60_000);
afterAll(async () => {
  for (const program of programs) program.signal('SIGKILL');
  await cluster.destroy();
  await quickstart.catch(() => {});
}, 120_000);

const here = (text: string) => text.replaceAll(/localhost:808([0-2])/g, (_, digit: string) => cluster.address(Number(digit) + 1));
const bash = (command: string) => {
  const own = `"${process.execPath}" "${mainFile}"`;
  return runSuccessfully('bash', ['-c', here(command).replaceAll('./kafka-lite-cluster', own)], { cwd: root });
};

test('every code block of the README and the quickstart page is run by CI, by another test or by this file', () => {
  expect(blocks.map(({ lines }) => Object.values(firstWords).find((beginning) => lines[0]!.startsWith(beginning)) ?? lines[0])).toEqual(
    Object.values(firstWords),
  );
});

test('the quickstart page starts each broker with the addresses of the other two', () => {
  for (const [index, line] of findBlock('brokers').entries())
    expect(line).toMatch(
      new RegExp(`^\\./kafka-lite-cluster broker --id=${index + 1} --port=808${index} --peers=localhost:808\\d,localhost:808\\d `),
    );
});

test.each([
  'quickstart',
  'original',
  'http',
  'schemas',
] as const)('each curl command in the documented "%s" example prints the response shown below it', async (name) => {
  const lines = findBlock(name);
  for (let i = 0; i < lines.length; i += 2) {
    const shown = here(lines[i + 1]!.slice('# '.length));
    // `...` stands for text that differs each time.
    const pattern = shown
      .split('...')
      .map((text) => text.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&'))
      .join('.+');
    expect(await bash(lines[i]!), lines[i]).toMatch(new RegExp(`^${pattern}\\n?$`));
  }
});

test('the interactive producer and consumer print the documented dialogue', { timeout: 30_000 }, async () => {
  const lines = findBlock('dialogue');
  const middle = lines[0]!.indexOf('$ ', 1);
  for (const [left, right] of [[0, middle] as const, [middle, undefined] as const]) {
    const [command, ...shown] = lines.map((line) => line.slice(left, right).trimEnd()).filter(Boolean);
    const args = here(command!.slice('$ ./kafka-lite-cluster '.length)).split(' ');
    const conversation = `${here(shown.join('\n'))}\n`;
    // Unlike a terminal, a pipe does not echo the input and its line feeds.
    const typed = /^(Enter topic: |Partition\?> |> )(.*)\n/gm;
    const client = startProgram(args);
    client.type([...conversation.matchAll(typed)].map(([, , line]) => `${line}\n`).join(''));
    if (args[0] === 'consumer') {
      await client.until(conversation.split('\n').at(-2)!);
      client.signal('SIGINT');
    }
    await client.ended;

    expect(client.output, command).toBe(conversation.replaceAll(typed, '$1'));
  }
});

test('the documented `up -- CMD` example runs a command next to a cluster', { timeout: 30_000 }, async () => {
  const printed = await bash(findBlock('up').join('\n'));

  expect(printed).toMatch(/^my tests would connect to localhost:\d+,localhost:\d+,localhost:\d+\n$/);
});

test.runIf(spawnSync('kcat', ['-V']).status === 0)(
  'the documented kcat example writes the lines of a file and reads them back',
  { timeout: 30_000 },
  async () => {
    const printed = await bash(findBlock('kcat').join('\n'));

    expect(printed).toContain('**A real Kafka cluster, one npm command away.**');
  },
);

test('the documented kafkajs program writes a record', async () => {
  const program = here(findBlock('kafkajs').join('\n'));

  await runSuccessfully(process.execPath, ['--input-type=module', '--eval', program], {
    cwd: root,
    env: { NODE_ENV: 'test', KAFKAJS_NO_PARTITIONER_WARNING: '1' },
  });
});

test('a consumer group reads a topic, and group describe shows it', { timeout: 60_000 }, async () => {
  const [consume, describe] = findBlock('group').map((line) => here(line).split(' ').slice(1)) as [string[], string[]];
  const member = startProgram(consume);
  await member.until('Hello\n');
  member.signal('SIGINT');
  expect(await member.ended).toBe(130);

  const program = startProgram(describe);

  expect(await program.ended, program.errors).toBe(0);
  expect(program.output).toContain('readers');
  expect(program.output).toContain('test');
});

test('npm run quickstart succeeds', { timeout: 120_000 }, async () => {
  const { code, stdout, stderr } = await quickstart;

  expect(code, stdout + stderr).toBe(0);
  expect(stdout).toContain('The quickstart works.');
});
