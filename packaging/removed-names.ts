import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The generated lists of stable names: see public-surface.ts. */
export const surfaceDirectory = 'docs/reference/surface';

/** Lists the stable names that a release has, and the working tree lacks or defines differently. @param tag such as v1.2.3 */
export function listRemovedNames(repository: string, tag: string): string[] {
  const released = execFileSync('git', ['grep', '-h', '^[^#]', tag, '--', surfaceDirectory], { cwd: repository, encoding: 'utf8' });
  const files = globSync(`${surfaceDirectory}/*`, { cwd: repository });
  const current = new Set(files.flatMap((path) => readFileSync(join(repository, path), 'utf8').split(/\r?\n/)));
  return released.split(/\r?\n/).filter((line) => line !== '' && !current.has(line));
}
