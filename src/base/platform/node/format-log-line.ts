import { escapeControlCharacters } from '#util';

/** Converts a JSON log line to readable text: time of day, level, message, and fields as key=value. The result ends with a line feed. */
export function formatLogLine(json: string): string {
  const { time, level, message, ...fields } = JSON.parse(json) as Record<string, unknown>;
  const parts = [timeOfDay(time), String(level).toUpperCase().padEnd(5), String(message ?? '')];
  for (const [key, value] of Object.entries(fields)) parts.push(`${key}=${formatFieldValue(value)}`);
  return `${escapeControlCharacters(parts.join(' '))}\n`;
}

/** Formats a timestamp as hh:mm:ss.mmm in local time. */
function timeOfDay(time: unknown): string {
  const at = new Date(String(time));
  const twoDigits = (value: number): string => String(value).padStart(2, '0');
  return `${twoDigits(at.getHours())}:${twoDigits(at.getMinutes())}:${twoDigits(at.getSeconds())}.${String(at.getMilliseconds()).padStart(3, '0')}`;
}

function formatFieldValue(value: unknown): string {
  if (isError(value)) return quoteIfNeeded(value.code === undefined ? value.message : `${value.message} [${value.code}]`);
  return typeof value === 'string' ? quoteIfNeeded(value) : JSON.stringify(value);
}

function isError(value: unknown): value is { type: string; message: string; stack: string; code?: string } {
  return typeof value === 'object' && value !== null && 'stack' in value && 'message' in value;
}

/** Quotes text that contains spaces, quotes, `=` or control characters. */
function quoteIfNeeded(text: string): string {
  return /^[^\s"=\p{Cc}]+$/u.test(text) ? text : JSON.stringify(text);
}
