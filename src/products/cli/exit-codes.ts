/** The exit codes of the program. Listed in every --help and in docs/reference/command-line.md. */
export const exitCodes = {
  ok: 0,
  failed: 1,
  /** The command line or a setting is invalid, so a retry would fail again. */
  usage: 2,
  notFound: 3,
  /** A broker does not respond, or the cluster is not ready. */
  notReady: 4,
  /** A schema is incompatible with the schemas in the registry. */
  incompatible: 5,
  invalidSchema: 6,
  staleBackup: 7,
  damagedBackup: 8,
  interrupted: 130,
  terminated: 143,
} as const;

export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

const exitCodeMeanings: Readonly<Record<string, string>> = {
  0: 'done',
  1: 'failed',
  2: 'invalid command line or setting',
  3: 'not found: no such topic, partition, group or broker',
  4: 'not ready: a broker does not respond in time',
  130: 'interrupted (Ctrl-C)',
  143: 'terminated (SIGTERM)',
};

/**
 * Formats the exit codes for --help.
 * @param overrides texts that replace the default texts for one command, by exit code; null omits the exit code
 */
export function exitCodesHelp(overrides: Readonly<Record<string, string | null>> = {}): string {
  // Object.entries returns integer keys in ascending order, so the exit codes are sorted.
  const lines = Object.entries({ ...exitCodeMeanings, ...overrides }).filter(([, meaning]) => meaning !== null);
  return `
Exit codes:
${lines.map(([code, meaning]) => `  ${code.padEnd(4)} ${meaning}`).join('\n')}`;
}
