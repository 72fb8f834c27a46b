import type { HttpProblem } from '../errors/problem.ts';
import { problemDetails } from '../errors/problem-format.ts';
import type { Position } from './offset.ts';
import { formatOffset } from './offset.ts';

/** Length of a cursor interval. A cursor is the number of these intervals since 9 October 2024. */
const cursorIntervalMs = 20_000;
const cursorEpoch = 1_728_432_000_000;
/**
 * Maximum jitter of a cursor, as a number of cursor intervals. This equals one hour. Jitter is added if the client already has the current
 * cursor.
 */
const maxJitter = 180;

/**
 * Returns the cursor of a live response. The client adds it to its next URL, so that a cache does not return an old response forever.
 * @param previous cursor in the request
 */
export function nextCursor(now: number, previous: string | undefined): string {
  const current = Math.floor((now - cursorEpoch) / cursorIntervalMs);
  const known = previous !== undefined && /^\d{1,15}$/.test(previous) ? Number(previous) : -1;
  return String(known < current ? current : known + 1 + (Math.floor(now) % maxJitter));
}

/** Formats messages as a server-sent event. In a text stream, each line has its own `data:`. */
export function dataEvent(body: Buffer, encoding: 'base64' | 'utf8'): string {
  const lines = body.toString(encoding).split(/\r\n|\r|\n/);
  return `event: data\n${lines.map(dataLine).join('')}\n`;
}

/** Formats the control event that follows each data event. It contains the offset at which the client resumes. */
export function controlEvent(options: {
  readonly next: Position;
  readonly cursor: string;
  readonly isUpToDate: boolean;
  readonly isClosed: boolean;
}): string {
  const streamNextOffset = formatOffset(options.next);
  const control = options.isClosed
    ? { streamNextOffset, streamClosed: true, upToDate: true }
    : { streamNextOffset, streamCursor: options.cursor, ...(options.isUpToDate && { upToDate: true }) };
  return `event: control\ndata:${JSON.stringify(control)}\n\n`;
}

/** Formats the last event of a stream that has failed. */
export function errorEvent(problem: HttpProblem): string {
  return `event: error\ndata:${problemDetails.serialize(problem)}\n\n`;
}

/** Formats a `data` line of a server-sent event. Clients remove one space after the colon, so a leading space is doubled. */
function dataLine(line: string): string {
  return `data:${line.startsWith(' ') ? ' ' : ''}${line}\n`;
}
