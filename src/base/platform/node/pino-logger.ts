import { createRequire } from 'node:module';
import { isError, shortText } from '#util';
import { type AuditOutput, formatAuditLine } from '../audit-output.ts';
import type { Clock } from '../clock.ts';
import type { Logger } from '../log.ts';
import { LogLimiter } from '../log-limiter.ts';
import { NodeClock } from './clock.ts';
import { formatLogLine } from './format-log-line.ts';

/** Maximum length of a string in a log line. Longer strings, such as a stack trace with a long message, are truncated. */
const maxTextLength = 4_000;
/** Maximum number of list items in a log line. */
const maxItems = 100;

/** Destination of complete log lines. */
export interface LineDestination {
  write(line: string): unknown;
}

/**
 * Creates a logger that writes to stderr, because stdout is for program output. Writes synchronously, so that a crash loses no lines.
 * Ignores write errors, such as a full disk. Above level debug, logs at most 5 similar lines per second. Lines are similar if they have the
 * same level and the same message, apart from numbers.
 * @param options.format 'human': one readable line per event; 'json': one object per line. Default: human on a terminal, otherwise JSON
 */
export function pinoLogger(
  options: {
    level?: 'debug' | 'info' | 'warn' | 'error' | 'silent';
    format?: 'human' | 'json';
    destination?: LineDestination;
    clock?: Clock;
  } = {},
): Logger {
  const pino = loadPino();
  const format = options.format ?? (process.stderr.isTTY ? 'human' : 'json');
  const destination = options.destination ?? openStderr(pino);
  const clock = options.clock ?? new NodeClock();
  const limitedLevels = Object.values(pino.levels.values).filter((level) => level > pino.levels.values['debug']!);
  const limiters = new Map(limitedLevels.map((level) => [level, new LogLimiter(clock, { intervalMs: 1_000, linesPerKey: 5 })]));
  // Serialize only real Error objects, because many callers log an error's message as a string instead.
  const serializeError = (error: unknown) => (isError(error) ? shortenFields({ ...pino.stdSerializers.err(error) }) : error);
  return pino(
    {
      level: options.level ?? 'info',
      // Omit process id and host name, because log collectors add them.
      base: null,
      messageKey: 'message',
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }), log: shortenFields },
      serializers: { error: serializeError, err: serializeError },
      hooks: {
        logMethod([fields, text], log, level) {
          const message = shortenText(String(text));
          const reportSuppressed = (notice: string) => log.call(this, {}, `${notice}: ${message}`);
          if (limiters.get(level)?.admit(message.replace(/\d+/g, '0'), reportSuppressed) !== false) log.call(this, fields, message);
        },
      },
    },
    format === 'json' ? destination : { write: (line: string) => destination.write(formatLogLine(line)) },
  );
}

/** Writes audit lines to stderr, synchronously and in the default format of {@link pinoLogger}. */
export function stderrAuditOutput(): AuditOutput {
  const destination = openStderr(loadPino());
  return (line) => destination.write(process.stderr.isTTY ? formatLogLine(JSON.stringify(line)) : formatAuditLine(line));
}

/** pino is loaded when the first logger is created, so that an embedded cluster without a logger starts faster. */
function loadPino(): typeof import('pino').pino {
  return (createRequire(import.meta.url)('pino') as typeof import('pino')).pino;
}

/** Maximum number of buffered bytes while stderr cannot be written, for example because the disk is full. Further log lines are dropped. */
const maxUnwrittenBytes = 1024 * 1024;

function openStderr(pino: typeof import('pino').pino): LineDestination {
  const stream = pino.destination({ dest: 2, sync: true, maxLength: maxUnwrittenBytes });
  // Without an error handler, a failed write would crash the process. The logger continues with the next line.
  stream.on('error', () => {});
  return stream;
}

/**
 * Shortens long strings and lists in the fields of a log line. Some field values come from clients: a request can contain megabytes of
 * topic names. Returns the same object if nothing is too long.
 */
function shortenFields(fields: Record<string, unknown>): Record<string, unknown> {
  let shortened: Record<string, unknown> | undefined;
  for (const [key, value] of Object.entries(fields)) {
    const short = shortenValue(value);
    if (short === value) continue;
    shortened ??= { ...fields };
    shortened[key] = short;
  }
  return shortened ?? fields;
}

function shortenText(text: string): string {
  return text.length > maxTextLength ? `${shortText(text, maxTextLength)} (${text.length} characters)` : text;
}

function shortenValue(value: unknown): unknown {
  if (typeof value === 'string') return shortenText(value);
  if (Array.isArray(value) && value.length > maxItems) return [...value.slice(0, maxItems), `... (${value.length} items)`];
  return value;
}
