import Type, { type Static, type TObject } from 'typebox';
import { addBrokerDefaults, describeBrokers, describeSettings, findSettingLosses, findTopic, refuseMisplacedSettings } from '#admin';
import { alterSettings, type Cluster, ownSourceOf, type Setting, type SettingsOwner } from '#client';
import { HttpProblem } from '../errors/problem.ts';
import { jsonRoute, type Route, type RouteTag } from '../route/route.ts';
import { dryRun, nullable, type SettingChanges, settingChanges, text } from '../route/schemas.ts';
import { settingToText } from '../route/setting-values.ts';

const ConfigEntry = Type.Object(
  {
    name: Type.String(),
    value: nullable(Type.String(), '`null` for secrets, and if there is no value'),
    default: nullable(Type.String(), 'Value that applies after a reset'),
    source: nullable(Type.String(), 'Where the value was set: `topic`, `group`, `broker`, `all brokers`, `file or flag`, or `default`'),
    readOnly: Type.Boolean({ description: 'Whether a change needs a restart of the broker' }),
    sensitive: Type.Boolean({ description: 'Whether the value is a secret' }),
    documentation: nullable(Type.String()),
  },
  { title: 'ConfigEntry' },
);

/** A URL path for settings, and the topic, group or broker that these settings belong to. */
interface SettingsPath {
  /** Last part of the route ids: `TopicConfig` for `getTopicConfig` and `updateTopicConfig`. */
  readonly id: string;
  readonly path: `/${string}`;
  readonly params?: TObject;
  readonly tag: RouteTag;
  readonly subject: string;
  /** Example settings with valid values for this kind of resource (topic, group or broker). */
  readonly example: Readonly<Record<string, string>>;
  ownerOf(params: Readonly<Record<string, string>>): SettingsOwner;
}

const paths: readonly SettingsPath[] = [
  {
    id: 'TopicConfig',
    path: '/v1/topics/{topic}/config',
    tag: 'Topics',
    subject: 'a topic',
    example: { 'retention.ms': '3600000' },
    ownerOf: ({ topic }) => ({ kind: 'topic', name: topic! }),
  },
  {
    id: 'GroupConfig',
    path: '/v1/groups/{group}/config',
    tag: 'Groups',
    subject: 'a group',
    example: { 'consumer.session.timeout.ms': '50000' },
    ownerOf: ({ group }) => ({ kind: 'group', name: group! }),
  },
  {
    id: 'BrokerConfig',
    path: '/v1/brokers/{broker}/config',
    params: Type.Object({ broker: text('identifier') }),
    tag: 'Cluster',
    subject: 'a broker',
    example: { 'log.retention.ms': '3600000' },
    ownerOf: ({ broker }) => ({ kind: 'broker', name: broker! }),
  },
  {
    id: 'ClusterConfig',
    path: '/v1/cluster/config',
    tag: 'Cluster',
    subject: 'all brokers',
    example: { 'log.retention.ms': '3600000' },
    ownerOf: () => ({ kind: 'broker', name: '' }),
  },
];

export const settingsRoutes: readonly Route[] = paths.flatMap(({ id, subject, example, ownerOf, ...place }) => [
  jsonRoute({
    id: `get${id}`,
    method: 'GET',
    ...place,
    summary: `List the settings of ${subject}`,
    query: Type.Object({ changed: Type.Optional(Type.Boolean({ description: 'Omit settings that have their default value' })) }),
    response: Type.Object({ config: Type.Array(ConfigEntry) }),
    async handle({ params, query }, { broker, cluster }) {
      const owner = ownerOf(params as Record<string, string>);
      await requireBroker(cluster, owner);
      let settings = await describeSettings(cluster, owner);
      const example = broker ?? cluster.metadata.brokers.all()[0];
      if (owner.kind === 'broker' && example !== undefined) settings = await addBrokerDefaults(cluster, owner, settings, example.id);
      return { config: settings.filter(({ source }) => !query.changed || source !== 'default').map(settingToJson) };
    },
  }),
  jsonRoute({
    id: `update${id}`,
    method: 'PATCH',
    ...place,
    summary: `Change settings of ${subject}`,
    description: 'All settings in the request change, or none.',
    query: Type.Object({ dryRun }),
    body: settingChanges(example),
    bodyName: 'config',
    target: {
      noun: 'setting',
      facts: 'the own value of each setting by its name (empty if it is inherited), `deletesRecords`, and for a topic `topicId`',
      async read({ params, body }, { cluster }) {
        const owner = ownerOf(params as Record<string, string>);
        await requireBroker(cluster, owner);
        const own = (await describeSettings(cluster, owner)).filter(({ source }) => source === ownSourceOf(owner));
        return {
          ...Object.fromEntries([...Object.keys(body).map((name) => [name, null]), ...own.map(({ name, value }) => [name, value])]),
          deletesRecords: (await checkChanges(cluster, owner, body)).length > 0,
          ...(owner.kind === 'topic' && { topicId: (await findTopic(cluster, owner.name)).id }),
        };
      },
    },
    async handle({ params, query, body }, { cluster }) {
      const owner = ownerOf(params as Record<string, string>);
      await requireBroker(cluster, owner);
      refuseMisplacedSettings(owner, settingsToText(body));
      await alterSettings(cluster, owner, settingsToText(body), { isDryRun: query.dryRun });
      return undefined;
    },
  }),
  jsonRoute({
    id: `check${id}`,
    method: 'POST',
    ...place,
    path: `${place.path}/check`,
    summary: `Check new settings of ${subject}, and list the records that they would delete`,
    changesNothing: true,
    body: settingChanges(example),
    bodyName: 'config',
    response: Type.Object({ losses: Type.Array(Type.String(), { description: 'What the brokers would delete, as text for people' }) }),
    async handle({ params, body }, { cluster }) {
      const owner = ownerOf(params as Record<string, string>);
      await requireBroker(cluster, owner);
      return { losses: await checkChanges(cluster, owner, body) };
    },
  }),
]);

/** @returns what the changes would delete @throws KafkaError INVALID_CONFIG */
async function checkChanges(cluster: Cluster, owner: SettingsOwner, settings: Static<typeof SettingChanges>): Promise<string[]> {
  const changes = settingsToText(settings);
  refuseMisplacedSettings(owner, changes);
  await alterSettings(cluster, owner, changes, { isDryRun: true });
  return findSettingLosses(cluster, owner, changes);
}

/** @throws HttpProblem 404 for a broker that does not exist */
async function requireBroker(cluster: Cluster, { kind, name }: SettingsOwner): Promise<void> {
  if (kind !== 'broker' || name === '') return;
  const { brokers } = await describeBrokers(cluster);
  if (brokers.every(({ brokerId }) => String(brokerId) !== name))
    throw new HttpProblem(404, 'BROKER_ID_NOT_REGISTERED', `Broker ${JSON.stringify(name)} does not exist.`);
}

function settingToJson({ name, value, defaultValue, source, isReadOnly, isSensitive, documentation }: Setting): Static<typeof ConfigEntry> {
  return { name, value, default: defaultValue, source, readOnly: isReadOnly, sensitive: isSensitive, documentation };
}

/** Converts the values of settings to text, as Kafka expects them. */
export function settingsToText(settings: Static<typeof SettingChanges>): Record<string, string | null> {
  return Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, value === null ? null : settingToText(name, value)]));
}
