import Type, { type Static } from 'typebox';
import { describeDecodingLimit, type PayloadRunner, type RunnableSchema } from '#client';
import type { RecordPart } from '#schemas';
import { PayloadError, PayloadLimitError } from '#schemas/model/errors.ts';
import { findPayload, schemaIdHeaders } from '#schemas/model/wire.ts';
import { type Task, wait } from '#util';
import { HttpProblem } from '../errors/problem.ts';
import { SubjectRights } from '../registry/subject-rights.ts';
import type { RouteContext } from '../route/context.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { oneOf, text } from '../route/schemas.ts';
import { createDecoder, payloadRunnerOf } from './codecs.ts';

const maxItems = 1_000;
/** Decoding stops once the response has this much JSON. The JSON contains field names, so it can be far larger than the request. */
const maxResponseLength = 4 * 1024 * 1024;

const OwnSchema = Type.Object(
  {
    type: oneOf(['AVRO', 'PROTOBUF'] as const),
    text: Type.Optional(text('data', { description: 'Without it, Protobuf is decoded with field numbers as names' })),
    message: Type.Optional(text('text', { description: 'The Protobuf message of data without a schema id. Default: the first' })),
  },
  { description: 'A schema to use instead of the registry' },
);

const Result = Type.Object(
  {
    json: Type.Optional(Type.String({ description: 'The decoded data as text, so that large numbers stay exact' })),
    schemaId: Type.Optional(
      Type.Union([Type.Integer(), Type.String()], { description: 'Id or GUID of the schema, if the registry has it' }),
    ),
    error: Type.Optional(Type.String({ description: 'Why the data cannot be decoded. Absent if it names no schema' })),
  },
  { title: 'DecodedData' },
);

type Decode = (bytes: Buffer, header: Buffer | null) => Task<Static<typeof Result>>;

export const decodeRoute: Route = jsonRoute({
  id: 'decodeData',
  method: 'POST',
  path: '/v1/topics/{topic}/decode',
  tag: 'Records',
  summary: 'Decode keys or values that were read as bytes',
  description:
    'Uses the schema that the data names, or the schema in the request. If the response would be too large, it has fewer results than `data`. Send the rest again.',
  changesNothing: true,
  body: Type.Object(
    {
      part: Type.Optional(oneOf(['key', 'value'] as const, 'Default: `value`')),
      data: Type.Array(
        Type.Object({
          base64: text('data'),
          header: Type.Optional(text('data', { description: 'The header `__key_schema_id` or `__value_schema_id`, in base64' })),
        }),
        { maxItems },
      ),
      schema: Type.Optional(OwnSchema),
    },
    { examples: [{ data: [{ base64: 'CgN0ZWE=' }], schema: { type: 'PROTOBUF' } }] },
  ),
  response: Type.Object({
    results: Type.Array(Result),
    messages: Type.Array(Type.String(), { description: 'The Protobuf messages of `schema`' }),
  }),
  async handle({ params, body: { part = 'value', data, schema } }, context) {
    const topic = params['topic']!;
    await new SubjectRights(context).authorize('read', `${topic}-${part}`);
    function* decodeAll() {
      const { decode, messages = [] } =
        schema === undefined ? withRegistry(topic, part, context) : yield* withOwnSchema(schema, part, payloadRunnerOf(context));
      const results: Static<typeof Result>[] = [];
      let length = 0;
      for (const { base64, header } of data) {
        const result = yield* decode(Buffer.from(base64, 'base64'), header === undefined ? null : Buffer.from(header, 'base64'));
        results.push(result);
        length += result.json?.length ?? 0;
        if (length > maxResponseLength) break;
        yield;
      }
      return { results, messages: [...messages] };
    }
    return context.clock.scheduler.run(context.quota.measureSteps(decodeAll()));
  },
});

interface Decoding {
  readonly decode: Decode;
  readonly messages?: readonly string[];
}

function withRegistry(topic: string, part: RecordPart, context: RouteContext): Decoding {
  const decoder = createDecoder(context);
  const payloads = payloadRunnerOf(context);
  return {
    *decode(bytes, header) {
      const named = findPayload(part, bytes, [{ key: schemaIdHeaders[part], value: header }]);
      const found = named && (yield* wait(decoder.lookUp(topic, part, named.id)));
      if (named === undefined || found === undefined) return {};
      return 'error' in found ? { error: found.error } : { schemaId: named.id, ...(yield* attempt(payloads, found, named.payload)) };
    },
  };
}

/** @throws RegistryError INVALID_SCHEMA */
function* withOwnSchema({ type, text, message }: Static<typeof OwnSchema>, part: RecordPart, payloads: PayloadRunner): Task<Decoding> {
  if (type === 'AVRO' && text === undefined) throw new HttpProblem(400, 'INVALID_REQUEST', 'Avro needs a schema. Set "schema.text".');
  const { parseSchema, unknownSchema } = yield* wait(import('#schemas'));
  // Parse the text as if it were a registered schema, so that missing imports are tolerated. The client sends a single .proto file without
  // its imports.
  const source = text === undefined ? undefined : { type, schema: text, references: [] };
  const schema = source && (yield* parseSchema(source, { isRegistered: true }));
  const codec = { text: source, schema: schema ?? unknownSchema };
  const messages = type === 'PROTOBUF' ? (schema?.recordNames ?? []) : [];
  return {
    messages,
    *decode(bytes, header) {
      if (schema === undefined) return yield* attempt(payloads, codec, bytes);
      const named = findPayload(part, bytes, [{ key: schemaIdHeaders[part], value: header }]);
      const afterId = named && (yield* attempt(payloads, codec, named.payload));
      if (afterId?.json !== undefined) return afterId;
      yield;
      // Also try to decode the data from its first byte. Avro data without a schema id can start with a zero byte too.
      const whole = yield* attempt(payloads, codec, bytes, message ?? messages[0]);
      return whole.json === undefined ? (afterId ?? whole) : whole;
    },
  };
}

function* attempt(
  payloads: PayloadRunner,
  codec: RunnableSchema,
  payload: Buffer,
  recordName?: string,
): Task<{ json?: string; error?: string }> {
  try {
    return { json: yield* wait(payloads.run(codec, { action: 'decode', payload, recordName })) };
  } catch (error) {
    if (!(error instanceof PayloadError)) throw error;
    if (error instanceof PayloadLimitError) return { error: describeDecodingLimit(error) };
    return { error: `The data does not match the schema: ${error.message}` };
  }
}
