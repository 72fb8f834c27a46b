import { findUsers, type User } from '#admin';
import type { AdminFlags } from '../common/admin-flags.ts';
import { formatTable } from '../common/table.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printExplanation } from '../print.ts';

/** `user list`: prints the users who can log in with a password that is stored in the cluster. */
export async function userList(flags: AdminFlags): Promise<ExitCode> {
  const users = await withCluster(flags, (cluster) => findUsers(cluster, []));
  if (flags.json) {
    const toJson = ({ name, credentials }: User) => ({
      user: name,
      credentials: credentials.map(({ mechanism, iterations }) => ({ mechanism, iterations })),
    });
    print(`${JSON.stringify(users.map(toJson))}\n`);
  } else if (users.length === 0) printExplanation('No users. Add one with: kafka-lite-cluster user add NAME\n');
  else {
    const rows = users.map(({ name, credentials }) => [name, credentials.map(({ mechanism }) => mechanism).join(', ')]);
    print(formatTable(['USER', 'MECHANISMS'], rows));
  }
  return exitCodes.ok;
}
