/** Programs that start brokers in memory and end at once, as a test run does. They use a fresh bundle. */
import { pathToFileURL } from 'node:url';
import { runSuccessfully } from '../../test/support/processes.ts';
import { freshBundle } from '../program.ts';
import type { Sample } from './results.ts';

/** Runs a script that starts and closes an embedded cluster. @param brokers 0 for an empty script */
export async function runScript(brokers: number): Promise<Sample> {
  const script = `import { startCluster } from '${pathToFileURL(freshBundle('index'))}';
    await (await startCluster({ brokers: ${brokers} })).close();`;
  return (await runNode(['--input-type=module', '--eval', brokers === 0 ? '' : script])).sample;
}

/** Runs `up --memory` with three brokers. Its command only prints the memory of `up`. */
export async function runUpInMemory(): Promise<Sample> {
  const { sample, output } = await runNode([freshBundle(), 'up', '--memory', '--', 'sh', '-c', 'grep VmRSS /proc/$PPID/status']);
  return { ...sample, residentMb: (Number(/VmRSS:\s+(\d+) kB/.exec(output)![1]) * 1024) / 1e6 };
}

async function runNode(args: readonly string[]): Promise<{ sample: Sample; output: string }> {
  const started = performance.now();
  const output = await runSuccessfully(process.execPath, args);
  return { sample: { wallMs: performance.now() - started }, output };
}
