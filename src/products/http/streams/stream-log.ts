import { UnknownOutcomeError } from '#client';
import { backoffMs, backoffs, type Clock, SystemRandom, sleep } from '#platform';
import { KafkaError, type RecordBatch } from '#protocol';
import { HttpProblem } from '../errors/problem.ts';
import type { RetryTimeouts } from '../server/retry-timeouts.ts';
import type { Position } from './offset.ts';
import { decodeStreamBatch, encodeStreamBatch, type StreamBatch } from './state.ts';
import type { InheritedMessages, StreamState } from './stream-state.ts';
import type { StreamTopic } from './stream-topic.ts';

const [minWaitMs, maxWaitMs] = [100, 5_000];
/** Maximum time that a server waits after it has won an append race against other servers. The wait gives them a chance to append too. */
const maxYieldMs = 50;
/** Each message counts as at least this size, which limits the number of empty messages in a page. */
const minMessageBytes = 16;
const random = new SystemRandom();
let appendCount = 0;

/** The end of a stream's topic. */
export interface Tail {
  /** Offset of the next record. */
  readonly end: number;
  /** The last batch of the stream, which contains the current state of the stream. Undefined while the stream is being created. */
  readonly last: StreamBatch | undefined;
}

/** The decision about a request: the messages to append, and the result of the request. If `append` is missing, nothing is written. */
export interface Decision<R> {
  readonly append?: { readonly state: StreamState; readonly messages: readonly Uint8Array[] };
  readonly result: R;
}

export type Decide<R> = (tail: Tail) => Decision<R>;

/** Result of one of several requests that were decided together. */
export type Outcome = { readonly result: unknown } | { readonly error: unknown };

/** An append that may share a batch with others. */
export interface AppendGroup {
  /** Only appends of the same client share a batch, because the brokers authorize the whole batch. */
  readonly client: string;
  readonly bytes: number;
}

/** A queue that runs this process's appends to a stream one at a time. SharedStreams implements this interface. */
interface AppendQueue {
  /** Identifies the batches of this process. */
  readonly id: string;
  append<R>(log: StreamLog, decide: Decide<R>, group?: AppendGroup): Promise<R>;
}

export interface StreamLogOptions {
  readonly clock: Clock;
  readonly retryTimeouts: RetryTimeouts;
  readonly shared: AppendQueue;
  /** Opens a topic from which the stream inherits messages. */
  readonly findTopic: (name: string) => Promise<StreamTopic | undefined>;
}

/** The log of a stream: its own topic, and the topics from which it inherits messages. */
export class StreamLog {
  readonly topic: StreamTopic;
  readonly #options: StreamLogOptions;

  constructor(topic: StreamTopic, options: StreamLogOptions) {
    this.topic = topic;
    this.#options = options;
  }

  /** @param known the result of an earlier call. The records before its `end` offset are not read again */
  async readTail(known: Tail = { end: 0, last: undefined }): Promise<Tail> {
    const end = await this.topic.offsetOf('end');
    if (end < known.end) return this.readTail();
    // Search backwards for the last batch that is part of the stream, because that batch contains the state. The topic may end with batches
    // that are not part of the stream.
    let last: StreamBatch | undefined;
    for (let until = end, distance = 1; last === undefined && until > known.end; distance *= 8) {
      const from = Math.max(known.end, end - distance);
      for await (const batch of readBatches(this.topic, from, until, true)) last = batch;
      until = from;
    }
    return { end, last: last ?? known.last };
  }

  /** Waits up to a few seconds for new records. Then reads the end offset of the topic and the last batch of the stream again. */
  async waitForTail({ end, last }: Tail): Promise<Tail> {
    // Wait for a quarter of the idle time (TTL) at most, so that readers can renew the stream before it expires.
    const { ttl = maxWaitMs } = last!.state;
    await this.topic.waitFor(end, Math.min(maxWaitMs, Math.max(minWaitMs, ttl * 250)));
    return this.readTail({ end, last });
  }

  /** Returns the batch at an offset, or undefined if the batch there is not part of the stream. */
  async batchAt(offset: number): Promise<StreamBatch | undefined> {
    const [batch] = await this.topic.read(offset);
    return batch && decodeStreamBatch(this.topic.cluster, batch);
  }

