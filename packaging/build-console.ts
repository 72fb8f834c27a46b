import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { promisify } from 'node:util';
import type { ConsoleFile, ConsoleFiles } from '#http/console/files.ts';
import { findLicenses, licenseFile } from './licenses.ts';

const root = join(import.meta.dirname, '..');
const cache = join(root, 'node_modules', '.cache');
/** Everything that the console is built from. */
const inputs = ['src/products/console', 'src/base/text', 'src/products/http/client', 'packaging/build-console.ts', 'package-lock.json'];

/** The pages under /docs link to these files, so their names contain no hash. */
const filesOfDocs = ['docs.css', 'icon.svg'];

const contentTypes: Readonly<Record<string, string>> = {
  '.css': 'text/css; charset=utf-8',
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
};

interface BuiltConsole {
  readonly files: ConsoleFiles;
  /** The list of the libraries in the files: see licenses.ts. */
  readonly licenses: string;
}

/**
 * Builds the web console from its sources. Keeps the result, so that the next call is fast if no source has changed. The published package
 * contains the built files instead: see bundle.ts.
 */
export async function buildConsole(): Promise<BuiltConsole> {
  const cached = join(cache, `console-${hashOf(inputs.flatMap(listFiles))}.json`);
  // Build in a child process. Vite would keep over 300 MB in the broker that a client has asked for the console.
  if (!existsSync(cached)) await promisify(execFile)(process.execPath, [import.meta.filename, cached]);
  return JSON.parse(readFileSync(cached, 'utf8')) as BuiltConsole;
}

async function buildInto(cached: string): Promise<void> {
  const { build } = await import('vite');
  const result = await build({
    configFile: false,
    root: join(root, 'src', 'products', 'console'),
    // A reverse proxy may serve the console below any path.
    base: './',
    logLevel: 'warn',
    build: {
      write: false,
      target: 'es2023',
      license: { fileName: licenseFile },
      // Inline files would need exceptions in the Content-Security-Policy.
      assetsInlineLimit: 0,
      modulePreload: { polyfill: false },
      rolldownOptions: {
        input: ['index.html', 'styles/docs.css'].map((name) => join(root, 'src', 'products', 'console', name)),
        output: { assetFileNames: ({ names: [name = ''] }) => (filesOfDocs.includes(name) ? name : 'assets/[name]-[hash][extname]') },
      },
    },
  });
  const { output } = (Array.isArray(result) ? result[0] : result) as { output: readonly BuiltFile[] };
  const served = output.filter(({ fileName }) => fileName !== licenseFile);
  const built = { files: Object.fromEntries(served.map((file) => [file.fileName, toConsoleFile(file)])), licenses: findLicenses(output) };
  mkdirSync(cache, { recursive: true });
  writeFileSync(`${cached}.${process.pid}`, JSON.stringify(built));
  renameSync(`${cached}.${process.pid}`, cached);
}

interface BuiltFile {
  readonly fileName: string;
  readonly code?: string;
  readonly source?: string | Uint8Array;
}

function toConsoleFile({ fileName, code, source = '' }: BuiltFile): ConsoleFile {
  const type = contentTypes[extname(fileName)];
  if (type === undefined) throw new Error(`${fileName} has an unknown type: add it to contentTypes in packaging/build-console.ts`);
  return { type, text: code ?? (typeof source === 'string' ? source : Buffer.from(source).toString()) };
}

function listFiles(path: string): string[] {
  const full = join(root, path);
  if (extname(path) !== '') return [full];
  return readdirSync(full, { recursive: true, encoding: 'utf8' })
    .filter((name) => extname(name) !== '')
    .sort()
    .map((name) => join(full, name));
}

function hashOf(files: readonly string[]): string {
  const hash = createHash('sha256');
  for (const file of files) hash.update(file).update(readFileSync(file));
  return hash.digest('hex').slice(0, 16);
}

if (import.meta.main) await buildInto(process.argv[2]!);
