import { Validator } from '@seriousme/openapi-schema-validator';
import Type, { type TSchema } from 'typebox';
import { expect, test } from 'vitest';
import { jsonRoute } from '../route/route.ts';
import { InputValidator } from '../route/validate.ts';
import { routes as table } from '../route-table.ts';
import { exampleCommand } from './example-command.ts';
import { createOpenApiDocument } from './openapi.ts';
import { printType } from './print-type.ts';

const routes = table.filter(({ path }) => path.startsWith('/v1') && !path.startsWith('/v1/metadata/'));

test('the OpenAPI document of all routes is valid', async () => {
  const document = JSON.parse(JSON.stringify(createOpenApiDocument(table)));

  expect(await new Validator().validate(document)).toEqual({ valid: true });
});

test('the OpenAPI document contains every route once', () => {
  const { paths } = createOpenApiDocument(table);
  const operations = Object.values(paths).flatMap((path) => Object.values(path));

  expect(operations.map(({ operationId }) => operationId).sort()).toEqual(routes.map(({ id }) => id).sort());
  expect(new Set(routes.map(({ id }) => id)).size).toBe(routes.length);
});

test('every example command in the documentation has a valid body', () => {
  const { paths, components } = createOpenApiDocument(table);
  const validator = new InputValidator();
  const invalid = routes.flatMap(({ method, path, ...route }) => {
    const body = route.kind === 'json' ? route.body : route.requests?.['application/json'];
    if (body === undefined) return [];
    const command = exampleCommand(method, path, paths[path]![method.toLowerCase()]!, components.schemas);
    const [, json] = / -d '(.*)' /.exec(command)!;
    try {
      validator.checkBody(body, JSON.parse(json!));
      return [];
    } catch (error) {
      return [`${command}: ${(error as Error).message}`];
    }
  });

  expect(invalid).toEqual([]);
});

test('the OpenAPI document defines each titled schema once, and does not confuse it with schemas derived from it', () => {
  const Topic = Type.Object({ name: Type.String(), partitions: Type.Integer() }, { title: 'Topic' });
  const route = jsonRoute({
    id: 'listTopics',
    method: 'GET',
    path: '/v1/topics',
    tag: 'Topics',
    summary: 'List topics',
    response: Type.Object({ topics: Type.Array(Topic), first: { ...Topic, properties: { name: Type.String() } } as typeof Topic }),
    handle: () => Promise.reject(new Error('not called')),
  });
  const { paths, components } = createOpenApiDocument([route]);

  expect(components.schemas['Topic']).toMatchObject({ properties: { partitions: { type: 'integer' } } });
  const { schema } = paths['/v1/topics']!['get']!.responses['200']!.content!['application/json']!;
  expect(printType(schema)).toBe('{\n  topics: Topic[];\n  first: {\n    name: string;\n  };\n}');
});

test.each([
  [Type.Union([Type.Integer(), Type.Number(), Type.Null()]), 'number | null'],
  [Type.Array(Type.Union([Type.Literal("it's"), Type.Literal(5)])), "('it\\'s' | 5)[]"],
  [Type.Record(Type.String(), Type.Boolean()), 'Record<string, boolean>'],
  [Type.Array(Type.String(), { minItems: 2, maxItems: 2 }), '[string, string]'],
  [Type.Unsafe({ type: ['integer', 'string'] }), 'number | string'],
  [Type.Object({ 'a-b': Type.Optional(Type.Unknown({ description: 'anything' })) }), "{\n  /** anything */\n  'a-b'?: unknown;\n}"],
])('the schema %j is printed as the TypeScript type %s', (schema, type) => {
  expect(printType(schema as TSchema)).toBe(type);
});
