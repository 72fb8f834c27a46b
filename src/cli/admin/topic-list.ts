import { listTopicNames } from '#client';
import type { AdminFlags } from '../common/admin-flags.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';

/** `topic list`: prints the name of each topic on its own line. */
export async function topicList(flags: AdminFlags): Promise<ExitCode> {
  const names = await withCluster(flags, listTopicNames);
  print(flags.json ? `${JSON.stringify(names)}\n` : names.map((name) => `${name}\n`).join(''));
  // On stderr, so that scripts that read the names get an empty list.
  if (names.length === 0 && !flags.json) printNotice('No topics.');
  return exitCodes.ok;
}
