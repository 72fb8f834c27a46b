import type { Logger } from '#platform';

/** Matches the errors that a broker logs when an invariant is violated, but it keeps running. Some checkers run in a request handler. */
const violationPattern = /reloading its log|contradicts the metadata|unexpected error in a request handler/;

/** Creates a logger that also reports violated invariants. They fail the simulation even if the broker keeps running. */
export function reportSurvivedViolations(
  log: Logger,
  report: (violation: Error) => void,
  onError?: (message: string) => void,
  onWarning?: Logger['warn'],
): Logger {
  return {
    ...log,
    warn: (fields, message) => {
      log.warn(fields, message);
      onWarning?.(fields, message);
    },
    error: (fields, message) => {
      log.error(fields, message);
      onError?.(message);
      const text = `${message}: ${'error' in fields ? String(fields.error) : ''}`;
      const stack = 'stack' in fields ? fields.stack : undefined;
      if (violationPattern.test(text)) report(Object.assign(new Error(text), stack && { stack }));
    },
    child: (fields) => reportSurvivedViolations(log.child(fields), report, onError, onWarning),
  };
}

/** Creates a logger that also reports each error code that clients do not expect (K1). No fault excuses such a code. */
export function reportUnexpectedErrorCodes(log: Logger, report: (violation: Error) => void): Logger {
  const onError = (message: string) => {
    if (message.includes('which Kafka clients do not expect')) report(new Error(`K1: ${message}`));
  };
  return reportSurvivedViolations(log, () => {}, onError);
}
