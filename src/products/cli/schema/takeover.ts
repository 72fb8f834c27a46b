import type { AdminFlags } from '../common/admin-flags.ts';
import { confirm } from '../confirm.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printJson } from '../print.ts';
import { withRegistry } from './with-registry.ts';

export interface TakeoverFlags extends AdminFlags {
  yes?: boolean;
}

/** `schema takeover`: lets the brokers write to a `_schemas` topic that another schema registry has used so far. */
export async function schemaTakeover(flags: TakeoverFlags): Promise<ExitCode> {
  await withRegistry(flags, async (registry) => {
    const consequence = 'If another registry still writes to _schemas, two schemas can get the same id.';
    if (!flags.yes) await confirm(`${consequence} Have all its instances stopped?`, consequence);
    await registry.takeOver();
  });
  if (flags.json) printJson({ takenOver: true });
  else print('The brokers now write the topic _schemas. Set schema.registry.url of your clients to their addresses.\n');
  return exitCodes.ok;
}
