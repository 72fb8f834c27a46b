import Type from 'typebox';
import { type Route, rawRoute } from '../route/route.ts';
import { Int64, mapOf, text } from '../route/schemas.ts';
import { encodingParameters } from './encode-records.ts';
import { RecordSchema } from './read-routes.ts';
import { maxHeadersPerRecord, maxRecordsPerArray } from './record-writes.ts';
import { writeRecords } from './write-records.ts';

const NewBytes = Type.Object({ base64: text('data') }, { title: 'NewBytes', description: 'Bytes that are not UTF-8' });
const Text = Type.Union([text('data'), Type.Null(), NewBytes]);

/** A record to write. Only `value` is required. */
const NewRecord = Type.Object(
  {
    value: Type.Unknown({
      description:
        'A string is written as text; an object, array, number or boolean as JSON; `{"base64":"..."}` as bytes. `null` is a tombstone, which deletes the key in a compacted topic. If the topic has a schema, it encodes all values except bytes and tombstones.',
    }),
    key: Type.Optional(
      Type.Unknown({ description: 'A string, `{"base64":"..."}` or `null`. If the topic has a schema for keys, any JSON.' }),
    ),
    keySchema: Type.Optional(RecordSchema),
    valueSchema: Type.Optional(RecordSchema),
    headers: Type.Optional(
      Type.Union(
        [
          mapOf('data', Text, { maxProperties: maxHeadersPerRecord }),
          Type.Array(Type.Array(Text, { minItems: 2, maxItems: 2 }), { maxItems: maxHeadersPerRecord }),
        ],
        {
          description: 'An object, or a list of pairs if names repeat',
        },
      ),
    ),
    partition: Type.Optional(Type.Integer({ minimum: 0, description: 'Default: chosen by the key, as in other Kafka clients' })),
    timestamp: Type.Optional(
      Type.Union([Type.Integer(), text('data')], {
        description: 'Milliseconds since 1970 (above 2^53 as a string), or an ISO 8601 time. Default: now',
      }),
    ),
  },
  { title: 'NewRecord', examples: [{ key: 'alice', value: { item: 'tea' } }] },
);

const WriteResult = Type.Object({ partition: Type.Integer(), offset: Int64 }, { title: 'WriteResult' });
const FailedResult = Type.Object({ error: Type.Object({ status: Type.Integer(), code: Type.String(), detail: Type.String() }) });

export const writeRecordRoutes: readonly Route[] = [
  rawRoute({
    id: 'writeRecords',
    method: 'POST',
    path: '/v1/topics/{topic}/records',
    tag: 'Records',
    summary: 'Write records to a topic',
    description: `In JSON, the body is one record or an array of records. In NDJSON, it is a stream with one record per line. With any other content type, the body is the value of one record. Each result is sent when all in-sync replicas have the record on disk.

- If the subject \`TOPIC-value\` or \`TOPIC-key\` exists, its latest version encodes the JSON. If a record does not match, the error has the keys \`index\`, \`part\`, \`field\` and \`reason\`, and no record of the array is written.
- If some records of an array fail, the error has a key \`results\` with one entry per record.
- \`Idempotency-Key: ...\` makes it safe to retry a request: the records are written only once, and the response has the same offsets.
- \`If-Match: "7"\` writes the records only if the next record of the partition gets offset 7. Otherwise, the status is 412, and \`endOffset\` is the offset of the next record.
- A stream ends at the first record that fails. Records without a result were not written. If none was written, the status is that of the error.`,
    quota: 'produced',
    hasEndlessBody: true,
    bodyName: 'records',
    headers: Type.Object({
      'idempotency-key': Type.Optional(text('identifier', { description: 'A unique string that makes it safe to retry the request' })),
      'if-match': Type.Optional(
        text('identifier', { description: 'The offset that the next record of the partition must get, in quotes' }),
      ),
    }),
    query: Type.Object({
      key: Type.Optional(text('data', { description: 'Key for records without one' })),
      partition: Type.Optional(Type.Integer({ minimum: 0, description: 'Partition for records without one' })),
      timestamp: Type.Optional(
        Type.Integer({
          minimum: 0,
          maximum: Number.MAX_SAFE_INTEGER,
          description: 'Timestamp for records without one, in milliseconds since 1970',
        }),
      ),
      header: Type.Optional(
        Type.Array(text('data'), { maxItems: 100, description: 'Header for records without headers, as `name:value`' }),
      ),
      allowExpired: Type.Optional(
        Type.Boolean({
          description:
            "Also write records that are older than the topic's `retention.ms`, and so are deleted at once. Default: false for NDJSON, and for exported records, which have an `offset`",
        }),
      ),
      ...encodingParameters,
    }),
    requests: {
      'application/json': Type.Union([NewRecord, Type.Array(NewRecord, { maxItems: maxRecordsPerArray })]),
      'application/x-ndjson': NewRecord,
      '*/*': text('data', { description: 'The value of one record' }),
    },
    responses: {
      'application/json': Type.Union([WriteResult, Type.Array(WriteResult)]),
      'application/x-ndjson': Type.Union([WriteResult, FailedResult]),
    },
    handle: ({ params, query }, context, request, reply) =>
      writeRecords((params as { topic: string }).topic, query, context, request, reply),
  }),
];
