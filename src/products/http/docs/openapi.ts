import type { TSchema } from 'typebox';
import { stableNames } from '#stability';
import { ProblemDetails } from '../errors/problem-format.ts';
import { registryApi } from '../registry/registry-api.ts';
import type { JsonSchema } from '../route/json-schema.ts';
import type { Route, RouteTag } from '../route/route.ts';

type Content = Readonly<Record<string, { readonly schema: JsonSchema }>>;

export interface Parameter {
  readonly name: string;
  readonly in: 'path' | 'query' | 'header';
  readonly required: boolean;
  readonly description?: string;
  readonly schema: JsonSchema;
}

export interface Operation {
  readonly operationId: string;
  readonly tags: readonly string[];
  readonly summary: string;
  readonly 'x-stability': 'stable' | 'experimental';
  readonly description?: string;
  readonly parameters: readonly Parameter[];
  readonly requestBody?: { readonly required: boolean; readonly content: Content };
  readonly responses: Readonly<Record<string, { readonly description: string; readonly content?: Content }>>;
}

export interface OpenApiDocument {
  readonly openapi: string;
  readonly info: { readonly title: string; readonly version: string; readonly description: string };
  readonly servers: readonly { readonly url: string }[];
  readonly tags: readonly { readonly name: string }[];
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, JsonSchema>>; readonly securitySchemes: object };
  readonly security: readonly object[];
}

const tagOrder: readonly RouteTag[] = ['Topics', 'Records', 'Schemas', 'Groups', 'Transactions', 'Cluster', 'Security'];

/** Whether Confluent has defined a route, or the list of stable names has it. */
export function isStableRoute({ api, method, path }: Route): boolean {
  return api === registryApi || Object.values(stableNames.routes).some((routes) => routes.split(', ').includes(`${method} ${path}`));
}

/** Creates the OpenAPI 3.1 document from the route table. Schemas with a title become components. */
export function createOpenApiDocument(table: readonly Route[]): OpenApiDocument {
  const routes = table.filter(({ tag }) => tag !== undefined);
  const schemas = new NamedSchemas();
  const paths: Record<string, Record<string, Operation>> = {};
  for (const route of [...routes].sort((a, b) => (a.path < b.path ? -1 : a.path === b.path ? 0 : 1))) {
    paths[route.path] ??= {};
    paths[route.path]![route.method.toLowerCase()] = describeRoute(route, schemas);
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'kafka-lite-cluster HTTP API',
      version: '1.0.0',
      description: "Every broker serves these routes on Kafka's port. Errors follow RFC 9457. Any version may change experimental routes.",
    },
    // Use a URL that is relative to this document, because a reverse proxy may serve the API under a path prefix.
    servers: [{ url: '.' }],
    tags: tagOrder.filter((name) => routes.some(({ tag }) => tag === name)).map((name) => ({ name })),
    paths,
    components: {
      schemas: schemas.all,
      securitySchemes: { password: { type: 'http', scheme: 'basic' }, token: { type: 'http', scheme: 'bearer' } },
    },
    // The empty object means that a login is optional, because ports without SASL need none.
    security: [{}, { password: [] }, { token: [] }],
  };
}

function describeRoute(route: Route, schemas: NamedSchemas): Operation {
  const { id, tag, summary, description, params, query, headers } = route;
  const content = (byType: Readonly<Record<string, TSchema>>): Content =>
    Object.fromEntries(Object.entries(byType).map(([type, schema]) => [type, { schema: schemas.refer(schema) }]));
  const requests = (route.kind === 'raw' ? route.requests : undefined) ?? (route.body && { 'application/json': route.body });
  const responses = route.kind === 'raw' ? route.responses : route.response === undefined ? {} : { 'application/json': route.response };
  const hasResponse = Object.keys(responses).length > 0;
  const status = route.kind === 'json' && route.status !== undefined ? route.status : hasResponse ? 200 : 204;
  const pathNames = [...route.path.matchAll(/\{(\w+)\}/g)].map(([, name]) => name!);
  return {
    operationId: id,
    tags: [tag!],
    summary,
    'x-stability': isStableRoute(route) ? 'stable' : 'experimental',
    ...(description !== undefined && { description }),
    parameters: [
      ...pathNames.map((name): Parameter => {
        const { description, ...schema }: JsonSchema = params.properties[name]!;
        return { name, in: 'path', required: true, ...(description !== undefined && { description }), schema: schemas.refer(schema) };
      }),
      ...parametersOf('query', query, schemas),
      ...parametersOf('header', headers, schemas),
    ],
    ...(requests !== undefined && { requestBody: { required: true, content: content(requests) } }),
    responses: {
      [status]: { description: 'Success', ...(hasResponse && { content: content(responses) }) },
      default: { description: 'Error', content: content({ 'application/problem+json': ProblemDetails }) },
    },
  };
}

function parametersOf(place: 'query' | 'header', schema: JsonSchema | undefined, schemas: NamedSchemas): Parameter[] {
  return Object.entries(schema?.properties ?? {}).map(([name, { description, ...rest }]) => ({
    name,
    in: place,
    required: schema?.required?.includes(name) === true && rest.default === undefined,
    ...(description !== undefined && { description }),
    schema: schemas.refer(rest),
  }));
}

/** The schemas that have a title. The OpenAPI document defines each of them only once. */
class NamedSchemas {
  readonly all: Record<string, JsonSchema> = {};

  /** Returns a copy of the schema in which every schema that has a title is replaced by a reference. */
  refer(schema: JsonSchema): JsonSchema {
    const { title, ...rest } = schema;
    const copy: JsonSchema = {
      ...rest,
      ...(schema.properties !== undefined && { properties: this.#referAll(schema.properties) }),
      ...(schema.patternProperties !== undefined && { patternProperties: this.#referAll(schema.patternProperties) }),
      ...(schema.items !== undefined && { items: this.refer(schema.items) }),
      ...(schema.anyOf !== undefined && { anyOf: schema.anyOf.map((each) => this.refer(each)) }),
      ...(schema.allOf !== undefined && { allOf: schema.allOf.map((each) => this.refer(each)) }),
    };
    if (title === undefined) return copy;
    const known = (this.all[title] ??= copy);
    const { description } = copy;
    // Inline this schema if a different schema already has the same title. This happens when a derived schema, for example with fewer keys,
    // keeps the original's title.
    if (JSON.stringify({ ...known, description }) !== JSON.stringify({ ...copy, description })) return copy;
    return { $ref: `#/components/schemas/${title}`, ...(description !== known.description && { description }) };
  }

  #referAll(schemas: Readonly<Record<string, JsonSchema>>): Record<string, JsonSchema> {
    return Object.fromEntries(Object.entries(schemas).map(([key, schema]) => [key, this.refer(schema)]));
  }
}
