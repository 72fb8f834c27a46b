import type { ProblemFormat } from '../errors/problem-format.ts';
import { type Api, v1Api } from '../route/apis.ts';
import type { JsonSchema } from '../route/json-schema.ts';

const contentType = 'application/vnd.schemaregistry.v1+json';
const errorCodesByStatus: Readonly<Record<number, number>> = { 401: 40101, 403: 40301 };

/** Confluent's error format. The status is the first three digits of the code. */
const registryFormat: ProblemFormat = {
  contentType,
  statusOf: (problem) => Number(String(errorCodeOf(problem)).slice(0, 3)),
  // Return a Buffer, because for a string Fastify would add a charset to the content type.
  serialize: (problem) => Buffer.from(JSON.stringify({ error_code: errorCodeOf(problem), message: problem.message })),
};

function errorCodeOf({ status, details }: Parameters<ProblemFormat['serialize']>[0]): number {
  return (details['registryError'] as number | undefined) ?? errorCodesByStatus[status] ?? status;
}

/** The routes of Confluent's schema registry. */
export const registryApi: Api = {
  ...v1Api,
  problems: registryFormat,
  contentType,
  ignoresUnknownKeys: true,
  coerce,
  describeUnknownPath: (path) => `The schema registry has no path ${path}. /docs lists its routes.`,
};

/**
 * Converts input as leniently as Confluent's server does. Treats null as absent if a value is not nullable. Accepts Python's `True` as a
 * boolean. Converts between strings and numbers as needed. Removes unknown keys, so that they are not stored.
 */
function coerce(value: unknown, { type, items, properties, patternProperties, anyOf }: JsonSchema): unknown {
  if (anyOf?.at(-1)?.type === 'null') return value === null ? null : coerce(value, anyOf[0]!);
  if (typeof value === 'string') {
    if (type !== 'boolean' && type !== 'integer') return value;
    if (value === '') return undefined;
    if (type === 'boolean') return /^(true|false)$/i.test(value) ? value.toLowerCase() === 'true' : value;
    return /^-?\d+$/.test(value) ? Number(value) : value;
  }
  if (value === null || value === undefined) return undefined;
  if (typeof value !== 'object') return type === 'string' ? String(value) : value;
  if (Array.isArray(value)) return items === undefined ? value : value.map((item) => coerce(item, items));
  const [ofEveryKey] = Object.values(patternProperties ?? {});
  const keys = Object.keys(properties ?? (ofEveryKey === undefined ? {} : value));
  const entries = keys.map((key) => [key, coerce((value as Record<string, unknown>)[key], ofEveryKey ?? properties![key]!)] as const);
  return Object.fromEntries(entries.filter(([, each]) => each !== undefined));
}
