import type { FastifyReply, FastifyRequest } from 'fastify';
import Type from 'typebox';
import { recordStates } from '#client';
import type { HttpProblem } from '../errors/problem.ts';
import { type Route, rawRoute } from '../route/route.ts';
import { Int64, text } from '../route/schemas.ts';
import { serveRecord } from './serve-record.ts';
import { type RecordQuery, serveRecords } from './serve-records.ts';
import { eventStream, problemAsEvents } from './stream-format.ts';

const Bytes = Type.Union([Type.String(), Type.Null(), Type.Object({ base64: Type.String() })], {
  title: 'Bytes',
  description: 'A string if the bytes are UTF-8',
});

/** Identifies the schema with which a record's key or value was decoded to JSON. */
export const RecordSchema = Type.Object(
  {
    id: Type.Optional(Type.Integer({ minimum: 1, description: 'The id in the prefix of the bytes' })),
    guid: Type.Optional(text('identifier', { description: 'The GUID in a header of the record' })),
    type: Type.Optional(text('identifier', { description: '`AVRO`, `PROTOBUF` or `JSON`' })),
    message: Type.Optional(text('text', { description: 'Full name of the Protobuf message' })),
  },
  {
    title: 'RecordSchema',
    description: 'The schema with which a key or value was decoded. Writing the record encodes it with this schema.',
  },
);

const decodeError = Type.Optional(Type.String({ description: 'Why bytes that name a schema were not decoded.' }));

export const decodeParameter = Type.Optional(
  Type.Boolean({ description: 'Whether keys and values that name a schema are decoded to JSON. Default: true.' }),
);

const isolationParameter = Type.Optional(
  Type.Union([Type.Literal('read_committed'), Type.Literal('read_uncommitted')], {
    description:
      '`read_uncommitted` also returns the records of open and aborted transactions, and transaction markers. Each record then has the field `transaction`. Default: `read_committed`.',
  }),
);

const RecordTransaction = Type.Object(
  {
    state: Type.Union(
      recordStates.map((state) => Type.Literal(state)),
      {
        description:
          'The state when the record was read. A marker has no key and no value. `unknown`: the marker is too far ahead to find.',
      },
    ),
    producerId: Int64,
  },
  { title: 'RecordTransaction' },
);

export const KafkaRecord = Type.Object(
  {
    topic: Type.String(),
    partition: Type.Integer(),
    offset: Int64,
    timestamp: Int64,
    key: Type.Unknown({ description: 'A string, `{"base64":"..."}` or `null`. With `keySchema`, any JSON.' }),
    value: Type.Unknown({
      description:
        'A JSON object or array, or a string. Other bytes are `{"base64":"..."}`. `null` is a tombstone. With `valueSchema`, any JSON.',
    }),
    headers: Type.Array(Type.Array(Bytes, { minItems: 2, maxItems: 2 }), { description: 'Pairs of name and value.' }),
    keySchema: Type.Optional(RecordSchema),
    valueSchema: Type.Optional(RecordSchema),
    keyError: decodeError,
    valueError: decodeError,
    transaction: Type.Optional(
      Type.Union([RecordTransaction, Type.Null()], {
        description: 'Only with `isolation=read_uncommitted`. Null for a record without a transaction.',
      }),
    ),
  },
  { title: 'KafkaRecord' },
);

const Gap = Type.Object(
  {
    topic: Type.String(),
    partition: Type.Integer(),
    from: Int64,
    to: Int64,
    reason: Type.Union([Type.Literal('deleted'), Type.Literal('truncated'), Type.Literal('tooLarge')]),
  },
  { title: 'RecordGap' },
);

const Page = Type.Object(
  {
    records: Type.Array(KafkaRecord),
    next: Type.String({ description: 'URL of the next page. It remains valid, and new records appear there.' }),
    atEnd: Type.Boolean({
      description: 'True if there were no more records after this page. After a full page, the next one can be empty.',
    }),
    gaps: Type.Optional(Type.Array(Gap, { description: 'Offsets whose records no longer exist.' })),
    blocked: Type.Optional(
      Type.Array(Type.Object({ topic: Type.String(), partition: Type.Integer(), lastStableOffset: Int64, highWatermark: Int64 }), {
        description: 'With `atEnd`: partitions that have more records behind an open transaction.',
      }),
    ),
  },
  { title: 'RecordPage' },
);

const offsetText = text('identifier', { pattern: '^[0-9]{1,18}$' });

