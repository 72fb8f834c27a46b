import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync } from 'node:zlib';
import { build, type InlineConfig, normalizePath, type Plugin, type Rolldown } from 'vite';
import { readWasmCode } from '#platform/node/wasm-code.ts';
import { buildConsole } from './build-console.ts';
import { cannotBeBundled } from './cannot-be-bundled.ts';
import { findLicenses, licenseFile, mergeLicenses } from './licenses.ts';

export const root = join(import.meta.dirname, '..');

/** The entry points of the npm package, by file name in dist/. */
export const entryPoints = {
  main: 'src/main.ts',
  index: 'src/index.ts',
  http: 'src/products/http/client/index.ts',
  vitest: 'src/products/embed/runners/vitest.ts',
  jest: 'src/products/embed/runners/jest.ts',
  'jest-teardown': 'src/products/embed/runners/jest-teardown.ts',
  'node-test': 'src/products/embed/runners/node-test.ts',
};

/** The id that Vite gives to a file of this repository. It has forward slashes, also on Windows. */
const moduleId = (path: string) => normalizePath(join(root, path));

const packageJson = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };

/** Optional dependencies with native code. They are loaded from node_modules at run time if they are installed. */
const optionalPackages = /^(@node-rs\/crc32|@koromix\/koffi-.*)$/;
/** The code that loads these packages. */
const optionalRequires = /createRequire\(import\.meta\.url\)\(['"](@node-rs\/crc32|@koromix\/koffi-[\w-]+)['"]\)/g;
/**
 * Packages of test runners. The bundle does not contain them, because a project that uses our Vitest or Jest entry point has them
 * installed.
 */
const testRunners = /^(vitest|jest)(\/.*)?$/;

/** Modules that the sources load with require() on first use. The bundle contains these modules, but also runs them only on first use. */
const lazyModules: readonly { from: string; to: string }[] = [
  { from: `createRequire(import.meta.url)('pino')`, to: `require('pino')` },
  { from: `createRequire(import.meta.url)('re2js')`, to: `require('re2js')` },
  { from: `createRequire(import.meta.url)('protobufjs/minimal.js')`, to: `require('protobufjs/minimal.js')` },
  {
    from: `readFileSync(join(createRequire(import.meta.url).resolve('@platformatic/wasm-utils'), '..', 'native.wasm'))`,
    to: `Buffer.from(require('@platformatic/wasm-utils').code, 'base64')`,
  },
  { from: `createRequire(import.meta.url)('../../../package.json')`, to: JSON.stringify({ version: packageJson.version }) },
];

const unusedSchemas = `module.exports = () => () => { throw new Error('the bundle does not support schemas of Fastify'); };`;

/** Files of dependencies that load code which this program never runs, and what the bundle contains instead. */
const reducedFiles: Readonly<Record<string, string>> = {
  // Only the PKCS12 reader of node-forge is used, not TLS, SSH and the rest.
  'node-forge/lib/index.js': `require('./md.all'); require('./pkcs12'); module.exports = require('./forge');`,
  // Only the WebAssembly code is used. It takes the place of the package's wrapper, so that the list of licenses has the package.
  '@platformatic/wasm-utils/dist/index.js': `export const code = '${readWasmCode().toString('base64')}';`,
  // Routes check their input themselves.
  '@fastify/ajv-compiler/index.js': unusedSchemas,
  '@fastify/fast-json-stringify-compiler/index.js': unusedSchemas,
  // Only tests send requests with inject().
  'light-my-request/index.js': `module.exports = () => { throw new Error('the bundle does not support inject() of Fastify'); };`,
  // Fastify needs it only for plugins that require a certain version of Fastify.
  'semver/index.js': 'module.exports = {};',
  // prom-client needs it only for exemplars.
  '@opentelemetry/api/dist/index.cjs': 'module.exports = {};',
};

/** Bundled libraries get the real timers instead of these globals, so that a test's fake timers or jsdom do not stop them. */
const realTimersFile = moduleId('src/base/platform/node/optimizations/real-timers.ts');
const realGlobalsFile = moduleId('packaging/real-globals.ts');
const realTimers: Record<string, [file: string, name: string]> = {
  ...Object.fromEntries(
    ['setTimeout', 'setInterval', 'setImmediate', 'clearTimeout', 'clearInterval', 'clearImmediate', 'queueMicrotask', 'performance'].map(
      (name) => [name, [realTimersFile, name]],
    ),
  ),
  ...Object.fromEntries(
    ['AbortController', 'AbortSignal', 'ArrayBuffer', 'Uint8Array', 'TextDecoder', 'TextEncoder', 'crypto', 'structuredClone'].map(
      (name) => [name, [realGlobalsFile, name]],
    ),
  ),
  'process.nextTick': [realTimersFile, 'nextTick'],
  'process.hrtime': [realTimersFile, 'hrtime'],
  'Date.now': [realTimersFile, 'wallClockMs'],
};

/** Lets the replacement above reach @bufbuild/protobuf, which looks for these two classes on `globalThis`. */
const plainTextCodecs: Plugin = {
  name: 'plain-text-codecs',
  transform: {
    filter: { id: /@bufbuild.protobuf.*text-encoding\.js$/ },
    handler: (code) => code.replace('= globalThis;', '= { TextDecoder, TextEncoder };'),
  },
};

/** Escapes the few characters outside of Latin-1. One of them makes V8 keep a whole file with two bytes per character. */
const oneByteSources: Plugin = {
  name: 'one-byte-sources',
  generateBundle(_options, files) {
    const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
    for (const file of Object.values(files)) if (file.type === 'chunk') file.code = file.code.replaceAll(/[\u0100-\uffff]/g, escaped);
  },
};

/** Modules that other entry points load with {@link loadProgram}, to start faster. */
const programModules = [
  'src/products/cli/index.ts',
  ...['check-node', 'index', 'start-cluster', 'runners/use-cluster', 'runners/cluster-information', 'runners/jest-cluster'].map(
    (name) => `src/products/embed/${name}.ts`,
  ),
];

/**
 * Bundles the sources with all dependencies except optional ones.
 * @param entries source file by output name
 * @param shape.isOneFile true for a single CommonJS script; false for small ES modules that load the program from CommonJS files
 * @param shape.hasNodeModules false if the optional dependencies are never installed next to the bundle. Default: true, except for one file
 */
export async function bundle(
  entries: Record<string, string>,
  outDir: string,
  shape: { isOneFile: boolean; hasNodeModules?: boolean },
): Promise<void> {
  const replaced = new Set<string>();
  const licenses: string[] = [];
  const plugins = [includeConsole(licenses), includeThreadProgram(licenses), omitUnusedCode(replaced), inlineLazyModules(replaced)];
  if (!(shape.hasNodeModules ?? !shape.isOneFile)) plugins.unshift(omitOptionalPackages());
  if (shape.isOneFile) {
    const output = { format: 'cjs', entryFileNames: '[name].cjs', strict: true, codeSplitting: false, dynamicImportInCjs: false } as const;
    await build(configure(entries, outDir, { plugins: [...plugins, includeAwsSdkAsText(licenses), oneByteSources], minify: true, output }));
  } else {
    const needsLibrary = Object.keys(entries).some((name) => name !== 'main');
    const needed = needsLibrary ? programModules : programModules.slice(0, 1);
    const directory = join(outDir, 'program');
    // Turn import() into require(), also in libraries. In a script of load-program.ts, import() prints a warning, and in Jest it fails.
    const names = {
      format: 'cjs',
      entryFileNames: '[name]-[hash].cjs',
      chunkFileNames: '[name]-[hash].cjs',
      dynamicImportInCjs: false,
    } as const;
    const program = Object.fromEntries(needed.map((file) => [file.replace(/^src\/products\/|\.ts$/g, '').replaceAll('/', '-'), file]));
    const { output } = (await build(
      configure(program, directory, { plugins: [...plugins, plainTextCodecs, oneByteSources], inject: realTimers, output: names }),
    )) as Rolldown.RolldownOutput;
    if (needsLibrary) await writeCommonJsEntries(entries, outDir, output);
    await build(configure(entries, outDir, { plugins: [loadFromProgram(output)], emptyOutDir: false }));
    licenses.push(findLicenses(output));
    rmSync(join(directory, licenseFile));
  }
  writeFileSync(join(outDir, licenseFile), mergeLicenses([...licenses, readFileSync(join(outDir, licenseFile), 'utf8')]));
  const missed = [...lazyModules.map(({ from }) => from), ...Object.keys(reducedFiles)].filter((name) => !replaced.has(name));
  if (missed.length > 0) throw new Error(`the sources no longer contain ${missed.join(', ')}: update the tables in bundle.ts`);
}

/**
 * Writes index.cjs and http.cjs for Jest, which cannot load ES modules with require(). Node itself loads the ES modules in both cases, because
 * of the condition `module-sync` in package.json.
 */
async function writeCommonJsEntries(
  entries: Record<string, string>,
  outDir: string,
  program: Rolldown.RolldownOutput['output'],
): Promise<void> {
  const library = program.find((file) => file.type === 'chunk' && file.name === 'embed-index')!;
  // If esbuild bundles this file into an ES module, it cannot require Node's modules.
  const checkRequire = `try { require('node:path'); } catch { throw new Error(${JSON.stringify(cannotBeBundled)}); }`;
  writeFileSync(join(outDir, 'index.cjs'), `${checkRequire}\nmodule.exports = require('./program/${library.fileName}');\n`);
  const output = { format: 'cjs', entryFileNames: '[name].cjs' } as const;
  await build(configure({ http: entries['http']! }, outDir, { plugins: [], emptyOutDir: false, output }));
}

function configure(
  entries: Record<string, string>,
  outDir: string,
  options: { plugins: Plugin[]; minify?: boolean; emptyOutDir?: boolean; inject?: typeof realTimers; output?: Rolldown.OutputOptions },
): InlineConfig {
  const { plugins, minify = false, emptyOutDir = true, inject = {}, output } = options;
  return {
    configFile: false,
    root,
    logLevel: 'warn',
    ssr: { noExternal: true, external: [] },
    plugins,
    build: {
      ssr: true,
      outDir,
      emptyOutDir,
      target: 'node22',
      minify,
      license: { fileName: licenseFile },
      rolldownOptions: {
        platform: 'node',
        transform: { inject },
        // The index files make the chunks import each other. Rolldown then merges fewer of them, which is harmless.
        checks: { ineffectiveChunkOptimization: false },
        input: Object.fromEntries(Object.entries(entries).map(([name, file]) => [name, moduleId(file)])),
        external: (id) => optionalPackages.test(id) || testRunners.test(id),
        output: {
          format: 'es',
          entryFileNames: '[name].js',
          chunkFileNames: 'chunks/[name]-[hash].js',
          comments: { jsdoc: false, legal: false },
          ...output,
        },
      },
    },
  };
}

/** Replaces the modules that are part of the program with code that loads them. */
function loadFromProgram(output: Rolldown.RolldownOutput['output']): Plugin {
  return {
    name: 'load-from-program',
    load(id) {
      const entry = output.find((file) => file.type === 'chunk' && file.facadeModuleId === id);
      if (entry?.type !== 'chunk') return null;
      const load = `import { loadProgram } from ${JSON.stringify(moduleId('packaging/load-program.ts'))};
        const program = loadProgram(${JSON.stringify(entry.fileName)});`;
      return entry.exports.length === 0 ? load : `${load}\nexport const { ${entry.exports.join(', ')} } = program;`;
    },
  };
}

/** Replaces the module that loads the web console with the built files. They are compressed together, which makes them smaller. */
function includeConsole(licenses: string[]): Plugin {
  return {
    name: 'include-console',
    async load(id) {
      if (id !== moduleId('src/products/http/console/files.ts')) return null;
      const built = await buildConsole();
      licenses.push(built.licenses);
      const compressed = brotliCompressSync(JSON.stringify(built.files)).toString('base64');
      return `import { brotliDecompressSync } from 'node:zlib';
        export const loadConsoleFiles = async () => JSON.parse(brotliDecompressSync(Buffer.from('${compressed}', 'base64')).toString());`;
    },
  };
}

/** Replaces the module that names the program of the record thread with the code of this program, in one CommonJS script. */
function includeThreadProgram(licenses: string[]): Plugin {
  return {
    name: 'include-thread-program',
    async load(id) {
      if (id !== moduleId('src/base/client/thread/program-source.ts')) return null;
      const { code } = await buildScript('src/base/client/thread/thread-program.ts', licenses);
      return `export const programSource = ${JSON.stringify(code)};`;
    },
  };
}

/** Puts AWS's SDK into a string, which is compiled on first use. As code in a single file, it would be parsed at each start. */
function includeAwsSdkAsText(licenses: string[]): Plugin {
  const file = 'src/base/platform/node/object-stores/aws-sdk.ts';
  return {
    name: 'include-aws-sdk-as-text',
    async load(id) {
      if (id !== moduleId(file)) return null;
      const { code, exports } = await buildScript(file, licenses);
      return `import { compileFunction } from 'node:vm';
        const sdk = {};
        compileFunction(${JSON.stringify(code)}, ['exports', 'require'])(sdk, process.getBuiltinModule);
        export const { ${exports.join(', ')} } = sdk;`;
    },
  };
}

/** Bundles a module into one minified CommonJS script, and adds its list of licenses to `licenses`. */
async function buildScript(file: string, licenses: string[]): Promise<Rolldown.OutputChunk> {
  const result = await build({
    configFile: false,
    root,
    logLevel: 'warn',
    ssr: { noExternal: true, external: [] },
    plugins: [omitOptionalPackages(), omitUnusedCode(new Set()), inlineLazyModules(new Set()), oneByteSources],
    build: {
      ssr: moduleId(file),
      write: false,
      target: 'node22',
      minify: true,
      license: { fileName: licenseFile },
      rolldownOptions: {
        platform: 'node',
        external: [optionalPackages],
        output: { format: 'cjs', codeSplitting: false, dynamicImportInCjs: false },
      },
    },
  });
  const { output } = result as Rolldown.RolldownOutput;
  licenses.push(findLicenses(output));
  return output[0];
}

/**
 * Keeps a bundle without its own node_modules from loading optional packages. Node would search all directories above the
 * program or the working directory, and run what another user has put in /tmp/node_modules.
 */
function omitOptionalPackages(): Plugin {
  return {
    name: 'omit-optional-packages',
    transform(code) {
      const changed = code.replaceAll(optionalRequires, `(() => { throw new Error('this file does not contain $1'); })()`);
      return changed === code ? null : { code: changed, map: null };
    },
  };
}

function omitUnusedCode(replaced: Set<string>): Plugin {
  return {
    name: 'omit-unused-code',
    load(id) {
      const name = id.split('/node_modules/').at(-1)!;
      const code = reducedFiles[name];
      if (code !== undefined) replaced.add(name);
      return code ?? null;
    },
  };
}

function inlineLazyModules(replaced: Set<string>): Plugin {
  return {
    name: 'require-in-bundle',
    transform(code, id) {
      if (!id.startsWith(moduleId('src/'))) return null;
      let changed = code;
      for (const { from, to } of lazyModules) {
        const duplicated = from.replaceAll("'", '"');
        for (const form of [from, duplicated]) {
          if (!changed.includes(form)) continue;
          changed = changed.replaceAll(form, to);
          replaced.add(from);
        }
      }
      const rest = changed.replaceAll(optionalRequires, '');
      if (rest.includes('import.meta'))
        throw new Error(
          `${id} uses import.meta to load another file, which the bundle does not contain: add the file to packaging/bundle.ts`,
        );
      return changed === code ? null : { code: changed, map: null };
    },
  };
}
