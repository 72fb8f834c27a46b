import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { Program } from '#cli/testing.ts';
import { createClient } from '#http/client/index.ts';
import { runConsoleBlock } from '../support/console-block.ts';
import { installPackage } from '../support/installed-package.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { runSuccessfully } from '../support/processes.ts';
import { Cluster } from './cluster.ts';

const [overview, reading, searching, groups, typescript, queueStart, worker, backoff, deadLetters, resend, administration, goals] =
  codeBlocksOf('docs/operating/http-api.md').filter(({ note }) => note === 'run by test/end-to-end/http-api.test.ts');

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.start(1);
  const modules = join(cluster.directory, 'node_modules');
  mkdirSync(modules);
  installPackage(modules);
  symlinkSync(join(import.meta.dirname, '..', '..', 'node_modules', 'eventsource-parser'), join(modules, 'eventsource-parser'));
}, 60_000);
afterAll(() => cluster.destroy());

const here = (text: string) => text.replaceAll('localhost:8080', cluster.address(1));

/** Runs a command until it prints a record. Some commands start at the end of the topic, so records are written while it runs. */
async function readWhile(write: () => Promise<unknown>, command: string): Promise<string> {
  const reader = new Program('bash', ['-c', `exec ${command}`]);
  for (let hasRecord = false; !hasRecord;) {
    await write();
    hasRecord = await reader.until('"item":"tea"', { timeoutMs: 1_000 }).then(
      () => true,
      () => false,
    );
  }
  reader.signal('SIGINT');
  await reader.ended;
  return reader.output;
}

test('the first documented commands create a topic, write a record and read it, with the documented responses', async () => {
  await runConsoleBlock(here(overview!.code), (command) => runSuccessfully('bash', ['-c', command]));
});

test('each documented command for reading and searching prints records', async () => {
  const write = () => cluster.post(1, '/produce', { topic: 'orders', partition: 0, message: '{"item":"tea"}' });
  for (const command of `${reading!.code}${searching!.code}`.trim().split('\n').map(here)) await readWhile(write, command);
});

test('the documented TypeScript program writes and follows records', async () => {
  writeFileSync(join(cluster.directory, 'program.mts'), here(typescript!.code));

  expect(await runSuccessfully(process.execPath, ['program.mts'], { cwd: cluster.directory })).toBe('alice { amount: 5 }\n');
});

test('each documented command for groups and administration succeeds', async () => {
  for (const command of `${groups!.code}${administration!.code}`.trim().split('\n').map(here)) {
    const printed = await runSuccessfully('bash', ['-c', command.replace(/^curl /, 'curl --silent --write-out "\\n%{http_code}" ')]);

    expect(printed, command).toMatch(/\n20\d$/);
  }
  expect(JSON.parse((await cluster.get(1, '/v1/groups?lag=true')).body)).toMatchObject({
    groups: [{ group: 'billing', state: 'Empty', lag: expect.any(Number) }],
  });
});

test('the documented worker gets each record once, acknowledges records while a long job runs, and exits after SIGTERM', async () => {
  await runSuccessfully('bash', ['-c', here(queueStart!.code).replace('curl ', 'curl --fail --silent ')]);
  const items = Array.from({ length: 25 }, (_, n) => `item-${n}`);
  const api = createClient(`http://${cluster.address(1)}`);
  await api.createTopic({ name: 'parcels', partitions: 1 });
  await api.writeRecords({ topic: 'parcels', records: ['long', undefined, ...items].map((item) => ({ value: { item } })) });
  const pack = `async function pack({ item }, signal) {
    if (item === 'long') await new Promise((resolve) => (signal.onabort = resolve));
    console.log('packed', item);
  }`;
  const file = join(cluster.directory, 'worker.mjs');
  writeFileSync(file, `${here(worker!.code).replace("'orders'", "'parcels'")}\n${pack}`);
  const lag = async () => (await api.getGroup({ group: 'packers' })).lag;

  const program = new Program(process.execPath, [file]);
  onTestFinished(() => program.signal('SIGKILL'));
  await program.until('packed item-24');
  await expect.poll(lag).toBe(1);
  program.signal('SIGTERM');
  await program.ended;

  expect(program.output.match(/(?<=^packed ).*/gm)).toEqual([...items, 'long']);
  expect(await lag()).toBe(0);
});

test('the documented commands for a backoff and for dead letters succeed', async () => {
  for (const command of [backoff, deadLetters, resend].flatMap((block) => block!.code.trim().split('\n')).map(here))
    await runSuccessfully('bash', ['-c', command.replace('curl ', 'curl --fail-with-body ')]);
});

test('the documented commands for goals succeed', async () => {
  for (const command of goals!.code.trim().split('\n').map(here))
    expect(JSON.parse(await runSuccessfully('bash', ['-c', command]))).toMatchObject({ remainingMoves: 0 });
});
