import type { FastifyRequest } from 'fastify';
import Type from 'typebox';
import { describe, expect, test } from 'vitest';
import { isCollected } from '#platform/node/optimizations/testing.ts';
import { readRecordRoutes } from '../records/read-routes.ts';
import { v1Api } from './apis.ts';
import type { Route } from './route.ts';
import { InputValidator } from './validate.ts';

const Topic = Type.Object({
  name: Type.String(),
  partitions: Type.Optional(Type.Integer({ minimum: 1 })),
  order: Type.Optional(Type.Union([Type.Literal('asc'), Type.Literal('desc')])),
  replicas: Type.Optional(Type.Array(Type.Object({ broker: Type.Integer() }))),
  value: Type.Optional(Type.Union([Type.String(), Type.Null(), Type.Object({ base64: Type.String() })])),
  configs: Type.Optional(Type.Record(Type.String(), Type.String())),
});

describe('checking a request', () => {
  const validator = new InputValidator();

  test.each([
    [{}, '"name" is missing; it must be a string.'],
    [{ name: 5 }, '"name" must be a string, not 5.'],
    [{ name: 'a', partitions: 0 }, '"partitions" must be at least 1, not 0.'],
    [{ name: 'a', partitions: '3' }, '"partitions" must be an integer, not a string.'],
    [{ name: 'a', partition: 3 }, '"partition" is unknown; supported: name, partitions, order, replicas, value, configs.'],
    [{ name: 'a', dryRun: true }, '"dryRun" is not allowed in the body. Use ?dryRun=true'],
    [{ name: 'a', order: 'up' }, '"order" must be "asc" or "desc", not "up".'],
    [{ name: 'a', replicas: [{ broker: 1 }, { id: 2 }] }, '"replicas.1.broker" is missing; it must be an integer.'],
    [{ name: 'a', value: 5 }, '"value" must be a string or null or an object, not 5.'],
    [{ name: 'a', value: { base64: 5 } }, '"value.base64" must be a string, not 5.'],
    [[], 'The body must be an object, not an array.'],
  ])('the body %j is rejected with a message that says what is allowed', (body, message) => {
    expect(() => validator.checkBody(Topic, body)).toThrow(message);
  });

  test('an object with the type Record may have any keys', () => {
    const body = { name: 'a', configs: { 'retention.ms': '5' } };

    expect(validator.checkBody(Topic, body)).toEqual(body);
  });

  test('a body with an integer so large that JSON.parse rounds it is rejected', () => {
    const Offset = Type.Object({ offsets: Type.Array(Type.Integer()) });
    const message = '"offsets.1" is above 2^53 - 1, the largest integer that JSON parsers represent exactly.';

    expect(() => validator.checkBody(Offset, JSON.parse('{"offsets":[1,9007199254740993]}'))).toThrow(message);
  });

  test('a rejected body does not stay in memory', async () => {
    const rejectBody = () => {
      const body = { name: Array.from({ length: 10 }, () => ({})) };
      expect(() => validator.checkBody(Topic, body)).toThrow('"name" must be a string');
      return new WeakRef(body.name);
    };

    expect(await isCollected(rejectBody())).toBe(true);
  });

  const route = { query: Type.Object({ limit: Type.Optional(Type.Integer({ maximum: 10 })), all: Type.Boolean({ default: false }) }) };
  const check = (query: object, { query: schema }: Partial<Pick<Route, 'query'>> = route) =>
    validator.checkParameters(
      { api: v1Api, params: Type.Object({}), query: schema } as Route,
      { params: {}, query } as unknown as FastifyRequest,
    ).query;

  test('query parameters are converted to the types in the schema', () => {
    expect(check({ limit: '5' })).toEqual({ limit: 5, all: false });
  });

  test.each([
    [{ limit: 'x' }, 'Parameter "limit" must be an integer, not "x".'],
    [{ limit: '11' }, 'Parameter "limit" must be at most 10, not 11.'],
    [{ max: '5' }, 'Parameter "max" is unknown; supported: limit, all.'],
    [{ limit: `-${'9'.repeat(400)}` }, 'Parameter "limit" is below 1 - 2^53'],
  ])('the query %j is rejected with a message that says what is allowed', (query, message) => {
    expect(() => check(query)).toThrow(message);
  });

  test.each([
    ['partition', ['0', 'x'], 'Parameter "partition" must be an integer of at least 0, not "x".'],
    ['partition', '-1', 'Parameter "partition" must be at least 0, not -1.'],
    ['partition', '9'.repeat(20), 'Parameter "partition" is above 2^53 - 1'],
    ['offset', 'x', 'Parameter "offset" must be an integer of at least 0, not "x".'],
    ['offset', '-5', 'Parameter "offset" must be an integer of at least 0, not -5.'],
  ])('an error names the parameter "%s" as the user has written it', (name, value, message) => {
    const { query: schema } = readRecordRoutes.find(({ id }) => id === 'readRecords')!;

    expect(() => check({ [name]: value }, { query: schema })).toThrow(message);
  });

  test('a route without query parameters rejects any query parameter', () => {
    expect(() => check({ max: '5' }, {})).toThrow('Parameter "max" is unknown; none is supported here.');
  });

  test('path parameters without a schema are accepted', () => {
    const route = { api: v1Api, params: Type.Object({ partition: Type.Integer() }) } as unknown as Route;
    const request = { params: { topic: 'orders', partition: '5' }, query: {} } as unknown as FastifyRequest;

    expect(validator.checkParameters(route, request).params).toEqual({ topic: 'orders', partition: 5 });
  });
});
