import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, posix } from 'node:path';
import { entryPoints, root } from './bundle.ts';
import { Declarations } from './declarations.ts';
import { writeClientTypes } from './http-client.ts';
import { addTier, removeTier } from './tiers.ts';

/**
 * Writes the type declarations of the entry points, and of everything that they need. TypeScript takes the module format of a declaration from
 * the nearest package.json, so CommonJS programs need a copy.
 */
export function writeDeclarations(directory: string): void {
  writeClientTypes();
  const complete = mkdtempSync(join(tmpdir(), 'kafka-lite-types-'));
  try {
    const compiler = join(root, 'node_modules', '@typescript', 'native', 'bin', 'tsc');
    // Skip the type check, because `npm run types` does it. It would take two thirds of the time.
    const options = ['--project', join(root, 'packaging', 'declarations.json'), '--noCheck', '--outDir', complete];
    execFileSync(process.execPath, [compiler, ...options], { stdio: 'inherit' });
    const { main: _, ...modules } = entryPoints;
    copyDeclarations(complete, Object.values(modules), directory);
    copyDeclarations(complete, [entryPoints.index, entryPoints.http], join(directory, 'commonjs'));
    writeFileSync(join(directory, 'commonjs', 'package.json'), '{ "type": "commonjs" }\n');
  } finally {
    rmSync(complete, { recursive: true });
  }
}

/** Copies the declarations that some source files need. Their paths in the package have no tier. */
function copyDeclarations(complete: string, sources: readonly string[], directory: string): void {
  const declarations = new Declarations((path) => readFileSync(join(complete, addTier(path)), 'utf8'));
  for (const source of sources) declarations.includeFile(removeTier(posix.relative('src', source)).replace(/\.ts$/, '.d.ts'));
  for (const [path, text] of declarations.print()) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), text);
  }
}
