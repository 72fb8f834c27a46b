import {
  checkConfig,
  checkTopicConfigs,
  explainInvalidTopicName,
  findConfigDefinition,
  findMisspelledBrokerConfig,
  isInternalTopic,
  isKnownBrokerConfig,
  topicConfigs,
} from '#metadata';
import type { Disk } from '#platform';
import { KafkaError } from '#protocol';
import { explainUnusableUserName } from '#security';
import { findSimilarNames, parsePassword, parseSetting, pluralize } from '#text';
import type { DescribedTopic, DescribedUser, Description, InitOptions, TopicOptions, Topics } from './description.ts';
import { readAcl } from './read-acls.ts';
import { readRecords } from './read-records.ts';
import { checkShape, initSchema } from './schema.ts';
import { readSchemas } from './schemas/read-schemas.ts';
import { InitError, Place, type Source } from './source.ts';

export interface ReadContext {
  readonly disk: Disk;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Number of brokers in the cluster; undefined if it is not known yet. */
  readonly brokers?: number | undefined;
  /** All users that ACLs may refer to. Undefined if the cluster may also have users that the description does not declare. */
  readonly allUsers?: readonly string[] | undefined;
  /**
   * Schema subjects that are declared in other descriptions, which will be merged with this one. Seed records in this description may use
   * their schemas too.
   */
  readonly subjects?: readonly string[] | undefined;
}

/**
 * Validates an object with the keys of an init file.
 * @param path name of the object in error messages
 * @throws InitError with all mistakes
 */
export function readDescription(input: unknown, context: ReadContext, path: readonly string[] = []): Description {
  return readFrom(input, new Place({ mistakes: [] }, path), context);
}

/**
 * Reads and validates the description in one init source.
 * @throws InitError that lists all mistakes, in line order
 */
export function readFrom(input: unknown, root: Place, context: ReadContext): Description {
  const options = (checkShape(initSchema, input, root) ?? {}) as InitOptions;
  const notes: string[] = [];
  const users = { names: context.allUsers ?? Object.keys(options.users ?? {}), notes: context.allUsers === undefined ? notes : undefined };
  const schemas = Object.entries(options.schemas ?? {}).map(
    ([name, subject]) => [name, hasWrongShape(subject, (input as InitOptions).schemas![name]) ? undefined : subject] as const,
  );
  const subjects = [...(context.subjects ?? []), ...schemas.map(([name]) => name)];
  const description = {
    topics: readTopics(options.topics ?? [], root.at('topics'), { ...context, subjects }),
    schemas: readSchemas(Object.fromEntries(schemas), root.at('schemas'), context.disk),
    config: readSettings('broker', options.config, root.at('config')),
    users: Object.entries(options.users ?? {}).flatMap(([name, user]) => readUser(name, user, root.at('users', name), context) ?? []),
    acls: (options.acls ?? []).flatMap((acl, index) =>
      hasWrongShape(acl, (input as InitOptions).acls![index]) ? [] : readAcl(acl, root.at('acls', index), users),
    ),
    notes,
  };
  const { mistakes } = root.source;
  if (mistakes.length > 0) throw new InitError(mistakes.toSorted(byLine).map(({ text }) => text));
  return description;
}

/**
 * Checks that the schemas are valid, and that the seed records match them. Loads the schema parsers only if there are schemas. @throws
 * InitError
 */
export async function verifyDescription(description: Description): Promise<void> {
  if (description.schemas.length > 0) (await import('./schemas/apply-schemas.ts')).verifySchemas(description);
}

function byLine(a: Source['mistakes'][number], b: Source['mistakes'][number]): number {
  return a.line - b.line;
}

/** True if `checkShape` has removed an invalid part of the value. Further error messages about such a value would be misleading. */
function hasWrongShape(checked: unknown, given: unknown): boolean {
  if (checked === undefined) return true;
  if (typeof checked !== 'object' || checked === null) return false;
  return Object.entries(given as object).some(([key, member]) => member !== undefined && hasWrongShape(Reflect.get(checked, key), member));
}

function readTopics(topics: Topics, place: Place, context: ReadContext): DescribedTopic[] {
  if (!Array.isArray(topics)) return Object.entries(topics).map(([name, topic]) => readTopic(name, topic, place.at(name), context));
  const isFirst = (name: string | undefined, index: number) => name !== undefined && topics.indexOf(name) === index;
  return topics.flatMap((name: string, index) => (isFirst(name, index) ? readTopic(name, null, place.at(index), context) : []));
}

