import { type AuditOutput, type Logger, levelsOf } from '#platform';

/**
 * Audit output for the terminal of `up`. Prints the successful logins and changes of brokers only at the log levels info and debug, because
 * each start has dozens of them. Always prints failed attempts, and the lines about users.
 */
export function quietAuditOutput(output: AuditOutput, log: Logger): AuditOutput {
  return (line) => {
    const { event, principal } = line;
    const isRoutine = (event === 'login' || event === 'change') && String(principal).startsWith('Broker:');
    if (!isRoutine || levelsOf(log)?.isEnabled(undefined, 'info') !== false) output(line);
  };
}
