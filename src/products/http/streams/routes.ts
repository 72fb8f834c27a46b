import { Readable } from 'node:stream';
import type { FastifyReply, FastifyRequest } from 'fastify';
import Type, { type Static } from 'typebox';
import { HttpProblem } from '../errors/problem.ts';
import { assertEndIsCurrent } from '../records/serve-records.ts';
import { afterEarlierRequests } from '../request/connection-order.ts';
import { baseUrlOf } from '../request/reverse-proxy.ts';
import type { RouteContext } from '../route/context.ts';
import { type Route, rawRoute } from '../route/route.ts';
import { text } from '../route/schemas.ts';
import { DurableStreams } from './durable-streams.ts';
import { nextCursor } from './events.ts';
import { parseCreateRequest, readAppendRequest } from './headers.ts';
import { formatOffset, type Position, parseOffset } from './offset.ts';
import { isBinary, type Page, StreamReader } from './read.ts';
import type { StreamState } from './stream-state.ts';

const params = Type.Object({ name: text('identifier', { description: 'Name of the stream. May contain slashes.', examples: ['chat'] }) });
const path = '/v1/stream/{name}';
const common = { path, isPathOpen: true, tag: 'Streams', params } as const;
/** Declares optional headers. streams/headers.ts parses them. */
const textHeaders = (...names: string[]) => Type.Object(Object.fromEntries(names.map((name) => [name, Type.Optional(text('identifier'))])));
const anyBody = { '*/*': Type.Unknown() };

/**
 * Maximum wait of a client's first long poll, and of its later polls. The first poll ends sooner, so that the client gets its cursor
 * quickly.
 */
const [firstPollMs, nextPollsMs] = [3_000, 20_000];

/** A stream can have any content type. Browsers must not run scripts in it, and other sites must not embed it. */
const securityHeaders = { 'content-security-policy': 'sandbox', 'cross-origin-resource-policy': 'same-origin' };

const Query = Type.Object(
  {
    offset: Type.Optional(
      text('identifier', { description: '`-1` (default) for the start, `now` for the end, or the `Stream-Next-Offset` of a response.' }),
    ),
    live: Type.Optional(Type.Union([Type.Literal('long-poll'), Type.Literal('sse')], { description: 'Waits for new messages.' })),
    cursor: Type.Optional(text('identifier', { description: 'The `Stream-Cursor` of the previous response.' })),
  },
  { additionalProperties: true },
);

