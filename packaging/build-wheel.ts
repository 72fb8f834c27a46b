/**
 * Builds the Python package: `npm run wheel [DIRECTORY]` writes one wheel for all platforms, by default to python/dist. It needs Python
 * with pip. The variable PYTHON names another interpreter.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { bundle, root } from './bundle.ts';

const outDir = resolve(process.argv[2] ?? join(root, 'python', 'dist'));
const python = process.env['PYTHON'] ?? (process.platform === 'win32' ? 'python' : 'python3');
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };

const project = mkdtempSync(join(tmpdir(), 'kafka-lite-wheel-'));
try {
  cpSync(join(root, 'python', 'pyproject.toml'), join(project, 'pyproject.toml'));
  cpSync(join(root, 'python', 'src'), join(project, 'src'), { recursive: true });
  for (const name of ['LICENSE', 'NOTICE']) cpSync(join(root, name), join(project, name));
  // Links to other pages would not work on PyPI.
  const page = ['docs/python.md', 'NOTICE'].map((path) => readFileSync(join(root, path), 'utf8')).join('\n');
  writeFileSync(join(project, 'README.md'), page.replaceAll(/\[([^\]]+)\]\((?!https:|#)[^)\s]+\)/g, '$1'));

  const bundleDirectory = join(project, 'src', 'kafka_lite_cluster', 'bundle');
  await bundle({ main: 'src/main.ts' }, bundleDirectory, { isOneFile: false, hasNodeModules: false });
  writeFileSync(join(bundleDirectory, 'package.json'), JSON.stringify({ type: 'module', version }));

  for (const old of globSync('kafka_lite_cluster-*.whl', { cwd: outDir })) rmSync(join(outDir, old));
  const pipArgs = ['wheel', '--quiet', '--disable-pip-version-check', '--no-deps', '--wheel-dir', outDir, project];
  execFileSync(python, ['-m', 'pip', ...pipArgs], { stdio: 'inherit' });
  console.log(join(outDir, globSync('kafka_lite_cluster-*.whl', { cwd: outDir })[0]!));
} finally {
  rmSync(project, { recursive: true, force: true });
}
