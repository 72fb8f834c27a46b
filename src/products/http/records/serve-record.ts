import { isUtf8 } from 'node:buffer';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { type Isolation, recordJson, recordParts } from '#client';
import { findJsonError, hasTooManyValues } from '#text';
import { HttpProblem } from '../errors/problem.ts';
import type { RouteContext } from '../route/context.ts';
import { createDecoder } from '../schemas/codecs.ts';
import { type ReadItem, RecordReader } from './record-reader.ts';
import { assertEndIsCurrent, findPositions } from './serve-records.ts';
import { withTransaction } from './topic-batch.ts';

/** Maximum length of the header `kafka-record`. Many HTTP clients accept only 16 KiB of headers. */
const maxMetadataLength = 8 * 1024;

export interface RecordAddress {
  readonly topic: string;
  readonly partition: number;
  readonly offset: string;
  /** Default: true. */
  readonly decode?: boolean;
  readonly isolation?: Isolation;
}

/**
 * Responds with the value of one record. The value is decoded if it contains a schema id. The header `kafka-record` contains the other
 * fields of the record as JSON.
 */
export async function serveRecord(
  { topic, partition, offset, decode = true, isolation }: RecordAddress,
  context: RouteContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<unknown> {
  const topics = await findPositions([topic], { from: '', offset, partition: [partition] }, context, reply);
  const { cluster, caller, tails, memory } = context;
  // A limit of one byte fetches one batch, because Kafka returns the first batch whole.
  const reader = new RecordReader({
    cluster,
    caller,
    tails,
    memory,
    topics,
    isolation,
    includesNewPartitions: false,
    fetchBytes: 1,
    limit: 1,
  });
  try {
    const { record, transaction } = await readRecord(reader, BigInt(offset), context);
    const leaderEpoch = reader.topics[0]!.partitions[0]!.leaderEpoch;
    const decoder = createDecoder(context);
    const schemas = decode ? await decoder.findSchemas(topic, record) : undefined;
    await context.clock.scheduler.pause();
    const decoded = schemas && (await context.quota.measure(() => decoder.decodeWith(schemas, record)));
    reader.authorize();
    // Include in the ETag whether the key and the value were decoded, because the response changes when their schemas become available.
    const form = recordParts.map((part) => (decoded?.[part] === undefined ? '' : `-${'json' in decoded[part] ? part : 'bytes'}`)).join('');
    const etag = `"${topics[0]!.id}-${partition}-${offset}-${leaderEpoch}${form}${transaction ? `-${transaction.state}` : ''}"`;
    reply.header('etag', etag).header('cache-control', 'private, no-cache');
    if (request.headers['if-none-match'] === etag) return reply.code(304).send();
    const { value } = record;
    const json = decoded?.value !== undefined && 'json' in decoded.value ? decoded.value : undefined;
    const withoutValue = json === undefined ? decoded : { ...decoded, value: { ...json, json: 'null' } };
    const metadata = withTransaction(
      recordJson.recordAsJson(JSON.stringify(topic), partition, { ...record, value: null }, 'json', withoutValue),
      transaction,
    );
    if (metadata.length <= maxMetadataLength) reply.header('kafka-record', escapeNonAscii(metadata));
    if (value === null) return reply.code(204).send();
    if (json !== undefined) return reply.header('content-type', 'application/json; charset=utf-8').send(json.json);
    return reply.header('content-type', contentTypeOf(value)).send(value);
  } finally {
    reader.close();
  }
}

/** @throws HttpProblem 404 if there is no record at this offset */
async function readRecord(reader: RecordReader, offset: bigint, context: RouteContext): Promise<Extract<ReadItem, { record: unknown }>> {
  const retryMs = context.retryTimeouts.leaderMs;
  const retryUntil = context.clock.monotonic() + retryMs;
  for (;;) {
    const item = reader.take();
    if (item === undefined) {
      if (await reader.load(0, retryUntil)) continue;
      if (reader.failure !== undefined) throw reader.failure;
      if (!(await reader.confirmEnd())) continue;
      await assertEndIsCurrent(context, retryMs);
      if (reader.blocked.length > 0)
        throw noRecordError(offset, 'An open transaction hides it. To read it, add isolation=read_uncommitted.');
      throw noRecordError(offset, 'The log ends before this offset.');
    }
    if ('gap' in item) {
      if (item.gap.reason === 'truncated') continue;
      if (item.gap.reason === 'tooLarge')
        throw new HttpProblem(413, 'MESSAGE_TOO_LARGE', 'The batch of this record is too large for HTTP. Read it with a Kafka client.');
      throw noRecordError(offset, 'Earlier records were deleted.', item.gap.to);
    }
    if (item.record.offset === offset) return item;
    if (item.record.offset < offset) throw noRecordError(offset, 'The log ends before this offset.');
    throw noRecordError(offset, 'It was removed by compaction, or belongs to a transaction that was aborted.', item.record.offset);
  }
}

function noRecordError(offset: bigint, reason: string, nextOffset?: bigint): HttpProblem {
  const next = nextOffset === undefined ? '' : ` The next record has offset ${nextOffset}.`;
  return new HttpProblem(404, 'OFFSET_OUT_OF_RANGE', `There is no record at offset ${offset}. ${reason}${next}`, {
    details: { offset, ...(nextOffset !== undefined && { nextOffset }) },
  });
}

/**
 * Chooses the content type of a record value. It is never HTML, because any producer can write the value, and browsers must not run it as a
 * page.
 */
function contentTypeOf(value: Buffer): string {
  if (!isUtf8(value)) return 'application/octet-stream';
  const text = value.toString('utf8');
  const isJson = /^\s*[{[]/.test(text) && !hasTooManyValues(text) && findJsonError(text) === undefined;
  return isJson ? 'application/json; charset=utf-8' : 'text/plain; charset=utf-8';
}

function escapeNonAscii(json: string): string {
  return json.replaceAll(/[^\x20-\x7e]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
