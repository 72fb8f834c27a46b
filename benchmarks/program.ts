import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

let directory: string | undefined;

/**
 * Returns the path of an entry point of the bundle that users install. The first call builds the bundle from the current sources in a
 * temporary directory, so that no benchmark measures an old build.
 */
export function freshBundle(entryPoint: 'main' | 'index' = 'main'): string {
  if (directory === undefined) {
    const created = mkdtempSync(join(tmpdir(), 'kafka-lite-bundle-'));
    process.once('exit', () => rmSync(created, { recursive: true, force: true }));
    execFileSync(process.execPath, [join(import.meta.dirname, 'build-bundle.ts'), created], { stdio: 'inherit' });
    directory = created;
  }
  return join(directory, 'dist', `${entryPoint}.js`);
}
