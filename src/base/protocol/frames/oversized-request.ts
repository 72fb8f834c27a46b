import { produce } from '../apis/produce.ts';
import { includesVersion, ProtocolError, Reader, type ResponseInput } from '../schema/index.ts';
import { encodeResponse } from './frames.ts';

/** Maximum number of bytes kept from an oversized request, whose records are skipped. This is enough for thousands of partitions. */
const maxKeptBytes = 64 * 1024;
const firstVersionWithTopicIds = 13;

/** Parses a part of a request. Yields the number of bytes that it needs next, or a negative number to skip that many bytes. */
type Parser<Result> = Generator<number, Result, Reader>;

/**
 * Reads a request that is too large for the broker's memory, without keeping its records. A producer then gets MESSAGE_TOO_LARGE for each
 * partition. If the broker closed the connection instead, the producer would resend the same request again and again.
 */
export class OversizedRequest {
  readonly #parser: Parser<Buffer[] | undefined>;
  #step: IteratorResult<number, Buffer[] | undefined>;
  #received: Buffer[] = [];
  /** Number of bytes received so far, out of the number that the parser is waiting for. */
  #stepBytes = 0;
  #keptBytes = 0;

  /** @param errorMessage for the client */
  constructor(errorMessage: string) {
    this.#parser = refuseProduce(errorMessage);
    this.#step = this.#parser.next();
  }

  /** The encoded response. Undefined if the request is incomplete, or expects no response (acks=0). */
  get response(): Buffer[] | undefined {
    return this.#step.done ? this.#step.value : undefined;
  }

  /** Adds the next bytes of the frame. @throws ProtocolError if it is not a valid Produce request, or has too many partitions */
  push(bytes: Buffer): void {
    for (let at = 0; !this.#step.done;) {
      const needed = this.#step.value;
      const part = bytes.subarray(at, at + Math.abs(needed) - this.#stepBytes);
      at += part.length;
      this.#stepBytes += part.length;
      if (needed > 0) this.#received.push(Buffer.from(part));
      if (this.#stepBytes < Math.abs(needed)) return;
      this.#step = this.#parser.next(new Reader(Buffer.concat(this.#received)));
      this.#received = [];
      this.#stepBytes = 0;
      if (!this.#step.done) this.#keptBytes += Math.max(0, this.#step.value);
      if (this.#keptBytes > maxKeptBytes) throw new ProtocolError('the request is too large even without its records');
    }
  }
}

function* refuseProduce(errorMessage: string): Parser<Buffer[] | undefined> {
  const header = yield 10;
  const [apiKey, version, correlationId, clientIdBytes] = [header.int16(), header.int16(), header.int32(), header.int16()];
  if (apiKey !== produce.key || !includesVersion(produce.versions, version)) throw new ProtocolError('the request has no records');
  const isFlexible = includesVersion(produce.flexible, version);
  function* length(bytes: 2 | 4): Parser<number> {
    if (isFlexible) return Math.max(0, (yield* unsignedVarint()) - 1);
    const reader = yield bytes;
    return Math.max(0, bytes === 2 ? reader.int16() : reader.int32());
  }
  function* skipTags(): Parser<void> {
    for (let count = isFlexible ? yield* unsignedVarint() : 0; count > 0; count--) {
      yield* unsignedVarint();
      yield -(yield* unsignedVarint());
    }
  }
  yield -Math.max(0, clientIdBytes);
  yield* skipTags();
  yield -(yield* length(2));
  const acks = (yield 6).int16();
  const responses: ResponseInput<typeof produce>['responses'][number][] = [];
  for (let topics = yield* length(4); topics > 0; topics--) {
    const topic =
      version >= firstVersionWithTopicIds ? { topicId: (yield 16).uuid() } : { name: (yield yield* length(2)).buffer.toString() };
    const partitionResponses = [];
    for (let partitions = yield* length(4); partitions > 0; partitions--) {
      partitionResponses.push({ index: (yield 4).int32(), errorCode: 'MESSAGE_TOO_LARGE' as const, baseOffset: -1n, errorMessage });
      yield -(yield* length(4));
      yield* skipTags();
    }
    yield* skipTags();
    responses.push({ ...topic, partitionResponses });
  }
  return acks === 0 ? undefined : encodeResponse(produce, version, correlationId, { responses });
}

function* unsignedVarint(): Parser<number> {
  const bytes = [(yield 1).int8()];
  while (bytes.at(-1)! < 0 && bytes.length < 5) bytes.push((yield 1).int8());
  return new Reader(Buffer.from(bytes)).unsignedVarint();
}
