import { escapeControlCharacters } from '#util';

/** A line of the audit log. It has the same fields as a line of the broker's normal log output. */
export interface AuditLine {
  readonly level: 'info' | 'warn';
  /** ISO 8601. */
  readonly time: string;
  readonly message: string;
  readonly [field: string]: unknown;
}

/** Writes a line of the audit log. Unlike a logger, it has no level, and neither suppresses nor shortens lines. */
export type AuditOutput = (line: AuditLine) => void;

/**
 * Formats a line as JSON, followed by a line feed. Also escapes the control characters that JSON allows unescaped, because terminals
 * interpret them.
 */
export function formatAuditLine(line: AuditLine): string {
  return `${escapeControlCharacters(JSON.stringify(line))}\n`;
}
