/**
 * Checks and registers the schemas of an init description. This needs the code of the schema registry, so this file is loaded only if the
 * description has schemas.
 */
import type { Clock } from '#platform';
import {
  addIdPrefix,
  type ParsedSchema,
  PayloadError,
  parseSchema,
  RegistryError,
  SchemaCodecs,
  type SchemaRegistry,
  type SubjectVersion,
  type VersionCodec,
} from '#schemas';
import { finishSteps, type Steps } from '#util';
import type { DescribedSchema, DescribedSubject, DescribedTopic, Description } from '../description.ts';
import { InitError, Place } from '../source.ts';
import { describeInvalidSchema, inDependencyOrder, type LocalSchema, resolveLocalSchema, toSchemaRequest } from './local-schema.ts';

/** The schemas with which seed records are encoded, by subject. */
type Encoders = ReadonlyMap<string, { readonly id: number; readonly schema: ParsedSchema }>;

/**
 * Parses the schemas, and checks that they can encode the seed records. Skips schemas that reference something in the registry.
 * @throws InitError with all mistakes
 */
export function verifySchemas({ schemas, topics }: Description): void {
  const mistakes: string[] = [];
  const parsed = new Map<LocalSchema, ParsedSchema>();
  const needsRegistry = () => {
    throw new RegistryError('SUBJECT_NOT_FOUND', 'Only the registry has the referenced schema.');
  };
  for (const { schema, owner } of listSchemas(schemas)) {
    if (!schema.references.every(({ local }) => local !== undefined && parsed.has(local))) continue;
    try {
      // These steps can run synchronously, because they read nothing from a registry.
      parsed.set(schema, finishSteps(parseSchema(finishSteps(resolveLocalSchema(schema, needsRegistry) as Steps<never>))));
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
      if (!error.is('SUBJECT_NOT_FOUND')) mistakes.push(describeRejection(schema, owner, error));
    }
  }
  const encoders = schemas.flatMap(({ name, versions }) => {
    const schema = parsed.get(versions.at(-1)!);
    return schema === undefined ? [] : [[name, { id: 0, schema }] as const];
  });
  encodeRecords(topics, new Map(encoders), mistakes);
  if (mistakes.length > 0) throw new InitError([...new Set(mistakes)]);
}

/**
 * Lists all schemas in the order of registration. For a declared schema, `owner` is the schema itself. For an imported file, `owner` is the
 * declared schema that imports the file.
 */
function listSchemas(subjects: readonly DescribedSubject[]): { schema: LocalSchema; owner: DescribedSchema }[] {
  const owners = new Map<LocalSchema, DescribedSchema>();
  for (const owner of subjects.flatMap(({ versions }) => versions))
    for (const schema of inDependencyOrder([owner])) if (!owners.has(schema)) owners.set(schema, owner);
  return [...owners].map(([schema, owner]) => ({ schema, owner }));
}

function describeRejection(schema: LocalSchema, { place, hasPositions }: DescribedSchema, error: RegistryError): string {
  if (!error.is('INVALID_SCHEMA')) return place.describe(undefined, `cannot register ${schema.file ?? 'the schema'}: ${error.message}`);
  const problem = describeInvalidSchema(schema, error.message, hasPositions);
  return schema.file === undefined ? place.describe(undefined, problem) : problem;
}

interface RegisterOptions {
  readonly registry: SchemaRegistry;
  readonly clock: Clock;
  warn(message: string): void;
}

/**
 * Registers the schemas that the registry lacks. An unavailable registry causes only a warning. Otherwise, the loss of one broker could
 * prevent all other brokers from restarting.
 * @returns the topics, with encoded seed records. A topic whose schema is not registered has no records
 * @throws InitError
 */
