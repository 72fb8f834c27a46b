/** Runs the billing service of the Python clients, and its tests. */
import assert from 'node:assert';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { thirdParty } from '../../../compatibility/clients/installed.ts';
import { collectOutput, runSuccessfully } from '../../../support/processes.ts';

export const pythonClients = ['confluent-kafka', 'aiokafka', 'kafka-python'] as const;
export type PythonClient = (typeof pythonClients)[number];

/** An interpreter that has loaded its client. The service can start and stop many times. */
export interface PythonService {
  /** Resolves while the service is still connecting. */
  start(): Promise<void>;
  /** Resolves when the service has closed its clients. */
  stop(): Promise<void>;
  /** Stops the service if necessary, and ends the interpreter. */
  close(): Promise<void>;
}

/**
 * Runs `count` tests in a row with the pytest fixture.
 * @returns the milliseconds of each test, including its reset
 * @throws with the output of pytest
 */
export async function runPythonTests(options: {
  readonly client: PythonClient;
  readonly start: 'once' | 'per test';
  readonly brokers: number;
  readonly count: number;
}): Promise<number[]> {
  const plugins = ['-p', 'checkout', '-p', 'no:cacheprovider', '--disable-plugin-autoload'];
  const settings = ['-o', `kafka_brokers=${options.brokers}`, '-o', 'kafka_topics=orders invoices'];
  const output = await runSuccessfully(findPython(), ['-B', '-m', 'pytest', '-qsx', '--tb=short', ...plugins, ...settings], {
    cwd: import.meta.dirname,
    env: { NODE: process.execPath, BILLING_TESTS: JSON.stringify(options) },
    timeoutMs: 180_000 + options.count * 10_000,
  });
  const durations = Array.from(output.matchAll(/^test took (\S+) ms$/gm), ([, ms]) => Number(ms));
  assert.equal(durations.length, options.count, output);
  return durations;
}

/** Starts an interpreter for the service, but not yet the service. */
export async function startPythonService(
  client: PythonClient,
  { bootstrap, group, input, output }: Readonly<Record<'bootstrap' | 'group' | 'input' | 'output', string>>,
): Promise<PythonService> {
  const child = spawn(findPython(), ['-B', 'service.py', client, bootstrap, group, input, output], { cwd: import.meta.dirname });
  const closed = once(child, 'close');
  const errors = collectOutput(child, 'stderr');
  child.stdin.on('error', () => {}); // Ignore errors, because the missing answer reports an exit.
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const untilAnswer = async () => {
    if (!(await lines.next()).done) return;
    await closed;
    throw new Error(`the service for ${client} has exited\n${errors()}`);
  };
  const execute = (command: string) => {
    child.stdin.write(`${command}\n`);
    return untilAnswer();
  };
  await untilAnswer();
  return {
    start: () => execute('start'),
    stop: () => execute('stop'),
    async close() {
      child.stdin.end();
      await closed;
    },
  };
}

function findPython(): string {
  assert(thirdParty.python, 'The Python clients are not installed. Run npm run test:install.');
  return thirdParty.python;
}
