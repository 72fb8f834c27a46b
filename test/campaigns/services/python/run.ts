/** Runs the billing service of the Python clients, and its tests. */
import assert from 'node:assert';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { thirdParty } from '../../../compatibility/clients/installed.ts';
import { collectOutput, runSuccessfully } from '../../../support/processes.ts';
import type { ServiceSettings } from '../node/billing.ts';
import type { TestSeries } from '../node/run.ts';
import type { LoadedService } from '../node/services.ts';

export const pythonClients = ['confluent-kafka', 'aiokafka', 'kafka-python'];

/**
 * Runs `count` tests in a row with the pytest fixture.
 * @returns the milliseconds of each test, including its reset
 * @throws with the output of pytest
 */
export async function runPythonTests(options: TestSeries): Promise<number[]> {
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

/** Starts an interpreter for the service. Its `start` resolves while the service is still connecting. */
export async function startPythonService(client: string, { bootstrap, group, input, output }: ServiceSettings): Promise<LoadedService> {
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

/** @throws if the Python clients are not installed */
export function findPython(): string {
  assert(thirdParty.python, 'The Python clients are not installed. Run npm run test:install.');
  return thirdParty.python;
}
