import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';

/** The folders of src/ that each folder may import from. Folders in the same row must not import each other. */
const mayImport = layers([
  ['notation'],
  ['platform', 'protocol'],
  ['transport'],
  ['storage'],
  ['raft'],
  ['metadata'],
  ['replication', 'coordinators', 'security', 'schemas', 'bucket'],
  ['client'],
  ['broker', 'init'],
  ['metrics'],
  ['http'],
  ['embed'],
  ['cli'],
]);
/** For each file directly in src/: the only folder that this file may import. */
const rootFiles = new Map([
  ['main.ts', ['cli', 'platform']],
  ['index.ts', ['embed']],
]);
/**
 * Files that other folders may import directly. All other imports from another folder must use its `index.ts`. The package's types use
 * cluster-controls.ts, and must not need the types of Fastify. Brokers must start fast, so they do not load the gateway, and load only parts of the client. The same applies to
 * the thread that searches records: it loads only parts of the protocol and the client. main.ts opens the directory for compiled code before
 * it loads anything else.
 */
const importedByFile =
  /^#(protocol\/(apis|extensions|stored)\/[a-z0-9-]+|protocol\/records\/index|schemas\/(formats|json-text\/(numbers|times)|model\/[a-z]+)|client\/(admin\/quorum|filter\/record-filter|schemas\/decode-record|read-metadata|metadata|cluster|list-offsets|share\/share-offsets|retry|leader-link|producer\/partition-writer)|platform\/(steps|built-in-types|control-characters|node\/tricks\/(code-directory|heap-flags))|http\/cluster-controls|http\/client\/to-json|http\/gateway\/index|broker\/restore\/index|storage\/format\/restore-marker)\.ts$/;

/** Test helpers that tests of other folders may import. */
const testHelperPattern = /\/testing\.ts$/;

/** The simulator cannot see the requests of these files. docs/architecture.md names their targets. */
const filesThatFetch = ['http/client/requests.ts', 'platform/node/fetch-text.ts'];

/** These files wait for other events of the tick, or between two modules that cannot pause. All other code yields through `clock.scheduler`. */
const filesThatWaitForTick = [
  'platform',
  'broker/fetch/fetch.ts',
  'replication/replica-fetcher.ts',
  'storage/read/read-ahead.ts',
  'storage/journal/journal.ts',
  'storage/durability/flusher.ts',
  'http/server/listener.ts',
];

