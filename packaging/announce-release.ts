/**
 * Switches the documentation and the examples from a clone and its tarball to the package on npm.
 * Run `node packaging/announce-release.ts` once, for the first release: see CONTRIBUTING.md.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..');

/** A line that explains how to get the program without npm, and the empty line after it. */
const notice = /^The package is not on (?:npm|PyPI) yet\b.*\n\n?/gm;
/** Replaces the notice in the README. */
const announcement =
  'You need no clone: `npx kafka-lite-cluster up` starts the same brokers, and `npm i -D kafka-lite-cluster vitest kafkajs` installs what this test needs.\n\n';
/** Pages whose readers have a clone only because there is no package. Other pages, such as clients.md, keep `./kafka-lite-cluster`. */
const pagesForNpx = ['README.md', 'docs/getting-started.md', 'docs/operating/deployment.md'];

/** Lists the files that tell users how to install or start the program, relative to the root of the repository. */
export function listInstructions(): string[] {
  const patterns = ['README.md', 'CHANGELOG.md', 'docs/**/*.md', 'examples/README.md', 'examples/*/package.json'];
  return globSync(patterns, { cwd: root }).map((path) => path.replaceAll('\\', '/'));
}

/**
 * Rewrites one file of {@link listInstructions} for the published package.
 * @param version the release that the examples depend on
 */
export function announceRelease(path: string, text: string, version: string): string {
  const installed = text
    .replaceAll(notice, path === 'README.md' ? announcement : '')
    .replaceAll(/\.\/python\/dist\/kafka_lite_cluster-\S+\.whl/g, 'kafka-lite-cluster')
    .replaceAll(/file:\.\.\/\.\.\/kafka-lite-cluster-[\d.]+\.tgz/g, version)
    .replaceAll(/\.\/kafka-lite-cluster-[\d.]+\.tgz/g, 'kafka-lite-cluster');
  return pagesForNpx.includes(path) ? installed.replaceAll('./kafka-lite-cluster ', 'npx kafka-lite-cluster ') : installed;
}

if (process.argv[1] === import.meta.filename) {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
  for (const path of listInstructions()) {
    const before = readFileSync(join(root, path), 'utf8');
    const after = announceRelease(path, before, version);
    if (after === before) continue;
    writeFileSync(join(root, path), after);
    console.log(`Updated ${path}`);
  }
}