const query = {
  from: Type.Optional(
    text('text', {
      description:
        'Where to start: `earliest`, `latest`, `-10` for the last 10 records of each partition, `newest:10` for the newest 10 of all partitions together, `group:billing` for what this group has not read yet, a time such as `2026-11-25T08:30:00Z` or `@1764057600000`, an offset in a single partition, or a cursor. Default: `earliest` for a page, `latest` for a stream.',
    }),
  ),
  partition: Type.Optional(
    Type.Array(Type.Integer({ minimum: 0 }), { maxItems: 1_000, description: 'Partitions to read. Default: all, including new ones.' }),
  ),
  offset: Type.Optional(
    Type.Unsafe<string>({
      anyOf: [offsetText, { type: 'integer', minimum: 0 }],
      description: 'Offset of the first record to return. Needs exactly one `partition`, and cannot be after its end.',
    }),
  ),
  limit: Type.Optional(Type.Integer({ minimum: 1, maximum: 10_000, description: 'Maximum number of records. Default: 100 for a page.' })),
  maxBytes: Type.Optional(
    Type.Integer({ minimum: 1, maximum: 8 * 1024 * 1024, description: 'Approximate size limit of a page. Default: 1 MiB.' }),
  ),
  wait: Type.Optional(
    text('text', {
      description:
        'How long to wait for new records, such as `30s`. A page is returned as soon as there is a record. A stream ends after this time without records: `wait=0s` reads all existing records.',
    }),
  ),
  key: Type.Optional(text('text', { description: 'Returns only records with this key.' })),
  keyBase64: Type.Optional(
    text('text', {
      pattern: '^[A-Za-z0-9+/_-]*={0,2}$',
      description: 'Returns only records whose key has these bytes, even if it has a schema.',
    }),
  ),
  header: Type.Optional(
    Type.Array(text('text'), { maxItems: 20, description: 'Returns only records with this header, such as `type:paid`.' }),
  ),
  contains: Type.Optional(
    Type.Array(text('text'), {
      maxItems: 20,
      description:
        'Returns only records with this text in the key, the value or a header. Ignores case. A number or UUID also finds its binary form.',
    }),
  ),
  where: Type.Optional(
    Type.Array(text('text', { maxLength: 1_000 }), {
      maxItems: 20,
      description:
        'Returns only records whose JSON value meets this condition, such as `$.customer.country=NZ`, `$.items[0].price>=5` or `$.items[*].name~tea`. Operators: `=`, `!=`, `<`, `<=`, `>`, `>=`, and `~` (contains the text).',
    }),
  ),
  until: Type.Optional(
    text('text', {
      description:
        'Where to stop: `latest` for the end of each partition at the start of the request, another position as in `from`, or a cursor. Default: never.',
    }),
  ),
  isolation: isolationParameter,
  progress: Type.Optional(
    Type.Boolean({ description: 'Whether a stream reports its progress, at most twice a second, even while no record matches.' }),
  ),
  value: Type.Optional(
    Type.Union([Type.Literal('json'), Type.Literal('text'), Type.Literal('base64')], {
      description: 'Format of the values: `text` never embeds JSON, and `base64` is always `{"base64":"..."}`. Default: `json`.',
    }),
  ),
  decode: Type.Optional(
    Type.Boolean({
      description:
        'Whether keys and values that name a schema are decoded to JSON. Default: only with `value=json`. Filters see the decoded JSON unless this is `false`.',
    }),
  ),
};

const responses = {
  'application/json': Page,
  'application/x-ndjson': Type.Object(
    { ...KafkaRecord.properties, cursor: Type.String() },
    {
      title: 'RecordWithCursor',
      description:
        'One record per line. To continue after a lost connection, send the last `cursor` as `from`. Ignore empty lines. If the stream fails, its last line has only the key `problem`.',
    },
  ),
  'text/event-stream': Type.String({
    description:
      'One event per record. Its `id` is the cursor, so that an EventSource resumes automatically after a lost connection. With `progress=true`, there are also events of the type `progress`, such as `{"scanned":3100000,"total":10000000,"bytes":412000000,"timestamp":1764057600000}`.',
  }),
};

const description =
  'The server keeps no state: the client decides where to read, and the response contains the next position in `next`, in each line, or in the id of each event. The header `Accept` selects a page, NDJSON or Server-Sent Events. By default, only committed records are returned. Records of a partition are in order.';

/** Sends an error as a server-sent event. After an error status, an EventSource would stop reconnecting and hide the reason. */
function sendErrorAsEvents(problem: HttpProblem, request: FastifyRequest, reply: FastifyReply): FastifyReply | undefined {
  // Keep status 401, because browsers then ask for a password.
  if (request.headers.accept?.includes('text/event-stream') !== true || problem.status === 401) return undefined;
  return reply.code(200).header('content-type', eventStream.contentType).header('cache-control', 'no-store').send(problemAsEvents(problem));
}

export const readRecordRoutes: readonly Route[] = [
  rawRoute({
    id: 'readRecord',
    method: 'GET',
    path: '/v1/topics/{topic}/partitions/{partition}/records/{offset}',
    tag: 'Records',
    quota: 'fetched',
    summary: 'Read the value of a single record',
    description:
      'Returns the value as it was written, or as JSON if it names a schema, with the type `application/json`, `text/plain` or `application/octet-stream`. For a tombstone, the status is 204. The header `kafka-record` contains the key, timestamp and headers as JSON. With `If-None-Match`, the status for an unchanged record is 304.',
    params: Type.Object({
      topic: text('topicName'),
      partition: Type.Integer({ minimum: 0 }),
      offset: offsetText,
    }),
    query: Type.Object({ decode: decodeParameter, isolation: isolationParameter }),
    responses: { 'application/octet-stream': Type.String() },
    handle: ({ params, query }, context, request, reply) => serveRecord({ ...query, ...params }, context, request, reply),
  }),
  rawRoute({
    id: 'readRecords',
    method: 'GET',
    path: '/v1/topics/{topic}/records',
    tag: 'Records',
    quota: 'fetched',
    summary: 'Read or follow the records of a topic',
    description,
    query: Type.Object(query, { additionalProperties: false }),
    responses,
    acceptsTickets: true,
    sendError: sendErrorAsEvents,
    handle: (input, context, request, reply) =>
      serveRecords([(input.params as { topic: string }).topic], input.query as RecordQuery, context, request, reply),
  }),
  rawRoute({
    id: 'readRecordsOfTopics',
    method: 'GET',
    path: '/v1/records',
    tag: 'Records',
    quota: 'fetched',
    summary: 'Read or follow the records of several topics',
    description,
    query: Type.Object({ topic: Type.Array(text('topicName'), { minItems: 1, maxItems: 100 }), ...query }, { additionalProperties: false }),
    responses,
    acceptsTickets: true,
    sendError: sendErrorAsEvents,
    handle: (input, context, request, reply) => serveRecords(input.query.topic, input.query as RecordQuery, context, request, reply),
  }),
];
