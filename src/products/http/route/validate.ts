import { Ajv, type ErrorObject, type KeywordDefinition, type SchemaValidateFunction, type ValidateFunction } from 'ajv';
import type { FastifyRequest } from 'fastify';
import Type, { type TSchema } from 'typebox';
import type { ErrorName } from '#protocol';
import { getOrInsert, shortText } from '#util';
import { httpProblemOfErrorCode } from '../errors/problem.ts';
import { type Api, v1Api } from './apis.ts';
import { closeObjects, type JsonSchema, mapSchemas } from './json-schema.ts';
import type { Route } from './route.ts';

const noParameters = Type.Object({});

/**
 * Checks that a string is well-formed Unicode, and within the length limit of its kind, such as a topic name. Ajv's maxLength counts characters, but Kafka's limits
 * are in bytes.
 */
const checkText: SchemaValidateFunction = (_kind, value: string, schema) =>
  value.isWellFormed() && (schema?.['maxLength'] === undefined || Buffer.byteLength(value) <= schema['maxLength']);
const keywords: KeywordDefinition[] = [{ keyword: 'x-kind', type: 'string', errors: false, validate: checkText }];

/** Do not validate the schemas themselves: they are part of this program, and skipping this makes the first request much faster. */
const options = { useDefaults: true, strict: false, verbose: true, meta: false, validateSchema: false, keywords } as const;

/**
 * Checks requests against the schemas of their route. Compiles each schema on its first use, so that the first request is fast. A list that
 * is too long is rejected before its entries are checked.
 */
export class InputValidator {
  /**
   * Validates query parameters, which arrive as text, and converts them to their declared types. Bodies are not converted: `"5"` in a body
   * is not a number.
   */
  readonly #parameters = new Ajv({ ...options, coerceTypes: 'array' });
  readonly #bodies = new Ajv(options);
  readonly #compiled = new Map<TSchema, ValidateFunction>();

  /** @throws HttpProblem 400 */
  checkBody(schema: TSchema, body: unknown, { ignoresUnknownKeys, coerce }: Api = v1Api): unknown {
    return this.#check(schema, coerce?.(body, schema) ?? body, 'body', ignoresUnknownKeys);
  }

  /** Checks the headers. Checks and converts the parameters in the path and the query. @throws HttpProblem 400 */
  checkParameters(route: Route, request: FastifyRequest) {
    const { api, params: paramsSchema, query = api.ignoresUnknownKeys ? undefined : noParameters, headers } = route;
    const params = route.isPathOpen ? nameOpenParameter(route, request) : request.params;
    if (headers !== undefined) this.#check(headers, { ...request.headers }, 'header', true);
    return {
      params: paramsSchema.required === undefined ? params : this.#check(paramsSchema, { ...(params as object) }, 'path', true),
      query:
        query &&
        this.#check(query, api.coerce?.(request.query, query) ?? { ...(request.query as object) }, 'query', api.ignoresUnknownKeys),
    };
  }

  #check(schema: TSchema, value: unknown, where: Where, ignoresUnknownKeys: boolean): unknown {
    const validate = getOrInsert(this.#compiled, schema, () => {
      const ajv = where === 'body' ? this.#bodies : this.#parameters;
      return ajv.compile(mapSchemas(ignoresUnknownKeys ? schema : closeObjects(schema), limitNumber));
    });
    if (validate(value)) return value;
    const error = mostSpecificError(validate.errors!);
    // Clear the errors, because they refer to the invalid value. Otherwise, the validator would keep the last invalid body of each route in
    // memory.
    validate.errors = null;
    throw httpProblemOfErrorCode(errorCodeOf(error), 'read', describeInputError(error, where));
  }
}

/** Limits a numeric schema, so that it rejects numbers that JavaScript has rounded or converted to Infinity. */
function limitNumber(schema: JsonSchema): JsonSchema {
  const isNumber = schema.type === 'integer' || schema.type === 'number';
  return isNumber ? { minimum: Number.MIN_SAFE_INTEGER, maximum: Number.MAX_SAFE_INTEGER, ...schema } : schema;
}

function errorCodeOf(error: ErrorObject): ErrorName {
  if (!isTooLong(error)) return 'INVALID_REQUEST';
  const { 'x-kind': kind, 'x-error': code } = error.parentSchema as JsonSchema;
  return (code as ErrorName | undefined) ?? (kind === 'topicName' ? 'INVALID_TOPIC_EXCEPTION' : 'INVALID_REQUEST');
}

function isTooLong({ keyword, data }: ErrorObject): boolean {
  return keyword === 'maxLength' || (keyword === 'x-kind' && (data as string).isWellFormed());
}

function isRounded({ keyword, schema }: ErrorObject): boolean {
  return (keyword === 'minimum' || keyword === 'maximum') && Math.abs(schema as number) === Number.MAX_SAFE_INTEGER;
}

/** Restores the name of a path parameter that may contain slashes. Fastify calls such a parameter `*`. */
function nameOpenParameter({ path }: Route, { params }: FastifyRequest): unknown {
  const { '*': value, ...rest } = params as Record<string, string>;
  return { ...rest, [path.slice(path.lastIndexOf('{') + 1, -1)]: value };
}

type Where = 'body' | 'path' | 'query' | 'header';

