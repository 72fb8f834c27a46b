import { Ajv, type ErrorObject, type ValidateFunction } from 'ajv';
import type { FastifyRequest } from 'fastify';
import Type, { type TSchema } from 'typebox';
import { HttpProblem } from '../problem.ts';
import type { Route } from './route.ts';
import { closeObjects, type JsonSchema } from './schema.ts';

const noParameters = Type.Object({});

/** The schemas are part of this program. Without validating them, the first request is much faster. */
const options = { useDefaults: true, strict: false, verbose: true, meta: false, validateSchema: false } as const;

/**
 * Checks requests against the schemas of their route. Unknown keys and parameters are rejected, because they are usually typing errors.
 * Compiles each schema on its first use, so that the first request is fast.
 */
export class InputValidator {
  /** Query parameters are text, so they are converted. Bodies are not: `"5"` is not a number. */
  readonly #parameters = new Ajv({ ...options, coerceTypes: 'array' });
  readonly #bodies = new Ajv(options);
  readonly #compiled = new Map<TSchema, ValidateFunction>();

  /** @throws HttpProblem 400 */
  checkBody(schema: TSchema, body: unknown): unknown {
    return this.#check(this.#bodies, schema, body, 'body');
  }

  /** Checks and converts the parameters in the path and the query. @throws HttpProblem 400 */
  checkParameters(route: Route, request: FastifyRequest) {
    const { params: paramsSchema, query: querySchema = noParameters } = route;
    const params = route.isPathOpen ? nameOpenParameter(route, request) : request.params;
    return {
      params: paramsSchema === undefined ? params : this.#check(this.#parameters, paramsSchema, { ...(params as object) }, 'path'),
      query: this.#check(this.#parameters, querySchema, { ...(request.query as object) }, 'query'),
    };
  }

  #check(ajv: Ajv, schema: TSchema, value: unknown, where: Where): unknown {
    let validate = this.#compiled.get(schema);
    // The schema of the path describes only some of its parameters.
    if (validate === undefined) this.#compiled.set(schema, (validate = ajv.compile(where === 'path' ? schema : closeObjects(schema))));
    if (!validate(value)) {
      const errors = validate.errors!;
      // The errors contain the value. Without this, the validator would keep the last invalid body of each route in memory.
      validate.errors = null;
      throw new HttpProblem(400, 'INVALID_REQUEST', describeInputError(errors, where));
    }
    rejectRoundedIntegers(value, where, '');
    return value;
  }
}

/** Rejects integers that JavaScript has rounded, or converted to Infinity. @throws HttpProblem 400 */
function rejectRoundedIntegers(value: unknown, where: Where, path: string): void {
  if (typeof value === 'object' && value !== null) {
    for (const [key, inner] of Object.entries(value))
      rejectRoundedIntegers(inner, where, path === '' ? key : where === 'query' ? path : `${path}.${key}`);
  } else if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER) {
    const subject = `${where === 'body' ? '' : 'parameter '}"${path}"`;
    const advice = where === 'body' ? '. Larger integers are supported only as strings' : '';
    throw new HttpProblem(400, 'INVALID_REQUEST', toSentence(`${subject} is not between -2^53 and 2^53${advice}`));
  }
}

/** Restores the name of a path parameter that may contain slashes. Fastify calls such a parameter `*`. */
function nameOpenParameter({ path }: Route, { params }: FastifyRequest): unknown {
  const { '*': value, ...rest } = params as Record<string, string>;
  return { ...rest, [path.slice(path.lastIndexOf('{') + 1, -1)]: value };
}

type Where = 'body' | 'path' | 'query';

/** Describes why an input is invalid: names the key or parameter, and what is allowed. */
function describeInputError(errors: readonly ErrorObject[], where: Where): string {
  const { keyword, instancePath, params, parentSchema, schema, data, message } = mostSpecificError(errors);
  const keys = instancePath.slice(1).split('/');
  // A query parameter that can be repeated is an array. The user has written only its name.
  const path = where === 'query' ? keys[0]! : keys.join('.');
  const nameOf = (key: string) => `${where === 'body' ? '' : 'parameter '}"${path === '' ? key : `${path}.${key}`}"`;
  const subject = path === '' ? `the ${where}` : `${where === 'body' ? '' : 'parameter '}"${path}"`;
  switch (keyword) {
    case 'required':
      return toSentence(`${nameOf(String(params['missingProperty']))} is missing`);
    case 'additionalProperties': {
      const known = Object.keys((parentSchema as JsonSchema).properties ?? {});
      const list = known.length === 0 ? 'none is supported here' : `supported: ${known.join(', ')}`;
      const key = String(params['additionalProperty']);
      // A user who just removes the unknown key would make a real change.
      if (key === 'dryRun' && where === 'body' && path === '')
        return '"dryRun" is not allowed in the body. Use ?dryRun=true if the route supports it. A request without it applies the change.';
      return toSentence(`${nameOf(key)} is unknown; ${list}`);
    }
    case 'type':
    case 'enum':
    case 'const':
    case 'anyOf':
    case 'pattern':
      return toSentence(`${subject} must be ${describeAllowed(parentSchema as JsonSchema)}, not ${quote(data)}`);
    case 'minimum':
    case 'maximum':
      return toSentence(`${subject} must be ${keyword === 'minimum' ? 'at least' : 'at most'} ${schema}, not ${quote(data)}`);
    default:
      return toSentence(`${subject} ${message}`);
  }
}

/**
 * Finds the most helpful error. If a value matches none of several alternatives, Ajv returns the errors of every alternative. An error
 * about a key inside the value then explains most.
 */
function mostSpecificError(errors: readonly ErrorObject[]): ErrorObject {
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
  if (pattern !== undefined) return `text that matches ${pattern}`;
  if (values !== undefined) return values.map((each) => JSON.stringify(each)).join(' or ');
  if (value !== undefined) return JSON.stringify(value);
  const types = typeof type === 'string' ? [type] : (type ?? ['other value']);
  return types.map((name) => (name === 'null' ? 'null' : `${/^[aeiou]/.test(name) ? 'an' : 'a'} ${name}`)).join(' or ');
}

function quote(value: unknown): string {
  const text = JSON.stringify(value) ?? 'undefined';
  return text.length > 60 ? `${text.slice(0, 60)}...` : text;
}

function toSentence(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}
