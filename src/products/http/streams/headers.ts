import type { IncomingHttpHeaders } from 'node:http';
import { HttpProblem } from '../errors/problem.ts';
import type { RequestBody } from '../request/request-body.ts';
import { pathPrefixOf } from '../request/reverse-proxy.ts';
import type { AppendRequest, ProducerRequest } from './append.ts';
import type { CreateRequest, ForkRequest } from './create.ts';
import { readMessages } from './messages.ts';
import { parseOffset } from './offset.ts';

const streamPath = '/v1/stream/';

/** Reads the headers of a request that creates a stream. @throws HttpProblem 400 */
export function parseCreateRequest(headers: IncomingHttpHeaders, body: RequestBody): CreateRequest {
  const { 'content-type': contentType = '' } = headers;
  const ttl = integerOf(headers, 'stream-ttl');
  const expiresAt = expiryOf(headers);
  if (ttl !== undefined && expiresAt !== undefined) throw invalid('Stream-TTL and Stream-Expires-At are mutually exclusive');
  return {
    contentType: /^[\w-]+\/[\w-]+/.test(contentType) ? contentType : undefined,
    ttl,
    expiresAt,
    closes: closesStream(headers),
    readMessages: (type) => readMessages(type, body),
    fork: forkOf(headers),
  };
}

/** Reads a request that appends to a stream or closes it. @throws HttpProblem 400 */
export async function readAppendRequest(headers: IncomingHttpHeaders, body: RequestBody): Promise<AppendRequest> {
  const isEmpty = (await body.bytes()).length === 0;
  const closes = closesStream(headers);
  const { 'content-type': contentType } = headers;
  const producer = producerOf(headers);
  if (isEmpty && !closes) throw invalid('The body is empty. Only a request with Stream-Closed: true may have no body');
  if (!isEmpty && !contentType) throw invalid('The Content-Type header is missing');
  const messages = isEmpty ? [] : await readMessages(contentType!, body);
  if (!isEmpty && messages.length === 0) throw invalid('The array contains no messages');
  return { contentType, messages, closes, sequence: textOf(headers, 'stream-seq'), producer };
}

function closesStream(headers: IncomingHttpHeaders): boolean {
  return textOf(headers, 'stream-closed')?.toLowerCase() === 'true';
}

function expiryOf(headers: IncomingHttpHeaders): number | undefined {
  const text = textOf(headers, 'stream-expires-at');
  if (text === undefined) return undefined;
  const time = Date.parse(text);
  if (Number.isNaN(time) || !/^\d{4}-\d\d-\d\dT/i.test(text)) throw invalid('Stream-Expires-At must be a time as in RFC 3339');
  return time;
}

function forkOf(headers: IncomingHttpHeaders): ForkRequest | undefined {
  const source = textOf(headers, 'stream-forked-from');
  const offset = textOf(headers, 'stream-fork-offset');
  const subOffset = integerOf(headers, 'stream-fork-sub-offset');
  if (source === undefined) {
    if (offset !== undefined || subOffset !== undefined) throw invalid('Stream-Fork-Offset requires Stream-Forked-From');
    return undefined;
  }
  const start = [pathPrefixOf(headers) + streamPath, streamPath].find((path) => source.startsWith(path));
  if (start === undefined) throw invalid(`Stream-Forked-From must be a path that starts with ${streamPath}`);
  return {
    stream: decodePath(source.slice(start.length)),
    offset: offset === undefined ? undefined : parseOffset(offset),
    subOffset: subOffset ?? 0,
  };
}

function decodePath(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    throw invalid('Stream-Forked-From has invalid percent-encoding');
  }
}

function producerOf(headers: IncomingHttpHeaders): ProducerRequest | undefined {
  const id = textOf(headers, 'producer-id');
  const epoch = integerOf(headers, 'producer-epoch');
  const sequence = integerOf(headers, 'producer-seq');
  if (id === undefined && epoch === undefined && sequence === undefined) return undefined;
  if (!id || epoch === undefined || sequence === undefined)
    throw invalid('Producer-Id, Producer-Epoch and Producer-Seq must be used together, and Producer-Id must not be empty');
  return { id, epoch, sequence };
}

/** Reads a number without sign and leading zeros, up to 2^53 - 1. */
function integerOf(headers: IncomingHttpHeaders, name: string): number | undefined {
  const text = textOf(headers, name);
  if (text === undefined) return undefined;
  if (!/^(0|[1-9]\d{0,15})$/.test(text) || !Number.isSafeInteger(Number(text)))
    throw invalid(`${name} must be an integer from 0 to 2^53 - 1`);
  return Number(text);
}

function textOf(headers: IncomingHttpHeaders, name: string): string | undefined {
  const value = headers[name];
  return Array.isArray(value) ? value.join(', ') : value;
}

function invalid(message: string): HttpProblem {
  return new HttpProblem(400, 'INVALID_REQUEST', message);
}
