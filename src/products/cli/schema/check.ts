import { type LocalSchema, resolveLocalSchema, toSchemaRequest } from '#init';
import { nodePlatform } from '#platform';
import {
  compareWithVersions,
  type EarlierVersion,
  ifFound,
  parseSchema,
  type RegistryOptions,
  resolveReferences,
  type SchemaRegistry,
  type SubjectVersion,
  type Version,
} from '#schemas';
import { wait } from '#util';
import { CliError } from '../cli-error.ts';
import { notFoundMessage } from '../common/did-you-mean.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printJson } from '../print.ts';
import { blameSchema, readSchemaFiles, type SchemaFileFlags } from './schema-file.ts';
import { withRegistry } from './with-registry.ts';

interface Verdict {
  readonly subject: string;
  readonly file: string | undefined;
  /** `first` means that the subject has no version to compare with. */
  readonly result: 'registered' | 'first' | 'compatible' | 'incompatible';
  /** Only if the schema is registered. */
  readonly version?: number;
  /** The reasons why the schema is incompatible. */
  readonly messages: readonly string[];
}

/** `schema check`: tells whether `schema register` would accept the schema and its imports. */
export async function schemaCheck(
  first: string | undefined,
  second: string | undefined,
  flags: SchemaFileFlags & { allowNew?: boolean },
): Promise<ExitCode> {
  const schemas = await readSchemaFiles([first, second], flags);
  const verdicts = await withRegistry(flags, async (registry) => {
    const all = await checkSchemas(registry, schemas, { normalize: flags.normalize });
    const { subject, result } = all.at(-1)!;
    // Refuse an unknown subject, because every schema would pass under a misspelled name.
    if (result === 'first' && !flags.allowNew) {
      const help = 'To check the first version of a subject, add --allow-new.';
      throw new CliError(notFoundMessage('subject', subject, await registry.listSubjects()), exitCodes.notFound, { help });
    }
    return all;
  });
  const compatible = verdicts.every(({ result }) => result !== 'incompatible');
  if (flags.json) printJson({ compatible, ...verdicts.at(-1), imports: verdicts.slice(0, -1) });
  else print(verdicts.flatMap((verdict) => (verdict.result === 'incompatible' ? [] : `${describe(verdict)}\n`)).join(''));
  throwIfIncompatible(verdicts);
  return exitCodes.ok;
}

function describe({ subject, file, result, version }: Verdict): string {
  if (result === 'registered') return `${file} is already version ${version} of ${subject}.`;
  if (result === 'first') return `${file} is valid, and would be the first version of ${subject}.`;
  return `${file} is ${result} with ${subject}.`;
}

/** @throws CliError with a line for each reason */
export function throwIfIncompatible(verdicts: readonly Verdict[]): void {
  const incompatible = verdicts.filter(({ result }) => result === 'incompatible');
  const [first, ...lines] = incompatible.flatMap((verdict) => [describe(verdict), ...verdict.messages.map((message) => `  ${message}`)]);
  if (first !== undefined) throw new CliError(first, exitCodes.incompatible, { help: lines.join('\n') });
}

/** Checks schemas without changing the registry. @param schemas in dependency order @throws RegistryError, also for an invalid schema */
export async function checkSchemas(
  registry: SchemaRegistry,
  schemas: readonly LocalSchema[],
  options: RegistryOptions,
): Promise<Verdict[]> {
  const registered = new Map<LocalSchema, SubjectVersion>();
  async function check(schema: LocalSchema): Promise<Verdict> {
    const { subject, file } = schema;
    // A registry can check a schema only if all schemas that it references are already registered.
    const hasNewImport = schema.references.some(({ local }) => local !== undefined && !registered.has(local));
    const request = hasNewImport ? undefined : await toSchemaRequest(registry, schema, registered);
    const versions = (await ifFound(registry.listVersions(subject))) ?? [];
    const existing = request && versions.length > 0 ? await ifFound(registry.lookUp(subject, request, options)) : undefined;
    if (existing !== undefined) {
      registered.set(schema, existing);
      return { subject, file, result: 'registered', version: existing.version, messages: [] };
    }
    // Also parse the schema locally, because registries differ. Some do not parse a schema if there is no version to compare it with.
    // Others report an invalid schema as incompatible.
    const isLocal = request === undefined || versions.length === 0;
    const messages = isLocal
      ? await checkLocally(registry, schema, versions)
      : await registry.checkCompatibility(subject, undefined, request, options);
    if (!isLocal && messages.length > 0) await checkLocally(registry, schema, []);
    return { subject, file, result: messages.length > 0 ? 'incompatible' : versions.length === 0 ? 'first' : 'compatible', messages };
  }
  const verdicts: Verdict[] = [];
  for (const schema of schemas) verdicts.push(await check(schema).catch((error) => blameSchema(schema, error)));
  return verdicts;
}

/** Parses a schema in this process, and applies the config of its subject. @throws RegistryError */
async function checkLocally(registry: SchemaRegistry, schema: LocalSchema, versions: readonly number[]): Promise<string[]> {
  const { scheduler } = nodePlatform().clock;
  const { subject } = schema;
  const findVersion = (name: string, version: Version) => wait(registry.getVersion(name, version, { deleted: version !== 'latest' }));
  const parsed = await scheduler.run(parseSchema(await scheduler.run(resolveLocalSchema(schema, findVersion))));
  if (versions.length === 0) return [];
  const config = await registry.getConfig(subject, { defaultToGlobal: true });
  const compared = config.compatibilityLevel?.endsWith('_TRANSITIVE') ? versions : versions.slice(-1);
  const earlier: EarlierVersion[] = [];
  for (const version of compared) earlier.push({ version, schema: { content: await registry.getVersion(subject, version) } });
  // Use the metadata of the previous version, because a new version inherits it. The metadata can select a compatibility group.
  const content = { schemaType: schema.schemaType, schema: schema.schema, metadata: earlier.at(-1)!.schema.content.metadata };
  return scheduler.run(
    compareWithVersions({ content, parsed }, earlier, config, function* (old) {
      return yield* parseSchema(yield* resolveReferences(old.schema.content, subject, findVersion), { isRegistered: true });
    }),
  );
}
