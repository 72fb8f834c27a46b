import type { HttpProblem } from '../errors/problem.ts';
import { problemDetails } from '../errors/problem-format.ts';
import { gapAsJson } from './gap-json.ts';
import type { RecordGap } from './positions.ts';

/** How long an EventSource waits before it connects again. */
const retryMs = 1_000;
/** Event id that marks the end of a stream. An EventSource that connects again with this id gets status 204, and stops. */
export const finalEventId = 'end';

/** The text format of a streamed response with records. */
export interface StreamFormat {
  readonly contentType: string;
  start(cursor: string): string;
  record(json: string, cursor: string): string;
  gap(gap: RecordGap, cursor: string): string;
  progress(json: string, cursor: string): string;
  /** Keeps the connection open while there are no records. Proxies close idle connections. */
  keepAlive(cursor: string): string;
  /**
   * Returns the text that ends an interrupted stream, for example when the server stops. The client should continue with another request.
   */
  interrupted(): string;
  /** The text that ends a stream after all requested records have been sent. */
  complete(): string;
  failed(problem: HttpProblem): string;
}

/** Server-Sent Events. The id of each event is the cursor after it, so that an EventSource resumes automatically. */
export const eventStream: StreamFormat = {
  contentType: 'text/event-stream; charset=utf-8',
  // Send the cursor in an event before the first record, so that a web page can resume on another broker.
  start: (cursor) => `retry: ${retryMs}\nid: ${cursor}\nevent: position\ndata: {}\n\n`,
  record: (json, cursor) => `id: ${cursor}\ndata: ${json}\n\n`,
  gap: (gap, cursor) => `id: ${cursor}\nevent: gap\ndata: ${gapAsJson(gap)}\n\n`,
  progress: (json, cursor) => `id: ${cursor}\nevent: progress\ndata: ${json}\n\n`,
  // An event without data is not dispatched, but EventSource remembers its id.
  keepAlive: (cursor) => `:\nid: ${cursor}\n\n`,
  interrupted: () => `retry: ${retryMs}\n\n`,
  complete: () => `id: ${finalEventId}\nevent: end\ndata: {}\n\n`,
  failed: (problem) => `id: ${finalEventId}\nevent: error\ndata: ${problemDetails.serialize(problem)}\n\n`,
};

/** One JSON object per line. Each record has the field `cursor`. */
export const jsonLines: StreamFormat = {
  contentType: 'application/x-ndjson; charset=utf-8',
  start: () => '',
  record: (json, cursor) => `${json.slice(0, -1)},"cursor":"${cursor}"}\n`,
  gap: (gap, cursor) => `{"gap":${gapAsJson(gap)},"cursor":"${cursor}"}\n`,
  progress: (json, cursor) => `{"progress":${json},"cursor":"${cursor}"}\n`,
  keepAlive: () => '\n',
  interrupted: () => '',
  complete: () => '',
  failed: (problem) => `{"problem":${problemDetails.serialize(problem)}}\n`,
};

/**
 * Formats an error for an EventSource. A temporary error makes the EventSource reconnect. A permanent error is sent as an event. The
 * EventSource then reconnects once, gets status 204, and stops.
 */
export function problemAsEvents(problem: HttpProblem): string {
  if (problem.status !== 429 && problem.status !== 503) return `retry: ${retryMs}\n${eventStream.failed(problem)}`;
  const seconds = Number(problem.headers['retry-after'] ?? 1);
  return `: ${problem.message.replaceAll(/\s+/g, ' ')}\nretry: ${seconds * 1_000}\n\n`;
}
