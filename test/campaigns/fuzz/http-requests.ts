import type { JsonSchema } from '#http/route/json-schema.ts';
import type { SeededRandom } from '#platform';
import { validSchemas } from './hostile-schemas.ts';
import { hostileTexts, longName, nameLengths, pick, repeated, special } from './hostile-values.ts';
import { type HttpRoute, httpRoutes } from './http-routes.ts';
import type { CommonRequest, HttpRequest, Value } from './request.ts';
import { fuzzGroups, fuzzTopics, wideTopic } from './users.ts';

export type HttpContent = Omit<HttpRequest, keyof CommonRequest>;
type Fields = { [field: string]: Value };

/** The names that a request uses. */
export interface Names {
  readonly topic: string;
  readonly group: string;
}

/** A value in a request that can be replaced with a hostile one. */
interface Site {
  readonly schema: JsonSchema;
  readonly holder: Fields;
  readonly key: string;
  /** Approximate space for the value. A URL has much less than a body. */
  readonly maxBytes: number;
  /** The innermost list that contains the value. */
  readonly list: Site | undefined;
}

/** Slightly below the limits of the server, because it rejects larger requests before it parses them. */
const maxHeadBytes = 15_000;
const maxBodyBytes = 4_000_000;
const mutationCounts = [0, 0, 1, 1, 1, 2];
/** Valid values that a schema does not tell, by the name of the field. */
const validValues: Readonly<Record<string, readonly Value[]>> = {
  broker: [1, 2, 3],
  partition: [0],
  partitions: [3, 6],
  replicationFactor: [1, 3],
  config: [{ 'retention.ms': 100_000 }, { 'cleanup.policy': 'compact' }],
  throttledRate: [1_024, 1_000_000],
  iterations: [4_096, 16_384],
  offset: [0],
  user: ['user-1'],
  principal: ['User:user-1'],
  host: ['*'],
  ip: ['10.0.0.1'],
  from: ['earliest', 'earliest', '-3', '-10000', '2023-01-01T00:00:00Z', 'group:group-1', known('cursor', 'latest')],
  until: ['latest', '2030-01-01T00:00:00Z'],
  wait: [0],
  key: ['k'],
  header: ['a:b'],
  contains: ['vvvvvvvvx'],
  where: ['$[0]>1', '$[*].a=1', '$~x', '$.a=9007199254740993'],
  timestamp: [1_700_000_000_000],
  toDatetime: ['2023-01-01T00:00:00Z'],
  byDuration: ['PT1H'],
  quotas: [{ producer_byte_rate: 1_000_000 }],
  claim: [known('claim', 'WyJtIiwxLDEsW11d')],
  'if-match': ['"0"'],
  id: [known('schemaId', 1)],
  guid: [known('guid', '095d71cf-1255-6b9d-5e33-0ad575b3df5d')],
  version: [1, 1, -1],
  schema: [validSchemas[0].schema, validSchemas[0].schema, '"string"', ...validSchemas.map(({ schema }) => schema)],
  schemaType: validSchemas.map(({ schemaType }) => schemaType),
  compatibility: ['NONE', 'FULL_TRANSITIVE', 'backward'],
  compatibilityLevel: ['FORWARD'],
  compatibilityPolicy: ['LENIENT'],
  alias: ['fuzz-1-value', 'fuzz-2-value'],
  mode: ['READWRITE', 'READWRITE', 'READWRITE', 'IMPORT', 'READONLY'],
  context: ['.fuzz'],
  subjectPrefix: ['fuzz-', ':*:'],
};
const methods = ['HEAD', 'OPTIONS', 'TRACE', 'PATCH', 'CONNECT', 'get', 'PUT', 'X'.repeat(5_000)];
const paths = [
  '*',
  '//',
  '/..%2f..',
  '/console/..%2f..',
  '/v1/groups/%',
  '/v1/groups/%ff%fe',
  'http://example.com/metadata',
  '/contexts/.fuzz/config/',
  '/contexts/%/schemas',
  '//contexts/:.fuzz:/subjects//',
];
const suffixes = ['/', '#x', '%', '%00', '?', '&__proto__=1', '&limit=1&limit=2', '&a'.repeat(7_000)];
const numbers: readonly Value[] = [-1, 0, 0.5, 1e308, 2 ** 31 - 1, 2 ** 31, 2 ** 53, special({ $: 'int64', value: '9223372036854775808' })];
const otherTypes: readonly Value[] = [null, true, 0, '', [], {}];
const tinyItems: readonly Value[] = [1, '', [], {}];
const hostileHeaders: readonly Fields[] = [
  { host: '' },
  { host: 'evil.example' },
  { host: 'a\0b' },
  { origin: 'http://evil.example' },
  { origin: 'null' },
  { 'content-length': -1 },
  { 'content-length': 5 },
  { 'content-length': 99_999_999_999 },
  { 'transfer-encoding': 'chunked' },
  { expect: '100-continue' },
  { connection: 'Upgrade', upgrade: 'h2c' },
  { 'content-encoding': 'gzip' },
  { 'content-type': 'text/plain; charset=utf-16' },
  { range: 'bytes=0-0' },
  { 'last-event-id': '0.AQAC' },
  { accept: special({ $: 'text', of: 'a/b;q=0.1, ', count: maxHeadBytes }) },
  { 'x-long': special({ $: 'text', of: 'x', count: 20_000 }) },
];
const malformedBodies: readonly Value[] = [
  '{',
  '{"topic":"fuzz-1",}',
  '\u0000',
  special({ $: 'text', of: '\n', count: maxBodyBytes }),
  special({ $: 'text', of: '[', count: maxBodyBytes }),
  special({ $: 'text', of: 'x', count: 5_000_000 }),
];

