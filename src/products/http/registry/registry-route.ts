import type { Static, TObject, TSchema } from 'typebox';
import type { SchemaRegistry } from '#schemas';
import { RegistryError } from '#schemas/model/errors.ts';
import { anonymous } from '#transport';
import { quote } from '../errors/problem.ts';
import type { RouteContext } from '../route/context.ts';
import type { Target } from '../route/preconditions.ts';
import { type JsonRoute, jsonRoute, type Route, type RouteInput, rawRoute } from '../route/route.ts';
import { registryApi } from './registry-api.ts';
import { SubjectRights } from './subject-rights.ts';

export interface RegistryContext extends RouteContext {
  readonly registry: SchemaRegistry;
  readonly rights: SubjectRights;
}

type Typed<Schema> = Schema extends TSchema ? Static<Schema> : undefined;

interface RegistryRoute<Params, Query, Body, Result> extends Pick<JsonRoute, 'id' | 'method' | 'path' | 'summary' | 'changesNothing'> {
  readonly params?: Params;
  readonly query?: Query;
  readonly body?: Body;
  readonly target?: Target<NoInfer<RouteInput<Typed<Params>, Typed<Query>, Typed<Body>>>, RegistryContext>;
  handle(input: RouteInput<Typed<Params>, Typed<Query>, Typed<Body>>, context: RegistryContext): Promise<Result>;
}

/**
 * Defines a route of Confluent's API. Read requests do not wait until the cluster has a controller, because the broker may be able to
 * answer without one.
 */
export function registryRoute<
  Params extends TObject | undefined = undefined,
  Query extends TObject | undefined = undefined,
  Body extends TSchema | undefined = undefined,
  Response extends TSchema | undefined = undefined,
>(route: RegistryRoute<Params, Query, Body, Typed<Response>> & { readonly response?: Response }): Route {
  return jsonRoute(withRegistry(route) as never);
}

/** Like {@link registryRoute}, for the bare text of a schema. */
export function schemaTextRoute<Params extends TObject, Query extends TObject>(
  route: RegistryRoute<Params, Query, undefined, string>,
): Route {
  return rawRoute({ ...withRegistry(route), responses: {} } as never);
}

function withRegistry<Params, Query, Body>(route: RegistryRoute<Params, Query, Body, unknown>) {
  const { target } = route;
  const extend =
    <Input>(run: (input: Input, context: RegistryContext) => unknown) =>
    async (input: Input, context: RouteContext) =>
      run(input, { ...context, registry: await context.registries.served(), rights: new SubjectRights(context) });
  return {
    ...route,
    api: registryApi,
    ...((route.method === 'GET' || route.changesNothing) && { worksWithoutController: true }),
    ...(target && { target: { ...target, read: extend(target.read) } }),
    handle: extend(route.handle),
  };
}

/** Handles the error of a read. Returns undefined if the registry has not found the thing. */
export function ignoreNotFound(error: unknown): undefined {
  if (!(error instanceof RegistryError) || error.status !== 404) throw error;
}

/** Applies the parameters `offset` and `limit` to a list. */
export function pageOf<Item>(items: readonly Item[], { offset = 0, limit = -1 }: { offset?: number; limit?: number }): Item[] {
  return items.slice(offset, limit < 0 ? undefined : offset + limit);
}

/** Finds a name among the allowed names, ignoring case. @throws RegistryError */
export function parseName<Name extends string>(
  text: string | undefined,
  names: readonly Name[],
  what: string,
  error: ConstructorParameters<typeof RegistryError>[0],
): Name {
  const name = names.find((each) => each === text?.toUpperCase());
  if (name === undefined) throw new RegistryError(error, `Invalid ${what} ${quote(text ?? '')}. Use one of ${names.join(', ')}.`);
  return name;
}

/**
 * Makes a change, and writes it to the audit log. A change with an unknown outcome is logged as if it had succeeded.
 * @param describe returns the text for the audit log, or undefined if nothing has changed. After an error, it is called without a result
 */
export async function audited<Result>(
  { audit, client }: RouteContext,
  operation: string,
  describe: (result?: Result) => string | undefined,
  change: () => Promise<Result>,
): Promise<Result> {
  const auditedClient = { principal: client.principal ?? anonymous, host: client.remote?.host };
  try {
    const result = await change();
    const description = describe(result);
    if (description !== undefined) audit?.change(auditedClient, operation, [description]);
    return result;
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error;
    if (error.status >= 500) audit?.change(auditedClient, operation, [`${describe()} (unconfirmed: error ${error.errorCode})`]);
    // Log only the error code, because the message may quote the schema.
    else audit?.rejectedChange(auditedClient, operation, [describe()!], `error ${error.errorCode}`);
    throw error;
  }
}
