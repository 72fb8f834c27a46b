/** `npm run release:check -- TAG`: fails unless this checkout can be released as TAG. Prints the release notes from CHANGELOG.md. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Checks that a tag, package.json and the changelog describe the same release.
 * @returns the newest section of the changelog, without its heading
 * @throws Error that says what to change
 */
export function releaseNotes(tag: string, version: string, changelog: string): string {
  // npm and PyPI spell pre-releases differently, and both would become the "latest" image.
  if (!/^v\d+\.\d+\.\d+$/.test(tag)) throw new Error(`The tag "${tag}" must have the form v1.2.3.`);
  if (tag !== `v${version}`) throw new Error(`The tag is ${tag}, but package.json has version ${version}. Change one of them.`);
  const [heading = '', ...lines] = (changelog.split(/^## /m)[1] ?? '').split('\n');
  if (/^(\S+) \(\d{4}-\d\d-\d\d\)$/.exec(heading)?.[1] !== version)
    throw new Error(`CHANGELOG.md starts with "${heading}". Change it to "${version} (YYYY-MM-DD)", with the date of the release.`);
  const notes = lines.join('\n').trim();
  if (notes === '') throw new Error(`CHANGELOG.md says nothing about ${version}. Describe the changes.`);
  return notes;
}

if (process.argv[1] === import.meta.filename) {
  const read = (path: string) => readFileSync(join(import.meta.dirname, '..', path), 'utf8');
  const { version } = JSON.parse(read('package.json')) as { version: string };
  try {
    console.log(releaseNotes(process.argv[2] ?? '', version, read('CHANGELOG.md')));
  } catch (error) {
    console.error((error as Error).message);
    process.exitCode = 1;
  }
}