export async function applySchemas({ schemas, topics }: Description, options: RegisterOptions): Promise<DescribedTopic[]> {
  const subjectsOf = ({ name, records }: DescribedTopic) =>
    records.length === 0 ? [] : schemas.filter((subject) => subject.name === `${name}-key` || subject.name === `${name}-value`);
  const encoders = new Map<string, VersionCodec>();
  try {
    for (const subject of schemas) await setCompatibility(subject, options);
    const registered = await registerMissing(schemas, options);
    const codecs = new SchemaCodecs(options);
    for (const { name, versions } of topics.flatMap(subjectsOf)) {
      // Encode seed records with the declared version, even if clients have registered a later one.
      const own = registered.get(versions.at(-1)!);
      const codec = own && (await codecs.findVersion(name, own.version));
      if (codec !== undefined) encoders.set(name, codec);
    }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error;
    const { source, path } = schemas[0]!.place;
    const problem = `may be incomplete, and so may their seed records: ${error.message}`;
    options.warn(new Place(source, path.slice(0, -1)).describe(undefined, problem, 'The next start checks them again'));
  }
  const usable = topics.map((topic) => (subjectsOf(topic).every(({ name }) => encoders.has(name)) ? topic : { ...topic, records: [] }));
  const mistakes: string[] = [];
  const encoded = encodeRecords(usable, encoders, mistakes);
  if (mistakes.length > 0) throw new InitError(mistakes);
  return encoded;
}

/**
 * Registers the missing schemas one at a time. A new registry then always assigns the same ids, even if several brokers register the
 * schemas concurrently.
 */
async function registerMissing(subjects: readonly DescribedSubject[], { registry, warn }: RegisterOptions) {
  const registered = new Map<LocalSchema, SubjectVersion>();
  for (const { schema, owner } of listSchemas(subjects)) {
    const { subject } = schema;
    try {
      const request = await toSchemaRequest(registry, schema, registered);
      registered.set(
        schema,
        (await registry.lookUp(subject, request).catch(ignoreNotFound)) ?? (await registry.register(subject, request)),
      );
    } catch (error) {
      if (!isRejection(error)) throw error;
      const latest = await registry.getVersion(subject, 'latest').catch(ignoreNotFound);
      // Only warn if the schema conflicts with the existing state of the registry, so that the brokers can still start. A conflict between
      // schemas of the same description is an error.
      const isOwn = [...registered.values()].some((own) => own.subject === latest?.subject && own.version === latest.version);
      const isConflict = error.is('OPERATION_NOT_PERMITTED') || (error.is('INCOMPATIBLE_SCHEMA') && !isOwn);
      if (!isConflict) throw new InitError([describeRejection(schema, owner, error)]);
      const outcome = latest === undefined ? 'is not registered' : `keeps its version ${latest.version}`;
      warn(owner.place.describe(undefined, `${subject} ${outcome}: ${error.message}`));
    }
  }
  return registered;
}

async function setCompatibility({ name, compatibility, place }: DescribedSubject, { registry, warn }: RegisterOptions): Promise<void> {
  if (compatibility === undefined) return;
  try {
    if ((await registry.getConfig(name).catch(ignoreNotFound))?.compatibilityLevel !== compatibility)
      await registry.updateConfig(name, { compatibilityLevel: compatibility });
  } catch (error) {
    if (!isRejection(error)) throw error;
    warn(place.at('compatibility').describe(compatibility, `not changed: ${error.message}`));
  }
}

/** True if a retry would fail in the same way. */
function isRejection(error: unknown): error is RegistryError {
  return error instanceof RegistryError && error.status < 500;
}

function ignoreNotFound(error: unknown): undefined {
  if (!(error instanceof RegistryError && error.status === 404)) throw error;
}

function encodeRecords(topics: readonly DescribedTopic[], encoders: Encoders, mistakes: string[]): DescribedTopic[] {
  return topics.map((topic) => ({
    ...topic,
    records: topic.records.map((record) => {
      const encode = (part: 'key' | 'value') => {
        const subject = `${topic.name}-${part}`;
        const [encoder, given] = [encoders.get(subject), record.json?.[part]];
        if (encoder === undefined || given === undefined) return record[part];
        try {
          return addIdPrefix(encoder.id, encoder.schema.encode(given.text, given.schema?.message));
        } catch (error) {
          if (!(error instanceof PayloadError)) throw error;
          mistakes.push(record.json!.place.at(part).describe(undefined, `does not match the schema of ${subject}: ${error.message}`));
          return null;
        }
      };
      return { ...record, key: encode('key'), value: encode('value') };
    }),
  }));
}
