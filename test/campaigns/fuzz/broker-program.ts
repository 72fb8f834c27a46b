import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { transformWithOxc } from 'vite';
import { bundle, root } from '../../../packaging/bundle.ts';

const monitorModules = [
  'event-loop-monitor',
  'event-loop-watchdog',
  'busiest-stack',
  '../../support/closed-connections',
  '../../support/report-closed-connections',
];

/** The code that each broker runs. */
export interface BrokerProgram {
  readonly mainFile: string;
  /** URLs of the modules that measure the ticks and the memory. */
  readonly monitors: readonly string[];
}

/**
 * Builds the bundle that users run, and converts the monitor to JavaScript. From the sources, each thread of a broker would load a TypeScript
 * compiler, which counts towards the memory limit. The files are removed when this process exits.
 */
export async function buildBrokerProgram(): Promise<BrokerProgram> {
  // In node_modules, the program finds its optional dependencies.
  const directory = join(root, 'node_modules', '.cache', `fuzz-program-${process.pid}`);
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  await bundle({ main: 'src/main.ts' }, directory, { isOneFile: false });
  for (const name of monitorModules) {
    const source = join(import.meta.dirname, `${name}.ts`);
    const { code } = await transformWithOxc(readFileSync(source, 'utf8'), source);
    writeFileSync(join(directory, `${basename(name)}.mjs`), code.replaceAll(/\.ts(?=['"])/g, '.mjs'));
  }
  const monitors = ['event-loop-monitor.mjs', 'report-closed-connections.mjs'].map((name) => pathToFileURL(join(directory, name)).href);
  return { mainFile: join(directory, 'main.js'), monitors };
}
