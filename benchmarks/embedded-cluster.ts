import { join } from 'node:path';
import { runSuccessfully } from '../test/support/processes.ts';
import { freshBundle } from './program.ts';

const idleMs = 1000;
const childProcessFile = join(import.meta.dirname, 'embedded-process.ts');

export interface EmbeddedResult {
  readonly importMs: number;
  readonly startMs: number;
  readonly startAgainMs: number;
  readonly resetMs: number;
  readonly residentMb: number;
  readonly idleCpuPercent: number;
}

/** Starts an embedded cluster in a new process. @param brokers 0 to measure the process without a cluster */
export async function measureEmbeddedCluster(brokers: number): Promise<EmbeddedResult> {
  const args = ['--disable-warning=TimeoutNegativeWarning', childProcessFile, String(brokers), String(idleMs), freshBundle('index')];
  return JSON.parse(await runSuccessfully(process.execPath, args)) as EmbeddedResult;
}
