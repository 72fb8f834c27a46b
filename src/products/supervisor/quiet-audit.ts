import { type AuditOutput, type Logger, levelsOf } from '#platform';

/**
 * Filters the audit log for the terminal of `up`. The brokers' own successful logins and changes appear only at the log levels info and
 * debug, because each start has dozens of them. Failed attempts and the actions of users are always printed.
 */
export function quietAuditOutput(output: AuditOutput, log: Logger): AuditOutput {
  return (line) => {
    const { event, principal } = line;
    const isRoutine = (event === 'login' || event === 'change') && String(principal).startsWith('Broker:');
    if (!isRoutine || levelsOf(log)?.isEnabled(undefined, 'info') !== false) output(line);
  };
}
