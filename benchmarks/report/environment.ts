import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { cpus, release, totalmem, type } from 'node:os';
import { join } from 'node:path';
import { thirdParty } from '../../test/compatibility/clients/installed.ts';
import type { Results } from './results.ts';

const root = join(import.meta.dirname, '..', '..');

/** Describes the machine and the versions of the measured programs. */
export function describeEnvironment(): Pick<Results, 'versions' | 'machine'> {
  const kafka = readdirSync(thirdParty.kafkaTools!).flatMap((file) => /^kafka-clients-(.+)\.jar$/.exec(file)?.[1] ?? []);
  const java = /"(.+?)"/.exec(spawnSync('java', ['-version'], { encoding: 'utf8' }).stderr)?.[1];
  return {
    versions: { ours: describeVersion(), kafka: kafka[0] ?? 'unknown', node: process.versions.node, java: java ?? 'unknown' },
    machine: describeMachine(),
  };
}

/** The version of this project, and the commit. */
export function describeVersion(): string {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
  return `${version} (${execFileSync('git', ['rev-parse', '--short=10', 'HEAD'], { cwd: root, encoding: 'utf8' }).trim()})`;
}

export function describeMachine(): Results['machine'] {
  return {
    cpu: cpus()[0]!.model.trim(),
    cores: cpus().length,
    memoryGb: Math.round(totalmem() / 1e9),
    system: `${type()} ${/^\d+\.\d+/.exec(release())?.[0]}`,
  };
}
