import type { Cluster } from '#client';
import { backoffMs, backoffs, NetworkError, sleep } from '#platform';
import { KafkaError } from '#protocol';
import { HttpProblem } from '../errors/problem.ts';
import type { RetryTimeouts } from '../server/retry-timeouts.ts';
import { type AppendRequest, type AppendResult, decideAppend, tailAfter } from './append.ts';
import { type CreateRequest, defaultContentType, type ForkRequest, findDifference } from './create.ts';
import { isJson, mediaTypeOf } from './messages.ts';
import type { SharedStreams } from './shared-streams.ts';
import { maxSources } from './stored-state.ts';
import { StreamLog, type Tail } from './stream-log.ts';
import type { InheritedMessages, RegisteredFork, StreamState } from './stream-state.ts';
import { StreamTopic } from './stream-topic.ts';
import { topicOfStream } from './topic-name.ts';

/** Approximate size of a record without its message. */
const recordOverheadBytes = 32;
/**
 * How long a create request waits if an expired or deleted stream with the same name still exists. Another request may be removing that
 * stream.
 */
const deletionWaitMs = 2_000;
/**
 * Maximum number of forks to check when a client reads a deleted stream. The read returns status 410 if a fork still exists, and 404
 * otherwise.
 */
const maxForksOfRead = 20;

/** A stream that exists. */
export interface OpenStream {
  readonly log: StreamLog;
  readonly tail: Tail;
  readonly state: StreamState;
}

/** Initial state and messages of a new stream, including those that it inherits. */
interface NewStream {
  readonly state: StreamState;
  readonly messages: readonly Buffer[];
}

export interface DurableStreamsOptions {
  readonly cluster: Cluster;
  readonly retryTimeouts: RetryTimeouts;
  readonly shared: SharedStreams;
  /** Identifies the principal, host and login of the client. */
  readonly client: string;
  /** True if a read must not restart the TTL of a stream. */
  readonly isReadOnly: boolean;
}

/**
 * Creates, deletes and opens streams for one client. Each stream is a topic with one partition. Only {@link delete} deletes a topic at the
 * client's request. Other methods delete a topic only if its stream has provably ended, because writers can forge the stored state. Reads
 * delete nothing.
 */
export class DurableStreams {
  readonly #cluster: Cluster;
  readonly #retryTimeouts: RetryTimeouts;
  readonly #shared: SharedStreams;
  readonly #client: string;
  readonly #isReadOnly: boolean;

  constructor(options: DurableStreamsOptions) {
    this.#cluster = options.cluster;
    this.#retryTimeouts = options.retryTimeouts;
    this.#shared = options.shared;
    this.#client = options.client;
    this.#isReadOnly = options.isReadOnly;
  }

