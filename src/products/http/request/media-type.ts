import type { IncomingHttpHeaders } from 'node:http';

const ndjsonTypes: ReadonlySet<string> = new Set([
  'application/x-ndjson',
  'application/ndjson',
  'application/jsonl',
  'application/x-jsonl',
  'application/jsonlines',
  'application/x-jsonlines',
]);

/** The media type of a body in lower case, without parameters. Empty if the header is missing. */
export function mediaTypeOf(headers: IncomingHttpHeaders): string {
  return (headers['content-type'] ?? '').split(';', 1)[0]!.trim().toLowerCase();
}

/** True for an NDJSON body, which has one JSON value per line. Such a body may be endless. */
export function isNdjson(headers: IncomingHttpHeaders): boolean {
  return ndjsonTypes.has(mediaTypeOf(headers));
}
