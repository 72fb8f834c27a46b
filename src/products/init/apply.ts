import { addDeclaredAcls, addDeclaredUsers, type DeclaredAccessOptions, describeSettings } from '#admin';
import {
  addPartitions,
  alterSettings,
  type Cluster,
  isRetriableFailure,
  type KnownTopic,
  readMetadata,
  sendToController,
  withRetry,
} from '#client';
import { isRetriable, KafkaError } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import type { SchemaRegistry } from '#schemas/model/registry.ts';
import type { Acl } from '#security';
import { pluralize } from '#text';
import { commandLine } from '#util';
import { type DescribedTopic, type DescribedUser, type Description, toTopicCreation } from './description.ts';
import { isBehindOtherWriter, seedTopic } from './seed.ts';
import { InitError } from './source.ts';

interface ApplyOptions extends DeclaredAccessOptions {
  /** Returns the schema registry that assigns the schema ids in the cluster's records. Only called if the init description has schemas. */
  registry(): Promise<SchemaRegistry>;
  /** Called for each remaining difference between the description and the cluster. */
  warn(message: string): void;
  /** The topics that were emptied by the reset of a test cluster. They get their seed records again. */
  readonly emptied?: ReadonlySet<string> | undefined;
}

/**
 * Creates everything that an init description declares and the cluster lacks. Ignores `config`, because brokers read it when they start.
 * Deletes nothing, and does not recreate users and ACLs that were removed from the cluster. Safe to repeat, and to run on several brokers
 * at the same time.
 * @throws InitError if the cluster rejects a topic, a schema or a record; KafkaError, NetworkError
 */
export async function applyDescription(cluster: Cluster, description: Description, options: ApplyOptions): Promise<void> {
  const { topics, users, acls } = description;
  const before = await findTopics(cluster, topics);
  const created = await createMissingTopics(
    cluster,
    topics.filter(({ name }) => !before.has(name)),
  );
  const existing = await findTopics(
    cluster,
    topics.filter(({ name }) => !created.has(name)),
  );
  for (const topic of topics) if (existing.has(topic.name)) await updateTopic(cluster, topic, existing.get(topic.name)!, options);
  await addUsers(cluster, users, options);
  await addAcls(cluster, acls, options);
  await Promise.all((await addSchemas(cluster, description, options)).map((topic) => seed(cluster, topic, options)));
}

/** Registers the schemas of the description. Returns the topics of the description, with their seed records encoded by these schemas. */
async function addSchemas({ clock }: Cluster, description: Description, options: ApplyOptions): Promise<readonly DescribedTopic[]> {
  if (description.schemas.length === 0) return description.topics;
  const [{ applySchemas }, registry] = await Promise.all([import('./schemas/apply-schemas.ts'), options.registry()]);
  return applySchemas(description, { registry, clock, warn: options.warn });
}

async function findTopics(cluster: Cluster, topics: readonly DescribedTopic[]): Promise<ReadonlyMap<string, KnownTopic>> {
  if (topics.length === 0) return new Map();
  return withRetry(cluster, 'read', async () => {
    const found = (
      await readMetadata(
        cluster,
        topics.map(({ name }) => name),
      )
    ).topics;
    for (const { name, partitions } of found.values())
      if (partitions.length === 0)
        throw new KafkaError('LEADER_NOT_AVAILABLE', `the broker does not know yet whether topic ${name} exists`);
    return found;
  });
}

/**
 * Creates the missing topics, and returns their names. Validates all topics first, so that no topic is created if one of them is invalid.
 */
async function createMissingTopics(cluster: Cluster, topics: readonly DescribedTopic[]): Promise<Set<string>> {
  const created = new Set<string>();
  if (topics.length === 0) return created;
  for (const validateOnly of [true, false]) {
    const request = { topics: topics.map(toTopicCreation), timeoutMs: cluster.retryTimeoutMs, validateOnly };
    const { response } = await sendToController(cluster, createTopics, request, ({ topics }) => topics[0]);
    const mistakes = response.topics.flatMap(({ name, errorCode, errorMessage }) => {
      if (errorCode === 'NONE' && !validateOnly) created.add(name);
      // TOPIC_ALREADY_EXISTS is no failure, because another broker may have created the topic first.
      if (errorCode === 'NONE' || errorCode === 'TOPIC_ALREADY_EXISTS') return [];
      const error = new KafkaError(errorCode, errorMessage ?? errorCode);
      if (isRetriable(errorCode)) throw error;
      return topics.find((topic) => topic.name === name)!.place.describe(undefined, `cannot create the topic: ${error.message}`);
    });
    if (mistakes.length > 0) throw new InitError(mistakes);
  }
  return created;
}

/**
 * Adds partitions to an existing topic, and changes its settings. If the cluster rejects a change, this only causes a warning, because the
 * topic works without the change.
 */
