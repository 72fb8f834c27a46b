/**
 * Builds the Python package: `npm run wheel [DIRECTORY]` writes one wheel for all platforms, by default to python/dist. It needs the
 * Python of .python-version, with pip. The variable PYTHON names another interpreter.
 */
import { execFileSync } from 'node:child_process';
import { globSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { findPython } from './find-python.ts';

const project = join(import.meta.dirname, '..', 'python');
const outDir = resolve(process.argv[2] ?? join(project, 'dist'));

for (const old of globSync('kafka_lite_cluster-*.whl', { cwd: outDir })) rmSync(join(outDir, old));
const pipArgs = ['wheel', '--quiet', '--disable-pip-version-check', '--no-deps', '--wheel-dir', outDir, project];
execFileSync(findPython(), ['-m', 'pip', ...pipArgs], { stdio: 'inherit' });
console.log(join(outDir, globSync('kafka_lite_cluster-*.whl', { cwd: outDir })[0]!));
