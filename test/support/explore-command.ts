import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { runMain } from '../../src/products/cli/testing.ts';
import type { Habit } from '../compatibility/clients/node/kafkajs-relay.ts';

const records = [
  { key: 'ann', value: 'tea' },
  { key: 'bob', value: 'milk' },
  { key: 'ann', value: 'rice' },
];

/** The command that starts a relay from `orders` to `invoices`. */
export function relay(...habits: readonly Habit[]): string[] {
  return [process.execPath, join(import.meta.dirname, '../compatibility/clients/node/kafkajs-relay.ts'), ...habits];
}

interface Options {
  readonly flags?: readonly string[];
  /** The content of the init file. Default: three orders in one partition. */
  readonly init?: object;
  readonly env?: NodeJS.ProcessEnv;
}

/** Starts `kafka-lite-cluster explore` for a service, with its own temporary directory. */
export function startExploring(service: readonly string[], { flags = [], init, env }: Options = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'explore-'));
  const [temporary, pidFile] = [join(directory, 'tmp'), join(directory, 'pids')];
  const topics = { orders: { partitions: 1, records }, invoices: 1, counts: 1, status: 1 };
  mkdirSync(temporary);
  writeFileSync(join(directory, 'kafka.json'), JSON.stringify(init ?? { topics }));
  const program = runMain(['explore', '--init=kafka.json', ...flags, '--', ...service], {
    cwd: directory,
    env: { TMPDIR: temporary, PID_FILE: pidFile, ...env },
  });
  onTestFinished(async () => {
    program.signal('SIGTERM');
    await program.ended;
    rmSync(directory, { recursive: true, force: true });
  });
  const pids = () => (existsSync(pidFile) ? readFileSync(pidFile, 'utf8').trim().split('\n').map(Number) : []);
  /** The relays that still run, and the temporary directories of the command. */
  const leftovers = () => [...pids().filter(isRunning), ...readdirSync(temporary).filter((name) => name.startsWith('kafka-lite-explore-'))];
  return { program, pids, leftovers };
}

/** Runs `kafka-lite-cluster explore` to its end. */
export async function explore(service: readonly string[], options?: Options) {
  const { program, leftovers } = startExploring(service, options);
  const code = await program.ended;
  if (code === 1 && program.output === '') throw new Error(`explore has failed without a report:\n${program.errors}`);
  return { code, stdout: program.output, stderr: program.errors, leftovers: leftovers() };
}

function isRunning(pid: number): boolean {
  try {
    // In a container, nobody may collect an orphan that has ended.
    return process.platform === 'linux' ? !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8')) : process.kill(pid, 0);
  } catch {
    return false;
  }
}
