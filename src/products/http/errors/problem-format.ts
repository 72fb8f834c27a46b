import type { FastifyReply } from 'fastify';
import Type from 'typebox';
import { isRetriable } from '#protocol';
import { toJson } from '../json.ts';
import { describeError, isKafkaError } from './descriptions.ts';
import type { HttpProblem } from './problem.ts';

export const jsonContentType = 'application/json; charset=utf-8';

/** Headers of all responses. With nosniff, a browser never interprets the text of a response as a page or script. */
export const securityHeaders = { 'x-content-type-options': 'nosniff' };

/** Format of error responses. The routes in `/v1` use a different format from the other routes. */
export interface ProblemFormat {
  readonly contentType: string;
  /** Returns the HTTP status for the response. Default: the status of the problem. */
  statusOf?(problem: HttpProblem): number;
  serialize(problem: HttpProblem): string | Buffer;
}

/** The error format of the routes outside `/v1`: a JSON object with the keys `error` and `code`. */
export const originalFormat: ProblemFormat = {
  contentType: jsonContentType,
  serialize: ({ message, code, details }) => JSON.stringify({ error: message, code, ...details }),
};

/** Formats errors as problem details (RFC 9457), and adds the name of the Kafka error. */
export const problemDetails: ProblemFormat = {
  contentType: 'application/problem+json',
  serialize({ status, code, message, details }: HttpProblem): string {
    return toJson({
      type: `/docs/errors#${code}`,
      title: titleOf(code),
      status,
      detail: message,
      code,
      ...(isKafkaError(code) && { kafkaError: code }),
      retriable: status === 429 || status === 503 || (isKafkaError(code) && isRetriable(code)),
      hint: describeError(code)?.hint,
      ...details,
    });
  },
};

/** Converts an error code to words: UNKNOWN_TOPIC_OR_PARTITION becomes "Unknown topic or partition". */
function titleOf(code: string): string {
  return code.charAt(0) + code.slice(1).toLowerCase().replaceAll('_', ' ');
}

/** An error response. Some errors have more keys. */
export const ProblemDetails = Type.Object(
  {
    type: Type.String({ description: 'Path of a page that describes the error' }),
    title: Type.String({ description: 'Name of the error, always the same for a code' }),
    status: Type.Integer({ description: 'HTTP status' }),
    detail: Type.String({ description: 'What happened' }),
    code: Type.String({ description: 'Error code for programs. It does not change between versions' }),
    kafkaError: Type.Optional(Type.String({ description: "Name of Kafka's error, if it is one" })),
    retriable: Type.Boolean({ description: 'Whether the same request can succeed later' }),
    hint: Type.Optional(Type.String({ description: 'What to do next' })),
  },
  { title: 'Problem', additionalProperties: true },
);

export function sendProblem(reply: FastifyReply, problem: HttpProblem, format: ProblemFormat): FastifyReply {
  return reply
    .code(format.statusOf?.(problem) ?? problem.status)
    .headers(securityHeaders)
    .headers(problem.headers)
    .header('content-type', format.contentType)
    .send(format.serialize(problem));
}
