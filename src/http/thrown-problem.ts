import { type Logger, NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { HttpProblem, httpProblemOfException } from './problem.ts';

/** Converts an error that a route or Fastify has thrown to an HTTP error. Logs unexpected errors. */
export function toHttpProblem(thrown: Error & { statusCode?: number }, log: Logger): HttpProblem {
  if (thrown instanceof HttpProblem) return thrown;
  if (thrown instanceof NetworkError || thrown instanceof KafkaError)
    return httpProblemOfException(thrown, 'write', 'the cluster') as HttpProblem;
  if (thrown.statusCode !== undefined && thrown.statusCode >= 400 && thrown.statusCode < 500) {
    return new HttpProblem(thrown.statusCode, 'INVALID_REQUEST', thrown.message);
  }
  log.error({ err: thrown }, 'HTTP request failed with an unexpected error, returning status 500');
  return new HttpProblem(500, 'UNKNOWN_SERVER_ERROR', 'The broker failed with an unexpected error. See its log.');
}
