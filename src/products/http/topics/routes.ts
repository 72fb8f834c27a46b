import Type, { type Static } from 'typebox';
import { findTopic, findTopics, hasReplicaOutsideIsr, isSystemTopic, readMoves } from '#admin';
import type { KnownTopic } from '#client';
import { addPartitions, alterSettings, createTopic, deleteTopic, readPartitionSizes } from '#client';
import { topicConfigs } from '#metadata';
import { KafkaError } from '#protocol';
import { settingsToText } from '../cluster/settings-routes.ts';
import { HttpProblem } from '../errors/problem.ts';
import type { RouteContext } from '../route/context.ts';
import { refreshTopics } from '../route/context.ts';
import { matchRank, pageOf, pageParameters, pageProperties } from '../route/page.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { dryRun, nullable, oneOf, SettingChanges, text } from '../route/schemas.ts';
import { topicTarget } from '../route/topic-target.ts';
import { Topic, topicsWithTotals, topicToJson, totalBytes } from './topic-json.ts';

const sortKeys = ['name', '-name', 'partitions', '-partitions', 'bytes', '-bytes', 'match'] as const;
const totals = Type.Optional(Type.Boolean({ description: 'Add the numbers of records and bytes. This needs requests to all brokers' }));

const NewTopicConfigEntry = Type.Object(
  { name: Type.String(), value: nullable(Type.String()), documentation: nullable(Type.String()) },
  { title: 'NewTopicConfigEntry' },
);

