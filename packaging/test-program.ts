/**
 * Vitest global setup for tests that start this program as a process, or import it as a package. Bundles it once per test run, because the
 * tests start hundreds of processes. Starting the bundle takes half as much CPU time as starting the sources.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { bundle, entryPoints, root } from './bundle.ts';

export default async function setup(): Promise<() => void> {
  // Write the bundle into node_modules, so that the program finds its optional dependencies.
  const directory = join(root, 'node_modules', '.cache', `test-program-${process.pid}`);
  const main = join(directory, 'main.js');
  if (process.env['TEST_PROGRAM'] === main) return () => {}; // Another project of this run has bundled it.
  await bundle(entryPoints, directory, { isOneFile: false });
  process.env['TEST_PROGRAM'] = main;
  return () => rmSync(directory, { recursive: true, force: true });
}
