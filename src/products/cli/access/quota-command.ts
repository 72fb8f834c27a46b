import { alterQuotas, findQuotas, formatQuotaEntity, type QuotaEntity, quotaEntityToJson, quotasToJson } from '#admin';
import { formatSetting } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { formatTable } from '../common/table.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ConfirmFlags, confirmLoss } from '../confirm.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print } from '../print.ts';
import { parseSettingArgument } from '../setting-argument.ts';
import { noteUnknownUsers } from './unknown-users.ts';

export interface QuotaFlags extends AdminFlags {
  user?: string;
  userDefaults?: boolean;
  clientId?: string;
  clientDefaults?: boolean;
  ip?: string;
  ipDefaults?: boolean;
}

/** `quota set`: sets quotas of one entity. Other quotas of the entity do not change. */
export async function quotaSet(quotas: readonly string[], flags: QuotaFlags): Promise<ExitCode> {
  const entity = parseEntity(flags);
  const given = quotas.map((quota): [string, number] => {
    const [key, value] = parseSettingArgument(quota, 'producer_byte_rate=1MiB');
    if (!(Number(value) > 0)) throw new CliError(`${quota}: not in the form name=value with a positive number.`, exitCodes.usage);
    return [key, Number(value)];
  });
  const changes = Object.fromEntries(given);
  await withCluster(flags, async (cluster) => {
    await alterQuotas(cluster, entity, changes);
    await noteUnknownUsers(cluster, flags.user === undefined ? [] : [flags.user]);
  });
  printChange(`Set ${quotas.join(', ')}`, entity, changes, flags);
  return exitCodes.ok;
}

/** `quota remove`: removes the named quotas of one entity, or all its quotas if none is named. */
export async function quotaRemove(names: readonly string[], flags: QuotaFlags & ConfirmFlags): Promise<ExitCode> {
  const entity = parseEntity(flags);
  const removed = await withCluster(flags, async (cluster) => {
    const existing = (await findQuotas(cluster, entity, { isExact: true })).flatMap(({ values }) => values.map(({ key }) => key));
    const missing = names.find((name) => !existing.includes(name));
    if (existing.length === 0 || missing !== undefined)
      throw new CliError(
        `There is no quota ${missing === undefined ? '' : `${missing} `}for ${formatQuotaEntity(entity)}.`,
        exitCodes.notFound,
      );
    const keys = names.length === 0 ? existing : [...new Set(names)];
    await confirmLoss(flags, 'Remove?', () => keys.map((key) => `the quota ${key} of ${formatQuotaEntity(entity)}`));
    const changes = Object.fromEntries(keys.map((key) => [key, null]));
    await alterQuotas(cluster, entity, changes);
    return changes;
  });
  printChange(`Removed ${Object.keys(removed).join(', ')}`, entity, removed, flags);
  return exitCodes.ok;
}

/** `quota list`: prints all quotas, or those of the given users, client ids or IP addresses. */
export async function quotaList(flags: QuotaFlags): Promise<ExitCode> {
  const quotas = await withCluster(flags, (cluster) => findQuotas(cluster, readEntity(flags), { isExact: false }));
  if (flags.json) print(`${JSON.stringify(quotas.map(quotasToJson))}\n`);
  else if (quotas.length === 0) print('No quotas.\n');
  else {
    const rows = quotas.flatMap(({ entity, values }) =>
      values.map(({ key, value }) => [formatQuotaEntity(entity), key, formatSetting(key, String(value))]),
    );
    print(
      formatTable(
        ['CLIENTS', 'QUOTA', 'VALUE'],
        rows.sort((a, b) => (a.join('\0') < b.join('\0') ? -1 : 1)),
      ),
    );
  }
  return exitCodes.ok;
}

function parseEntity(flags: QuotaFlags): QuotaEntity[] {
  const entity = readEntity(flags);
  if (entity.length > 0) return entity;
  throw new CliError(
    'Choose the clients: --user, --client-id, --ip, --user-defaults, --client-defaults or --ip-defaults.',
    exitCodes.usage,
  );
}

function readEntity({ user, userDefaults, clientId, clientDefaults, ip, ipDefaults }: QuotaFlags): QuotaEntity[] {
  const part = (entityType: string, flag: string, name: string | undefined, isDefault: boolean | undefined): QuotaEntity[] => {
    if (name !== undefined && isDefault) throw new UsageError(flag, name, 'cannot be combined with the flag for the defaults');
    return name === undefined && !isDefault ? [] : [{ entityType, entityName: name ?? null }];
  };
  return [
    ...part('user', '--user', user, userDefaults),
    ...part('client-id', '--client-id', clientId, clientDefaults),
    ...part('ip', '--ip', ip, ipDefaults),
  ];
}

function printChange(done: string, entity: readonly QuotaEntity[], changed: object, { json }: QuotaFlags): void {
  print(json ? `${JSON.stringify({ clients: quotaEntityToJson(entity), changed })}\n` : `${done} for ${formatQuotaEntity(entity)}.\n`);
}
