/** The import rules that depend on both the importing and the imported file. biome.jsonc and reserved-apis.grit have the others. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { expect, test } from 'vitest';
import { findFiles } from '../packaging/paths.ts';
import { addTier, removeTier, tiers } from '../packaging/tiers.ts';

const layers = Object.values(tiers).flat();
/** The folders that each file directly in src/ may import. */
const rootFiles: Record<string, string[]> = { 'main.ts': ['cli', 'platform'], 'index.ts': ['embed'] };
/** Small files of platform/ that protocol/ needs for its fast checksums and codecs. They import no other file of ours. */
const importedByAll = ['#platform/node/wasm-code.ts', '#platform/node/optimizations/optimization.ts'];
/** The one file of embed/ that explore/ may import. explore/ runs on a test cluster, and `cluster.explore` in turn calls explore/. */
const explorerInterface = '#embed/explorer-interface.ts';
/** The entries of these folders, from the bottom up. An entry imports only from the entries before it, also types. */
const innerLayers = {
  storage: 'format disk segment producers journal durability read recovery log cleaner repair directory index.ts testing.ts',
  broker: 'config requests services apis monitoring assembly broker.ts restore index.ts testing.ts',
  'broker/services': 'listeners replicas schemas bucket goals membership',
  'broker/apis': 'coordination topics groups transactions fetch share produce admin logins client-metrics',
  'broker/monitoring': 'report-request.ts health telemetry.ts activity',
  embed:
    'check-node.ts arguments record.ts faults brokers options operations explorer-interface.ts methods kafka-cluster.ts control start-cluster.ts index.ts runners',
  'embed/operations': 'waits groups topics records reset move-leader.ts snapshot.ts report-state.ts observe-brokers.ts',
  explore:
    'api.ts times.ts patterns.ts wording.ts runner-deadline.ts observe services faults run search explorer.ts command remote-exploration.ts index.ts',
};

const root = join(import.meta.dirname, '..', 'src');
const pathsWithTier = findFiles('**/*.{ts,tsx}', root);
/** Paths as in imports, such as `storage/index.ts`. */
const paths = pathsWithTier.map(removeTier);
const imports = paths.flatMap(readImports);
const programImports = imports.filter(({ from }) => !/(\.test|\/testing[\w-]*)\.tsx?$/.test(from));
const localImports = programImports.filter(({ to }) => !to.startsWith('#'));
const folderOf = (path: string) => path.replace('#', '').split('/')[0]!;

test('each folder of src/ is in the directory of its tier', () => {
  expect(pathsWithTier.filter((path) => addTier(removeTier(path)) !== path)).toEqual([]);
});

