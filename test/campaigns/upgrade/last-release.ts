import { runSuccessfully } from '../../support/processes.ts';

/**
 * Finds the last release before the checked-out commit: the highest tag such as v1.2.3 in its history. Ignores tags of the commit itself,
 * so that a release is tested against its predecessor.
 * @returns undefined if there is no such tag
 */
export async function findLastRelease(repository: string): Promise<string | undefined> {
  // The suffix makes v1.0.0-rc.1 lower than v1.0.0.
  const list = ['-c', 'versionsort.suffix=-', 'tag', '--list', 'v[0-9]*', '--merged=HEAD', '--no-contains=HEAD', '--sort=-version:refname'];
  const tags = await runSuccessfully('git', list, { cwd: repository });
  return tags.split('\n')[0] || undefined;
}
