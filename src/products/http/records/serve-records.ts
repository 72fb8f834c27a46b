import type { OutgoingHttpHeaders } from 'node:http';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { findOffsets, type Isolation, latestTimestamp, nameOf, partitionOf, readMetadata, startRecordThread } from '#client';
import { createRecordFilter, type FilterQuery } from '#client/filter/record-filter.ts';
import { sleep } from '#platform';
import { parsePosition, type ValueFormat } from '#text';
import { HttpProblem, httpProblemOfException, toHttpProblem } from '../errors/problem.ts';
import { jsonContentType } from '../errors/problem-format.ts';
import { toJson } from '../json.ts';
import { joinResponse } from '../request/body-memory.ts';
import { pathPrefixOf } from '../request/reverse-proxy.ts';
import { authorize, type RouteContext } from '../route/context.ts';
import { createDecoder } from '../schemas/codecs.ts';
import { CursorWriter, isCursor } from './cursor.ts';
import { gapAsJson } from './gap-json.ts';
import type { EndOffsets } from './read-position.ts';
import { type RecordPage, readPage } from './record-page.ts';
import { type BlockedPartition, RecordReader } from './record-reader.ts';
import { RecordStream } from './record-stream.ts';
import type { SearchServices } from './scan-records.ts';
import { SearchProgress } from './search-progress.ts';
import { SearchSchemas } from './search-schemas.ts';
import { findStartPositions, type KnownPositions } from './start-positions.ts';
import { eventStream, finalEventId, jsonLines, type StreamFormat } from './stream-format.ts';
import { StreamOutput } from './stream-output.ts';
import { parseWait } from './wait-parameter.ts';

const defaultPageRecords = 100;
const defaultPageBytes = 1024 * 1024;
const maxPageWaitMs = 5 * 60_000;
/**
 * Maximum number of partitions per request. The cursor must fit into a header, because an EventSource sends it in one, and many proxies accept
 * only 16 KiB of headers.
 */
export const maxPartitions = 1_000;
/** How long the client of a stream may take to read the data that was sent. Other responses have a shorter timeout. */
const streamTimeoutMs = 10 * 60_000;
const sessionCheckIntervalMs = 50;

/** The checked query parameters of a request for records. */
export interface RecordQuery extends FilterQuery {
  readonly from?: string;
  readonly offset?: string;
  readonly partition?: readonly number[];
  readonly limit?: number;
  readonly maxBytes?: number;
  readonly wait?: string;
  readonly value?: ValueFormat;
  readonly decode?: boolean;
  readonly until?: string;
  readonly isolation?: Isolation;
  readonly progress?: boolean;
}

