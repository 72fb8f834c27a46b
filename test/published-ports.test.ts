import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { listMarkdownFiles } from './support/pages.ts';

const root = join(import.meta.dirname, '..');
const read = (path: string) => readFileSync(join(root, path), 'utf8');

test('all Docker examples publish ports only on the loopback interface', () => {
  const files = ['compose.yaml', 'Dockerfile', 'README.md', ...listMarkdownFiles('docs'), ...listMarkdownFiles('examples')];
  const published = files.flatMap((file) =>
    [...read(file).matchAll(/ports: \[([^\]]*)\]|docker run [^\n]*?(?:-p|--publish)[ =](\S+)/g)].flatMap(([, list, flag]) =>
      (flag ?? list!).split(',').map((port) => `${file}: ${port.replace(/[' ]/g, '')}`),
    ),
  );

  expect(published.length).toBeGreaterThan(6);
  expect(published.filter((port) => !/: 127\.0\.0\.1:[\d-]+:[\d-]+$/.test(port))).toEqual([]);
});

test('Grafana in compose.yaml gives anonymous users only the Viewer role, and creates no default admin', () => {
  const compose = read('compose.yaml');

  expect(compose).toContain('GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer\n');
  expect(compose).toContain("GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: 'true'\n");
});

test('all services in compose.yaml have a read-only file system and drop all Linux capabilities', () => {
  const services = read('compose.yaml')
    .split(/^services:\n/m)[1]!
    .split(/^volumes:\n/m)[0]!;
  const definitions = services.match(/^ {2}[\w-]+:\n(?: {4}.*\n| *\n)+/gm)!;

  expect(definitions).toHaveLength(5);
  for (const definition of definitions) expect(definition).toMatch(/<<: \*(broker|confined)\n/);
  expect(read('compose.yaml')).toMatch(/&confined\n(?: {2}.*\n)*? {2}read_only: true\n {2}cap_drop: \[ALL\]\n/);
});
