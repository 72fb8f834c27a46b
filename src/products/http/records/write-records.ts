import { createHash } from 'node:crypto';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { KnownTopic } from '#client';
import { asGivenText, findOffsets, latestTimestamp, type ParsedRecord, recordJson } from '#client';
import type { Scheduler } from '#platform';
import { firstDerivedProducerId } from '#protocol';
import { isInSeconds, isJsonArray, parseHeader, RecordJsonError, type TextHeader } from '#text';
import { anonymous, type Principal } from '#transport';
import type { Task } from '#util';
import { HttpProblem } from '../errors/problem.ts';
import { jsonContentType, problemDetails } from '../errors/problem-format.ts';
import { toJsonInteger } from '../json.ts';
import { afterEarlierRequests } from '../request/connection-order.ts';
import { isNdjson, mediaTypeOf } from '../request/media-type.ts';
import { decodeBody } from '../request/request-body.ts';
import type { RouteContext } from '../route/context.ts';
import { authorize, findExistingTopic } from '../route/context.ts';
import { type EncodingQuery, encodingParameters, RequestEncoder } from './encode-records.ts';
import type { RecordsIdentity } from './message-producer.ts';
import { RecordUpload } from './record-upload.ts';
import { maxRecordsPerArray, RecordWrites } from './record-writes.ts';
import { UploadResponse } from './upload-response.ts';
import { hasSeveralObjects, locateProblem } from './write-problems.ts';

const formType = 'application/x-www-form-urlencoded';

/**
 * Limits the first sequence number of a request to 30 bits. Sequence numbers have 31 bits, so the later records of the request cannot
 * overflow.
 */
const sequenceMask = 2 ** 30 - 1;

const bodyLimitHint =
  'This is the limit for an HTTP request. For more records, use NDJSON (Content-Type: application/x-ndjson), which has no size limit.';

/** Memory per record for its result, and for the copy of the record that has the defaults applied. */
const bytesPerRecord = 128;

/** Query parameters of a request that writes records. They are the defaults for records that do not set these fields. */
export interface WriteQuery extends EncodingQuery {
  readonly key?: string;
  readonly partition?: number;
  readonly timestamp?: number;
  readonly allowExpired?: boolean;
  readonly header?: readonly string[];
}