/** Returns records as a page, as NDJSON or as Server-Sent Events, depending on the Accept header. */
export async function serveRecords(
  topics: readonly string[],
  query: RecordQuery,
  context: RouteContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<unknown> {
  const format = selectFormat(request.headers.accept);
  const lastEventId = format === eventStream ? request.headers['last-event-id'] : undefined;
  // With status 204, an EventSource does not connect again.
  if (lastEventId === finalEventId) return reply.code(204).send();
  const filter = createRecordFilter(query);
  const waitMs = query.wait === undefined ? undefined : parseWait(query.wait);
  if (filter !== undefined && query.until !== undefined) startRecordThread();
  const from = (typeof lastEventId === 'string' && lastEventId) || query.from || (format === undefined ? 'earliest' : 'latest');
  if (query.offset !== undefined && query.from !== undefined && !isCursor(query.from))
    throw new HttpProblem(400, 'INVALID_REQUEST', 'Use either "from" or "offset", not both.');
  const positions = await findPositions(topics, { ...query, from }, context, reply);
  const isOffset = query.offset === undefined ? parsePosition(from)?.at === 'offset' : !isCursor(from);
  if (isOffset) await assertOffsetExists(positions[0]!, context);
  const ends = await findEnds(positions, { ...query, progress: query.progress && format !== undefined }, context, reply);
  const { cluster, caller, tails, memory } = context;
  const { value: values = 'json', decode = values === 'json', limit, maxBytes = defaultPageBytes } = query;
  const decoder = createDecoder(context);
  // Filters match against decoded values, even if the client asks for the raw bytes.
  const schemas =
    filter?.needsPayloads && query.decode !== false
      ? new SearchSchemas(decoder, () => context.registries.mayHaveSchemas(cluster))
      : undefined;
  const reader = new RecordReader({
    cluster,
    caller,
    tails,
    memory,
    topics: positions,
    isolation: query.isolation,
    search: filter && { filter, quota: context.quota, schemas },
    decoding: decode ? { decoder, quota: context.quota } : undefined,
    limit: query.limit ?? (format === undefined ? defaultPageRecords : undefined),
    mergesFewPartitions: format === undefined && filter === undefined && isCursor(from),
    lastFetched: positions.find(({ lastRead }) => lastRead !== undefined)?.lastRead,
    includesNewPartitions: query.partition === undefined && query.until === undefined,
    ...(query.until !== undefined && { ends: ends! }),
  });
  const interrupt = () => reader.interrupt();
  reply.raw.once('close', interrupt);
  context.closing.addEventListener('abort', interrupt);
  if (context.closing.aborted || reply.raw.destroyed) interrupt();
  try {
    if (format !== undefined) {
      const progress = query.progress ? new SearchProgress(reader, ends!) : undefined;
      const streamRequest = {
        limit: limit ?? Number.POSITIVE_INFINITY,
        waitMs: waitMs ?? Number.POSITIVE_INFINITY,
        values,
        progress,
      };
      await sendStream(streamRequest, { reader, format }, context, request, reply);
      return undefined;
    }
    const retryMs = context.retryTimeouts.leaderMs;
    const pageRequest = {
      limit: limit ?? defaultPageRecords,
      maxBytes,
      waitMs: Math.min(waitMs ?? 0, maxPageWaitMs),
      retryMs,
      values,
      isSearch: filter !== undefined,
    };
    const page = await readPage(reader, pageRequest, { clock: context.clock, scheduler: tails.scheduler, memory });
    if (page.isAtEnd && page.records.length === 0) await assertEndIsCurrent(context, retryMs);
    const next = continueUrl(request, new CursorWriter(reader.topics).current(reader.lastFetched));
    const json = await joinResponse(pageAsJsonParts(page, page.isAtEnd ? reader.blocked : [], next), memory, context.clock);
    reply.header('content-type', jsonContentType).header('cache-control', 'no-store');
    return json;
  } finally {
    reader.close();
    context.closing.removeEventListener('abort', interrupt);
  }
}

function selectFormat(accept = ''): StreamFormat | undefined {
  if (accept.includes('text/event-stream')) return eventStream;
  return /application\/(x-ndjson|ndjson|jsonl)/.test(accept) ? jsonLines : undefined;
}

/** Checks that the client may read the topics, and finds the first offset of each partition. @throws HttpProblem, KafkaError */
export async function findPositions(
  names: readonly string[],
  { from, offset, partition, isolation }: RecordQuery & { readonly from: string },
  context: RouteContext,
  reply: FastifyReply,
): Promise<KnownPositions[]> {
  for (const topic of names) authorize(context, 'read', { topic });
  const { cluster } = context;
  // Use the broker's own metadata for a cursor, which needs no leaders. A Metadata request would describe all partitions for each page.
  const isKnown = cluster.hasLiveMetadata && isCursor(from) && names.every((name) => cluster.metadata.topics.byName(name) !== undefined);
  const described = isKnown ? undefined : await readMetadata(cluster, names);
  const known = [...new Set(names)].map((name) => {
    const topic = described === undefined ? cluster.metadata.topics.byName(name) : described.topics.get(name);
    if (topic === undefined) throw new HttpProblem(404, 'UNKNOWN_TOPIC_OR_PARTITION', `Topic ${JSON.stringify(name)} does not exist.`);
    if (topic.partitions.length === 0)
      throw new HttpProblem(
        503,
        'LEADER_NOT_AVAILABLE',
        'The topic is being created, or this broker has lost contact with the controller. Retry later.',
      );
    return topic;
  });
  const start = { from, offset: offset === undefined ? undefined : BigInt(offset), partitions: partition };
  const positions = await findStartPositions(searchServicesOf(context, reply, isolation), known, start);
  const count = positions.reduce((sum, { partitions }) => sum + partitions.length, 0);
  if (count > maxPartitions)
    throw new HttpProblem(
      400,
      'INVALID_REQUEST',
      `A request can read at most ${maxPartitions} partitions, but these topics have ${count}. Select some with partition=0.`,
    );
  return positions;
}

/**
 * Checks that the offset of a client is not after the end of the partition. Otherwise, the reader would report that records were truncated.
 * @throws HttpProblem 404
 */
async function assertOffsetExists({ name, known, partitions }: KnownPositions, context: RouteContext): Promise<void> {
  const { partition, offset } = partitions[0]!;
  // Without a leader, the end offset is unknown. Skip the check, because the reader waits for a leader anyway.
  if ((partitionOf(known, partition)?.leader ?? -1) < 0) return;
  const findEnd = async () => {
    const [end] = await findOffsets(context.cluster, [{ topic: name, partition, timestamp: latestTimestamp }]);
    return 'value' in end! ? end.value.offset : offset;
  };
  if ((await findEnd()) >= offset) return;
  // Before rejecting the offset, wait until this broker has contact with the controller. Otherwise it may not know that the partition has a
  // new leader.
  await assertEndIsCurrent(context, context.retryTimeouts.leaderMs);
  const endOffset = await findEnd();
  if (endOffset < offset)
    throw new HttpProblem(
      404,
      'OFFSET_OUT_OF_RANGE',
      `Partition ${name}-${partition} has no offset ${offset} yet. Its next record gets offset ${endOffset}.`,
      { details: { offset, endOffset } },
    );
}

/**
 * Waits until this broker has contact with the controller. Without that contact, the broker may not know the current leaders and their
 * latest records.
 * @throws HttpProblem 503
 */
export async function assertEndIsCurrent({ hasSession, clock }: RouteContext, timeoutMs: number): Promise<void> {
  const deadline = clock.monotonic() + timeoutMs;
  while (!hasSession()) {
    if (clock.monotonic() >= deadline)
      throw new HttpProblem(
        503,
        'OFFSET_NOT_AVAILABLE',
        'This broker has lost contact with the controller, so it may not know the latest records. Retry later.',
      );
    await sleep(clock, sessionCheckIntervalMs);
  }
}

/**
 * Finds the end offset of each partition: the offset for `until`, or the latest offset if the client only wants progress reports. Returns
 * undefined if the client asked for neither.
 */
async function findEnds(
  topics: readonly KnownPositions[],
  { until, progress = false, partition, isolation }: RecordQuery,
  context: RouteContext,
  reply: FastifyReply,
): Promise<EndOffsets | undefined> {
  if (until === undefined && !progress) return undefined;
  const known = topics.map((topic) => topic.known);
  const end = { from: until ?? 'latest', parameter: 'until', offset: undefined, partitions: partition } as const;
  const found = await findStartPositions(searchServicesOf(context, reply, isolation), known, end);
  return new Map(found.flatMap(({ name, partitions }) => partitions.map((each) => [nameOf({ topic: name, ...each }), each.offset])));
}

function searchServicesOf(
  { cluster, caller, tails, memory, closing }: RouteContext,
  reply: FastifyReply,
  isolation?: Isolation,
): SearchServices {
  return { cluster, caller, tails, memory, isolation, isCancelled: () => closing.aborted || reply.raw.destroyed };
}

function pageAsJsonParts({ records, gaps, isAtEnd }: RecordPage, blocked: readonly BlockedPartition[], next: string): string[] {
  const blockedField = blocked.length === 0 ? '' : `,"blocked":${toJson(blocked)}`;
  const gapsField = gaps.length === 0 ? '' : `,"gaps":[${gaps.map(gapAsJson).join(',')}]`;
  const parts = ['{"records":['];
  for (const record of records) {
    if (parts.length > 1) parts.push(',');
    parts.push(...record);
  }
  parts.push(`],"next":${JSON.stringify(next)},"atEnd":${isAtEnd}${gapsField}${blockedField}}`);
  return parts;
}

/** Returns the URL that continues at a cursor, with the other parameters of the request. */
function continueUrl({ url, headers }: FastifyRequest, cursor: string): string {
  const [path] = url.split('?', 1) as [string];
  // Take everything after the first question mark, because the query itself may contain more question marks.
  const parameters = new URLSearchParams(url.slice(path.length));
  parameters.delete('offset');
  parameters.set('from', cursor);
  return `${pathPrefixOf(headers)}${path}?${parameters}`;
}

interface StreamParts {
  readonly reader: RecordReader;
  readonly format: StreamFormat;
}

/** Sends a stream, which may take hours. An error becomes part of the stream, because the status was already sent. */
async function sendStream(
  streamRequest: ConstructorParameters<typeof RecordStream>[1],
  { reader, format }: StreamParts,
  context: RouteContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<void> {
  const { clock, tails, hasSession, log, decoded } = context;
  const response = reply.raw;
  reply.hijack();
  response.setTimeout(streamTimeoutMs);
  response.writeHead(200, {
    ...(reply.getHeaders() as OutgoingHttpHeaders),
    'content-type': format.contentType,
    'cache-control': 'no-store, no-transform',
    // Turn off nginx's response buffering, which would delay the records.
    'x-accel-buffering': 'no',
    link: `<${continueUrl(request, new CursorWriter(reader.topics).current())}>; rel="next"`,
  });
  response.flushHeaders();
  if (request.method === 'HEAD') {
    response.end();
    return;
  }
  const output = new StreamOutput(response, context);
  const countBytes = (bytes: number) => context.quota.countAndWait(bytes, output);
  try {
    const end = await new RecordStream(
      { reader, format, output, decoded, clock, scheduler: tails.scheduler, countBytes, knowsLatestRecords: hasSession },
      streamRequest,
    ).run();
    const { waitMs, limit } = streamRequest;
    const hasEnd = reader.hasEnd || waitMs < Number.POSITIVE_INFINITY || limit < Number.POSITIVE_INFINITY;
    if (end === 'complete') response.end(format.complete());
    // Destroy the connection, because the client would mistake a normal end of the response for a complete result.
    else if (hasEnd && format === jsonLines) response.destroy();
    else response.end(format.interrupted());
  } catch (error) {
    response.end(format.failed(toHttpProblem(httpProblemOfException(error, 'read', 'the cluster') as Error, log)));
  }
}
