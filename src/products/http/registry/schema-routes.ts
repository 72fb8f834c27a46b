import Type from 'typebox';
import type { RegistryOptions, SchemaId, SchemaRegistry, SubjectVersion } from '#schemas';
import { RegistryError } from '#schemas/model/errors.ts';
import { schemaTypes } from '#schemas/model/format.ts';
import { splitSubject } from '#schemas/model/subjects.ts';
import type { Steps } from '#util';
import type { Route } from '../route/route.ts';
import { text } from '../route/schemas.ts';
import { Names, queryWith, SchemaJson, VersionJson } from './registry-json.ts';
import { pageOf, type RegistryContext, registryRoute, schemaTextRoute } from './registry-route.ts';
import type { SubjectRights } from './subject-rights.ts';

const maxListedSchemas = 1_000;
const maxListBytes = 16 * 1024 * 1024;

const ofId = Type.Object({ id: Type.Integer() });
const ofGuid = Type.Object({ guid: text('identifier', { minLength: 1, maxLength: 100 }) });
const subjectOf = ({ subject }: { subject: string }) => subject;

/** Confluent's routes for schemas by id and GUID. */
export const schemaIdRoutes: readonly Route[] = [
  registryRoute({
    id: 'listSchemas',
    method: 'GET',
    path: '/schemas',
    summary: 'List up to 1,000 versions with their schemas',
    query: queryWith('subjectPrefix', 'latestOnly', 'deleted', 'aliases', 'offset', 'limit'),
    response: Type.Array(VersionJson),
    async handle({ query }, { registry, rights, clock }) {
      const listed = query.aliases ? await listWithReadableAliases(registry, query, rights) : await registry.listSchemas(query);
      const page = pageOf(await rights.filter(listed, subjectOf), query).slice(0, maxListedSchemas);
      await clock.scheduler.run(checkSize(page));
      return page;
    },
  }),
  registryRoute({
    id: 'listSchemaTypes',
    method: 'GET',
    path: '/schemas/types',
    summary: 'List the supported formats',
    response: Names,
    handle: async () => [...schemaTypes],
  }),
  registryRoute({
    id: 'getSchemaById',
    method: 'GET',
    path: '/schemas/ids/{id}',
    summary: 'Read a schema by its id',
    params: ofId,
    query: queryWith('subject', 'format', 'fetchMaxId'),
    response: SchemaJson,
    handle: ({ params, query }, context) => getSchema(params.id, query, context),
  }),
  schemaTextRoute({
    id: 'getSchemaText',
    method: 'GET',
    path: '/schemas/ids/{id}/schema',
    summary: 'Read only the text of a schema',
    params: ofId,
    query: queryWith('subject', 'format'),
    handle: async ({ params, query }, context) => (await getSchema(params.id, query, context)).schema,
  }),
  registryRoute({
    id: 'listSubjectsOfSchema',
    method: 'GET',
    path: '/schemas/ids/{id}/subjects',
    summary: 'List the subjects that have a schema',
    params: ofId,
    query: queryWith('subject', 'deleted', 'offset', 'limit'),
    response: Names,
    handle: async ({ params, query }, context) =>
      pageOf([...new Set((await listVersions(params.id, query, context)).map(subjectOf))], query),
  }),
  registryRoute({
    id: 'listVersionsOfSchema',
    method: 'GET',
    path: '/schemas/ids/{id}/versions',
    summary: 'List the versions that have a schema',
    params: ofId,
    query: queryWith('subject', 'deleted', 'offset', 'limit'),
    response: Type.Array(Type.Object({ subject: Type.String(), version: Type.Integer() })),
    handle: async ({ params, query }, context) => pageOf(await listVersions(params.id, query, context), query),
  }),
  registryRoute({
    id: 'getSchemaByGuid',
    method: 'GET',
    path: '/schemas/guids/{guid}',
    summary: 'Read a schema by its GUID',
    params: ofGuid,
    query: queryWith('format'),
    response: SchemaJson,
    handle: ({ params, query }, context) => getSchema(params.guid.toLowerCase(), query, context),
  }),
  registryRoute({
    id: 'listIdsOfGuid',
    method: 'GET',
    path: '/schemas/guids/{guid}/ids',
    summary: 'List the ids of a schema in all contexts',
    params: ofGuid,
    query: queryWith('offset', 'limit'),
    response: Type.Array(Type.Object({ context: Type.String(), id: Type.Integer() })),
    async handle({ params, query }, { registry, rights }) {
      const guid = params.guid.toLowerCase();
      const readable = await rights.authorizeSchema(registry, guid);
      const contexts = new Set(readable.map(({ subject }) => splitSubject(subject).context));
      return pageOf(
        (await registry.listIdsOfGuid(guid)).filter(({ context }) => contexts.has(context)),
        query,
      );
    },
  }),
];

async function getSchema(id: SchemaId, options: RegistryOptions, { registry, rights }: RegistryContext) {
  const readable = await rights.authorizeSchema(registry, id, options);
  const { subject, version } = readable.findLast((each) => each.subject === options.subject) ?? readable[0]!;
  // Look up the id with a subject that the client may read. The subject selects the context, so the registry cannot return a schema from
  // another context.
  return { ...(typeof id === 'number' && { subject, version }), ...(await registry.getSchema(id, { ...options, subject })) };
}

async function listVersions(id: number, options: RegistryOptions, { registry, rights }: RegistryContext) {
  const withDeleted = await rights.authorizeSchema(registry, id, options);
  return options.deleted ? withDeleted : rights.filter(await registry.listVersionsOfSchema(id, options), subjectOf);
}

/** Rejects a page that is too large. If the page were shortened instead, clients would mistake it for the last page. */
function* checkSize(page: readonly SubjectVersion[]): Steps<void> {
  let bytes = 0;
  for (const [index, version] of page.entries()) {
    bytes += Buffer.byteLength(JSON.stringify(version));
    if (bytes > maxListBytes)
      throw new RegistryError('SCHEMA_TOO_LARGE', `These schemas have more than 16 MiB. Read them in pages, starting with limit=${index}.`);
    yield;
  }
}

/**
 * Lists schemas, and omits the aliases that the client may not read. Also omits a subject that matches the query only through such an
 * alias, because the match would reveal a prefix of the alias. To keep pages small, only the last version of a subject lists the aliases.
 */
async function listWithReadableAliases(registry: SchemaRegistry, query: RegistryOptions, rights: SubjectRights): Promise<SubjectVersion[]> {
  const versions = await registry.listSchemas(query);
  const withPrefix = new Set((await registry.listSchemas({ ...query, aliases: false, latestOnly: true })).map(subjectOf));
  const aliasesOf = new Map(versions.map(({ subject, aliases = [] }) => [subject, aliases]));
  const readable = new Set(await rights.filter([...aliasesOf.values()].flat(), (name) => name));
  for (const [subject, names] of aliasesOf)
    aliasesOf.set(
      subject,
      names.filter((name) => readable.has(name)),
    );
  return versions.flatMap((version, index) => {
    const aliases = aliasesOf.get(version.subject)!;
    if (aliases.length === 0 && !withPrefix.has(version.subject)) return [];
    const isLast = versions[index + 1]?.subject !== version.subject;
    return { ...version, aliases: isLast && aliases.length > 0 ? aliases : undefined };
  });
}
