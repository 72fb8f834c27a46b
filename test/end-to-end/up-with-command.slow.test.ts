import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { mainFile } from '#cli/testing.ts';
import { freePorts, isFree } from '../support/ports.ts';
import { runCommand } from './cluster.ts';

const programs: Program[] = [];
/** A temporary directory, because the project's directory may contain the data of another cluster. */
const cwd = mkdtempSync(join(tmpdir(), 'kafka-lite-test-'));
afterAll(() => rmSync(cwd, { recursive: true }));
afterEach(async () => {
  for (const program of programs.splice(0)) {
    program.signal('SIGKILL');
    await program.ended;
  }
});

function upWith(script: string, ...flags: string[]): Program {
  const program = runCommand(['up', '--count=1', ...flags, '--', process.execPath, '-e', script], { cwd });
  programs.push(program);
  return program;
}

test("up -- CMD runs the command with the cluster's address in its environment, returns its exit code, and deletes the data", async () => {
  const script = `
    const post = (path, body) => fetch(process.env.KAFKA_REST_URL + path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
    (async () => {
      await post('/create-topic', { topic: 'test', partitions: 1 });
      const response = await post('/produce', { topic: 'test', partition: 0, message: 'Hello' });
      console.log(JSON.stringify({ response: await response.json(), brokers: process.env.KAFKA_BROKERS, same: process.env.KAFKA_BOOTSTRAP_SERVERS }));
      process.exitCode = 7;
    })();`;
  const program = upWith(script);

  expect(await program.ended, program.errors).toBe(7);
  const { response, brokers, same } = JSON.parse(program.output);
  expect(response).toEqual({ offset: 0 });
  expect(brokers).toMatch(/^localhost:\d+$/);
  expect(same).toBe(brokers);
  expect(await isFree(Number(brokers.split(':')[1]))).toBe(true);
  expect(readdirSync(cwd)).toEqual([]);
});

test('if two clusters are started on the same port at the same moment, one runs its command and the other one fails', async () => {
  const [port] = await freePorts(1);
  // The command keeps running. Otherwise, the first cluster could release the port before the second one needs it.
  const both = [1, 2].map(() => upWith("console.log('ran'); setInterval(() => {}, 1000)", `--port=${port}`, '--memory'));

  const failed = await Promise.race(both.map((program) => program.ended.then(() => program)));
  const running = both.find((program) => program !== failed)!;
  await running.until('ran\n');
  running.signal('SIGTERM');

  expect(await failed.ended).not.toBe(0);
  expect(failed.output).toBe('');
  expect(await running.ended).toBe(143);
});

test("up -- CMD passes signals on to the command, and exits with 128 plus the signal's number", async () => {
  const program = upWith("console.log('runs'); setInterval(() => {}, 1000)", '--memory');
  await program.until('runs\n');

  program.signal('SIGTERM');

  expect(await program.ended).toBe(143);
  expect(program.output).toBe('runs\n');
});

test('if CMD is a kafka-lite-cluster command, up -- CMD connects it to the new cluster', async () => {
  const listing = runCommand(['up', '--count=1', '--memory', '--', process.execPath, mainFile, 'topic', 'list', '--json']);
  programs.push(listing);

  expect(await listing.ended, listing.errors).toBe(0);
  expect(listing.output).toBe('[]\n');
});

test.each([
  { command: 'no-such-program', code: 127, problem: 'no such program' },
  { command: './no-such-program', code: 127, problem: 'no such program' },
  { command: import.meta.filename, code: 126, problem: 'not executable' },
  { command: cwd, code: 126, problem: 'not executable' },
])('up -- $command exits with $code before it starts a broker: $problem', async ({ command, code, problem }) => {
  const program = runCommand(['up', '--data=data', '--', command], { cwd });
  programs.push(program);

  expect(await program.ended).toBe(code);
  expect(program.errors).toBe(`error: ${command}: ${problem}.\n`);
  expect(readdirSync(cwd)).toEqual([]);
});
