import Type from 'typebox';
import { programVersion } from '#platform';
import { HttpProblem } from '../errors/problem.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { nullable, oneOf, text } from '../route/schemas.ts';
import { configRoutes } from './config-routes.ts';
import { registryApi } from './registry-api.ts';
import { subjectParameter } from './registry-json.ts';
import { audited } from './registry-route.ts';
import { schemaIdRoutes } from './schema-routes.ts';
import { type SubjectAction, SubjectRights } from './subject-rights.ts';
import { subjectRoutes } from './subject-routes.ts';
import { storeTopicContexts } from './topic-contexts.ts';

const kinds = ['built-in', 'external'] as const;
/** Shared properties of the Confluent API routes that describe the server and do not use the registry. */
const aboutServer = { method: 'GET', api: registryApi, worksWithoutController: true } as const;

/** The routes of the schema registry: two of our own, and those of Confluent's API. */
export const registryRoutes: readonly Route[] = [
  jsonRoute({
    id: 'getRegistry',
    method: 'GET',
    path: '/v1/registry',
    tag: 'Schemas',
    summary: 'Describe the schema registry',
    description: "Subjects and schemas have [the routes of Confluent's registry](#registry).",
    worksWithoutController: true,
    query: Type.Object({ subject: Type.Optional({ ...subjectParameter, description: 'The subject for `allowed`' }) }),
    response: Type.Object(
      {
        type: oneOf(kinds, "The registry behind Confluent's routes. A gateway serves an external one"),
        recordsUse: oneOf(kinds, 'The registry that decodes and validates records. `external` if `schema.registry.url` is set'),
        readOnlyReason: nullable(Type.String(), 'Why this server rejects all changes, and the fix'),
        allowed: Type.Object(
          { register: Type.Boolean(), delete: Type.Boolean(), configure: Type.Boolean() },
          {
            description:
              'What the ACLs allow the client. Without `subject`, `configure` is about the global config, and the others are true',
          },
        ),
      },
      { title: 'Registry' },
    ),
    async handle({ query: { subject } }, context) {
      const { broker, registries, isReadOnly } = context;
      await registries.served();
      const rights = new SubjectRights(context);
      const may = async (action: SubjectAction) => (subject === undefined && action !== 'configure') || rights.may(action, subject);
      const reason = isReadOnly ? 'This server is read-only (http.read.only).' : await (await registries.builtIn())?.explainReadOnly();
      return {
        type: broker === undefined ? ('external' as const) : ('built-in' as const),
        recordsUse: registries.hasExternal ? ('external' as const) : ('built-in' as const),
        readOnlyReason: reason ?? null,
        allowed: { register: await may('register'), delete: await may('delete'), configure: await may('configure') },
      };
    },
  }),
  jsonRoute({
    id: 'takeOverRegistry',
    method: 'POST',
    path: '/v1/registry/takeover',
    tag: 'Schemas',
    summary: 'Take over the topic _schemas from another registry',
    description: 'Stop the other registry first. If two registries write to the topic, they can give one id to different schemas.',
    async handle(_, context) {
      context.caller.authorize('alter', 'cluster');
      const registry = await context.registries.builtIn();
      if (registry === undefined)
        throw new HttpProblem(501, 'SCHEMA_REGISTRY_MISSING', 'A gateway has no built-in registry. Send this request to a broker.');
      const describe = () => 'take over the topic _schemas';
      await audited(context, 'TakeOverSchemaRegistry', describe, () => registry.takeOver());
      await storeTopicContexts(context);
      return undefined;
    },
  }),
  ...subjectRoutes,
  ...schemaIdRoutes,
  ...configRoutes,
  jsonRoute({
    ...aboutServer,
    id: 'getRegistryScope',
    path: '/v1/metadata/id',
    summary: 'Read the id of the cluster',
    response: Type.Object({ scope: Type.Unknown() }),
    handle: async (_, { server }) => ({
      scope: { path: [], clusters: { 'kafka-cluster': server.clusterId() ?? '', 'schema-registry-cluster': 'schema-registry' } },
    }),
  }),
  jsonRoute({
    ...aboutServer,
    id: 'getRegistryVersion',
    path: '/v1/metadata/version',
    summary: 'Read the version of this program',
    response: Type.Object({ version: Type.String(), commitId: Type.String() }),
    handle: async () => ({ version: programVersion(), commitId: 'unknown' }),
  }),
  jsonRoute({
    ...aboutServer,
    id: 'listAssociations',
    path: '/associations/resources/{namespace}/{name}',
    summary: 'Return an empty list. Serializers then name the subject after the topic',
    params: Type.Object({ namespace: text('identifier'), name: text('identifier') }),
    response: Type.Array(Type.Unknown()),
    handle: async () => [],
  }),
];
