import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { expect, test } from 'vitest';

/** One file imports another. Both paths are relative to src/. */
interface Import {
  readonly from: string;
  readonly to: string;
  readonly isType?: boolean;
}

/** Folders in which files may refer to each other's types: an object and its parts call each other. Do not add to this list. */
const foldersWithTypeCycles = [
  'coordinators/group',
  'coordinators/group/classic',
  'coordinators/group/consumer',
  'http/streams',
  'platform/simulated',
  'raft',
];

/** The group coordinator hosts share groups, and share groups are built from the parts of other groups. */
const allowedFolderCycles = [['coordinators/group', 'coordinators/share']];

const imports = readImports(join(import.meta.dirname, '..', 'src'));
const valueImports = imports.filter(({ isType }) => !isType);

test('no files of src/ import each other in a cycle at run time', () => {
  expect(valueImports.length).toBeGreaterThan(1000);
  expect(findCycles(valueImports)).toEqual([]);
});

test('only the listed folders have a cycle of type imports', () => {
  const cycles = findCycles(imports);

  expect(cycles.map(([first]) => posix.dirname(first!)).sort(), cycles.join('\n')).toEqual(foldersWithTypeCycles);
});

test('the subfolders of a folder in src/ do not import each other in a cycle at run time', () => {
  const subfolderOf = (path: string) => posix.dirname(path).split('/').slice(0, 2).join('/');
  const betweenSubfolders = valueImports
    .map(({ from, to }) => ({ from: subfolderOf(from), to: subfolderOf(to) }))
    .filter(({ from, to }) => from.includes('/') && to.includes('/'));

  expect(findCycles(betweenSubfolders)).toEqual(allowedFolderCycles);
});

test('findCycles returns the members of each cycle, without the files that only lead to it', () => {
  const chain = ['ab', 'bc', 'cd', 'db', 'de', 'ef', 'fe', 'gg'].map(([from, to]) => ({ from: from!, to: to! }));

  expect(findCycles(chain)).toEqual([
    ['b', 'c', 'd'],
    ['e', 'f'],
  ]);
});

/** Reads the static imports with relative paths. layers.test.ts checks the imports between the folders of src/. */
function readImports(root: string): Import[] {
  const paths = readdirSync(root, { recursive: true, encoding: 'utf8' }).map((path) => path.replaceAll('\\', '/'));
  return paths
    .filter((path) => /\.tsx?$/.test(path) && !/(\.test|\/testing[\w-]*)\.tsx?$/.test(path))
    .flatMap((from) => {
      const matches = readFileSync(join(root, from), 'utf8').matchAll(/^(?:import|export)( type)? [^;'=]*?from '(\.[^']*)'/gm);
      return Array.from(matches, ([, type, path]) => ({ from, to: posix.join(posix.dirname(from), path!), isType: type !== undefined }));
    });
}

/** Returns the strongly connected components with more than one member (Tarjan's algorithm), sorted. */
function findCycles(edges: readonly Import[]): string[][] {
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