  /** Opens a stream. @throws HttpProblem 404 if the stream does not exist or has expired, 410 if it was deleted but has forks */
  async open(name: string): Promise<OpenStream> {
    const log = await this.#find(topicOfStream(name));
    if (log === undefined) throw notFoundError(name);
    const tail = await log.readTail();
    if (this.#isRemoved(tail)) throw (await this.#hasForks(log, tail)) ? deletedError(name) : notFoundError(name);
    return { log, tail, state: this.#checkState(name, tail) };
  }

  /** Waits a few seconds for new messages or another change. Throws the same errors as {@link open}. */
  async next(name: string, { log, tail }: OpenStream): Promise<OpenStream> {
    const next = await this.#shared.nextTail(log, tail);
    return { log, tail: next, state: this.#checkState(name, next) };
  }

  async append(name: string, request: AppendRequest): Promise<AppendResult> {
    const log = await this.#find(topicOfStream(name));
    if (log === undefined) throw notFoundError(name);
    const group = { client: this.#client, bytes: request.messages.reduce((sum, { length }) => sum + length + recordOverheadBytes, 0) };
    return log.append((tail) => decideAppend(this.#checkState(name, tail), tail.end, request), group);
  }

  /**
   * Creates a stream. If it exists with the same options, returns it unchanged.
   * @throws HttpProblem 409 if the stream exists with different options
   */
  async create(name: string, request: CreateRequest): Promise<{ readonly isNew: boolean; readonly state: StreamState }> {
    const topicName = topicOfStream(name);
    const { clock } = this.#cluster;
    const startedAt = clock.monotonic();
    const deadline = startedAt + this.#retryTimeouts.outcomeMs;
    for (;;) {
      let log = await this.#find(topicName);
      const tail = await log?.readTail();
      if (tail?.last !== undefined && !this.#isRemoved(tail)) {
        const difference = findDifference(tail.last.state, request);
        if (difference !== undefined) throw new HttpProblem(409, 'STREAM_EXISTS', `The stream exists with ${difference}`);
        return { isNew: false, state: tail.last.state };
      }
      if (tail?.last !== undefined) {
        if (await this.#hasForks(log!, tail, Number.POSITIVE_INFINITY))
          throw new HttpProblem(
            409,
            'STREAM_GONE',
            'The stream was deleted, but has forks. Delete them before you create the stream again',
          );
        if (await this.#isRemovalProven(log!)) await this.#remove(log!);
        else if (clock.monotonic() - startedAt > deletionWaitMs)
          throw new HttpProblem(409, 'STREAM_GONE', 'The stream has ended, but its topic remains. Send DELETE before you create it again');
      } else {
        const created = await this.#prepare(request);
        log ??= this.#logOf(await StreamTopic.create(this.#cluster, topicName));
        const state = await log.append(({ end, last }) => {
          if (last !== undefined) return { result: undefined };
          const complete = { ...created.state, tail: tailAfter(created.state, end, created.messages.length) };
          return { append: { state: complete, messages: created.messages }, result: complete };
        });
        if (state !== undefined) {
          await this.#registerFork(log, state);
          return { isNew: true, state };
        }
      }
      if (clock.monotonic() > deadline) throw new HttpProblem(503, 'CONCURRENT_CHANGES', 'The stream is being deleted. Retry later');
      await sleep(clock, backoffMs(backoffs.request));
    }
  }

  /**
   * Deletes a stream. Its messages are kept until its forks are deleted, too. Also deletes the topic of an expired stream.
   * @throws the same errors as {@link open}
   */
  async delete(name: string): Promise<void> {
    const log = await this.#find(topicOfStream(name));
    const tail = await log?.readTail();
    if (log === undefined || tail?.last === undefined) throw notFoundError(name);
    const wasRemoved = this.#isRemoved(tail);
    const removal = await this.#remove(log);
    // Ignore a failure to mark the topic for deletion. The topic then remains until its last fork is gone and a client deletes the stream
    // again.
    if (removal === 'deleted') await log.topic.markForDeletion().catch(orElse(undefined));
    if (wasRemoved) throw removal === 'deleted' ? deletedError(name) : notFoundError(name);
  }

  /**
   * Restarts the idle timeout (TTL) of a stream after a read. A restart is a write to the stream, so it has no effect for a client without
   * write access. There are at most ten restarts per TTL period.
   */
  async renew({ log, tail, state: { ttl } }: OpenStream): Promise<void> {
    const now = this.#cluster.clock.now();
    const isRecent = ({ last }: Tail) => ttl === undefined || last === undefined || now - last.writtenAt < ttl * 100;
    if (this.#isReadOnly || isRecent(tail)) return;
    try {
      await log.append((current) =>
        isRecent(current) || this.#isRemoved(current)
          ? { result: undefined }
          : { append: { state: current.last!.state, messages: [] }, result: undefined },
      );
    } catch (error) {
      if (!(error instanceof KafkaError || error instanceof HttpProblem)) throw error;
    }
  }

  async #find(topic: string): Promise<StreamLog | undefined> {
    const found = await StreamTopic.find(this.#cluster, topic);
    return found && this.#logOf(found);
  }

  #logOf(topic: StreamTopic): StreamLog {
    const [cluster, retryTimeouts, shared] = [this.#cluster, this.#retryTimeouts, this.#shared];
    return new StreamLog(topic, { clock: cluster.clock, retryTimeouts, shared, findTopic: (name) => StreamTopic.find(cluster, name) });
  }

  #checkState(name: string, tail: Tail): StreamState {
    const state = tail.last?.state;
    if (state?.removal === 'deleted') throw deletedError(name);
    if (state === undefined || this.#isRemoved(tail)) throw notFoundError(name);
    return state;
  }

  #isRemoved({ last }: Tail): boolean {
    if (last === undefined) return false;
    const { removal, expiresAt = Number.POSITIVE_INFINITY, ttl = Number.POSITIVE_INFINITY } = last.state;
    return removal !== undefined || this.#cluster.clock.now() > Math.min(expiresAt, last.writtenAt + ttl * 1000);
  }

  /** Prepares the first state and messages of a stream. @throws HttpProblem if the request is invalid, before anything is created */
  async #prepare(request: CreateRequest): Promise<NewStream> {
    const { contentType = defaultContentType, ttl, expiresAt, closes, readMessages, fork } = request;
    const { state, messages } =
      fork === undefined ? { state: { contentType, tail: 0 }, messages: [] } : await this.#prepareFork(request, fork);
    // A fork inherits the expiry of its source.
    const expiry = ttl === undefined && expiresAt === undefined ? {} : { ttl, expiresAt };
    return {
      state: { ...state, ...expiry, ...(closes && { isClosed: true }) },
      messages: [...messages, ...(await readMessages(state.contentType))],
    };
  }

  async #prepareFork({ contentType }: CreateRequest, fork: ForkRequest): Promise<NewStream> {
    const { log, tail, state } = await this.#openSource(fork.stream);
    if (contentType !== undefined && mediaTypeOf(contentType) !== mediaTypeOf(state.contentType))
      throw new HttpProblem(409, 'CONTENT_TYPE_CONFLICT', `The source has the content type ${state.contentType}, not ${contentType}`);
    const { offset = state.tail, subOffset } = fork;
    if (offset > state.tail) throw new HttpProblem(400, 'INVALID_REQUEST', 'Stream-Fork-Offset is after the end of the source');
    const messages = subOffset === 0 ? [] : await readPartOfAppend({ log, tail, state }, offset, subOffset);
    const own = { topic: log.topic.name, topicId: log.topic.id, base: state.base ?? 0, until: state.tail };
    // Always include the topic of the source, even if the fork inherits none of its messages, because the fork is registered in that topic.
    const inherited = [...(state.inherited ?? []).filter((_, index, all) => (all[index - 1]?.until ?? 0) < offset), own].map(
      (part): InheritedMessages => ({ ...part, until: Math.min(part.until, offset) }),
    );
    if (inherited.length > maxSources) throw new HttpProblem(400, 'INVALID_REQUEST', `A fork can have at most ${maxSources} sources`);
    const { ttl, expiresAt } = await log.expiryAsCreated();
    const forkedFrom = { stream: fork.stream, offset, subOffset };
    return { state: { contentType: state.contentType, tail: offset, base: offset, inherited, ttl, expiresAt, forkedFrom }, messages };
  }

  async #openSource(name: string): Promise<OpenStream> {
    try {
      return await this.open(name);
    } catch (error) {
      if (error instanceof HttpProblem && error.status === 410) throw new HttpProblem(409, error.code, error.message);
      throw error;
    }
  }

  /** Registers a new fork in the topic of its source stream, so that the source topic is not deleted while the fork exists. */
  async #registerFork(fork: StreamLog, { inherited }: StreamState): Promise<void> {
    const part = inherited?.at(-1);
    if (part === undefined) return;
    const source = await this.#find(part.topic);
    const isRegistered =
      source?.topic.id === part.topicId &&
      (await source.append(({ last }) => {
        if (last === undefined || last.state.removal === 'gone') return { result: false };
        const lastFork: RegisteredFork = { topic: fork.topic.name, topicId: fork.topic.id, previous: last.state.lastFork && last.offset };
        return { append: { state: { ...last.state, lastFork }, messages: [] }, result: true };
      }));
    if (isRegistered) return;
    await fork.topic.delete();
    throw new HttpProblem(404, 'STREAM_NOT_FOUND', 'The source was deleted during the request');
  }

  /**
   * Removes a stream that was deleted or has expired. If forks still use its messages, only marks the stream as deleted.
   * @returns `gone` if the topic was deleted, or `deleted` if the stream was only marked
   */
  async #remove(log: StreamLog): Promise<'deleted' | 'gone'> {
    const deadline = this.#cluster.clock.monotonic() + this.#retryTimeouts.outcomeMs;
    let previous: StreamState['removal'];
    for (;;) {
      const state = (await log.readTail()).last?.state;
      if (state === undefined) return 'gone';
      if (state.removal === 'gone') {
        await this.#deleteTopic(log, state, previous);
        return 'gone';
      }
      previous = state.removal;
      const lastFork = await this.#findFork(log, state.lastFork, Number.POSITIVE_INFINITY);
      const removal = lastFork === undefined ? 'gone' : 'deleted';
      if (removal === state.removal) return removal;
      if (this.#cluster.clock.monotonic() > deadline)
        throw new HttpProblem(503, 'CONCURRENT_CHANGES', 'Other clients keep changing the stream. Retry later');
      await log.append(({ last }) => {
        // Append only if no other request has forked or removed the stream in the meantime. Otherwise, start the check again.
        const isCurrent = last?.state.lastFork?.topicId === state.lastFork?.topicId && last?.state.removal === state.removal;
        return isCurrent ? { append: { state: { ...last!.state, lastFork, removal }, messages: [] }, result: true } : { result: false };
      });
    }
  }

  /**
   * Deletes the topic of a stream.
   * @param removal the previous value of `StreamState.removal`, which is restored if the client may not delete the topic
   */
  async #deleteTopic(log: StreamLog, { inherited }: StreamState, removal: StreamState['removal']): Promise<void> {
    try {
      await log.topic.delete();
    } catch (error) {
      // If the client may write to the topic but may not delete it, undo the removal of the stream.
      if (error instanceof KafkaError && error.errorName === 'TOPIC_AUTHORIZATION_FAILED')
        await log.append(({ last }) => ({ append: { state: { ...last!.state, removal }, messages: [] }, result: undefined }));
      throw error;
    }
    const part = inherited?.at(-1);
    if (part !== undefined) await this.#removeUnusedSource(part).catch(orElse(undefined));
  }

  /** After a fork was deleted, deletes its source stream too, if the source was kept only for this fork. */
  async #removeUnusedSource({ topic, topicId }: InheritedMessages): Promise<void> {
    const source = await this.#find(topic);
    if (source?.topic.id !== topicId) return;
    const tail = await source.readTail();
    if (!this.#isRemoved(tail) || (await this.#hasForks(source, tail, Number.POSITIVE_INFINITY))) return;
    if (await this.#isRemovalProven(source)) await this.#remove(source);
  }

  /**
   * Whether a stream has certainly ended. This is the case if its original expiry has passed, or if its topic is marked for deletion. Only
   * users who may change the topic's configs can set that mark.
   */
  async #isRemovalProven(log: StreamLog): Promise<boolean> {
    return (await log.hasExpiredAsCreated().catch(orElse(false))) || log.topic.isMarkedForDeletion().catch(orElse(false));
  }

  /** Whether a stream may still have forks. Also true if the client is not authorized to see the forks. */
  async #hasForks(log: StreamLog, { last }: Tail, maxForks = maxForksOfRead): Promise<boolean> {
    const { lastFork, removal } = last!.state;
    return removal !== 'gone' && this.#findFork(log, lastFork, maxForks).then((fork) => fork !== undefined, orElse(true));
  }

  /**
   * Finds the most recently registered fork that still exists. The search stops after `maxForks` forks or a timeout, because a writer can
   * forge an arbitrarily long list of forks. The method then returns the first unchecked fork, which may still exist.
   */
  async #findFork(log: StreamLog, from: RegisteredFork | undefined, maxForks: number): Promise<RegisteredFork | undefined> {
    const { clock } = this.#cluster;
    const deadline = clock.monotonic() + this.#retryTimeouts.leaderMs;
    let fork = from;
    for (let count = 0; fork !== undefined && count < maxForks && clock.monotonic() < deadline; count++) {
      if (fork.topicId !== log.topic.id && (await StreamTopic.find(this.#cluster, fork.topic))?.id === fork.topicId) break;
      fork = fork.previous === undefined ? undefined : (await log.batchAt(fork.previous))?.state.lastFork;
    }
    return fork;
  }
}

/** Returns a `catch` handler that turns a failed request to the cluster into the given fallback value. */
function orElse<T>(value: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof KafkaError || error instanceof NetworkError || error instanceof HttpProblem) return value;
    throw error;
  };
}

/**
 * Reads the start of the append at `offset`: `count` messages in a JSON stream, or `count` bytes in other streams.
 * @throws HttpProblem 400 if the append is shorter
 */
async function readPartOfAppend({ log, tail, state }: OpenStream, offset: number, count: number): Promise<Buffer[]> {
  const { messages } = await log.readMessages(tail, offset, 1);
  const bytes = isJson(state.contentType) ? undefined : Buffer.concat(messages);
  if (count > (bytes ?? messages).length)
    throw new HttpProblem(400, 'INVALID_REQUEST', 'Stream-Fork-Sub-Offset is after the end of the append at Stream-Fork-Offset');
  return bytes === undefined ? messages.slice(0, count) : [bytes.subarray(0, count)];
}

function notFoundError(name: string): HttpProblem {
  return new HttpProblem(404, 'STREAM_NOT_FOUND', `Stream ${name} does not exist`);
}

function deletedError(name: string): HttpProblem {
  return new HttpProblem(410, 'STREAM_GONE', `Stream ${name} was deleted`);
}
