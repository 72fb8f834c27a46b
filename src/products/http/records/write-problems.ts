import { RecordJsonError } from '#text';
import { HttpProblem, hasUnknownOutcome } from '../errors/problem.ts';
import type { RecordsIdentity } from './message-producer.ts';

/** Explains why a write with an `Idempotency-Key` or `If-Match` header has failed. Returns other problems unchanged. */
export function explainWriteProblem(
  problem: HttpProblem,
  { identity, expectedEndOffset }: { identity?: RecordsIdentity | undefined; expectedEndOffset?: bigint | undefined },
): HttpProblem {
  const { code, message } = problem;
  if (identity !== undefined && code === 'OUT_OF_ORDER_SEQUENCE_NUMBER')
    return new HttpProblem(
      422,
      'IDEMPOTENCY_KEY_REUSED',
      'Another request with this Idempotency-Key had different records. Nothing was written.',
    );
  if (identity !== undefined && hasUnknownOutcome(problem))
    return new HttpProblem(
      504,
      'OUTCOME_UNKNOWN',
      'The records may or may not have been written. Retry the request with the same Idempotency-Key: the records are then written only once.',
    );
  if (expectedEndOffset === undefined) return problem;
  if (code === 'OFFSET_OUT_OF_RANGE') return new HttpProblem(412, 'PRECONDITION_FAILED', message);
  return problem;
}

/** Adds the position of the invalid record to an error message. @param place such as "Line 3" */
export function locateProblem(error: Error, place: string): Error {
  if (error instanceof RecordJsonError) return new HttpProblem(400, 'INVALID_RECORD', `${place}: ${error.message}`);
  return error instanceof HttpProblem
    ? new HttpProblem(error.status, error.code, `${place}: ${error.message}`, { details: error.details })
    : error;
}

/** Whether JSON.parse failed because the text has a second JSON object after the first. */
export function hasSeveralObjects({ message }: SyntaxError, text: string): boolean {
  const position = /after JSON at position (\d+)/.exec(message)?.[1];
  return position !== undefined && text[Number(position)] === '{';
}
