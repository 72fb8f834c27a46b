import Type from 'typebox';
import { type ExpiryCheck, estimateRecordSize, type ParsedRecord, RecordEncoder, type SchemaChoice, SchemaMismatch } from '#client';
import type { RecordPart } from '#schemas';
import { type Task, wait } from '#util';
import { HttpProblem, httpProblemOfException, invalidRequestError } from '../errors/problem.ts';
import type { RouteContext } from '../route/context.ts';
import { text } from '../route/schemas.ts';
import { schemaAccessOf } from '../schemas/codecs.ts';

const optOutHint = 'To write the record without a schema, add encode=false.';

const subjectOf = (part: RecordPart) =>
  Type.Optional(text('text', { description: `Subject whose schema encodes the ${part}s. Default: \`TOPIC-${part}\`, if it exists` }));
const positiveInteger = (description: string) => Type.Optional(Type.Integer({ minimum: 1, maximum: 2 ** 31 - 1, description }));
const version = positiveInteger('Version of that subject. Default: the latest');
const id = positiveInteger('Id of the schema, instead of a subject');
const message = Type.Optional(text('text', { description: 'Full name of the Protobuf message. Default: the first one' }));

/** The query parameters that select schemas. */
export const encodingParameters = {
  encode: Type.Optional(
    Type.Boolean({
      description: '`false` writes JSON and text as they are. `true` requires a schema, and also encodes records that have an `offset`',
    }),
  ),
  valueSubject: subjectOf('value'),
  valueVersion: version,
  valueSchemaId: id,
  valueMessage: message,
  keySubject: subjectOf('key'),
  keyVersion: version,
  keySchemaId: id,
  keyMessage: message,
};

export type EncodingQuery = { readonly encode?: boolean } & { readonly [Name in `${RecordPart}${'Subject' | 'Message'}`]?: string } & {
  readonly [Name in `${RecordPart}${'Version' | 'SchemaId'}`]?: number;
};

/** Encodes the records of one request with their schemas, and enforces the limits of the request. */
export class RequestEncoder {
  readonly #encoder: RecordEncoder;
  readonly #context: RouteContext;
  readonly #expiryCheck: ExpiryCheck;
  readonly #allowsExpired: boolean | undefined;
  /** Memory of the records that were encoded since the last {@link takeMemory}. */
  #bytes = 0;
  #addedBytes = 0;

  /** @throws HttpProblem 400 */
  constructor(topic: string, query: EncodingQuery & { readonly allowExpired?: boolean }, context: RouteContext) {
    this.#context = context;
    this.#expiryCheck = context.producer.createExpiryCheck(topic);
    this.#allowsExpired = query.allowExpired;
    const options = { topic, encode: query.encode, key: choiceOf('key', query), value: choiceOf('value', query) };
    this.#encoder = new RecordEncoder(schemaAccessOf(context), options);
  }

  get parts(): RecordEncoder['parts'] {
    return this.#encoder.parts;
  }

  isChosen(part: RecordPart): boolean {
    return this.#encoder.isChosen(part);
  }

  /** @throws HttpProblem */
  *findSchemas(): Task<void> {
    try {
      yield* this.#encoder.findSchemas();
    } catch (error) {
      throw toProblem(error);
    }
  }

  /**
   * Checks an imported record. Other records may have any timestamp by default, like those of Kafka's producers.
   * @throws HttpProblem 400 if retention would delete the record at once
   */
  *checkTimestamp({ timestamp, sourceOffset }: ParsedRecord, isImport = sourceOffset !== undefined): Task<void> {
    if (this.#allowsExpired ?? !isImport) return;
    const problem = yield* wait(this.#expiryCheck(timestamp));
    if (problem === undefined) return;
    const hint = 'To write it although it will be deleted, add allowExpired=true.';
    throw new HttpProblem(400, 'INVALID_TIMESTAMP', `${problem}. Raise that setting, or omit the timestamp.`, { details: { hint } });
  }

  /** @param index position of the record in the request, from 0 @throws HttpProblem */
  *encode(record: ParsedRecord, index: number): Task<ParsedRecord> {
    const { quota, body } = this.#context;
    let encoded: ParsedRecord;
    try {
      encoded = yield* this.#encoder.encode(record);
    } catch (error) {
      if (!(error instanceof SchemaMismatch)) throw toProblem(error);
      const { part, schemaId, field, reason } = error;
      throw new HttpProblem(400, 'SCHEMA_MISMATCH', error.message, { details: { index, part, schemaId, field, reason } });
    }
    const bytes = estimateRecordSize(encoded);
    this.#bytes += bytes;
    // Also count the bytes that encoding has added, because the schema's default values can make a record far larger than its JSON.
    const addedBytes = Math.max(0, bytes - estimateRecordSize(record));
    quota.countRequest(addedBytes);
    this.#addedBytes += addedBytes;
    if (this.#addedBytes > body.maxBytes)
      throw new HttpProblem(413, 'MESSAGE_TOO_LARGE', `The schema would add more than ${body.maxBytes} bytes to the records.`);
    yield;
    return encoded;
  }

  /** Returns the memory of the records that were encoded since the last call, and resets the counter. */
  takeMemory(): number {
    const bytes = this.#bytes;
    this.#bytes = this.#addedBytes = 0;
    return bytes;
  }
}

function choiceOf(part: RecordPart, query: EncodingQuery): SchemaChoice {
  const choice = {
    subject: query[`${part}Subject`],
    version: query[`${part}Version`],
    id: query[`${part}SchemaId`],
    message: query[`${part}Message`],
  };
  if (choice.id !== undefined && (choice.subject ?? choice.version) !== undefined)
    throw invalidRequestError(`Use either "${part}SchemaId", or "${part}Subject" and "${part}Version", not both.`);
  if (query.encode === false && Object.values(choice).some((each) => each !== undefined))
    throw invalidRequestError(`With encode=false, the request cannot choose a schema for the ${part}.`);
  return choice;
}

function toProblem(error: unknown): unknown {
  const problem = httpProblemOfException(error, 'read', 'the schema registry');
  if (!(problem instanceof HttpProblem) || !problem.code.includes('SCHEMA')) return problem;
  const hint = problem.status === 404 ? 'Register the schema, or choose another one with valueSubject or keySubject.' : optOutHint;
  return new HttpProblem(problem.status, problem.code, problem.message, { details: { ...problem.details, hint } });
}
