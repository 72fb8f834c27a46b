import Type, { type Static } from 'typebox';
import type { ConfigChange } from '#schemas';
import { compatibilityLevels, compatibilityPolicies, modes } from '#schemas/model/registry.ts';
import { parseContext } from '#schemas/model/subjects.ts';
import type { Target } from '../route/preconditions.ts';
import type { Route } from '../route/route.ts';
import { text } from '../route/schemas.ts';
import { ConfigJson, ConfigResponseJson, Names, queryWith, subjectParameter } from './registry-json.ts';
import { audited, ignoreNotFound, pageOf, parseName, type RegistryContext, registryRoute } from './registry-route.ts';
import { subjectActions } from './subject-rights.ts';
import { storeTopicContexts } from './topic-contexts.ts';

const ModeJson = Type.Object({ mode: Type.String() });

/** Confluent's routes for configs, modes and contexts. */
export const configRoutes: readonly Route[] = [
  ...routesOfScope('Global'),
  ...routesOfScope('Subject'),
  registryRoute({
    id: 'listContexts',
    method: 'GET',
    path: '/contexts',
    summary: 'List the contexts',
    query: queryWith('offset', 'limit'),
    response: Names,
    async handle({ query }, { registry, rights }) {
      await rights.authorize('read', undefined);
      return pageOf(await registry.listContexts(), query);
    },
  }),
  registryRoute({
    id: 'deleteContext',
    method: 'DELETE',
    path: '/contexts/{context}',
    summary: 'Delete an empty context',
    params: Type.Object({ context: subjectParameter }),
    async handle({ params }, context) {
      await context.rights.authorize('delete', undefined);
      const name = parseContext(params.context);
      const describe = () => `delete context ${name}`;
      await audited(context, 'DeleteSchemaContext', describe, () => context.registry.deleteContext(name));
      return undefined;
    },
  }),
];

