import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { addTier } from '../../packaging/tiers.ts';

const root = join(import.meta.dirname, '..', '..');

/**
 * Links this checkout into a node_modules directory, as if the package were installed there. Imports then load the sources instead of the
 * published bundle.
 */
export function linkPackage(nodeModules: string): void {
  const packageDirectory = join(nodeModules, 'kafka-lite-cluster');
  mkdirSync(packageDirectory);
  symlinkSync(join(root, 'src'), join(packageDirectory, 'src'));
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { exports: Record<string, { types?: string }> };
  const exports = Object.entries(manifest.exports).flatMap(([name, { types }]) =>
    types === undefined ? [] : [[name, types.replace(/^\.\/dist\/types\/(.*)\.d\.ts$/, (_, path: string) => `./src/${addTier(path)}.ts`)]],
  );
  writeFileSync(join(packageDirectory, 'package.json'), JSON.stringify({ type: 'module', exports: Object.fromEntries(exports) }));
}
