import { Ajv, type ValidateFunction } from 'ajv';
import type { FastifyInstance } from 'fastify';
import type { TSchema } from 'typebox';
import { getOrInsert } from '#util';
import { ProblemDetails } from '../errors/problem-format.ts';
import { closeObjects } from './json-schema.ts';
import type { Route } from './route.ts';

// All Fastify applications of a process share the compiled schemas, because tests create hundreds of applications.
let sharedAjv: Ajv | undefined;
const compiled = new WeakMap<TSchema, ValidateFunction>();

/**
 * Checks every JSON response against the schema of its route. The documentation and the generated client depend on these schemas. A wrong
 * response becomes status 500. Tests enable this check with the environment variable CHECK_HTTP_RESPONSES.
 */
export function checkResponses(application: FastifyInstance): void {
  const ajv = (sharedAjv ??= new Ajv({ strict: false, formats: { 'date-time': true } }));
  application.addHook('onSend', ({ route }, reply, payload, done) => {
    const [type = ''] = String(reply.getHeader('content-type') ?? '').split(';');
    const schema =
      type === 'application/problem+json' ? ProblemDetails : reply.statusCode >= 400 ? undefined : route && responseSchema(route, type);
    if (!type.endsWith('json') || schema === undefined || (typeof payload !== 'string' && !Buffer.isBuffer(payload))) {
      done();
      return;
    }
    const validate = getOrInsert(compiled, schema, () => ajv.compile(closeObjects(schema)));
    if (validate(JSON.parse(payload.toString()))) done();
    else done(new Error(`the response of ${route?.id} does not match its schema: ${ajv.errorsText(validate.errors)} in ${payload}`));
  });
}

function responseSchema(route: Route, type: string): TSchema | undefined {
  return route.kind === 'json' ? route.response : route.responses[type];
}