  /**
   * Reads the expiry settings from the first batch of the stream, because later writers cannot forge that batch. Returns no expiry if the
   * first batch was deleted.
   */
  async expiryAsCreated(): Promise<Pick<StreamState, 'ttl' | 'expiresAt'>> {
    const first = (await this.topic.offsetOf('start')) === 0 ? await this.batchAt(0) : undefined;
    return { ttl: first?.state.ttl, expiresAt: first?.state.expiresAt };
  }

  /**
   * Whether the stream has expired according to {@link expiryAsCreated}. The idle time is measured from the highest record timestamp. So a
   * writer can only postpone the expiry.
   */
  async hasExpiredAsCreated(): Promise<boolean> {
    const { expiresAt, ttl } = await this.expiryAsCreated();
    const now = this.#options.clock.now();
    if (expiresAt !== undefined) return now > expiresAt;
    return ttl !== undefined && (await this.topic.offsetOf(Math.max(0, now - ttl * 1000))) < 0;
  }

  /**
   * Calls `decide` with the current state of the stream, and appends the messages that it returns. If another server has appended in the
   * meantime, calls `decide` again.
   * @param group set if the append may share a batch with other appends
   * @throws UnknownOutcomeError if the messages may or may not be in the stream
   */
  append<R>(decide: Decide<R>, group?: AppendGroup): Promise<R> {
    return this.#options.shared.append(this, decide, group);
  }

  /** Appends the messages of several requests in one batch. Only the {@link AppendQueue} calls this, one call at a time. */
  async appendNow(requests: readonly Decide<unknown>[]): Promise<readonly Outcome[]> {
    const { clock, retryTimeouts, shared } = this.#options;
    const writer = `${shared.id}.${appendCount++}`;
    const deadline = clock.monotonic() + retryTimeouts.outcomeMs;
    let attempt: { readonly at: number; readonly outcomes: readonly Outcome[] } | undefined;
    /** The error of an earlier append attempt. Set while the outcome of that attempt is unknown. */
    let failure: UnknownOutcomeError | undefined;
    let hasYielded = false;
    /**
     * Wraps a read that follows an append with an unknown outcome. If the read fails, throws the append's UnknownOutcomeError. The read's
     * own error would hide that the append may have succeeded.
     */
    const readAfterAttempt = async <T>(reading: Promise<T>): Promise<T> => {
      try {
        return await reading;
      } catch (error) {
        throw failure === undefined || error instanceof HttpProblem ? error : failure;
      }
    };
    for (;;) {
      const tail = await readAfterAttempt(this.readTail());
      // Check the batch at the offset of the last attempt, to see whether that attempt or another writer succeeded. No other offset
      // matters, because a batch is valid only at the offset for which it was written.
      if (attempt !== undefined && tail.end > attempt.at) {
        if ((await readAfterAttempt(this.batchAt(attempt.at)))?.writer === writer) return attempt.outcomes;
        failure = undefined;
      }
      if (!hasYielded && this.#hasBeatenOthers(tail)) {
        hasYielded = true;
        await sleep(clock, random.below(maxYieldMs));
        continue;
      }
      const { append, outcomes } = decideAll(tail, requests);
      if (append === undefined) return outcomes;
      attempt = { at: tail.end, outcomes };
      try {
        const records = encodeStreamBatch({ at: tail.end, writer, writtenAt: clock.now(), ...append });
        const outcomeMs = deadline - clock.monotonic();
        if ((await this.topic.append(records, { leaderMs: Math.min(outcomeMs, retryTimeouts.leaderMs), outcomeMs })) === tail.end)
          return outcomes;
      } catch (thrown) {
        if (!(thrown instanceof UnknownOutcomeError)) throw failure ?? thrown;
        failure ??= thrown;
        await sleep(clock, backoffMs(backoffs.failover));
      }
      if (clock.monotonic() < deadline) continue;
      throw failure ?? tooManyWritersError();
    }
  }

  /**
   * True if this process has just won an append race against another server. This process should then wait, so that the other server's
   * retry can succeed.
   */
  #hasBeatenOthers({ end, last }: Tail): boolean {
    return last !== undefined && last.end < end && last.writer.startsWith(this.#options.shared.id);
  }

