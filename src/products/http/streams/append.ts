import { createHash } from 'node:crypto';
import { HttpProblem } from '../errors/problem.ts';
import { mediaTypeOf } from './messages.ts';
import { formatOffset } from './offset.ts';
import { maxProducers } from './stored-state.ts';
import type { Decision } from './stream-log.ts';
import type { ProducerState, StreamState } from './stream-state.ts';

/** The headers Producer-Id, Producer-Epoch and Producer-Seq. */
export interface ProducerRequest {
  readonly id: string;
  readonly epoch: number;
  readonly sequence: number;
}

/** An append to a stream. */
export interface AppendRequest {
  /** Content type of the messages. Undefined only if there are no messages. */
  readonly contentType: string | undefined;
  readonly messages: readonly Buffer[];
  readonly closes: boolean;
  /** The header Stream-Seq. */
  readonly sequence: string | undefined;
  readonly producer: ProducerRequest | undefined;
}

export interface AppendResult {
  readonly state: StreamState;
  readonly isDuplicate: boolean;
  /** Last accepted Producer-Seq of the producer. */
  readonly producerSequence: number | undefined;
}

/** Decides whether a stream accepts an append. @param end offset of the next record in the stream's topic */
export function decideAppend(state: StreamState, end: number, request: AppendRequest): Decision<AppendResult> {
  const { messages, closes, producer, sequence } = request;
  const key = producer && createHash('sha256').update(producer.id).digest('base64url').slice(0, 16);
  const known = state.producers?.find(([each]) => each === key);
  // Accept a duplicate request, even if the stream has since been closed or has a later Stream-Seq.
  if (producer !== undefined && known !== undefined && isDuplicate(producer, known))
    return { result: { state, isDuplicate: true, producerSequence: known[2] } };
  if (state.isClosed) {
    if (messages.length === 0) return { result: { state, isDuplicate: true, producerSequence: undefined } };
    throw closedError(state);
  }
  if (messages.length > 0) checkContentType(state, request.contentType!);
  if (producer !== undefined) checkProducer(producer, known);
  if (sequence !== undefined && state.sequence !== undefined && sequence <= state.sequence)
    throw new HttpProblem(409, 'STREAM_SEQ_CONFLICT', `Stream-Seq must be greater than ${state.sequence}, the last one of the stream`);
  const others = state.producers?.filter(([each]) => each !== key).slice(1 - maxProducers) ?? [];
  const next: StreamState = {
    ...state,
    tail: tailAfter(state, end, messages.length),
    ...(closes && { isClosed: true }),
    ...(sequence !== undefined && { sequence }),
    ...(producer !== undefined && { producers: [...others, [key!, producer.epoch, producer.sequence]] }),
  };
  return { append: { state: next, messages }, result: { state: next, isDuplicate: false, producerSequence: producer?.sequence } };
}

/** Returns the end position of the stream after `count` messages are appended at the topic offset `end`. */
export function tailAfter(state: Pick<StreamState, 'base' | 'tail'>, end: number, count: number): number {
  return count === 0 ? state.tail : (state.base ?? 0) + end + count;
}

/** @throws HttpProblem 403 if the producer has started a newer epoch */
function isDuplicate({ epoch, sequence }: ProducerRequest, [, knownEpoch, knownSequence]: ProducerState): boolean {
  if (epoch < knownEpoch) {
    const headers = { 'producer-epoch': String(knownEpoch) };
    throw new HttpProblem(403, 'INVALID_PRODUCER_EPOCH', `The producer has already started epoch ${knownEpoch}`, { headers });
  }
  return epoch === knownEpoch && sequence <= knownSequence;
}

function checkProducer({ epoch, sequence }: ProducerRequest, known: ProducerState | undefined): void {
  if (known !== undefined && epoch > known[1] && sequence !== 0)
    throw new HttpProblem(400, 'INVALID_REQUEST', 'The first Producer-Seq of an epoch must be 0');
  const expected = known !== undefined && epoch === known[1] ? known[2] + 1 : 0;
  if (sequence === expected) return;
  const headers = { 'producer-expected-seq': String(expected), 'producer-received-seq': String(sequence) };
  throw new HttpProblem(409, 'OUT_OF_ORDER_SEQUENCE_NUMBER', `Producer-Seq must be ${expected}, not ${sequence}`, { headers });
}

function checkContentType({ contentType }: StreamState, actual: string): void {
  if (mediaTypeOf(contentType) === mediaTypeOf(actual)) return;
  throw new HttpProblem(409, 'CONTENT_TYPE_CONFLICT', `The stream has the content type ${contentType}, not ${actual}`);
}

function closedError({ tail }: StreamState): HttpProblem {
  const headers = { 'stream-closed': 'true', 'stream-next-offset': formatOffset(tail) };
  return new HttpProblem(409, 'STREAM_CLOSED', 'The stream is closed', { headers });
}
