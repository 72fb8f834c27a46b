import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run, runSuccessfully } from '../../support/processes.ts';

const root = join(import.meta.dirname, '..', '..', '..');
/** The directory that keeps the packages of earlier versions, by commit. */
const cacheDirectory = join(root, 'node_modules', '.cache', 'packaged-versions');
const packTimeoutMs = 400_000;

/** Returns the full id of a commit. Undefined if the Git clone does not contain it, for example because it is shallow. */
export async function commitOf(version: string): Promise<string | undefined> {
  const { code, stdout } = await run('git', ['rev-parse', '--verify', '--quiet', `${version}^{commit}`], { cwd: root });
  return code === 0 ? stdout.trim() : undefined;
}

/** Packs an earlier version with `npm pack` and unpacks it. @returns the path of the script that Node runs */
export async function packagedVersion(commit: string): Promise<string> {
  const directory = join(cacheDirectory, commit);
  const program = join(directory, 'package', 'kafka-lite-cluster');
  if (existsSync(program)) return program;
  // Build the package outside node_modules, because Node does not run TypeScript files there.
  const work = mkdtempSync(join(tmpdir(), 'kafka-lite-version-'));
  try {
    const sources = join(work, 'sources');
    const archive = join(work, 'sources.tar');
    mkdirSync(sources);
    await runSuccessfully('git', ['archive', '--output', archive, commit], { cwd: root });
    await runSuccessfully('tar', ['-xf', archive, '-C', sources]);
    const { code } = await run('git', ['diff', '--quiet', commit, '--', 'package-lock.json'], { cwd: root });
    if (code === 0) symlinkSync(join(root, 'node_modules'), join(sources, 'node_modules'), 'dir');
    else await runSuccessfully('npm', ['ci', '--no-audit', '--no-fund'], { cwd: sources, timeoutMs: packTimeoutMs });
    const packed = await runSuccessfully('npm', ['pack', '--silent', '--pack-destination', work], {
      cwd: sources,
      timeoutMs: packTimeoutMs,
    });
    const unpacked = `${directory}.tmp`;
    rmSync(unpacked, { recursive: true, force: true });
    mkdirSync(unpacked, { recursive: true });
    await runSuccessfully('tar', ['-xzf', join(work, packed.trim().split('\n').at(-1)!), '-C', unpacked]);
    renameSync(unpacked, directory);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
  return program;
}
