import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { runSuccessfully } from '../../support/processes.ts';
import { archiveOf, type SampleName } from './samples.ts';

/** Unpacks a sample for one test. @returns the path `PARENT/1`, so that the parent can serve as the directory of a cluster */
export async function unpack(version: string, sample: SampleName): Promise<string> {
  const parent = mkdtempSync(join(tmpdir(), 'sample-'));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const directory = join(parent, '1');
  mkdirSync(directory);
  await runSuccessfully('tar', ['-xzf', archiveOf(version, sample), '-C', directory]);
  return directory;
}