async function updateTopic(cluster: Cluster, topic: DescribedTopic, known: KnownTopic, { warn }: ApplyOptions): Promise<void> {
  const { name, partitions, replicationFactor, configs, place } = topic;
  const count = known.partitions.length;
  const replicas = known.partitions[0]!.replicas.length;
  const warnIfRejected = (error: unknown) => {
    if (!(error instanceof KafkaError) || isRetriable(error.errorName)) throw error;
    // INVALID_PARTITIONS means that another broker has added the partitions.
    if (error.errorName !== 'INVALID_PARTITIONS') warn(place.describe(undefined, `not changed: ${error.message}`));
  };
  if (partitions !== undefined && partitions > count) await addPartitions(cluster, name, partitions).catch(warnIfRejected);
  if (partitions !== undefined && partitions < count)
    warn(place.at('partitions').describe(partitions, `the topic keeps its ${count} partitions, because Kafka cannot remove any`));
  if (replicationFactor !== undefined && replicationFactor !== replicas) {
    const fix = 'To change that, reassign its partitions';
    warn(place.at('replicationFactor').describe(replicationFactor, `the topic keeps its ${pluralize(replicas, 'replica')}`, fix));
  }
  if (configs.size === 0) return;
  const changes: Record<string, string> = {};
  for (const { name: setting, value: current, source } of await describeSettings(cluster, { kind: 'topic', name })) {
    const wanted = configs.get(setting);
    if (wanted === undefined || (wanted === current && source === 'topic')) continue;
    if (!mayDeleteRecords(setting, current ?? '', wanted)) changes[setting] = wanted;
    else {
      const fix = `Run "${commandLine`config set topic ${name} ${setting}=${wanted} --bootstrap-server=HOST:PORT`}" to apply it`;
      warn(place.at('config', setting).describe(wanted, `the topic keeps ${current}, because the change could delete records`, fix));
    }
  }
  if (Object.keys(changes).length > 0) await alterSettings(cluster, { kind: 'topic', name }, changes).catch(warnIfRejected);
}

function mayDeleteRecords(setting: string, current: string, wanted: string): boolean {
  if (setting === 'cleanup.policy') return ['compact', 'delete'].some((policy) => wanted.includes(policy) && !current.includes(policy));
  const limit = (text: string) => (Number(text) < 0 ? Number.POSITIVE_INFINITY : Number(text));
  const isLimit = ['retention.ms', 'retention.bytes', 'delete.retention.ms', 'min.compaction.lag.ms'].includes(setting);
  return isLimit && limit(wanted) < limit(current);
}

async function addUsers(cluster: Cluster, users: readonly DescribedUser[], options: ApplyOptions): Promise<void> {
  const states = await addDeclaredUsers(cluster, users, options);
  for (const [index, { name, place }] of users.entries()) {
    const command = commandLine`user add ${name} --bootstrap-server=HOST:PORT`;
    if (states[index] === 'other password')
      options.warn(place.describe(undefined, 'the user exists and keeps another password', `Run "${command}" to change it`));
    if (states[index] === 'removed')
      options.warn(
        place.describe(undefined, 'the user was removed, and stays removed', `Remove it here too, or run "${command}" to add it again`),
      );
  }
}

async function addAcls(cluster: Cluster, acls: readonly Acl[], options: ApplyOptions): Promise<void> {
  const removed = await addDeclaredAcls(cluster, acls, options).catch((error: unknown) => {
    throw error instanceof KafkaError && error.errorName === 'POLICY_VIOLATION' ? new InitError([`acls: ${error.message}.`]) : error;
  });
  if (removed.length === 0) return;
  const { permission, principal, operation, resourceType, resourceName, patternType } = removed[0]!;
  const example = `${permission} ${principal} to ${operation} ${resourceType} ${resourceName}${patternType === 'prefixed' ? '*' : ''}`;
  const command = commandLine`config unset broker default cluster.init.acls --bootstrap-server=HOST:PORT`;
  options.warn(
    `acls: removed ACLs stay removed. The cluster lacks ${pluralize(removed.length, 'ACL')} of the init file, such as "${example}". ` +
      `Remove them there too. To add all of them again, run "${command}" and restart this broker.`,
  );
}

/**
 * Writes the seed records of a topic. An offline partition causes only a warning. Otherwise, the loss of one broker would prevent all other
 * brokers from restarting.
 */
async function seed(cluster: Cluster, topic: DescribedTopic, { warn, emptied }: ApplyOptions): Promise<void> {
  const describe = (problem: string, fix?: string) => topic.place.at('records').describe(undefined, problem, fix);
  try {
    if (!(await seedTopic(cluster, topic, emptied?.has(topic.name))))
      warn(describe('not written, because the topic has other records', 'To get them, delete the topic and start again'));
  } catch (error) {
    if (isRetriableFailure(error) || isBehindOtherWriter(error))
      return warn(describe(`may be incomplete: ${(error as Error).message}`, 'The next start checks them again'));
    throw error instanceof KafkaError ? new InitError([describe(`cannot be written: ${error.message}`)]) : error;
  }
}