function readTopic(name: string, given: number | TopicOptions | null, place: Place, context: ReadContext): DescribedTopic {
  const { brokers, disk, subjects = [] } = context;
  const options: TopicOptions = Number.isInteger(Number(given ?? Number.NaN)) ? { partitions: given as number } : ((given as object) ?? {});
  const [partitions, replicationFactor] = [options.partitions, options.replicationFactor].map((count) => count && Number(count));
  const problem = explainInvalidTopicName(name);
  if (problem !== undefined) place.report(undefined, `${JSON.stringify(name)} is not a valid topic name: ${problem}`, undefined, 'key');
  // Reject internal topics. Adding partitions would make groups lose their offsets, and a topic created here would not be compacted.
  if (isInternalTopic(name)) place.report(undefined, 'the brokers create this internal topic themselves', 'Remove it', 'key');
  if (replicationFactor !== undefined && brokers !== undefined && replicationFactor > brokers)
    place
      .at('replicationFactor')
      .report(replicationFactor, `must be from 1 to ${brokers}, the number of brokers`, 'Use fewer replicas, or more brokers');
  const configs = readSettings('topic', options.config, place.at('config'));
  const conflict = findProblem(() => checkTopicConfigs(configs));
  if (conflict !== undefined) place.at('config').report(undefined, conflict);
  const hasSchema = { key: subjects.includes(`${name}-key`), value: subjects.includes(`${name}-value`) };
  const records = readRecords(options.records, place.at('records'), { partitions, configs, hasSchema }, disk);
  return { name, partitions, replicationFactor, configs, records, place };
}

/** Returns the valid settings, and reports the others. */
function readSettings(kind: 'topic' | 'broker', given: InitOptions['config'], place: Place): Map<string, string> {
  const settings = new Map<string, string>();
  for (const [name, value] of Object.entries(given ?? {})) {
    if (value === undefined) continue;
    const isDefined = findConfigDefinition(kind, name) !== undefined;
    if (!isDefined && !(kind === 'broker' && isKnownBrokerConfig(name))) {
      const similar = kind === 'topic' ? findSimilarNames(name, [...topicConfigs.keys()]) : findMisspelledBrokerConfig(name);
      const fix = similar.length === 0 ? 'See docs/reference/configuration.md' : `Did you mean ${similar.join(' or ')}?`;
      place.at(name).report(value, `unknown ${kind} setting`, fix, 'key');
      continue;
    }
    const parsed = parseSetting(name, String(value));
    if (parsed.problem !== undefined) {
      place.at(name).report(value, parsed.problem);
      continue;
    }
    const problem = isDefined ? findProblem(() => checkConfig(kind, name, parsed.value)) : undefined;
    // Report only the part from "must be" on, because the broker's message starts with the setting's name and value, which `report` already
    // shows.
    if (problem !== undefined) place.at(name).report(value, problem.slice(problem.lastIndexOf(': must be') + 2));
    else settings.set(name, parsed.value);
  }
  return settings;
}

function findProblem(check: () => unknown): string | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    if (error instanceof KafkaError) return error.message;
    throw error;
  }
}

function readUser(
  name: string,
  given: string | { readonly password?: string; readonly passwordEnv?: string } | undefined,
  place: Place,
  context: ReadContext,
): DescribedUser | undefined {
  if (given === undefined) return undefined;
  const mistake = explainUnusableUserName(name);
  if (mistake !== undefined) return place.report(undefined, mistake.problem, mistake.fix, 'key');
  if (typeof given === 'string') return readUser(name, { password: given }, place, context);
  if (Object.keys(given).length !== 1 && !Object.values<unknown>(given).includes(undefined))
    return place.report(undefined, 'needs either password or passwordEnv', 'Example: { passwordEnv: ALICE_PASSWORD }');
  const { passwordEnv, password: written } = given;
  if (passwordEnv !== undefined) {
    const text = context.environment[passwordEnv];
    if (!text)
      return place.at('passwordEnv').report(undefined, `the environment variable ${passwordEnv} is not set`, 'Set it to the password');
    const { password, problem } = parsePassword(text);
    return problem === undefined ? { name, password, place } : place.at('passwordEnv').report(undefined, problem, `Correct ${passwordEnv}`);
  }
  if (!written) return undefined;
  if (place.source.file === undefined) return { name, password: written, place };
  // Reject a password that looks like a reference to an environment variable, because variables are not expanded. The literal text would
  // become the password, and anyone who can read the file would know it. Later starts would not change the password.
  const { password } = parsePassword(written);
  if (/^\$(env:)?[a-z_]\w*$|^\$\(.+\)$|\$\{.+\}|^\{\{.+\}\}$/i.test(password.trim())) {
    // Repeat only a name in capitals, because other text may be a password after all.
    const [, variable = 'NAME'] = /\$[{(]?([A-Z][A-Z\d_]*)\b/.exec(password) ?? [];
    const fix = `Write { passwordEnv: ${variable} }. That also works for a password that only looks like a variable`;
    return place.report(undefined, 'variables are not replaced', fix);
  }
  return password === '' ? place.report(undefined, 'the password is empty') : { name, password, place };
}

/**
 * Warns about declared users if the cluster checks no passwords, and about declared ACLs if it checks no ACLs.
 * @param fix advice on how to turn on logins and ACLs
 * @returns the warnings
 */
export function explainUnusedAccess(
  { users, acls }: Description,
  cluster: { readonly checksPasswords: boolean; readonly checksAcls: boolean },
  fix: string,
): string[] {
  const warnings = [
    users.length > 0 &&
      !cluster.checksPasswords &&
      `init: ${pluralize(users.length, 'user')} declared, but no listener asks for a password`,
    acls.length > 0 && !cluster.checksAcls && 'init: the ACLs are ignored, because the cluster has no authorizer. Everyone has full access',
  ];
  return warnings.flatMap((warning) => (warning ? `${warning}. ${fix}.` : []));
}