/** APIs that only some folders or files may use. The patterns are applied to code without comments and strings. */
const reservedApis: { what: string; pattern: RegExp; folders: string[]; allowedInTestHelpers?: true }[] = [
  // Only these files may write to the terminal, because they escape control characters. An unescaped name could rewrite the screen.
  {
    what: 'process.stdout.write, process.stderr.write or console',
    pattern: /\bprocess\s*\.\s*std(out|err)\s*\.\s*write\b|(?<![\w#$.])console\s*\./,
    // A worker runs in the user's program, and logs the errors of the user's handler.
    folders: ['cli/print.ts', 'cli/standard-output.ts', 'http/client/work.ts'],
  },
  { what: 'Date.now', pattern: /\bDate\s*\.\s*now\b/, folders: ['platform'] },
  // In Jest, values from Node's modules are not instances of the global classes. Use `isError`, `isBytes` or `builtInTypeOf`.
  {
    what: 'instanceof with a built-in class',
    pattern: /\binstanceof\s+(Object|(Type|Range|Aggregate)?Error|\w*Array|ArrayBuffer|Date|RegExp)\b/,
    folders: ['platform/built-in-types.ts', 'http/client/'],
    allowedInTestHelpers: true,
  },
  { what: 'new Date() without an argument', pattern: /\bnew\s+Date\b(?!\s*\(\s*[^\s)])/, folders: ['platform'] },
  { what: 'Date()', pattern: /(?<!\bnew\s+)(?<![\w.#$])Date\s*\(/, folders: ['platform'] },
  { what: 'Math.random', pattern: /\bMath\s*\.\s*random\b/, folders: ['platform'] },
  {
    what: 'a timer',
    pattern: /(?<![\w#$]|(?<!globalThis)\.)set(Timeout|Interval|Immediate)\b/,
    // The client for browsers cannot use the platform.
    folders: ['platform', 'http/client/wait.ts'],
  },
  {
    what: 'fetch',
    // Methods named fetch send or handle Kafka's Fetch requests.
    pattern: /(?:\b(?:await|return|void)\s+|[=(,:?]\s*|=>\s*)fetch\s*\(|\bglobalThis\s*\.\s*fetch\b|\bcreateRemoteJWKSet\b/,
    folders: filesThatFetch,
    allowedInTestHelpers: true,
  },
  // All other code reads batches with `RecordBatch.read`, which limits the memory and yields.
  {
    what: 'decompression',
    pattern:
      /\b(create(Gunzip|Unzip|Inflate\w*|\w+Decompress)|(gunzip|unzip|inflate(Raw)?|(zstd|brotli|lz4|snappy)Decompress)(Sync)?|DecompressionStream)\b/,
    // The entries in a bucket come from a broker, and are verified first.
    folders: ['protocol/compression/zlib.ts', 'bucket/format.ts'],
  },
  {
    what: 'an internal of Node or V8',
    pattern: /\bsetFlagsFromString\b|\._handle\b|\bprocess\s*\.\s*binding\b/,
    // protocol/ cannot import platform/.
    folders: ['platform/node/tricks/', 'protocol/compression/zlib.ts'],
  },
  // Long work yields after each item, and the scheduler decides when it pauses.
  { what: 'nextTurn', pattern: /\.\s*nextTurn\b/, folders: filesThatWaitForTick },
  { what: 'new Scheduler', pattern: /\bnew\s+Scheduler\b/, folders: ['platform'], allowedInTestHelpers: true },
  { what: 'a size per step or tick', pattern: /\wPer(Step|Slice|Turn|Tick)\b/, folders: ['platform'] },
  // Use `backoffs`, `Semaphore`, `resultWithin` and `ignoreError` instead. The client for browsers cannot.
  {
    what: 'a backoff constant',
    pattern: /\bconst\s+\w*([bB]ackoff|[rR]etry(Interval|Delay))Ms\s*=\s*\d/,
    folders: ['platform', 'http/client/'],
  },
  { what: 'a queue of waiting promises', pattern: /\bnew\s+Promise\b[^;{]*\.push\(resolve\)/, folders: ['platform'] },
  { what: 'a race with sleep', pattern: /\bPromise\.race\([^;]*\bsleep\(/, folders: ['platform'] },
  {
    what: 'a catch that ignores failed assertions',
    pattern: /\.catch\(\(\) => (\{\s*\}|undefined)\)/,
    folders: ['platform', 'http/client/'],
    allowedInTestHelpers: true,
  },
  { what: 'performance.now', pattern: /\bperformance\s*\.\s*now\b/, folders: ['platform'] },
  { what: 'process.hrtime', pattern: /\bprocess\s*\.\s*hrtime\b/, folders: ['platform'] },
  { what: 'randomness', pattern: /\b(randomBytes|randomInt|randomUUID|randomFill(Sync)?|getRandomValues)\b/, folders: ['platform'] },
];
/** Globals that tests can fake. Code that may use one of them must import it, directly or indirectly, from real-timers.ts. */
const fakeableGlobals =
  /(?<![\w#$.])((?:set|clear)(?:Timeout|Interval|Immediate)|queueMicrotask|performance(?=\s*\.)|Date(?=\s*\.\s*now\b)|process(?=\s*\.\s*(?:nextTick|hrtime)\b))\b/g;
/** These files never run in the process of a user's test, or belong to the user's side. */
const mayUseFakeableGlobals = /^(cli\/|http\/client\/|platform\/node\/tricks\/real-timers\.ts)|\/testing\.ts$|^platform\/contract\//;

/** Node modules and packages that only some folders may import. Type-only imports are always allowed. */
const reservedModules: { pattern: RegExp; folders: string[] }[] = [
  { pattern: /^(node:)?(fs|net|dgram|timers|perf_hooks)(\/.*)?$/, folders: ['platform'] },
  { pattern: /^pino(\/.*)?$/, folders: ['platform'] },
  { pattern: /^prom-client(\/.*)?$/, folders: ['metrics'] },
  { pattern: /^(node:)?child_process$/, folders: ['cli'] },
  // The interactive clients of the CLI use HTTP.
  { pattern: /^(node:)?https?$/, folders: ['http', 'cli', 'platform/node/object-stores'] },
  { pattern: /^aws4fetch$/, folders: ['platform/node/object-stores/s3-store.ts'] },
  // There is one HTTP application, so that its limits apply to all routes.
  { pattern: /^(node:http2|http2|fastify|@fastify\/.*)$/, folders: ['http/server/application.ts', 'http/server/listener.ts'] },
];

describe('import rules between the folders of src/', () => {
  const root = join(import.meta.dirname, '..', 'src');
  const paths = readdirSync(root, { recursive: true, encoding: 'utf8' })
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => path.endsWith('.ts') && !path.startsWith('console/'))
    .sort();

  test('all source files follow the import rules, and only platform/ uses the clock, timers, randomness, disk and sockets', () => {
    expect(paths.length).toBeGreaterThan(100);
    expect(paths.flatMap((path) => violationsIn(path, readFileSync(join(root, path), 'utf8')))).toEqual([]);
  });

  test('only the partition reader builds Fetch requests, apart from the folders that replicate logs or serve these requests', () => {
    const exempt = /^(raft|replication|broker\/(bucket|fetch|replicas|requests))\/|(\.test|testing)\.ts$/;
    const importsFetch = /^import \{[^}]*\} from '#protocol\/apis\/fetch\.ts'/m;

    const users = paths.filter((path) => !exempt.test(path) && importsFetch.test(readFileSync(join(root, path), 'utf8')));

    expect(users).toEqual(['client/reader/partition-reader.ts']);
  });

  test('brokers use PeerClient instead of BrokerClient, so that each request names the broker that must answer (M8)', () => {
    const ofBrokers = /^(raft|metadata|replication|coordinators|broker)\/(?!.*(\.test\.ts|testing))/;
    const importsClient = /^import [^;]*\bBrokerClient\b/m;

    const users = paths.filter((path) => ofBrokers.test(path) && importsClient.test(readFileSync(join(root, path), 'utf8')));

    expect(users).toEqual(['broker/broker-parts.ts']);
  });

  test('only the link of the partition writer builds Produce requests', () => {
    const exempt = /^broker\/(produce\/|requests\/|quotas\/|broker-parts\.ts)|(\.test|testing)\.ts$/;
    const importsProduce = /^import \{[^}]*\} from '#protocol\/apis\/produce\.ts'/m;

    const users = paths.filter((path) => !exempt.test(path) && importsProduce.test(readFileSync(join(root, path), 'utf8')));

    expect(users).toEqual(['client/leader-link.ts']);
  });
});

test('http/ does not import the broker, so that its routes also work in the gateway', () => {
  const root = join(import.meta.dirname, '..', 'src', 'http');
  const names = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));

  expect(names.filter((name) => readFileSync(join(root, name), 'utf8').includes(`'#broker`))).toEqual([]);
});

test('each folder of storage/ imports only from the folders before it', () => {
  const order = ['format', 'disk', 'segment', 'producers', 'journal', 'durability', 'read', 'recovery', 'log', 'cleaner', 'directory'];
  const root = join(import.meta.dirname, '..', 'src', 'storage');
  const upward = order.flatMap((folder, rank) =>
    readdirSync(join(root, folder))
      .filter((name) => !/(\.test|testing)\.ts$/.test(name))
      .flatMap((name) => {
        const { code, strings } = removeCommentsAndStrings(readFileSync(join(root, folder, name), 'utf8'));
        const isAllowed = (specifier: string) => !specifier.startsWith('../') || order.slice(0, rank).includes(specifier.split('/')[1]!);
        return importsOf(code, strings).flatMap(({ specifier }) => (isAllowed(specifier) ? [] : `${folder}/${name} imports ${specifier}`));
      }),
  );

  expect(readdirSync(root).sort()).toEqual([...order, 'index.ts', 'testing.ts'].sort());
  expect(upward).toEqual([]);
});

test('the web console runs in browsers, so it imports nothing but notation/, the HTTP client and its libraries', () => {
  const root = join(import.meta.dirname, '..', 'src', 'console');
  const names = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter(
    (name) => /\.tsx?$/.test(name) && !name.endsWith('.test.ts'),
  );
  const imported = names.flatMap((name) => {
    const { code, strings } = removeCommentsAndStrings(readFileSync(join(root, name), 'utf8'));
    return importsOf(code, strings).map(({ specifier }) => specifier);
  });

  expect(names.length).toBeGreaterThan(10);
  expect(new Set(imported.filter((specifier) => !specifier.startsWith('.')))).toEqual(
    new Set([
      '#http/client/index.ts',
      '#notation',
      'diff',
      'jsonc-parser',
      'lucide',
      'preact',
      'preact/hooks',
      'uplot',
      'uplot/dist/uPlot.min.css',
    ]),
  );
});

describe('check of the import rules', () => {
  test.each([
    ['storage/a.ts', `import { x } from '#raft';`, 'storage may not import raft'],
    ['storage/a.ts', `export * from\n  "#broker"`, 'storage may not import broker'],
    ['storage/a.ts', `const x = await import('#http');`, 'storage may not import http'],
    ['storage/a.ts', `import type { X } from '#raft';`, 'storage may not import raft'],
    ['storage/a.ts', `import '#cli'`, 'storage may not import cli'],
    ['platform/a.ts', `import { x } from '#protocol';`, 'platform may not import protocol'],
    ['protocol/a.ts', `import { x } from '#platform';`, 'protocol may not import platform'],
    ['security/a.ts', `import { x } from '#replication';`, 'security may not import replication'],
    ['embed/a.ts', `import { x } from '#cli';`, 'embed may not import cli'],
    ['raft/a.test.ts', `import { x } from '#metadata';`, 'raft may not import metadata'],
    ['broker/a.ts', `import { x } from '#storage/log.ts';`, "'#storage/log.ts' is not public"],
    ['broker/a.ts', `import { x } from '#protocol/schema/define.ts';`, "'#protocol/schema/define.ts' is not public"],
    ['broker/a.ts', `import { x } from '#storage/testing.ts';`, "'#storage/testing.ts' is not public"],
    ['broker/handlers/a.ts', `import { x } from '../../storage/index.ts';`, "'../../storage/index.ts' leaves the folder: use '#storage'"],
    ['main.ts', `import { x } from '#broker';`, 'main.ts may not import broker'],
    ['helpers/a.ts', `import { x } from '#platform';`, 'helpers is in no layer'],
    ['storage/a.ts', `import fs from 'node:fs';`, "only platform may import 'node:fs'"],
    ['storage/a.ts', `import { readFile } from 'fs/promises';`, "only platform may import 'fs/promises'"],
    ['storage/a.ts', `const net = require('net');`, "only platform may import 'net'"],
    ['transport/a.ts', `import wait from 'node:timers/promises';`, "only platform may import 'node:timers/promises'"],
    ['broker/a.ts', `import { spawn } from 'node:child_process';`, "only cli may import 'node:child_process'"],
    ['broker/a.ts', `import { x } from '#metrics';`, 'broker may not import metrics'],
    ['broker/a.ts', `import { Registry } from 'prom-client';`, "only metrics may import 'prom-client'"],
    ['http/a.ts', `import Fastify from 'fastify';`, "only http/server/application.ts and http/server/listener.ts may import 'fastify'"],
    ['raft/a.ts', 'const now = Date.now();', 'only platform may use Date.now'],
    ['raft/a.ts', 'const now = Date\n  .now;', 'only platform may use Date.now'],
    ['raft/a.ts', 'const now = new Date();', 'only platform may use new Date() without an argument'],
    ['raft/a.ts', 'const now = +new Date;', 'only platform may use new Date() without an argument'],
    ['raft/a.ts', 'const now = Date();', 'only platform may use Date()'],
    ['raft/a.ts', 'const x = Math.random();', 'only platform may use Math.random'],
    ['raft/a.ts', 'setTimeout(() => {}, 5);', 'only platform and http/client/wait.ts may use a timer'],
    ['raft/a.ts', 'globalThis.setInterval(f, 5);', 'only platform and http/client/wait.ts may use a timer'],
    ['raft/a.ts', 'const later = { run: setImmediate };', 'only platform and http/client/wait.ts may use a timer'],
    ['platform/a.ts', 'setImmediate(f);', 'tests can fake the global setImmediate: use real-timers.ts'],
    ['platform/a.ts', 'Date.now();', 'tests can fake the global Date: use real-timers.ts'],
    ['raft/a.ts', 'queueMicrotask(f);', 'tests can fake the global queueMicrotask: use real-timers.ts'],
    ['raft/a.ts', 'error instanceof Error;', 'only platform/built-in-types.ts and http/client/ may use instanceof with a built-in class'],
    ['raft/a.ts', 'const start = performance.now();', 'only platform may use performance.now'],
    ['raft/a.ts', 'const response = await fetch(url);', `only ${filesThatFetch.join(' and ')} may use fetch`],
    [
      'platform/node/a.ts',
      'socket._handle.fd;',
      'only platform/node/tricks/ and protocol/compression/zlib.ts may use an internal of Node or V8',
    ],
    ['raft/a.ts', 'await clock.nextTurn();', `only ${filesThatWaitForTick.join(' and ')} may use nextTurn`],
    ['raft/a.ts', 'const own = new Scheduler(clock);', 'only platform may use new Scheduler'],
    ['raft/a.ts', 'const recordsPerStep = 100;', 'only platform may use a size per step or tick'],
    ['raft/a.ts', 'const retryBackoffMs = 50;', 'only platform and http/client/ may use a backoff constant'],
    ['raft/a.ts', 'await new Promise<void>((resolve) => waiting.push(resolve));', 'only platform may use a queue of waiting promises'],
    ['raft/a.ts', 'await Promise.race([work, sleep(clock, 5)]);', 'only platform may use a race with sleep'],
    ['raft/a.ts', 'work.catch(() => {});', 'only platform and http/client/ may use a catch that ignores failed assertions'],
    ['raft/a.ts', 'process.hrtime.bigint();', 'only platform may use process.hrtime'],
    ['raft/a.ts', `import { randomBytes } from 'node:crypto';`, 'only platform may use randomness'],
    ['raft/a.ts', `\`\${\`\${Date.now()}\`}\``, 'only platform may use Date.now'],
    [
      'cli/a.ts',
      'process.stdout.write(name);',
      'only cli/print.ts and cli/standard-output.ts and http/client/work.ts may use process.stdout.write, process.stderr.write or console',
    ],
    ['raft/a.ts', `const a = b / c; Math.random(); d / e;`, 'only platform may use Math.random'],
    ['raft/a.ts', `/* a comment */ Date.now(); // another`, 'only platform may use Date.now'],
    ['raft/a.ts', `const quote = /["'\`/*]/; Date.now();`, 'only platform may use Date.now'],
  ])('the import check rejects %s with the code: %s', (path, source, fault) => {
    expect(violationsIn(path, source)).toEqual([`src/${path}: ${fault}`]);
  });

  test.each([
    ['storage/a.ts', `import { x } from '#platform';\nimport { y } from './b.ts';\nimport { z } from './deeper/c.ts';`],
    ['storage/deep/a.ts', `import { y } from '../b.ts';\nimport assert from 'node:assert/strict';`],
    ['broker/a.ts', `import { x } from '#protocol/apis/fetch.ts';\nimport { y } from '#protocol/stored/metadata-log.ts';`],
    ['broker/a.ts', `import { x } from '#security';\nimport { y } from '#coordinators';`],
    ['main.ts', `import { run } from '#cli';`],
    ['index.ts', `export { startCluster } from '#embed';`],
    [
      'http/server/application.ts',
      `import Fastify from 'fastify';\nimport http from 'node:http';\nimport type { Socket } from 'node:net';`,
    ],
    ['cli/a.ts', `import { spawn } from 'node:child_process';`],
    [
      'platform/node/a.ts',
      `import fs from 'node:fs'; import { setTimeout } from './tricks/real-timers.ts'; setTimeout(f, 1); Math.random();`,
    ],
    ['raft/a.test.ts', `import fs from 'node:fs'; setTimeout(f, 1);`],
    ['raft/a.test.ts', `import { damagedLog } from '#storage/testing.ts';`],
    ['raft/testing.ts', `import { damagedLog } from '#storage/testing.ts';`],
    ['raft/a.ts', `// Date.now() and import '#cli'\n/* Math.random() */ const text = "new Date()"; const other = 'it\\'s setTimeout(';`],
    ['raft/a.ts', `\`from "#cli" Date.now() \${name} Math.random()\``],
    ['raft/a.ts', 'const at = new Date(timestampMs); socket.setTimeout(5); this.#setTimeout(); const taskSetTimeout = 1;'],
    ['raft/a.ts', `const pattern = /Date.now()/g; const ratio = width / 2 / height;`],
    ['raft/a.ts', `const bytes = Buffer.from('#cli'); const x = Array.from("#http");`],
  ])('the import check accepts %s with the code: %s', (path, source) => {
    expect(violationsIn(path, source)).toEqual([]);
  });
});

/** Describes the import rules that a file in src/ violates. Tests may use Node's APIs and other folders' test helpers. */
function violationsIn(path: string, source: string): string[] {
  const folder = path.includes('/') ? path.slice(0, path.indexOf('/')) : undefined;
  const allowed = folder === undefined ? rootFiles.get(path) : mayImport.get(folder);
  const name = folder ?? path;
  if (!allowed) return [`src/${path}: ${name} is in no layer`];
  const { code, strings } = removeCommentsAndStrings(source);
  const isTest = path.endsWith('.test.ts');
  const mayShareTests = isTest || path.endsWith('/testing.ts');
  const faults = importsOf(code, strings).map(({ specifier, isType }) => {
    if (specifier.startsWith('#'))
      return (
        describeForbiddenFolder(specifier, name, folder, allowed) ??
        (mayShareTests && testHelperPattern.test(specifier) ? undefined : describePrivateModule(specifier))
      );
    if (specifier.startsWith('.')) return describeForbiddenPath(specifier, path, folder);
    return isTest || isType ? undefined : describeReservedModule(specifier, path);
  });
  if (!isTest) {
    for (const { what, pattern, folders, allowedInTestHelpers } of reservedApis) {
      if (allowedInTestHelpers && mayShareTests) continue;
      if (!folders.some((each) => each === name || (each.includes('/') && path.startsWith(each))) && pattern.test(code))
        faults.push(`only ${folders.join(' and ')} may use ${what}`);
    }
  }
  if (!isTest && !mayUseFakeableGlobals.test(path) && !faults.some(Boolean)) {
    const imported = [...code.matchAll(/\b(?:im|ex)port\s*\{([^}]*)\}/g)].flatMap(([, names]) => names!.split(/\W+/));
    for (const used of new Set(code.match(fakeableGlobals)))
      if (!imported.includes(used)) faults.push(`tests can fake the global ${used}: use real-timers.ts`);
  }
  return faults.filter((fault) => fault !== undefined).map((fault) => `src/${path}: ${fault}`);
}

function describeForbiddenFolder(
  specifier: string,
  name: string,
  folder: string | undefined,
  allowed: readonly string[],
): string | undefined {
  // Small files without imports. protocol/ needs them to describe long work, and to recognize errors.
  if (specifier === '#platform/steps.ts' || specifier === '#platform/built-in-types.ts') return undefined;
  const target = folderOf(specifier);
  return target === folder || allowed.includes(target) ? undefined : `${name} may not import ${target}`;
}

function describePrivateModule(specifier: string): string | undefined {
  return specifier === `#${folderOf(specifier)}` || importedByFile.test(specifier) ? undefined : `'${specifier}' is not public`;
}

function folderOf(specifier: string): string {
  return specifier.slice(1).split('/')[0]!;
}

function describeForbiddenPath(specifier: string, path: string, folder: string | undefined): string | undefined {
  const target = new URL(specifier, `file:///${path}`).pathname.slice(1).split('/');
  if (folder === undefined ? target.length === 1 : target[0] === folder) return undefined;
  return `'${specifier}' leaves the folder: use '#${target[0]}'`;
}

function describeReservedModule(specifier: string, path: string): string | undefined {
  const rule = reservedModules.find(({ pattern }) => pattern.test(specifier));
  return rule && !rule.folders.some((each) => each === path || path.startsWith(`${each}/`))
    ? `only ${rule.folders.join(' and ')} may import '${specifier}'`
    : undefined;
}

/** Finds all imports in scanned code: import, export from, import(), require(). */
function importsOf(code: string, strings: readonly string[]): { specifier: string; isType: boolean }[] {
  const importing =
    /(?:\b(?:import|export)\s+(type)\s[^;"]*?\bfrom\s*|(?<![.\w#$])from\s*|(?<![.\w#$])(?:import|require)\s*\(?\s*)"§(\d+)"/g;
  return [...code.matchAll(importing)].map(([, isType, index]) => ({ specifier: strings[Number(index)]!, isType: isType !== undefined }));
}

/** Matches comments, strings, regular expressions (only where an expression may begin), and any other character. */
const tokens = [
  /\/\/[^\n]*|\/\*.*?\*\//,
  /'((?:[^'\\\n]|\\.)*)'|"((?:[^"\\\n]|\\.)*)"/,
  /(?<=(?:^|[=(,:;[!&|?{}+\-*%<>~^]|\breturn|\bcase)\s*)\/(?![*/])(?:[^\\/[\n]|\\.|\[(?:[^\]\\\n]|\\.)*\])+\/[a-z]*/,
  /./,
];

/**
 * Removes comments and replaces each string with "§" and its index in `strings`. Keeps the code in the substitutions of template literals.
 */
function removeCommentsAndStrings(source: string): { code: string; strings: string[] } {
  const strings: string[] = [];
  const token = new RegExp(tokens.map((pattern) => pattern.source).join('|'), 'gsy');
  let code = '';
  /** For each template literal that is still open, the number of open braces in its current substitution. */
  const templates: number[] = [];
  token.lastIndex = 0;
  for (let match = token.exec(source); match; match = token.exec(source)) {
    const [text, single, double] = match;
    if (single !== undefined || double !== undefined) {
      code += `"§${strings.push(single ?? double ?? '') - 1}"`;
    } else if (text === '`' || (text === '}' && templates.at(-1) === 0)) {
      if (text === '}') templates.pop();
      token.lastIndex = skipTemplateText(source, token.lastIndex, templates);
      code += ' ';
    } else if (text.length > 1) {
      code += ' ';
    } else {
      const depth = text === '{' ? 1 : text === '}' ? -1 : 0;
      if (depth !== 0 && templates.length > 0) templates.push(templates.pop()! + depth);
      code += text;
    }
  }
  expect(templates, 'the scanner found an unterminated template').toEqual([]);
  return { code, strings };
}

/** Skips the text of a template up to its end or its next substitution. Returns the next position. */
function skipTemplateText(source: string, from: number, templates: number[]): number {
  for (let at = from; at < source.length; at++) {
    if (source[at] === '\\') at++;
    else if (source[at] === '`') return at + 1;
    else if (source.startsWith('${', at)) {
      templates.push(0);
      return at + 2;
    }
  }
  return source.length;
}

/** Builds the import rules from rows of folders. Each folder may import from all earlier rows. */
function layers(rows: string[][]): Map<string, string[]> {
  return new Map(rows.flatMap((row, index) => row.map((folder) => [folder, rows.slice(0, index).flat()] as [string, string[]])));
}