export const streamRoutes: readonly Route[] = [
  rawRoute({
    ...common,
    id: 'createStream',
    isExperimental: true,
    quota: 'produced',
    method: 'PUT',
    summary: 'Create a durable stream',
    description:
      'Implements [Durable Streams](https://github.com/durable-streams/durable-streams) 1.0. The body contains the first messages. Options are in the headers `Stream-TTL`, `Stream-Expires-At`, `Stream-Closed` and `Stream-Forked-From`.',
    headers: textHeaders(
      'stream-ttl',
      'stream-expires-at',
      'stream-closed',
      'stream-forked-from',
      'stream-fork-offset',
      'stream-fork-sub-offset',
    ),
    requests: anyBody,
    responses: anyBody,
    async handle({ params: { name }, headers }, context, request, reply) {
      await context.body.bytes();
      const { isNew, state } = await streamsFor(name, context, request).create(name, parseCreateRequest(headers, context.body));
      const location = `${baseUrlOf(request) ?? ''}${request.url.split('?', 1)[0]}`;
      return send(reply, isNew ? 201 : 200, { ...headersOf(state), 'content-type': state.contentType, ...(isNew && { location }) });
    },
  }),
  rawRoute({
    ...common,
    id: 'appendToStream',
    isExperimental: true,
    quota: 'produced',
    method: 'POST',
    summary: 'Append to a durable stream, or close it',
    description:
      'In a JSON stream, each element of an array is a message. `Stream-Closed: true` closes the stream. With `Producer-Id`, `Producer-Epoch` and `Producer-Seq`, a repeated request has no effect.',
    headers: textHeaders('stream-closed', 'stream-seq', 'producer-id', 'producer-epoch', 'producer-seq'),
    requests: anyBody,
    responses: anyBody,
    async handle({ params: { name }, headers }, context, request, reply) {
      await afterEarlierRequests(request.raw);
      const append = await readAppendRequest(headers, context.body);
      const { state, isDuplicate, producerSequence } = await streamsFor(name, context, request).append(name, append);
      const producer = append.producer !== undefined &&
        producerSequence !== undefined && { 'producer-epoch': append.producer.epoch, 'producer-seq': producerSequence };
      const status = append.producer === undefined || isDuplicate || append.messages.length === 0 ? 204 : 200;
      return send(reply, status, { ...headersOf(state), ...producer });
    },
  }),
  rawRoute({
    ...common,
    id: 'readStream',
    isExperimental: true,
    quota: 'fetched',
    method: 'GET',
    summary: 'Read a durable stream, and follow it',
    description:
      'Returns the messages after `offset`. Continue with the header `Stream-Next-Offset`. `Stream-Up-To-Date` marks the current end, `Stream-Closed` the last response. HEAD returns only the headers.',
    query: Query,
    responses: { ...anyBody, 'text/event-stream': Type.String() },
    async handle({ params: { name }, query, headers }, context, request, reply) {
      rejectTopicParameters(query);
      const streams = streamsFor(name, context, request);
      let stream = await streams.open(name);
      if (startOf(query, stream.state) > stream.state.tail) {
        // Before rejecting the offset, wait until this broker has contact with the controller. Without contact, the broker may not know
        // that the stream's partition has a new leader.
        await assertEndIsCurrent(context, context.retryTimeouts.leaderMs);
        stream = await streams.open(name);
      }
      if (request.method === 'HEAD') return send(reply, 200, { ...metadataOf(stream.state), 'cache-control': 'no-store' });
      const from = startOf(query, stream.state);
      if (from > stream.state.tail) throw new HttpProblem(400, 'OFFSET_OUT_OF_RANGE', 'The offset is after the end of the stream');
      await streams.renew(stream);
      const reader = new StreamReader({
        streams,
        caller: context.caller,
        name,
        stream,
        quota: context.quota,
        clock: context.clock,
        signal: signalOf(reply, context),
      });
      if (query.live === 'sse') return sendEvents(reply, stream.state, Readable.from(reader.events(from, query.cursor)));
      if (query.live === 'long-poll')
        return sendLongPoll(reply, reader, { from, cursor: query.cursor, contentType: stream.state.contentType }, context);
      const page = await reader.readPage(from);
      const isNow = query.offset === 'now';
      const etag = `"${stream.log.topic.id}:${from}:${page.next}${page.isClosed ? ':c' : ''}"`;
      if (!isNow && headers['if-none-match'] === etag) return send(reply, 304, { etag });
      const caching: Headers = isNow
        ? { 'cache-control': 'no-store' }
        : { etag, 'cache-control': page.isUpToDate ? 'no-cache' : 'private, max-age=60' };
      return send(reply, 200, { ...headersOfPage(page), ...caching, 'content-type': stream.state.contentType }, page.body);
    },
  }),
  rawRoute({
    ...common,
    id: 'deleteStream',
    isExperimental: true,
    method: 'DELETE',
    summary: 'Delete a durable stream',
    description: 'Forks of the stream keep the messages that they have inherited.',
    responses: {},
    async handle({ params: { name } }, context, request, reply) {
      await streamsFor(name, context, request).delete(name);
      return send(reply, 204, {});
    },
  }),
];

/**
 * Query parameters of the topic routes, which stream routes reject because using them there is a mistake. This deviates from the Durable
 * Streams protocol, which requires a server to ignore unknown parameters.
 */
