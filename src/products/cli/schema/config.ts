import { compatibilityLevels, compatibilityPolicies, ifFound, modes } from '#schemas';
import { CliError } from '../cli-error.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printJson, printNotice } from '../print.ts';
import { readChoice, readOptionalSubject, type SubjectFlags } from './flags.ts';
import { explainNotFound, withRegistry } from './with-registry.ts';

export interface SchemaConfigFlags extends SubjectFlags {
  compatibility?: string;
  compatibilityPolicy?: string;
  mode?: string;
  unset?: boolean;
}

/** `schema config`: applies the changes that the flags request, and prints the config and mode that are then in effect. */
export async function schemaConfig(argument: string | undefined, flags: SchemaConfigFlags): Promise<ExitCode> {
  const subject = await readOptionalSubject(argument, flags);
  const level = flags.compatibility === undefined ? undefined : readChoice('--compatibility', flags.compatibility, compatibilityLevels);
  const policy =
    flags.compatibilityPolicy === undefined
      ? undefined
      : readChoice('--compatibility-policy', flags.compatibilityPolicy, compatibilityPolicies);
  const newMode = flags.mode === undefined ? undefined : readChoice('--mode', flags.mode, modes);
  if (flags.unset && (level ?? policy ?? newMode) !== undefined)
    throw new CliError(
      '--unset cannot be combined with --compatibility, --compatibility-policy or --mode. Remove one of them.',
      exitCodes.usage,
    );
  const settings = await withRegistry(flags, async (registry) => {
    // Only warn about an unknown subject. The name may be misspelled, but a subject may also be configured before it has a schema.
    if (subject !== undefined && !subject.endsWith(':'))
      await registry
        .listVersions(subject)
        .catch((error) => explainNotFound(registry, subject, error))
        .catch((error) => (error instanceof CliError ? printNotice(`warning: ${error.message}`) : Promise.reject(error)));
    // Set a read-only mode after the config change, and any other mode before it. A read-only subject or registry rejects config changes.
    const isFreezing = newMode?.startsWith('READONLY');
    if (newMode !== undefined && !isFreezing) await registry.setMode(subject, newMode);
    if ((level ?? policy) !== undefined) {
      // Send the inherited compatibility level explicitly, because a config without a level means BACKWARD in Confluent's registry 8.3.
      const compatibilityLevel = level ?? (await registry.getConfig(subject, { defaultToGlobal: true })).compatibilityLevel;
      await registry.updateConfig(subject, { compatibilityLevel, compatibilityPolicy: policy });
    }
    if (newMode !== undefined && isFreezing) await registry.setMode(subject, newMode);
    if (flags.unset) {
      await (subject === undefined ? registry.setMode(subject, 'READWRITE') : ifFound(registry.deleteMode(subject)));
      await ifFound(registry.deleteConfig(subject));
    }
    const options = { defaultToGlobal: true };
    const [config, mode] = await Promise.all([registry.getConfig(subject, options), registry.getMode(subject, options)]);
    const { compatibilityLevel: compatibility, ...others } = config;
    return { compatibility, mode, ...others };
  });
  const lines = Object.entries(settings).flatMap(([name, value]) =>
    value === undefined ? [] : `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}\n`,
  );
  if (flags.json) printJson({ subject: subject ?? null, ...settings });
  else print(lines.join(''));
  return exitCodes.ok;
}
