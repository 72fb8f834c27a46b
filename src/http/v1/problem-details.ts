import { isRetriable } from '#protocol';
import type { HttpProblem } from '../problem.ts';
import type { ProblemFormat } from '../problem-format.ts';
import { describeError, isKafkaError } from './errors.ts';
import { toJson } from './json.ts';

/** Writes errors as RFC 9457 describes, with the name of Kafka's error. */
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