/** Describes why an input is invalid: names the key or parameter, and what is allowed. */
function describeInputError(error: ErrorObject, where: Where): string {
  const { keyword, instancePath, params, parentSchema, schema, data, message, propertyName } = error;
  const keys = instancePath.slice(1).split('/');
  // For a query parameter, report only its name. A repeatable parameter is validated as an array, but the user has written no array index.
  const path = where === 'query' ? keys[0]! : keys.join('.');
  const prefix = { body: '', header: 'header ', path: 'parameter ', query: 'parameter ' }[where];
  const nameOf = (key: string) => `${prefix}"${shortText(path === '' ? key : `${path}.${key}`, 60)}"`;
  const value = path === '' ? `the ${where}` : `${prefix}"${shortText(path, 60)}"`;
  const subject = propertyName === undefined ? value : `a key of ${value}`;
  if (isTooLong(error)) return toSentence(`${subject} is longer than ${(parentSchema as JsonSchema).maxLength} bytes`);
  if (where === 'query' && keyword === 'type' && Array.isArray(data)) return toSentence(`${subject} is given more than once`);
  if (isRounded(error)) {
    const limit = keyword === 'maximum' ? 'above 2^53 - 1, the largest' : 'below 1 - 2^53, the smallest';
    return toSentence(`${subject} is ${limit} integer that JSON parsers represent exactly`);
  }
  switch (keyword) {
    case 'required': {
      const key = String(params['missingProperty']);
      return toSentence(`${nameOf(key)} is missing; it must be ${describeAllowed((parentSchema as JsonSchema).properties?.[key] ?? {})}`);
    }
    case 'additionalProperties': {
      const known = Object.keys((parentSchema as JsonSchema).properties ?? {});
      const list = known.length === 0 ? 'none is supported here' : `supported: ${known.join(', ')}`;
      const key = String(params['additionalProperty']);
      // Use a special message for dryRun. The generic "unknown key" message could lead the user to remove the key, and so make a real
      // change.
      if (key === 'dryRun' && where === 'body' && path === '')
        return '"dryRun" is not allowed in the body. Use ?dryRun=true if the route supports it. A request without it applies the change.';
      return toSentence(`${nameOf(key)} is unknown; ${list}`);
    }
    case 'x-kind':
      return toSentence(`${subject} is not valid Unicode: it contains half of a surrogate pair`);
    case 'minLength':
    case 'minItems':
      return toSentence(`${subject} ${schema === 1 ? 'must not be empty' : `must have a length of at least ${schema}`}`);
    case 'maxItems':
    case 'maxProperties':
      return toSentence(`${subject} has more than ${schema} entries`);
    case 'type':
    case 'enum':
    case 'const':
    case 'anyOf':
    case 'pattern':
      return toSentence(
        `${subject} must be ${describeAllowed(parentSchema as JsonSchema)}, not ${keyword === 'type' && where === 'body' && typeof data === 'string' ? 'a string' : quote(data)}`,
      );
    case 'minimum':
    case 'maximum':
      return toSentence(`${subject} must be ${keyword === 'minimum' ? 'at least' : 'at most'} ${schema}, not ${quote(data)}`);
    default:
      return toSentence(`${subject} ${message}`);
  }
}

/**
 * Picks the most helpful of Ajv's errors. If a value matches none of several alternatives, Ajv returns errors for every alternative. This
 * function prefers an exceeded limit, and then an error about a key inside the value.
 */
function mostSpecificError(errors: readonly ErrorObject[]): ErrorObject {
  const exceeded = errors.find((error) => isRounded(error) || error.keyword === 'maxLength' || error.keyword === 'x-kind');
  if (exceeded !== undefined) return exceeded;
  const last = errors.at(-1)!;
  const inside = errors.filter(
    ({ instancePath, keyword }) =>
      instancePath.length > last.instancePath.length || keyword === 'additionalProperties' || keyword === 'required',
  );
  return inside.sort((a, b) => b.instancePath.length - a.instancePath.length)[0] ?? last;
}

/** Lists the allowed values or types of a schema, such as `"asc" or "desc"`. */
function describeAllowed({ anyOf, enum: values, const: value, type, pattern, minimum }: JsonSchema): string {
  if (anyOf !== undefined) return [...new Set(anyOf.map(describeAllowed))].join(' or ');
  if (pattern?.startsWith('^[0-9]') || (type === 'integer' && minimum === 0)) return 'an integer of at least 0';
  if (pattern?.startsWith('^-?[0-9]')) return 'an integer';
  if (pattern !== undefined) return `text that matches ${pattern}`;
  if (values !== undefined) return values.map((each) => JSON.stringify(each)).join(' or ');
  if (value !== undefined) return JSON.stringify(value);
  const types = typeof type === 'string' ? [type] : (type ?? ['other value']);
  return types.map((name) => (name === 'null' ? 'null' : `${/^[aeiou]/.test(name) ? 'an' : 'a'} ${name}`)).join(' or ');
}

function quote(value: unknown): string {
  if (typeof value === 'object' && value !== null) return Array.isArray(value) ? 'an array' : 'an object';
  return JSON.stringify(typeof value === 'string' ? shortText(value, 60) : value) ?? 'undefined';
}

function toSentence(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}