/** POST /v1/topics/{topic}/records: writes one record, an array of records, an endless stream of records, or a raw value. */
export async function writeRecords(
  name: string,
  query: WriteQuery,
  context: RouteContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<unknown> {
  authorize(context, 'write', { topic: name });
  await afterEarlierRequests(request.raw);
  const topic = await findExistingTopic(name, context, { mayCreate: true });
  const encoder = new RequestEncoder(topic.name, query, context);
  if (!isNdjson(request.headers)) return writeBody({ topic, query, encoder, context, request, reply });
  rejectForStreams(request, query);
  return new RecordUpload(request.raw, new UploadResponse(reply), { topic, encoder, context }).run();
}

interface WriteRequest {
  readonly topic: KnownTopic;
  readonly query: WriteQuery;
  readonly encoder: RequestEncoder;
  readonly context: RouteContext;
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
}

async function writeBody({ topic, query, encoder, context, request, reply }: WriteRequest): Promise<string | Buffer> {
  const { headers } = request;
  const expectedEndOffset = parseCondition(headers['if-match'], context);
  const type = mediaTypeOf(headers);
  rejectForm(type);
  const body = await context.body.bytes(bodyLimitHint);
  const key = headers['idempotency-key'];
  const identity =
    key === undefined
      ? undefined
      : identifyRequest(String(key), topic.name, context.client.principal ?? anonymous, [type, JSON.stringify(query), body]);
  const writes = new RecordWrites({ caller: context.caller, topic, producer: context.producer, identity, expectedEndOffset });
  const { scheduler } = context.clock;
  const defaults = toDefaults(query);
  let isArray = false;
  if (type === 'application/json') {
    const limits = { maxElements: maxRecordsPerArray, isParsedInParts: true } as const;
    const defaultBytes = defaults === undefined ? 0 : sizeOfDefaults(defaults);
    const { text, elementCount } = await context.body.jsonText(limits, bytesPerRecord + defaultBytes);
    if (elementCount * defaultBytes > context.body.maxBytes)
      throw new HttpProblem(413, 'MESSAGE_TOO_LARGE', `The parameters would add more than ${context.body.maxBytes} bytes to the records.`);
    context.quota.countRequest(elementCount * defaultBytes);
    isArray = isJsonArray(text);
    await scheduler.run(context.quota.measureSteps(addRecords(text, writes, defaults, encoder)));
  } else {
    checkRawValue(type, body);
    writes.add(await scheduler.run(context.quota.measureSteps(encodeRawRecord({ ...noDefaults, ...defaults, value: body }, encoder))));
  }
  if (expectedEndOffset !== undefined && writes.partitions.length > 1)
    throw new HttpProblem(400, 'INVALID_REQUEST', 'With If-Match, all records must go to the same partition.');
  const encodedBytes = encoder.takeMemory();
  context.memory.add(encodedBytes);
  await writes.send().finally(() => context.memory.release(encodedBytes));
  const { problem } = writes;
  if (problem !== undefined) return sendProblem(problem, { topic, writes, isArray, context, scheduler, reply });
  if (expectedEndOffset !== undefined && writes.count > 0) reply.header('etag', `"${writes.endOffset}"`);
  reply.header('content-type', jsonContentType);
  const results = await formatResults(writes, scheduler);
  // The text is ASCII. Encoding it as Latin-1 gives the same bytes, and is much faster than UTF-8.
  return isArray ? Buffer.from(`[${results}]`, 'latin1') : results;
}

/** Parses a JSON body and adds its records. Nothing is written if one of them is invalid. */
function* addRecords(text: string, writes: RecordWrites, defaults: RecordDefaults | undefined, encoder: RequestEncoder): Task<void> {
  yield* encoder.findSchemas();
  const { parts } = encoder;
  try {
    for (const records of recordJson.parseRecords(text, parts)) {
      for (const parsed of records) {
        const record = defaults === undefined ? parsed : withDefaults(parsed, defaults, parts.key);
        if (record.timestamp !== undefined) yield* encoder.checkTimestamp(record);
        writes.add(record.json === undefined ? record : yield* encoder.encode(record, writes.count));
      }
      yield;
    }
  } catch (error) {
    if (error instanceof SyntaxError) throw invalidJsonError(error, text);
    if (isJsonArray(text))
      throw locateProblem(error as Error, `Record ${1 + (error instanceof RecordJsonError ? error.index : writes.count)}`);
    throw error instanceof RecordJsonError ? new HttpProblem(400, 'INVALID_RECORD', error.message) : error;
  }
}

/** Encodes a record whose value is the raw request body. The body and the key are treated as JSON only if the client chooses a schema. */
function* encodeRawRecord(record: ParsedRecord & { value: Buffer }, encoder: RequestEncoder): Task<ParsedRecord> {
  yield* encoder.checkTimestamp(record);
  if (!encoder.isChosen('value') && !encoder.isChosen('key')) return record;
  yield* encoder.findSchemas();
  const value = encoder.isChosen('value') ? asGivenText(Buffer.from(decodeBody(record.value))) : undefined;
  const json = { key: asGivenText(record.key), value };
  return yield* encoder.encode({ ...record, json }, 0);
}

function invalidJsonError(error: SyntaxError, text: string): HttpProblem {
  const hint = 'For one record per line, set the Content-Type to application/x-ndjson.';
  const details = hasSeveralObjects(error, text) ? { hint } : {};
  return new HttpProblem(400, 'INVALID_REQUEST', `The body is not JSON: ${error.message}.`, { details });
}

async function formatResults(writes: RecordWrites, scheduler: Scheduler): Promise<string> {
  return (await scheduler.map(writes.results(), (result) => result)).join();
}

interface FailedRequest extends Pick<WriteRequest, 'topic' | 'context' | 'reply'> {
  readonly writes: RecordWrites;
  readonly isArray: boolean;
  readonly scheduler: Scheduler;
}

/** Sends an error. For an array of records, the error has one result per record, because some may have been written. */
async function sendProblem(problem: HttpProblem, { topic, writes, isArray, context, scheduler, reply }: FailedRequest): Promise<string> {
  const { status, code, message, headers, details } = problem;
  if (status === 412) {
    const [end] = await findOffsets(context.cluster, [{ topic: topic.name, partition: writes.partitions[0]!, timestamp: latestTimestamp }]);
    if (end === undefined || 'error' in end) throw problem;
    const { offset } = end.value;
    throw new HttpProblem(status, code, message, { details: { endOffset: toJsonInteger(offset) }, headers: { etag: `"${offset}"` } });
  }
  if (!isArray) throw problem;
  const failed = writes.failedCount;
  const text = failed === 1 ? '1 record' : `${failed} records`;
  const summary = new HttpProblem(status, code, `${text} of ${writes.count} failed. The first error: ${message}`, { details });
  reply.code(status).headers(headers).header('content-type', problemDetails.contentType);
  return `${problemDetails.serialize(summary).slice(0, -1)},"results":[${await formatResults(writes, scheduler)}]}`;
}

type RecordDefaults = Partial<Pick<ParsedRecord, 'key' | 'partition' | 'timestamp' | 'headers'>>;

const noDefaults = {
  key: null,
  partition: undefined,
  timestamp: undefined,
  headers: undefined,
  topic: undefined,
  sourceOffset: undefined,
} as const;

/** Converts query parameters to the fields of a record. Returns undefined if there are none. */
function toDefaults({ key, partition, timestamp, header }: WriteQuery): RecordDefaults | undefined {
  if (key === undefined && partition === undefined && timestamp === undefined && header === undefined) return undefined;
  if (timestamp !== undefined && isInSeconds(timestamp))
    throw new HttpProblem(400, 'INVALID_REQUEST', `Parameter "timestamp" must be in milliseconds, but ${timestamp} is in 1970. Add 000.`);
  return {
    ...(key !== undefined && { key: Buffer.from(key) }),
    ...(partition !== undefined && { partition }),
    ...(timestamp !== undefined && { timestamp }),
    ...(header !== undefined && { headers: header.map(readHeader) }),
  };
}

/** Approximate number of bytes that the defaults add to each record. */
function sizeOfDefaults({ key, headers = [] }: RecordDefaults): number {
  return headers.reduce((sum, { key, value }) => sum + 8 + key.length + (value?.length ?? 0), key?.length ?? 0);
}

function withDefaults(
  record: ParsedRecord,
  { key = null, partition, timestamp, headers }: RecordDefaults,
  hasKeySchema: boolean,
): ParsedRecord {
  return {
    ...record,
    json: hasKeySchema && record.key === null && key !== null ? { ...record.json, key: asGivenText(key) } : record.json,
    key: record.key ?? key,
    partition: record.partition ?? partition,
    timestamp: record.timestamp ?? timestamp,
    headers: record.headers ?? headers,
  };
}

function readHeader(text: string): TextHeader {
  const header = parseHeader(text);
  if (header !== undefined) return header;
  throw new HttpProblem(400, 'INVALID_REQUEST', `Parameter "header" must have the form name:value, not ${JSON.stringify(text)}.`);
}

/** Parses `If-Match: "7"`, the expected end offset. @throws HttpProblem 400; 501 if the cluster does not support it */
function parseCondition(header: string | undefined, { broker }: RouteContext): bigint | undefined {
  if (header === undefined) return undefined;
  const offset = /^"?([0-9]{1,18})"?$/.exec(header.trim())?.[1];
  if (offset === undefined)
    throw new HttpProblem(
      400,
      'INVALID_REQUEST',
      'If-Match must be the expected end offset of the partition, such as "7" with the quotes.',
    );
  if (broker === undefined)
    throw new HttpProblem(501, 'UNSUPPORTED_VERSION', 'A gateway does not support If-Match. Nothing was written.', {
      details: { hint: 'Send the request directly to a broker of kafka-lite-cluster.' },
    });
  return BigInt(offset);
}

function rejectForStreams({ headers }: FastifyRequest, query: WriteQuery): void {
  const unsupported = [
    headers['if-match'] !== undefined && 'If-Match',
    headers['idempotency-key'] !== undefined && 'Idempotency-Key',
    ...Object.keys(query)
      .filter((name) => !(name in encodingParameters) && name !== 'allowExpired')
      .map((name) => `Parameter "${name}"`),
  ].find((name) => name !== false);
  if (unsupported !== undefined)
    throw new HttpProblem(400, 'INVALID_REQUEST', `${unsupported} is not supported for a stream of records. Send a JSON array instead.`);
}

/**
 * Derives the producer id from the request's `Idempotency-Key`, and the first sequence number from the request's content. A partition
 * leader accepts any first sequence number from an unknown producer id. It treats a repeated request as a duplicate. A different request
 * with the same key has a wrong sequence number, and is rejected. The HTTP server needs no state, because all replicas remember the
 * producer id for producer.id.expiration.ms.
 * @param content everything that determines the records
 */
function identifyRequest(key: string, topic: string, user: Principal, content: readonly (string | Buffer)[]): RecordsIdentity {
  const id = hash([`${user.type}:${user.name}`, topic, key]).readBigUInt64BE();
  return { producerId: firstDerivedProducerId + (id % firstDerivedProducerId), baseSequence: hash(content).readUInt32BE() & sequenceMask };
}

function hash(parts: readonly (string | Buffer)[]): Buffer {
  const sum = createHash('sha256');
  for (const part of parts) sum.update(`${Buffer.byteLength(part)}:`).update(part);
  return sum.digest();
}

/** Rejects a multipart form, as sent by `curl -F`, because its body contains more than the record's value. */
function rejectForm(type: string): void {
  if (type !== 'multipart/form-data') return;
  const hint = 'Send the content of the file as the body. With curl, use --data-binary @FILE instead of -F, and set the Content-Type.';
  throw new HttpProblem(415, 'UNSUPPORTED_MEDIA_TYPE', 'The Content-Type multipart/form-data is not supported.', { details: { hint } });
}

/**
 * Checks a request body that is to be stored as the value of one record. Rejects JSON that lacks a JSON content type, because the client
 * probably meant to send records. For example, `curl -d '{...}'` sends JSON with the content type of a form, and `curl -T orders.ndjson`
 * sends no content type.
 */
function checkRawValue(type: string, body: Buffer): void {
  if (type !== '' && type !== formType) return;
  if (body.length === 0) {
    const hint = 'To write an empty value, set the Content-Type to text/plain.';
    throw new HttpProblem(400, 'INVALID_REQUEST', 'The body is empty.', { details: { hint } });
  }
  if (!/^\s*[[{]/.test(body.toString('latin1', 0, 100))) return;
  if (type === formType)
    throw new HttpProblem(415, 'UNSUPPORTED_MEDIA_TYPE', 'The body looks like JSON, but its Content-Type is that of a form.');
  const hint = 'Set it to application/json, or to application/x-ndjson for one record per line.';
  throw new HttpProblem(415, 'UNSUPPORTED_MEDIA_TYPE', 'The body looks like JSON, but the Content-Type is missing.', { details: { hint } });
}