test('docs/architecture.md says what belongs in each folder, in the order of the layers', () => {
  const page = readFileSync(join(root, '..', 'docs', 'architecture.md'), 'utf8');

  expect(Array.from(page.matchAll(/^\| \[?`(\w+\/\w+)\/`/gm), ([, path]) => path)).toEqual(layers.flat().map(addTier));
});

test('each folder of src/ is in a layer, and imports only from the layers before it', () => {
  const rank = (folder: string) => layers.findIndex((row) => row.includes(folder));
  const mayImport = (from: string, to: string) => rootFiles[from]?.includes(to) ?? (from === to || rank(to) < rank(from));
  // The tests of a restore fill their cluster with the tools of operators.
  const checked = imports
    .filter(({ from, to }) => !(to === '#admin' && /^broker\/restore\/.*\.test\.ts$/.test(from)))
    .filter(({ from, to }) => !(to === explorerInterface && folderOf(from) === 'explore'));

  expect(new Set(paths.map(folderOf))).toEqual(new Set([...layers.flat(), ...Object.keys(rootFiles)]));
  expect(checked.filter(({ from, to }) => !importedByAll.includes(to) && !mayImport(folderOf(from), folderOf(to)))).toEqual([]);
});

test("imports from another folder use its name, as in '#storage', instead of a relative path", () => {
  expect(imports.filter(({ from, to }) => !to.startsWith('#') && folderOf(to) !== folderOf(from))).toEqual([]);
});

test("only tests and their helpers import another folder's testing.ts", () => {
  expect(imports.filter(({ from, to }) => /^#.*\/testing\.ts$/.test(to) && !/(\.test|\/testing)\.tsx?$/.test(from))).toEqual([]);
});

test('only tests and their helpers import the simulated platform, so that the package does not contain it', () => {
  expect(programImports.filter(({ to }) => to === '#simulated')).toEqual([]);
});

test('http/ and the tools do not import the broker, so that they also work with a remote cluster', () => {
  const remote = ['http', 'admin', 'init', 'container', 'migrate'];

  expect(imports.filter(({ from, to }) => remote.includes(folderOf(from)) && folderOf(to) === 'broker')).toEqual([]);
});

test('in the engine, only broker/ imports client/ and schemas/', () => {
  const belowBroker = tiers.engine.slice(0, -1).flat();

  expect(imports.filter(({ from, to }) => belowBroker.includes(folderOf(from)) && /^#(client|schemas)\b/.test(to))).toEqual([]);
});

test.each(Object.entries(innerLayers))('each entry of %s/ imports only from the entries before it', (folder, order) => {
  const entries = order.split(' ');
  const rank = (path: string) => entries.indexOf(path.slice(folder.length + 1).split('/')[0]!);
  const inside = localImports.filter(({ from, to }) => from.startsWith(`${folder}/`) && to.startsWith(`${folder}/`));
  const present = readdirSync(join(root, addTier(folder))).filter((name) => !name.endsWith('.test.ts'));

  expect(present.sort()).toEqual(entries.toSorted());
  expect(inside.filter(({ from, to }) => rank(to) > rank(from))).toEqual([]);
});

test('only explore/ imports its interface in embed/, and nothing behind that interface imports explore/', () => {
  const entries = innerLayers.embed.split(' ');
  const behind = entries.slice(0, entries.indexOf(posix.basename(explorerInterface)) + 1).map((entry) => `embed/${entry}`);

  expect(imports.filter(({ from, to }) => to === explorerInterface && folderOf(from) !== 'explore')).toEqual([]);
  expect(programImports.filter(({ from, to }) => folderOf(to) === 'explore' && behind.some((entry) => from.startsWith(entry)))).toEqual([]);
});

test.each([
  {
    rule: 'only the partition reader builds Fetch requests, apart from the folders that replicate logs or serve these requests',
    files: /^(?!(raft|replication|broker\/(services\/(bucket|replicas)|apis\/fetch|requests))\/)/,
    statement: /^import \{.*'#protocol\/apis\/fetch\.ts'/s,
    user: 'client/reader/partition-reader.ts',
  },
  {
    rule: 'only the link of the partition writer builds Produce requests',
    files: /^(?!broker\/(apis\/produce\/|requests\/|assembly\/open-parts\.ts))/,
    statement: /^import \{.*'#protocol\/apis\/produce\.ts'/s,
    user: 'client/producer/produce-requests.ts',
  },
  {
    rule: 'brokers use PeerClient instead of BrokerClient, so that each request names the broker that must answer (M8)',
    files: /^(raft|metadata|replication|coordinators|broker)\//,
    statement: /^import .*\bBrokerClient\b/s,
    user: 'broker/assembly/open-parts.ts',
  },
])('$rule', ({ files, statement, user }) => {
  expect(programImports.filter(({ from, text }) => files.test(from) && statement.test(text)).map(({ from }) => from)).toEqual([user]);
});

test('only checkFormatAndLock locks a data directory, so that no command changes a directory that has a newer format', () => {
  const programFiles = paths.filter((path) => !/^platform\/|(\.test|\/testing[\w-]*)\.tsx?$/.test(path));

  expect(programFiles.filter((path) => /disk\.lock\(/i.test(readFileSync(join(root, addTier(path)), 'utf8')))).toEqual([
    'storage/recovery/check-format.ts',
  ]);
});

// Biome's noImportCycles would double the time of `npm run lint`, and cannot express the rule after this one.
test('no files of src/ import each other in a cycle, not even through types or dynamic imports', () => {
  expect(findCycles(localImports)).toEqual([]);
});

test('the subfolders of a folder in src/ do not import each other in a cycle at run time', () => {
  const subfolderOf = (path: string) => posix.dirname(path).split('/').slice(0, 2).join('/');
  const betweenSubfolders = localImports
    .filter(({ isType }) => !isType)
    .map(({ from, to }) => ({ from: subfolderOf(from), to: subfolderOf(to) }))
    .filter(({ from, to }) => from.includes('/') && to.includes('/'));

  expect(findCycles(betweenSubfolders)).toEqual([]);
});

/** Reads a file's imports of our own code, as Biome formats them. `to` is a path in src/, or a specifier that starts with #. */
function readImports(from: string) {
  const statements = /(?:^(?:import|export) (type )?(?:(?:[\w$*, ]|\{[^}]*\})+ from )?|\bimport\(\s*)'([.#][^']*)'/gm;
  return Array.from(readFileSync(join(root, addTier(from)), 'utf8').matchAll(statements), ([text, type, specifier]) => {
    const to = specifier!.startsWith('#') ? specifier! : posix.join(posix.dirname(from), specifier!);
    return { from, to, text, isType: type !== undefined };
  });
}

/** Returns the strongly connected components with more than one member (Tarjan's algorithm), sorted. */
function findCycles(edges: readonly { from: string; to: string }[]): string[][] {
  const edgesFrom = Map.groupBy(edges, ({ from }) => from);
  const finished = new Set<string>();
  const stack: string[] = [];
  const cycles: string[][] = [];
  /** Returns the lowest position in the stack that a node can reach. */
  const visit = (node: string): number => {
    if (finished.has(node)) return Number.POSITIVE_INFINITY;
    if (stack.includes(node)) return stack.indexOf(node);
    const position = stack.push(node) - 1;
    const lowest = Math.min(position, ...(edgesFrom.get(node) ?? []).map(({ to }) => visit(to)));
    if (lowest < position) return lowest;
    const members = stack.splice(position);
    for (const member of members) finished.add(member);
    if (members.length > 1) cycles.push(members.sort());
    return lowest;
  };
  for (const node of edgesFrom.keys()) visit(node);
  return cycles.sort();
}