/** The routes for the config and the mode of a subject or context, or for the global ones. */
function routesOfScope(scope: 'Global' | 'Subject'): Route[] {
  const isGlobal = scope === 'Global';
  const suffix = isGlobal ? '' : '/{subject}';
  const params = Type.Object(isGlobal ? {} : { subject: subjectParameter }) as Type.TObject<{ subject: Type.TOptional<Type.TString> }>;
  const the = (what: string) => (isGlobal ? `the global ${what}` : `the ${what} of a subject or context`);
  const nameOf = (subject: string | undefined) => (subject === undefined ? 'the registry' : `subject ${subject}`);
  const target: Target<{ params: { subject?: string } }, RegistryContext> = {
    noun: 'config',
    facts: '`compatibility`, which is empty for a subject without a level of its own',
    async read({ params: { subject } }, { registry, rights }) {
      await rights.authorize('read', subject);
      return { compatibility: (await registry.getConfig(subject, {}).catch(ignoreNotFound))?.compatibilityLevel ?? null };
    },
  };
  return [
    registryRoute({
      id: `get${scope}Config`,
      method: 'GET',
      path: `/config${suffix}`,
      summary: `Read ${the('config')}`,
      params,
      query: queryWith('defaultToGlobal'),
      response: ConfigResponseJson,
      async handle({ params: { subject }, query }, { registry, rights }) {
        await rights.authorize('read', subject);
        return registry.getConfig(subject, query);
      },
    }),
    registryRoute({
      id: `update${scope}Config`,
      method: 'PUT',
      path: `/config${suffix}`,
      summary: `Change ${the('config')}`,
      params,
      body: ConfigJson,
      target,
      response: ConfigResponseJson,
      async handle({ params: { subject }, body }, context) {
        const { registry, rights } = context;
        await rights.authorize('configure', subject);
        const config = parseConfig(body);
        // Setting an alias requires all permissions on the target subject, because changes through the alias affect the target. Otherwise,
        // a client could mislead an admin into changing a protected subject.
        if (config.alias) for (const action of subjectActions) await rights.authorize(action, config.alias);
        const describe = () => `change the config of ${nameOf(subject)}: set ${Object.keys(config).join(', ')}`;
        const owner = await rights.findOwner();
        await audited(context, 'AlterSchemaConfig', describe, () => registry.updateConfig(subject, config, { owner }));
        const { compatibilityLevel, ...rest } = config;
        return { compatibility: compatibilityLevel, ...rest };
      },
    }),
    registryRoute({
      id: `delete${scope}Config`,
      method: 'DELETE',
      path: `/config${suffix}`,
      summary: `Reset ${the('config')}`,
      params,
      target,
      response: ConfigResponseJson,
      async handle({ params: { subject } }, context) {
        await context.rights.authorize('configure', subject);
        const describe = () => `reset the config of ${nameOf(subject)}`;
        return audited(context, 'AlterSchemaConfig', describe, () => context.registry.deleteConfig(subject));
      },
    }),
    registryRoute({
      id: `get${scope}Mode`,
      method: 'GET',
      path: `/mode${suffix}`,
      summary: `Read ${the('mode')}`,
      params,
      query: queryWith('defaultToGlobal'),
      response: ModeJson,
      async handle({ params: { subject }, query }, { registry, rights }) {
        await rights.authorize('read', subject);
        return { mode: await registry.getMode(subject, query) };
      },
    }),
    registryRoute({
      id: `set${scope}Mode`,
      method: 'PUT',
      path: `/mode${suffix}`,
      summary: `Set ${the('mode')}`,
      params,
      query: queryWith('force'),
      body: Type.Object({ mode: Type.Optional(text('identifier')) }),
      response: ModeJson,
      async handle({ params: { subject }, query, body }, context) {
        await context.rights.authorize('configure', subject);
        const mode = parseName(body.mode, modes, 'mode', 'INVALID_MODE');
        const describe = () => `set the mode of ${nameOf(subject)} to ${mode}`;
        const options = { ...query, owner: await context.rights.findOwner() };
        await changeMode(context, subject, describe, () => context.registry.setMode(subject, mode, options));
        return { mode };
      },
    }),
    registryRoute({
      id: `delete${scope}Mode`,
      method: 'DELETE',
      path: `/mode${suffix}`,
      summary: `Reset ${the('mode')}`,
      params,
      response: ModeJson,
      async handle({ params: { subject } }, context) {
        await context.rights.authorize('configure', subject);
        const describe = () => `reset the mode of ${nameOf(subject)}`;
        return { mode: await changeMode(context, subject, describe, () => context.registry.deleteMode(subject)) };
      },
    }),
  ];
}

/** Changes a registry mode. If the change ends IMPORT mode, also stores the schema context of each topic. */
async function changeMode<Result>(
  context: RegistryContext,
  subject: string | undefined,
  describe: () => string,
  change: () => Promise<Result>,
): Promise<Result> {
  const isImport = async () =>
    context.broker !== undefined && (await context.registry.getMode(subject, { defaultToGlobal: true })) === 'IMPORT';
  const wasImport = await isImport();
  const result = await audited(context, 'AlterSchemaMode', describe, change);
  if (wasImport && !(await isImport())) await storeTopicContexts(context);
  return result;
}

/**
 * Parses a config change. Requests give the compatibility level as `compatibility`. `compatibilityLevel` is accepted too, because users
 * copy that name from responses.
 */
function parseConfig({
  compatibilityLevel,
  compatibility = compatibilityLevel,
  compatibilityPolicy,
  ...rest
}: Static<typeof ConfigJson>): ConfigChange {
  const error = 'INVALID_COMPATIBILITY_LEVEL';
  return {
    ...(compatibility !== undefined && {
      compatibilityLevel: compatibility === null ? null : parseName(compatibility, compatibilityLevels, 'compatibility level', error),
    }),
    ...(compatibilityPolicy !== undefined && {
      compatibilityPolicy:
        compatibilityPolicy === null ? null : parseName(compatibilityPolicy, compatibilityPolicies, 'compatibility policy', error),
    }),
    ...rest,
  };
}
