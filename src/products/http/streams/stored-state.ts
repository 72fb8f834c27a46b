import { Ajv, type ValidateFunction } from 'ajv';
import Type from 'typebox';
import { tryParseJson } from '#text';
import type { StreamState } from './stream-state.ts';
import { streamTopicPattern } from './topic-name.ts';

/** Maximum number of streams from which a fork inherits messages. Each append to the fork also stores the list of these streams. */
export const maxSources = 30;
/** Number of idempotent producers that a stream remembers. */
export const maxProducers = 100;
/**
 * Maximum length of a stream's state as JSON. The longest values in a state come from HTTP headers, which are far shorter than this limit.
 */
const maxLength = 256 * 1024;
/** The range of a JavaScript date, in milliseconds. */
const maxTime = 8.64e15;

type StoredState = StreamState & { readonly writer: string };

const count = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER });
/** The maximum is low enough that the base plus a topic offset is still an exact integer. */
const base = Type.Integer({ minimum: 0, maximum: 2 ** 50 });
const topic = { topic: Type.String({ pattern: streamTopicPattern }), topicId: Type.String({ maxLength: 36 }) };
const closed = { additionalProperties: false };

const schema = Type.Object(
  {
    writer: Type.String(),
    /** Must be a valid header value, because responses return it in a header. */
    contentType: Type.String({ pattern: '^[\\t\\x20-\\x7e\\x80-\\xff]+$' }),
    tail: count,
    isClosed: Type.Optional(Type.Literal(true)),
    ttl: Type.Optional(count),
    expiresAt: Type.Optional(Type.Integer({ minimum: -maxTime, maximum: maxTime })),
    sequence: Type.Optional(Type.String()),
    producers: Type.Optional(Type.Array(Type.Tuple([Type.String({ maxLength: 16 }), count, count]), { maxItems: maxProducers })),
    forkedFrom: Type.Optional(Type.Object({ stream: Type.String(), offset: count, subOffset: count }, closed)),
    base: Type.Optional(base),
    inherited: Type.Optional(Type.Array(Type.Object({ ...topic, base, until: base }, closed), { maxItems: maxSources })),
    lastFork: Type.Optional(Type.Object({ ...topic, previous: Type.Optional(count) }, closed)),
    removal: Type.Optional(Type.Union([Type.Literal('deleted'), Type.Literal('gone')])),
  },
  closed,
);

let validate: ValidateFunction<StoredState> | undefined;

/**
 * Parses the record header that holds the state of a stream, and drops unknown fields. Validates the state, because any Kafka client may
 * have written the header.
 * @param batch the start offset and the exclusive end offset of the batch that contains the header
 * @returns undefined if the state is malformed, or impossible for this batch
 */
export function parseStoredState(text: string, batch: { readonly offset: number; readonly end: number }): StoredState | undefined {
  if (text.length > maxLength) return undefined;
  const state = tryParseJson(text);
  if (state === undefined) return undefined;
  validate ??= new Ajv({ removeAdditional: true, strict: false, meta: false, validateSchema: false }).compile<StoredState>(schema);
  return validate(state) && hasValidPositions(state, batch) ? state : undefined;
}

/** Checks that a stored state is consistent: each position maps to a record, and the linked list of forks has no cycle. */
function hasValidPositions({ base = 0, tail, inherited = [], lastFork }: StreamState, batch: { offset: number; end: number }): boolean {
  let position = 0;
  for (const part of inherited) {
    if (part.until < position || (part.until > position && part.base !== position)) return false;
    position = part.until;
  }
  return position === base && tail >= base && tail <= base + batch.end && (lastFork?.previous ?? -1) < batch.offset;
}