const topicParameters = ['from', 'partition', 'limit', 'wait'];

/** @throws HttpProblem 400 */
function rejectTopicParameters(query: object): void {
  const name = topicParameters.find((each) => each in query);
  if (name !== undefined)
    throw new HttpProblem(
      400,
      'INVALID_REQUEST',
      `Parameter "${name}" is for topics, not for streams. Use offset=-1 for the start, offset=now for the end, and live=sse to follow.`,
    );
}

type Headers = Readonly<Record<string, string | number>>;

function streamsFor(
  name: string,
  { cluster, retryTimeouts, streams, isReadOnly, client: { principal, remote } }: RouteContext,
  { headers }: FastifyRequest,
): DurableStreams {
  if (name === '__ds' || name.startsWith('__ds/'))
    throw new HttpProblem(501, 'SUBSCRIPTIONS_UNSUPPORTED', 'Subscriptions of Durable Streams are not supported');
  const client = JSON.stringify([principal, remote?.host, headers.authorization]);
  return new DurableStreams({ cluster, retryTimeouts, shared: streams, client, isReadOnly });
}

/** Returns the position at which a request starts to read. @throws HttpProblem 400 */
function startOf({ offset, live }: Static<typeof Query>, { tail }: StreamState): Position {
  if (offset === undefined && live !== undefined) throw new HttpProblem(400, 'INVALID_REQUEST', `live=${live} requires an offset`);
  if (offset === undefined || offset === '-1') return 0;
  if (offset === 'now') return tail;
  return parseOffset(offset);
}

/** A signal that is aborted when the client has disconnected or the server stops. */
function signalOf(reply: FastifyReply, { closing }: RouteContext): AbortSignal {
  const disconnected = new AbortController();
  reply.raw.once('close', () => disconnected.abort());
  if (reply.raw.destroyed) disconnected.abort();
  return AbortSignal.any([closing, disconnected.signal]);
}

async function sendLongPoll(
  reply: FastifyReply,
  reader: StreamReader,
  { from, cursor, contentType }: { from: Position; cursor: string | undefined; contentType: string },
  { clock }: RouteContext,
): Promise<FastifyReply> {
  await reader.waitForMessages(from, cursor === undefined ? firstPollMs : nextPollsMs);
  const page = await reader.readPage(from);
  const headers = { ...headersOfPage(page), 'cache-control': 'no-store', 'stream-cursor': nextCursor(clock.now(), cursor) };
  return page.isEmpty ? send(reply, 204, headers) : send(reply, 200, { ...headers, 'content-type': contentType }, page.body);
}

function sendEvents(reply: FastifyReply, { contentType }: StreamState, events: Readable): FastifyReply {
  const encoding = isBinary(contentType) && { 'stream-sse-data-encoding': 'base64' };
  return send(reply, 200, { 'content-type': 'text/event-stream', 'cache-control': 'no-cache', ...encoding }, events);
}

function send(reply: FastifyReply, status: number, headers: Headers, body?: Buffer | Readable): FastifyReply {
  return reply.code(status).headers(securityHeaders).headers(headers).send(body);
}

function headersOf({ tail, isClosed }: StreamState): Headers {
  return { 'stream-next-offset': formatOffset(tail), ...(isClosed && { 'stream-closed': 'true' }) };
}

function headersOfPage({ next, isUpToDate, isClosed }: Page): Headers {
  return {
    'stream-next-offset': formatOffset(next),
    ...(isUpToDate && { 'stream-up-to-date': 'true' }),
    ...(isClosed && { 'stream-closed': 'true' }),
  };
}

function metadataOf(state: StreamState): Headers {
  return {
    ...headersOf(state),
    'content-type': state.contentType,
    ...(state.ttl !== undefined && { 'stream-ttl': state.ttl }),
    ...(state.expiresAt !== undefined && { 'stream-expires-at': new Date(state.expiresAt).toISOString() }),
  };
}
