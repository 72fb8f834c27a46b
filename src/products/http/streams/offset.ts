import { HttpProblem } from '../errors/problem.ts';

/**
 * A position in a stream: the Kafka offset of the next message to read. In a fork, the inherited messages come first, so the offsets of the
 * fork's own topic are shifted.
 */
export type Position = number;

const high = '0000000000000000_';

/** Formats a position as an offset of the Durable Streams protocol. The text sorts like the position. */
export function formatOffset(position: Position): string {
  return high + String(position).padStart(16, '0');
}

/**
 * Parses a stream offset. Returns Infinity for a well-formed offset that no stream can reach. @throws HttpProblem 400 if it is malformed
 */
export function parseOffset(text: string): Position {
  if (!/^\d{16}_\d{16}$/.test(text))
    throw new HttpProblem(400, 'INVALID_REQUEST', 'The offset is invalid. Use -1, now, or the Stream-Next-Offset of an earlier response');
  return text.startsWith(high) ? Number(text.slice(high.length)) : Number.POSITIVE_INFINITY;
}
