import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * Copies the bundle of this test run (packaging/test-program.ts) into a node_modules directory, as npm would install it, but without type
 * declarations. With a link to the sources, Vitest would transform all of them in every run, which takes longer than the tests.
 */
export function installPackage(nodeModules: string): void {
  const program = process.env['TEST_PROGRAM'];
  assert(program !== undefined, 'this test needs the global setup packaging/test-program.ts');
  const packageDirectory = join(nodeModules, 'kafka-lite-cluster');
  cpSync(dirname(program), join(packageDirectory, 'dist'), { recursive: true });
  cpSync(join(import.meta.dirname, '..', '..', 'package.json'), join(packageDirectory, 'package.json'));
}