/** Returns a request that follows the schemas of a route, except for a few hostile values. */
export function generateHttpRequest(random: SeededRandom, route = pick(random, httpRoutes), names = pickNames(random)): HttpContent {
  const { request, sites } = realisticRequest(random, route, names);
  for (let left = pick(random, mutationCounts); left > 0 && sites.length > 0; left--) {
    const site = pick(random, sites);
    if (random.chance(0.3)) makeHuge(random, site);
    else site.holder[site.key] = hostileValue(random, site);
  }
  return {
    ...request,
    ...(random.chance(0.03) && { method: pick(random, methods) }),
    ...(random.chance(0.03) && { path: pick(random, paths) }),
    ...(random.chance(0.03) && { suffix: pick(random, suffixes) }),
    ...(random.chance(0.1) && { headers: { ...request.headers, ...pick(random, hostileHeaders) } }),
    ...(random.chance(0.03) && { body: pick(random, malformedBodies) }),
  };
}

/** Returns a request in which one value fills the space that the server allows. It has the right type more often than not. */
export function generateHugeHttpRequest(random: SeededRandom, route: HttpRoute, names = pickNames(random)): HttpContent {
  const { request, sites } = realisticRequest(random, route, names);
  const inBody = sites.filter(({ maxBytes }) => maxBytes === maxBodyBytes);
  if (sites.length > 0) makeHuge(random, pick(random, inBody.length > 0 ? inBody : sites));
  return request;
}

/** Returns a request that follows the schemas of a route, with a random choice of the optional values. */
export function generateValidHttpRequest(random: SeededRandom, route: HttpRoute, names: Names): HttpContent {
  return realisticRequest(random, route, names).request;
}

/** Returns a request with only the required values, and the first content type of the route. */
export function generateMinimalHttpRequest(random: SeededRandom, route: HttpRoute, names: Names): HttpContent {
  const bodies = route.bodies && Object.fromEntries(Object.entries(route.bodies).slice(0, 1));
  return realisticRequest(random, { ...route, bodies, accepts: [] }, names, 0).request;
}

function pickNames(random: SeededRandom): Names {
  return { topic: random.chance(0.1) ? wideTopic.name : pick(random, fuzzTopics), group: pick(random, fuzzGroups) };
}

/** @param optionalChance probability of each optional value */
function realisticRequest(
  random: SeededRandom,
  route: HttpRoute,
  names: Names,
  optionalChance = 0.4,
): { request: HttpContent; sites: Site[] } {
  const { method, path, bodies, accepts = [] } = route;
  const generator = new ValueGenerator(random, names, optionalChance);
  const required = [...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => name!);
  const properties = { ...Object.fromEntries(required.map((name) => [name, { type: 'string' }])), ...route.params?.properties };
  const [params, query, headers] = [{ properties, required }, route.query, route.headers].map((schema) => generator.fields(schema));
  const request = { method, path, params: params!, query: query!, headers: headers!, body: '' };
  if (accepts.length > 0) request.headers['accept'] = pick(random, accepts);
  if (bodies === undefined) return { request, sites: generator.sites };
  const [type, schema] = pick(random, Object.entries(bodies));
  request.headers['content-type'] = type !== '*/*' ? type : random.chance(optionalChance / 2) ? 'text/plain' : 'application/json';
  const isLines = type === 'application/x-ndjson';
  generator.fill({
    schema: isLines ? { type: 'array', items: schema } : schema,
    holder: request,
    key: 'body',
    maxBytes: maxBodyBytes,
    list: undefined,
  });
  return { request, sites: generator.sites };
}

/** Generates values that follow a JSON schema. Lists the values that can be replaced. */
class ValueGenerator {
  readonly #random: SeededRandom;
  readonly #names: Readonly<Record<string, string>>;
  readonly #optionalChance: number;
  readonly sites: Site[] = [];

  constructor(random: SeededRandom, { topic, group }: Names, optionalChance: number) {
    this.#optionalChance = optionalChance;
    this.#random = random;
    this.#names = { topic, topics: topic, name: topic, resourceName: topic, group, subject: `${topic}-key` };
  }

