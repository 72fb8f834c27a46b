/**
 * Loads the program from CommonJS files, and keeps its compiled code between runs. Node's own compile cache contains only the functions that
 * run while a module loads. This cache also contains the functions that a starting broker calls, so that clusters start in half the time.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cachedDataVersionTag } from 'node:v8';
// Old versions of Node lack some exports of these modules. With default imports, the program can still report that Node is too old.
import vm from 'node:vm';
import zlib from 'node:zlib';
import { openCodeDirectory } from '../src/base/platform/node/optimizations/code-directory.ts';
import { setImmediate, setTimeout } from '../src/base/platform/node/optimizations/real-timers.ts';
import { cannotBeBundled } from './cannot-be-bundled.ts';

/** The diagnostics channel on which a broker reports that it is running. */
const brokerRunning = 'kafka-lite-cluster.broker-running';
/** Time from the start of the first broker until the compiled code is written. By then, the other brokers and the topics are usable too. */
const savingDelayMs = 1000;
/** Size of the header of a file with compiled code: the CRC-32 of the code, and the size of the cluster that the process has started. */
const headerBytes = 8;

interface LoadedModule {
  exports: Record<string, unknown>;
}

interface CompiledCode {
  readonly code: Buffer;
  readonly brokers: number;
}

interface CompiledFile {
  readonly path: string;
  readonly script: vm.Script;
  /** The size of the cluster that the cached code was written for; -1 if there is none. */
  readonly brokers: number;
  /** Identifies V8's flags at the time when the file was loaded. */
  readonly tag: number;
}

// In another program's bundle, import.meta.url is missing, or names that bundle.
if (import.meta.url === undefined) throw new Error(cannotBeBundled);
const directory = fileURLToPath(new URL('../program', import.meta.url));
const nodeRequire = createRequire(import.meta.url);
const modules = new Map<string, LoadedModule>();
const compiled: CompiledFile[] = [];
/** Jest runs each test file in its own context. The scripts below would run in the main context, so let Jest load them. */
const isMainContext = vm.runInThisContext('globalThis') === globalThis;
let cacheDirectory: string | undefined;

/** Loads one of the program's files, and the files that it requires. */
export function loadProgram(file: string): Record<string, unknown> {
  if (modules.size === 0 && !existsSync(join(directory, file))) throw new Error(cannotBeBundled);
  if (!isMainContext) return nodeRequire(join(directory, file)) as Record<string, unknown>;
  const loaded = modules.get(file);
  if (loaded !== undefined) return loaded.exports;
  if (modules.size === 0) cacheDirectory = openCacheDirectory(file);
  const module: LoadedModule = { exports: {} };
  modules.set(file, module);
  const path = join(directory, file);
  const require = (id: string): unknown => (id.startsWith('./') ? loadProgram(id.slice(2)) : nodeRequire(id));
  compile(file, path).runInThisContext()(module.exports, require, module, path, directory);
  return module.exports;
}

function compile(file: string, path: string): vm.Script {
  const cachePath = cacheDirectory === undefined ? undefined : join(cacheDirectory, file);
  const cached = cachePath === undefined ? undefined : readCompiledCode(cachePath);
  const script = new vm.Script(`(function (exports, require, module, __filename, __dirname) {${readFileSync(path, 'utf8')}\n})`, {
    filename: path,
    cachedData: cached?.code,
    importModuleDynamically: vm.constants?.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  });
  if (cachePath !== undefined) {
    if (compiled.length === 0) saveLater();
    const brokers = script.cachedDataRejected === true ? -1 : (cached?.brokers ?? -1);
    compiled.push({ path: cachePath, script, brokers, tag: cachedDataVersionTag() });
  }
  return script;
}

/** Reads a file with compiled code. Returns undefined if the file is missing or corrupt. V8 could crash if it ran corrupt code. */
function readCompiledCode(path: string): CompiledCode | undefined {
  try {
    const content = readFileSync(path);
    const code = content.subarray(headerBytes);
    return content.readUInt32LE(0) === zlib.crc32(code) ? { code, brokers: content.readUInt32LE(4) } : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Writes the code after a broker has started, unless the existing code is from a cluster of the same size. Larger clusters call more functions.
 * A process that ends earlier writes only missing files, and the next broker replaces them.
 */
function saveLater(): void {
  const startTimer = (message: unknown): void => {
    const { brokers } = message as { brokers: number };
    if (compiled.every((file) => file.brokers >= brokers)) return;
    unsubscribe(brokerRunning, startTimer);
    setTimeout(saveNext, savingDelayMs, brokers).unref();
  };
  subscribe(brokerRunning, startTimer);
  process.once('exit', () => {
    for (const file of compiled) if (file.brokers === -1) save(file, 0);
  });
}

/** Writes one file per turn of the event loop, because compiled code takes up to 20 ms to create. */
function saveNext(brokers: number): void {
  const next = compiled.shift();
  if (next === undefined) return;
  if (next.brokers < brokers) save(next, brokers);
  setImmediate(saveNext, brokers);
}

function save({ path, script, tag }: CompiledFile, brokers: number): void {
  // V8 marks the code with its current flags, and the next start would reject code with other flags than its own.
  if (tag !== cachedDataVersionTag()) return;
  const temporaryPath = `${path}.${process.pid}`;
  try {
    const code = script.createCachedData();
    const header = Buffer.alloc(headerBytes);
    header.writeUInt32LE(zlib.crc32(code));
    header.writeUInt32LE(brokers, 4);
    writeFileSync(temporaryPath, Buffer.concat([header, code]));
    renameSync(temporaryPath, path);
  } catch {
    // The disk may be full. The next process tries again.
    removeIfPossible(temporaryPath);
  }
}

function removeIfPossible(path: string): void {
  try {
    rmSync(path, { force: true });
  } catch {
    // The directory may have become read-only.
  }
}

/**
 * Creates the directory for compiled code. The library, brokers and client commands call different functions, so each has its own. V8 also
 * needs new code for each version and set of flags.
 * @returns undefined if the directory is not safe to use
 */
function openCacheDirectory(firstFile: string): string | undefined {
  const command = process.argv[2] ?? '';
  const caller = !firstFile.startsWith('cli-') ? 'library' : ['broker', 'up', 'test-cluster'].includes(command) ? command : 'client';
  // Two releases of Node can have the same tag. V8 then accepts the code of the other release, and runs it with wrong property names.
  const { node, bun, deno } = process.versions;
  return openCodeDirectory(`${caller}-${bun ?? deno ?? node}-${process.arch}-${cachedDataVersionTag()}`);
}
