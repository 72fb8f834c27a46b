/**
 * Runs the conformance suite of Durable Streams (`npm run campaign durable-streams`) against a new broker, or against the server in the first argument,
 * such as a gateway. The suite needs another major version of Vitest, so it is installed outside our node_modules.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { freePorts } from '../../support/ports.ts';

const sources = import.meta.dirname;
const installed = join(sources, '.cache');
const root = join(sources, '..', '..', '..');

/** Runs a program in the folder of the suite, with our output. Returns its exit code. */
async function run(command: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<number> {
  const child = spawn(command, args, { cwd: installed, stdio: 'inherit', env: { ...process.env, ...env } });
  const [code] = (await once(child, 'exit')) as [number | null];
  return code ?? 1;
}

async function install(): Promise<void> {
  const read = (folder: string) => readFileSync(join(folder, 'package.json'), 'utf8');
  const isCurrent = existsSync(join(installed, 'node_modules')) && read(sources) === read(installed);
  mkdirSync(installed, { recursive: true });
  for (const file of ['package.json', 'suite.test.js', 'vitest.config.js']) cpSync(join(sources, file), join(installed, file));
  if (!isCurrent && (await run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error'])) !== 0)
    throw new Error('npm install failed');
}

async function runSuite(url: string): Promise<number> {
  return run(process.execPath, ['node_modules/vitest/vitest.mjs', 'run'], {
    STREAMS_URL: url,
  });
}

async function runWithBroker(): Promise<number> {
  const [port] = await freePorts(1);
  // One test of the suite sends a CORS preflight request.
  const flags = ['--id=1', `--port=${port}`, '--memory', '--config', 'http.allowed.origins=*'];
  const broker = spawn(process.execPath, ['src/main.ts', 'broker', ...flags], { cwd: root, stdio: ['ignore', 'pipe', 'inherit'] });
  try {
    for await (const line of createInterface({ input: broker.stdout })) if (line.includes('running on')) break;
    broker.stdout.resume();
    return await runSuite(`http://localhost:${port}`);
  } finally {
    broker.kill();
  }
}

await install();
const [, , url] = process.argv;
process.exitCode = await (url === undefined ? runWithBroker() : runSuite(url));