export const topicRoutes: readonly Route[] = [
  jsonRoute({
    id: 'listTopics',
    method: 'GET',
    path: '/v1/topics',
    tag: 'Topics',
    summary: 'List topics',
    description:
      'Returns the topics that the client may describe. The server filters and sorts them, so this stays fast with thousands of topics.',
    query: Type.Object({
      search: Type.Optional(text('text', { description: 'Text that the name contains (not case-sensitive)' })),
      internal: Type.Optional(Type.Boolean({ description: 'Include internal topics, such as `__consumer_offsets` and `_schemas`' })),
      problems: Type.Optional(Type.Boolean({ description: 'Only topics with a partition that has no leader or an out-of-sync replica' })),
      sort: Type.Optional(
        oneOf(sortKeys, 'Sort order (default: `name`). A minus sign reverses it. `match`: names that start with `search` first'),
      ),
      totals,
      ...pageParameters,
    }),
    response: Type.Object({ topics: Type.Array(Topic), ...pageProperties }),
    async handle({ headers, query }, context) {
      const { clock, cluster, caller } = context;
      const { search = '', internal = false, sort = 'name' } = query;
      const searched = search.toLowerCase();
      // Filter the cached list of topics, and request details only for the topics on the requested page. Metadata for thousands of topics
      // would take much longer.
      await refreshTopics(context);
      const topics = cluster.metadata.topics.all();
      const moves = await readMoves(
        cluster,
        query.problems === true && topics.some(({ partitions }) => partitions.some(hasReplicaOutsideIsr)),
      );
      const { page, total, next } = await pageOf(topics, {
        clock,
        path: '/v1/topics',
        headers,
        query,
        matches: ({ name, partitions }) =>
          (internal || !isSystemTopic(name)) &&
          name.toLowerCase().includes(searched) &&
          (!query.problems || partitions.some((each) => each.leader < 0 || moves.isUnderReplicated(name, each))) &&
          caller.mayAsFilter('describe', { topic: name }),
        nameOf: ({ name }) => name,
        rankOf: await rankBy(sort, searched, topics, context),
        isDescending: sort.startsWith('-'),
      });
      const found = await findTopics(
        cluster,
        page.map(({ name }) => name),
      );
      return { topics: query.totals ? await topicsWithTotals(found, context) : found.map(topicToJson), total, next };
    },
  }),
  jsonRoute({
    id: 'createTopic',
    method: 'POST',
    path: '/v1/topics',
    tag: 'Topics',
    summary: 'Create a topic',
    description:
      'When the response arrives, all brokers know the topic. If the topic exists, the status is 409, and the topic does not change.',
    query: Type.Object({ dryRun }),
    body: Type.Object(
      {
        name: text('topicName'),
        partitions: Type.Optional(Type.Integer({ minimum: 1, maximum: 2 ** 31 - 1, description: 'Default: `num.partitions`' })),
        replicationFactor: Type.Optional(
          Type.Integer({ minimum: 1, maximum: 2 ** 15 - 1, description: 'Default: `default.replication.factor`' }),
        ),
        config: Type.Optional(SettingChanges),
      },
      { examples: [{ name: 'orders', partitions: 3 }] },
    ),
    response: Type.Object({
      ...Type.Pick(Topic, ['name', 'id', 'partitions', 'replicationFactor']).properties,
      config: Type.Optional(
        Type.Array(NewTopicConfigEntry, { description: 'All settings that the topic would have. Only with `dryRun=true`' }),
      ),
    }),
    status: 201,
    location: ({ name }) => `/v1/topics/${encodeURIComponent(name)}`,
    async handle({ query, body }, { cluster }) {
      const { name, partitions, replicationFactor, config = {} } = body;
      const given = Object.entries(settingsToText(config)).filter((entry): entry is [string, string] => entry[1] !== null);
      const topic = { name, partitions, replicationFactor, settings: Object.fromEntries(given) };
      try {
        const created = await createTopic(cluster, topic, { isDryRun: query.dryRun });
        return {
          name,
          id: created.topicId,
          partitions: created.numPartitions,
          replicationFactor: created.replicationFactor,
          ...(query.dryRun && { config: (created.configs ?? []).map(settingOfNewTopic) }),
        };
      } catch (error) {
        // Return 400 only if the request sets `replicationFactor`. With the default replication factor, this error means that too few
        // brokers are up, so it stays retriable.
        if (replicationFactor !== undefined && error instanceof KafkaError && error.errorName === 'INVALID_REPLICATION_FACTOR')
          throw new HttpProblem(400, error.errorName, error.message);
        throw error;
      }
    },
  }),
  jsonRoute({
    id: 'getTopic',
    method: 'GET',
    path: '/v1/topics/{topic}',
    tag: 'Topics',
    summary: 'Describe a topic',
    query: Type.Object({ totals }),
    response: Topic,
    async handle({ params, query }, context) {
      const topic = await findTopic(context.cluster, params['topic']!);
      return query.totals ? (await topicsWithTotals([topic], context))[0]! : topicToJson(topic);
    },
  }),
  jsonRoute({
    id: 'updateTopic',
    method: 'PATCH',
    path: '/v1/topics/{topic}',
    tag: 'Topics',
    summary: 'Add partitions to a topic, or change its settings',
    description:
      'The number of partitions can only increase. New records may then go to another partition than earlier records with the same key.',
    query: Type.Object({ dryRun }),
    body: Type.Object(
      { partitions: Type.Optional(Type.Integer({ minimum: 1, maximum: 2 ** 31 - 1 })), config: Type.Optional(SettingChanges) },
      { minProperties: 1, examples: [{ partitions: 6 }] },
    ),
    response: Topic,
    target: topicTarget,
    async handle({ params, query, body }, { cluster }) {
      const before = await findTopic(cluster, params['topic']!);
      const { name } = before;
      const partitions = body.partitions === before.partitions ? undefined : body.partitions;
      const changes = body.config === undefined ? undefined : settingsToText(body.config);
      // Check everything before the first change, so that an invalid request changes nothing.
      const steps = query.dryRun ? [true] : partitions !== undefined && changes !== undefined ? [true, false] : [false];
      for (const isDryRun of steps) {
        if (changes !== undefined) await alterSettings(cluster, { kind: 'topic', name }, changes, { isDryRun });
        if (partitions !== undefined) await addPartitions(cluster, name, partitions, { isDryRun });
      }
      return topicToJson(query.dryRun ? before : await findTopic(cluster, name));
    },
  }),
  jsonRoute({
    id: 'deleteTopic',
    method: 'DELETE',
    path: '/v1/topics/{topic}',
    tag: 'Topics',
    summary: 'Delete a topic with all its records',
    target: topicTarget,
    async handle({ params, confirmed }, { cluster }) {
      await deleteTopic(cluster, params['topic']!, confirmed?.['id'] as string | undefined);
      return undefined;
    },
  }),
];

/**
 * Adds the documentation to a config of a new topic. The text comes from this program's own definitions, because Kafka returns
 * documentation only for existing topics.
 */
function settingOfNewTopic({ name, value }: { readonly name: string; readonly value: string | null }): Static<typeof NewTopicConfigEntry> {
  const known = topicConfigs.get(name);
  return { name, value, documentation: known?.effect === 'acts' ? known.doc : null };
}

/** Returns a function that computes the numeric sort key of a topic. To sort by bytes, the sizes of all topics must be read. */
async function rankBy(
  sort: string,
  text: string,
  topics: readonly KnownTopic[],
  { cluster }: RouteContext,
): Promise<(topic: KnownTopic) => number> {
  if (sort.endsWith('partitions')) return ({ partitions }) => partitions.length;
  if (sort === 'match') return ({ name }) => matchRank(name, text);
  if (!sort.endsWith('bytes')) return () => 0;
  const sizes = await readPartitionSizes(
    cluster,
    topics.map(({ name, partitions }) => ({ name, partitions: partitions.length, leaders: partitions.map(({ leader }) => leader) })),
  );
  if (sizes === undefined)
    throw new HttpProblem(403, 'CLUSTER_AUTHORIZATION_FAILED', 'To sort by size, the client needs DESCRIBE on the cluster.');
  return ({ name }) => Number(totalBytes(sizes, name));
}
