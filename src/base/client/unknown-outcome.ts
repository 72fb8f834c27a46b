import { KafkaError } from '#protocol';

const advice = {
  records: 'The records may or may not have been written: check before you retry',
  request: 'The request may or may not have taken effect: check before you retry',
};

/** Advice for the user after a request that may or may not have taken effect. */
export const outcomeUnknownAdvice = `${advice.request}.`;

/**
 * Thrown when a request that changes something may or may not have taken effect. `errorName` is always REQUEST_TIMED_OUT, and `cause` is
 * the error that left the outcome unknown.
 */
export class UnknownOutcomeError extends KafkaError {
  constructor(cause: Error, what: keyof typeof advice = 'request') {
    const reason = cause.message.replace(/[.:]$/, '');
    super('REQUEST_TIMED_OUT', `${reason}. ${advice[what]}`, { cause });
    this.name = 'UnknownOutcomeError';
  }
}

/** Returns the error of a retried request. If an earlier attempt may have taken effect, converts it to an UnknownOutcomeError. */
export function errorOfRetriedRequest(error: KafkaError, { mayHaveTakenEffect }: { readonly mayHaveTakenEffect: boolean }): KafkaError {
  return mayHaveTakenEffect ? new UnknownOutcomeError(error) : error;
}
