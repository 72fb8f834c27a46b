import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { codeBlocksOf } from '../../../support/pages.ts';
import { runSuccessfully } from '../../../support/processes.ts';

const program = join(import.meta.dirname, '..', '..', '..', '..', 'kafka-lite-cluster');

/** Returns the code blocks in a section of a page, in their order. */
export function examplesIn(page: string, heading: string): string[] {
  return codeBlocksOf(page).flatMap(({ section, code }) => (section === heading ? [code] : []));
}

/**
 * Runs a shell command in a new project, with `kafka-lite-cluster` on PATH.
 * @param files the content of each file of the project, by its path
 * @returns the standard output
 * @throws if the command fails
 */
export async function runInProject(command: string, files: Record<string, string>, env: NodeJS.ProcessEnv = {}): Promise<string> {
  using project = mkdtempDisposableSync(join(tmpdir(), 'any-language-'));
  const launcher = `#!/bin/sh\nexec "${process.execPath}" "${program}" "$@"\n`;
  for (const [name, content] of Object.entries({ ...files, 'bin/kafka-lite-cluster': launcher })) {
    const path = join(project.path, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content, { mode: 0o755 });
  }
  const PATH = `${join(project.path, 'bin')}:${process.env['PATH']}`;
  // With `exec`, a timeout kills the cluster, and not only the shell.
  return await runSuccessfully('sh', ['-c', `exec env ${command}`], { cwd: project.path, env: { ...env, PATH }, timeoutMs: 150_000 });
}
