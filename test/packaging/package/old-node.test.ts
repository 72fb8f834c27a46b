/** The command on Node.js 20, which is too old for the program. The command then looks for a newer Node.js. */
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, onTestFinished, test } from 'vitest';
import { Program } from '#cli/testing.ts';
import { programVersion } from '#platform';
import { freePorts, isFree } from '../../support/ports.ts';
import { run, runSuccessfully } from '../../support/processes.ts';
import { installRuntime } from './user-project.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const folder = mkdtempSync(join(tmpdir(), 'kafka-lite-old-node-'));
const timeoutMs = 300_000;
let node20: string;

beforeAll(async () => {
  node20 = await installRuntime('Node 20', folder);
}, timeoutMs);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('in a clone', { timeout: timeoutMs }, () => {
  async function startBroker(): Promise<{ broker: Program; port: number }> {
    const [port] = (await freePorts(1)) as [number];
    const broker = new Program(node20, [join(root, 'kafka-lite-cluster'), 'broker', '--id=1', `--port=${port}`, '--memory'], {
      cwd: folder,
    });
    onTestFinished(() => broker.signal('SIGKILL'));
    await broker.until(`Broker 1 running on :${port}\n`, { timeoutMs });
    return { broker, port };
  }

  test('the command runs with the Node.js in node_modules', async () => {
    const { broker } = await startBroker();

    broker.signal('SIGTERM');

    expect(await broker.ended).toBe(0);
  });

  test('a broker stops when its launcher is killed with kill -9', async () => {
    const { broker, port } = await startBroker();

    broker.signal('SIGKILL');

    await expect.poll(() => isFree(port), { timeout: 60_000 }).toBe(true);
  });

  test('without node_modules, the command asks for npm ci', async () => {
    const bare = mkdtempSync(join(folder, 'bare-'));
    for (const name of ['kafka-lite-cluster', 'package.json']) copyFileSync(join(root, name), join(bare, name));

    const ended = await run(node20, [join(bare, 'kafka-lite-cluster'), '--version']);

    expect(ended).toMatchObject({ code: 2, stderr: expect.stringMatching(/needs Node 26 or later, .* run `npm ci` in /) });
  });
});

test.each([
  { flag: '-g', command: 'prefix/bin/kafka-lite-cluster' },
  { flag: '-D', command: 'node_modules/.bin/kafka-lite-cluster' },
])('after npm i $flag, the step that the command advises makes it work', { timeout: 2 * timeoutMs }, async ({ flag, command }) => {
  const cwd = mkdtempSync(join(folder, 'project-'));
  writeFileSync(join(cwd, 'package.json'), '{"private":true}');
  const env = { npm_config_prefix: join(cwd, 'prefix'), PATH: [dirname(node20), process.env['PATH']].join(delimiter) };
  const options = { cwd, env, timeoutMs };
  await runSuccessfully('npm', ['i', flag, inject('tarball')], options);
  const { stderr } = await run(command, ['--version'], options);

  await runSuccessfully('sh', ['-c', new RegExp(`run: (npm i ${flag} [^.]*)`).exec(stderr)![1]!], options);

  expect(await runSuccessfully(command, ['--version'], options)).toBe(`${programVersion()}\n`);
});
