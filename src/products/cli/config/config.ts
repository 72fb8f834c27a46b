import { describeSettings, findSettingLosses, refuseMisplacedSettings } from '#admin';
import { alterSettings, type Cluster, type Setting, type SettingsOwner, settingsOwnerCodes } from '#client';
import { KafkaError } from '#protocol';
import { describeConfigs } from '#protocol/apis/describe-configs.ts';
import { findSimilarNames, formatSetting } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { requireTopic } from '../common/require-topic.ts';
import { formatTable } from '../common/table.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ConfirmFlags, confirmLoss } from '../confirm.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { parseInteger } from '../integer-flag.ts';
import { print } from '../print.ts';
import { parseSettingArgument } from '../setting-argument.ts';

export interface ConfigFlags extends AdminFlags, ConfirmFlags {
  all?: boolean;
  dryRun?: boolean;
}

/** `config set broker default` changes a setting of all brokers, like --entity-default in Kafka's tools. */
const allBrokersName = 'default';
const defaultSource = 'default';

/** `config describe`: shows the settings of a topic, broker or group. Defaults are included only with --all. */
export async function configDescribe(kind: string, name: string, names: readonly string[], flags: ConfigFlags): Promise<ExitCode> {
  const resource = parseResource(kind, name);
  await withCluster(flags, async (cluster) => {
    const settings = await describeExisting(cluster, resource);
    checkSettingNames(names, settings);
    const selected = settings.filter(({ name: each, source }) =>
      names.length > 0 ? names.includes(each) : flags.all || source !== defaultSource,
    );
    print(flags.json ? `${JSON.stringify(selected.map(settingAsJson))}\n` : settingsAsText(selected, `${kind} ${name}`));
  });
  return exitCodes.ok;
}

/** `config set`: changes settings of one topic, broker or group atomically. */
export function configSet(kind: string, name: string, settings: readonly string[], flags: ConfigFlags): Promise<ExitCode> {
  const changes = settings.map((setting) => parseSettingArgument(setting, 'retention.ms=7d'));
  return changeSettings(parseResource(kind, name), Object.fromEntries(changes), flags);
}

/** `config unset`: removes settings, so that their defaults apply again. */
export function configUnset(kind: string, name: string, names: readonly string[], flags: ConfigFlags): Promise<ExitCode> {
  return changeSettings(parseResource(kind, name), Object.fromEntries(names.map((each) => [each, null])), flags);
}

function parseResource(kind: string, name: string): SettingsOwner {
  const resourceKind = (Object.keys(settingsOwnerCodes) as SettingsOwner['kind'][]).find((known) => known === kind);
  if (resourceKind === undefined) throw new CliError(`Unknown resource type "${kind}". Use topic, broker or group.`, exitCodes.usage);
  if (resourceKind === 'broker' && name !== allBrokersName && parseInteger(name) === undefined)
    throw new UsageError('broker', name, 'not a broker id', `Use an id, or "${allBrokersName}" for the cluster-wide defaults`);
  return { kind: resourceKind, name: resourceKind === 'broker' && name === allBrokersName ? '' : name };
}

async function describeExisting(cluster: Cluster, owner: SettingsOwner): Promise<readonly Setting[]> {
  await checkOwnerExists(cluster, owner);
  return describeSettings(cluster, owner);
}

async function changeSettings(
  owner: SettingsOwner,
  changes: Readonly<Record<string, string | null>>,
  flags: ConfigFlags,
): Promise<ExitCode> {
  const name = owner.name === '' ? allBrokersName : owner.name;
  await withCluster(flags, async (cluster) => {
    refuseMisplacedSettings(owner, changes);
    checkSettingNames(Object.keys(changes), await describeExisting(cluster, owner));
    if (!flags.dryRun)
      await confirmLoss(flags, 'Change the settings?', async () => {
        await alterSettings(cluster, owner, changes, { isDryRun: true });
        return findSettingLosses(cluster, owner, changes);
      });
    await alterSettings(cluster, owner, changes, { isDryRun: flags.dryRun });
    const changed = Object.entries(changes).map(([setting, value]) =>
      value === null ? `${setting} unset` : `${setting}=${formatSetting(setting, value)}`,
    );
    const done = flags.dryRun ? 'Valid, not changed (dry run)' : 'Changed';
    print(
      flags.json
        ? `${JSON.stringify({ [owner.kind]: name, changed: changes, dryRun: flags.dryRun === true })}\n`
        : `${done} for ${owner.kind} ${name}: ${changed.join(', ')}.\n`,
    );
  });
  return exitCodes.ok;
}

async function checkOwnerExists(cluster: Cluster, { kind, name }: SettingsOwner): Promise<void> {
  if (kind === 'topic') await requireTopic(cluster, name);
  if (kind !== 'broker' || name === '') return;
  try {
    await cluster.send(Number(name), describeConfigs, { resources: [] });
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'BROKER_NOT_AVAILABLE')
      throw new CliError(`Broker ${name} does not exist.`, exitCodes.notFound, { cause: error });
    throw error;
  }
}

function checkSettingNames(names: readonly string[], settings: readonly Setting[]): void {
  const known = settings.map(({ name }) => name);
  // Skip the check for unknown names if the response has no default values. Such a response does not list all settings.
  if (!settings.some(({ source }) => source === defaultSource)) return;
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const similar = findSimilarNames(unknown, known);
  const hint =
    similar.length === 0
      ? 'Use "config describe --all" to list all settings.'
      : `Did you mean ${similar.map((each) => `"${each}"`).join(' or ')}?`;
  throw new CliError(`Unknown setting "${unknown}". ${hint}`, exitCodes.usage);
}

function settingsAsText(settings: readonly Setting[], subject: string): string {
  if (settings.length === 0) return `${subject} has no overrides. Use --all to show the defaults.\n`;
  const rows = settings.map(({ name, value, source, isReadOnly, isSensitive }) => [
    name,
    isSensitive ? '(hidden)' : formatSetting(name, value ?? ''),
    source ?? '?',
    isReadOnly ? 'read-only' : '',
  ]);
  return formatTable(['SETTING', 'VALUE', 'FROM', ''], rows);
}

function settingAsJson({ name, value, source, isReadOnly, isSensitive }: Setting): object {
  return { name, value, source, readOnly: isReadOnly, sensitive: isSensitive };
}
