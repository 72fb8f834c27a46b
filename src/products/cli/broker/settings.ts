import type { EnvironmentSettings, MergedSettings } from '#container';
import { brokerConfigs, type ConfigTexts } from '#metadata';
import { type Disk, DiskError } from '#platform';
import { parseSetting, readSettingsFile } from '#text';
import { CliError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';
import type { HostEnvironment } from '../host-environment.ts';
import { parseSettingArgument } from '../setting-argument.ts';

export const emptyEnvironment: EnvironmentSettings = { settings: new Map(), variables: new Map(), notes: [] };

/**
 * Reads settings from the environment, and checks the names in --config flags. The table of broker settings is slow to load, so it is
 * loaded only if a variable or a flag may contain a broker setting.
 * @throws UsageError for a misspelled name in a --config flag
 */
export async function loadEnvironment(
  environment: HostEnvironment['environment'],
  configFlags: readonly string[] = [],
): Promise<EnvironmentSettings> {
  if (configFlags.length > 0) (await import('./config-flags.ts')).checkConfigFlags(configFlags);
  if (!Object.keys(environment).some((name) => name.startsWith('KAFKA_') || name === 'CLUSTER_ID')) return emptyEnvironment;
  return (await import('#container')).readEnvironment(environment);
}

/**
 * Merges settings from the environment, a properties file and --config flags. The file overrides the environment, and the flags override
 * both. Converts units, as in `log.retention.ms=7d`.
 * @throws CliError when the file cannot be read, for a flag without '=', and for a wrong unit
 */
export function readSettings(
  disk: Disk,
  options: { file?: string | undefined; flags: readonly string[]; environment?: EnvironmentSettings },
): MergedSettings {
  const { file, flags, environment = emptyEnvironment } = options;
  const properties = new Map(environment.settings);
  const sources = new Map(environment.variables);
  const set = (name: string, value: string, source: string) => {
    properties.set(name, value);
    sources.set(name, source);
  };
  if (file !== undefined) for (const [name, value] of readPropertiesFile(disk, file)) set(name, value, `--properties=${file}`);
  for (const flag of flags) set(...parseSettingArgument(flag, 'log.retention.ms=1h', '--config'), '--config');
  for (const [name, text] of properties) {
    const { value, problem } = parseSetting(name, text);
    // Report a wrong unit only if the value starts with a digit. Other values may belong to a plugin's setting. The broker still validates
    // all settings that it knows.
    if (problem !== undefined && /^\d/.test(text))
      throw new CliError(`${name}=${text} in ${sources.get(name) ?? 'the environment'}: ${problem}.`, exitCodes.usage);
    properties.set(name, value);
  }
  return { properties, sources };
}

/** True if the broker acknowledges records before they are flushed to disk, as Apache Kafka does. */
export function acknowledgesBeforeSync(properties: ConfigTexts): boolean {
  return properties.get('log.flush.mode')?.trim() === 'os';
}

function readPropertiesFile(disk: Disk, path: string): Map<string, string> {
  try {
    return readSettingsFile(disk.readFile(path), path, (name) => brokerConfigs.has(name));
  } catch (error) {
    if (error instanceof DiskError)
      throw new CliError(`--properties=${path}: cannot read the file (${error.code}).`, exitCodes.usage, { cause: error });
    throw error;
  }
}
