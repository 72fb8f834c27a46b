import { type AuditOutput, DiskError, formatAuditLine, levelsOf, type Platform } from '#platform';

export interface AuditWriterOptions {
  /** `audit.log.file`; undefined or empty for the output of the process. */
  readonly path?: string | null | undefined;
  /**
   * Whether the broker runs without logins, TLS and ACLs. If true, the process prints audit lines only if the log level is info or debug.
   */
  readonly isOpen: boolean;
}

/** Returns the destination of this process's audit lines. An embedded cluster uses the program's logger. */
export function auditOutputOf({ log, auditOutput }: Pick<Platform, 'log' | 'auditOutput'>): AuditOutput {
  return auditOutput ?? (({ level, time: _, message, ...fields }) => log[level](fields, message));
}

/**
 * Creates the writer of the audit log. It opens the file for each line, so the file can be rotated at any time, and several brokers can
 * share it. While the file cannot be written, the lines go to the output of the process.
 * @throws DiskError if the file cannot be created
 */
export function createAuditWriter(
  platform: Pick<Platform, 'log' | 'disk' | 'settingsDisk' | 'auditOutput'>,
  { path, isOpen }: AuditWriterOptions,
): AuditOutput {
  const { log, disk, settingsDisk = disk } = platform;
  const output = auditOutputOf(platform);
  if (!path) return isOpen ? (line) => levelsOf(log)?.isEnabled(undefined, 'info') !== false && output(line) : output;
  settingsDisk.append(path, Buffer.alloc(0));
  let hasFailed = false;
  return (line) => {
    try {
      // After a failed write, start with a line break, because the file may end with an incomplete line.
      settingsDisk.append(path, Buffer.from(`${hasFailed ? '\n' : ''}${formatAuditLine(line)}`));
      hasFailed = false;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (!hasFailed) log.error({ path, error: error.message }, 'could not write to audit.log.file, printing the audit log instead');
      hasFailed = true;
      output(line);
    }
  };
}