  /** Returns an object with the required properties and some of the others. */
  fields(schema: JsonSchema = {}, maxBytes = maxHeadBytes, list?: Site): Fields {
    const { properties = {}, required = [] } = this.#choose(schema);
    const holder: Fields = {};
    const optionalChance = Math.min(this.#optionalChance, 2 / Object.keys(properties).length);
    for (const [key, property] of Object.entries(properties))
      if (required.includes(key) || this.#random.chance(optionalChance)) this.fill({ schema: property, holder, key, maxBytes, list });
    return holder;
  }

  /** Sets the value at a site. @param name name of the field; for an element, name of its list */
  fill(place: Site, name = place.key): void {
    const site = { ...place, schema: this.#choose(place.schema) };
    this.sites.push(site);
    site.holder[site.key] = this.#value(site, name);
  }

  #choose(schema: JsonSchema): JsonSchema {
    return schema.anyOf === undefined ? schema : this.#choose(pick(this.#random, schema.anyOf));
  }

  #value(site: Site, name: string): Value {
    const { schema, maxBytes, list } = site;
    const choices = (schema.const === undefined ? schema.enum : [schema.const]) as Value[] | undefined;
    if (choices !== undefined) return pick(this.#random, choices);
    if (schema.properties !== undefined) return this.fields(schema, maxBytes, list);
    if (schema.items !== undefined) {
      const elements: Value[] = [];
      for (let index = 0; index < Math.max(1, schema.minItems ?? 0); index++)
        this.fill({ schema: schema.items, holder: elements as unknown as Fields, key: String(index), maxBytes, list: site }, name);
      return elements;
    }
    if (schema.type === 'null') return null;
    if (schema.type === 'boolean') return this.#random.chance(0.5);
    const values = name in this.#names ? [this.#names[name]!] : (validValues[name] ?? (schema.examples as Value[] | undefined));
    if (values !== undefined) return structuredClone(pick(this.#random, values));
    if (schema.type === 'integer' || schema.type === 'number') return pick(this.#random, [schema.minimum ?? 0, schema.maximum ?? 1]);
    return schema.type === 'string' ? 'text' : { a: 'b' };
  }
}

function hostileValue(random: SeededRandom, { schema }: Site): Value {
  if (random.chance(0.2)) return structuredClone(pick(random, otherTypes));
  return pick(random, schema.type === 'integer' || schema.type === 'number' ? numbers : hostileTexts);
}

/** Replaces a value with long names, a huge list, an object with many keys, or deep JSON. */
function makeHuge(random: SeededRandom, site: Site): void {
  const { schema, holder, key, maxBytes, list } = site;
  const current = holder[key]!;
  const bytes = pick(random, [maxBytes, maxBytes, maxBytes / 4, maxBytes / 40]);
  const length = pick(random, maxBytes === maxHeadBytes ? [249, 250, 999, maxBytes] : nameLengths);
  const fitting = (element: Value) => Math.ceil(bytes / (JSON.stringify(element).length + 1));
  const hasRightType = schema.type !== undefined && random.chance(0.75);
  if (hasRightType && schema.type === 'string') {
    holder[key] = random.chance(0.8)
      ? longName(current, length)
      : special({ $: 'text', of: pick(random, ['x', '1', '\0', ' ']), count: bytes / 6 });
    if (list !== undefined) repeatElement(list, (element) => Math.ceil(bytes / (length + JSON.stringify(element).length)), true);
  } else if (hasRightType && schema.type === 'array') {
    const isNumbered = random.chance(0.5);
    const limit = Math.min(random.chance(0.8) ? (schema.maxItems ?? Infinity) : Infinity, isNumbered ? 100_000 : Infinity);
    repeatElement(site, (element) => Math.min(limit, Math.ceil(fitting(element) / (isNumbered ? 1.5 : 1))), isNumbered);
  } else if ((hasRightType && schema.type === 'object') || random.chance(0.2)) {
    const isLong = random.chance(0.5);
    holder[key] = special({
      $: 'keys',
      key: isLong ? longName('', length) : 'k',
      of: '1',
      count: Math.ceil(bytes / (isLong ? length + 8 : 16)),
    });
  } else if (random.chance(0.4)) {
    const of = pick(random, ['arrays', 'objects'] as const);
    holder[key] = special({ $: 'nested', of, count: Math.floor(bytes / (of === 'arrays' ? 2 : 6)) });
  } else {
    const item = pick(random, tinyItems);
    holder[key] = repeated(item, fitting(item), false);
  }
}

function repeatElement({ holder, key }: Site, countOf: (element: Value) => number, isNumbered: boolean): void {
  const element = [holder[key]!].flat()[0] ?? null;
  // An earlier mutation may have repeated it already.
  if (!JSON.stringify(element).includes('"count"')) holder[key] = repeated(element, countOf(element), isNumbered);
}

function known(field: string, otherwise: Value): Value {
  return special({ $: 'known', field, age: 0, otherwise });
}
