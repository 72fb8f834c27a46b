import type { EnvironmentSettings } from '#container';
import type { Description } from '#init';
import type { Disk } from '#platform';
import { CliError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';
import type { HostEnvironment } from '../host-environment.ts';

/** How many brokers the cluster will have. */
export interface ClusterSize {
  /** This broker and its peers. */
  readonly expected: number;
  /** False if the cluster may have brokers that this broker does not know about. */
  readonly isCertain: boolean;
}

/**
 * Reads the initial state of the cluster from --init, KAFKA_LITE_INIT, KAFKA_CREATE_TOPICS and the environment variables that declare
 * users. If none of them is set, no further code is loaded.
 * @returns the description of that state, and the settings from the environment, merged with the description's `config`
 * @throws CliError that lists all mistakes
 */
export async function loadInit(
  flag: string | undefined,
  settings: EnvironmentSettings,
  { disk, environment, size }: { readonly disk: Disk; readonly environment: HostEnvironment['environment']; size(): ClusterSize },
): Promise<{ init: Description | undefined; environment: EnvironmentSettings }> {
  const file = flag ?? environment['KAFKA_LITE_INIT'];
  const users = Object.fromEntries(settings.users ?? []);
  if (!file && !environment['KAFKA_CREATE_TOPICS'] && !settings.users?.size) return { init: undefined, environment: settings };
  const { InitError, mergeDescriptions, readCreateTopicsVariable, readDescription, readInitFile, verifyDescription } = await import(
    '#init'
  );
  const { expected, isCertain } = size();
  try {
    const described = readDescription({ users }, { disk, environment }, ['environment']).users.map((user) => {
      const formatted = settings.formattedUsers?.filter(({ name }) => name === user.name) ?? [];
      return { ...user, passwordsByMechanism: new Map(formatted.map(({ mechanism, password }) => [mechanism, password])) };
    });
    const init = mergeDescriptions(
      { users: described },
      readCreateTopicsVariable({ disk, environment, brokers: expected }),
      file ? await readInitFile(file, { disk, environment, brokers: isCertain ? expected : undefined }) : {},
    );
    await verifyDescription(init);
    const variables = new Map([...settings.variables, ...[...init.config.keys()].map((name) => [name, `--init=${file}`] as const)]);
    return { init, environment: { ...settings, settings: new Map([...settings.settings, ...init.config]), variables } };
  } catch (error) {
    throw error instanceof InitError ? toCliError(error) : error;
  }
}

/** Converts an InitError to a CliError. Each mistake in the init file stays on its own line, so that editors can jump to it. */
export function toCliError(error: Error): CliError {
  const [first, ...others] = error.message.split('\n');
  return new CliError(first!, exitCodes.usage, { cause: error, ...(others.length > 0 && { help: others.join('\n') }) });
}
