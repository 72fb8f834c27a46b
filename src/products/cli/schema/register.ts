import { readMetadata } from '#client';
import { type LocalSchema, toSchemaRequest } from '#init';
import { isValidTopicName } from '#metadata';
import { ignoreError } from '#platform';
import { ifFound, type Registration, RegistryError, type SubjectVersion } from '#schemas';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printJson, printNotice } from '../print.ts';
import { checkSchemas, throwIfIncompatible } from './check.ts';
import { blameSchema, readSchemaFiles, type SchemaFileFlags } from './schema-file.ts';
import { withRegistry } from './with-registry.ts';

/** `schema register`: registers a schema. First registers the files that the schema imports, if the registry lacks them. */
export async function schemaRegister(first: string | undefined, second: string | undefined, flags: SchemaFileFlags): Promise<ExitCode> {
  const schemas = await readSchemaFiles([first, second], flags);
  const options = { normalize: flags.normalize };
  const results = await withRegistry(flags, async (registry) => {
    // Check all schemas first. Otherwise, the imported files would get new versions even if the main schema is rejected.
    if (schemas.length > 1) throwIfIncompatible(await checkSchemas(registry, schemas, options));
    const registered = new Map<LocalSchema, SubjectVersion>();
    const register = async (schema: LocalSchema) => {
      const { subject, file } = schema;
      const request = await toSchemaRequest(registry, schema, registered);
      const existing = await ifFound(registry.lookUp(subject, request, options));
      const stored: Registration =
        existing ??
        (await registry.register(subject, request, options).catch(async (error: unknown) => {
          // If the registry rejects the schema, run the compatibility check to get a better error, with one reason per line.
          if (error instanceof RegistryError && error.is('INCOMPATIBLE_SCHEMA'))
            throwIfIncompatible(await checkSchemas(registry, schemas, options));
          throw error;
        }));
      registered.set(schema, stored);
      if (stored.warning !== undefined) printNotice(`warning: ${file}: ${stored.warning}`);
      const { version, id, schemaType } = stored;
      const what = `version ${version} of ${subject}, with id ${id}`;
      if (!flags.json) print(existing === undefined ? `Registered ${file} as ${what}.\n` : `${file} is already ${what}.\n`);
      return { subject, version, id, schemaType, created: existing === undefined };
    };
    const results = [];
    for (const schema of schemas) results.push(await register(schema).catch((error) => blameSchema(schema, error)));
    return results;
  });
  if (flags.json) printJson({ ...results.at(-1), imports: results.slice(0, -1) });
  await warnAboutTopicName(schemas.at(-1)!, flags);
  return exitCodes.ok;
}

/**
 * Warns if the subject has exactly the name of a topic. That is probably a mistake: for the topic `orders`, clients use the subject
 * `orders-value`.
 */
async function warnAboutTopicName({ subject }: LocalSchema, flags: SchemaFileFlags): Promise<void> {
  if (flags.registry !== undefined || /-(key|value)$/.test(subject) || !isValidTopicName(subject)) return;
  // Ignore errors here. The schema is already registered, so the command must succeed.
  const found = await withCluster(flags, (cluster) => readMetadata(cluster, [subject])).catch(ignoreError);
  if (found?.topics.has(subject))
    printNotice(
      `note: the topic ${subject} does not use the subject ${subject}, but ${subject}-value. To register the schema for the topic, use --topic=${subject} instead of the subject.`,
    );
}