  /**
   * Reads the messages from a position to the end of the stream, or until their total size reaches `maxBytes`. The first batch is read
   * completely, even if it exceeds `maxBytes`.
   * @throws HttpProblem 410 if the messages were deleted
   */
  async readMessages({ last }: Tail, from: Position, maxBytes: number): Promise<{ messages: Buffer[]; next: Position }> {
    const { state } = last!;
    const base = state.base ?? 0;
    const own = { topic: this.topic.name, topicId: this.topic.id, base, until: state.tail };
    const page = new Page(from);
    // Use the last batch directly if the read starts in it, as it does for readers that follow the end of the stream.
    if (from >= base + last!.offset) page.add(last!, own);
    for (const source of [...(state.inherited ?? []), own]) {
      if (page.next >= source.until) continue;
      const topic = source === own ? this.topic : await this.#open(source);
      for await (const batch of readBatches(topic, page.next - source.base, source.until - source.base, from === 0)) {
        page.add(batch, source);
        if (page.bytes >= maxBytes) return page;
      }
      page.next = source.until;
    }
    return page;
  }

  async #open({ topic: name, topicId, base, until }: InheritedMessages): Promise<StreamTopic> {
    const topic = await this.#options.findTopic(name);
    if (topic?.id !== topicId)
      throw new HttpProblem(410, 'STREAM_GONE', `The stream inherits messages from topic ${name}, which was deleted`);
    if (until - base > (await topic.offsetOf('end')))
      throw new HttpProblem(410, 'STREAM_GONE', `The stream inherits more messages than topic ${name} has`);
    return topic;
  }
}

/** Decides for each request, in order, what to append. Each decision sees the stream state that results from the previous decisions. */
function decideAll(
  { end, last }: Tail,
  requests: readonly Decide<unknown>[],
): { append: Decision<unknown>['append']; outcomes: Outcome[] } {
  const messages: Uint8Array[] = [];
  let state: StreamState | undefined;
  const outcomes = requests.map((decide): Outcome => {
    try {
      const { append, result } = decide({ end: end + messages.length, last: state && last ? { ...last, state } : last });
      if (append !== undefined) {
        state = append.state;
        for (const message of append.messages) messages.push(message);
      }
      return { result };
    } catch (error) {
      return { error };
    }
  });
  return { append: state && { state, messages }, outcomes };
}

/** Collects messages. */
class Page {
  readonly messages: Buffer[] = [];
  bytes = 0;
  next: Position;

  constructor(from: Position) {
    this.next = from;
  }

  add(batch: StreamBatch, { base, until }: InheritedMessages): void {
    for (const { offset, value } of batch.messages) {
      const position = base + offset;
      if (position < this.next || position >= until) continue;
      // Copy the value. Otherwise, a short message would keep the whole Fetch response in memory.
      this.messages.push(Buffer.from(value));
      this.bytes += Math.max(value.length, minMessageBytes);
      this.next = position + 1;
    }
  }
}

/**
 * Reads the batches of a stream that contain the offsets `from` to `until` (exclusive).
 * @param skipsDeleted whether to continue with the first remaining batch if the batch at `from` was deleted
 * @throws HttpProblem 410 if the batch at `from` was deleted; 400 if the log was truncated below it
 */
async function* readBatches(topic: StreamTopic, from: number, until: number, skipsDeleted: boolean): AsyncGenerator<StreamBatch> {
  for (let offset = from; offset < until; ) {
    let batches: RecordBatch[];
    try {
      batches = await topic.read(offset);
    } catch (error) {
      if (!(error instanceof KafkaError) || error.errorName !== 'OFFSET_OUT_OF_RANGE') throw error;
      const start = await topic.offsetOf('start');
      if (offset >= start)
        throw new HttpProblem(400, 'OFFSET_OUT_OF_RANGE', 'The offset is after the end of the stream, which was truncated');
      if (!skipsDeleted) throw deletedMessagesError();
      offset = start;
      continue;
    }
    for (const batch of batches) {
      if (offset >= until) return;
      offset = Number(batch.lastOffset) + 1;
      const decoded = await decodeStreamBatch(topic.cluster, batch);
      if (decoded !== undefined) yield decoded;
    }
  }
}

function deletedMessagesError(): HttpProblem {
  return new HttpProblem(410, 'OFFSET_OUT_OF_RANGE', 'The messages at this offset were deleted. Use offset=-1 to read the remaining ones');
}

function tooManyWritersError(): HttpProblem {
  return new HttpProblem(
    503,
    'CONCURRENT_CHANGES',
    'Too many other clients append to this stream at the same time. Nothing was changed; retry later',
  );
}
