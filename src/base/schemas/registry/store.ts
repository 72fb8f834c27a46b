import { type BackoffPolicy, backoffs, type Clock, ignoreError, type Logger, type Random, resultWithin, retry, sleep } from '#platform';
import { formatBytes } from '#text';
import { Semaphore, SingleFlight } from '#util';
import { RegistryError } from '../model/errors.ts';
import type { RegistryOptions } from '../model/registry.ts';
import { schemasTopic } from '../model/subjects.ts';
import type { Change, Core, Decision, Query } from './decision.ts';
import { QueryRunner, type SmallBroker } from './query-runner.ts';
import { decodeRecord, encodeRecord } from './records.ts';
import type { SchemaLog, SchemaLogReader, StoredRecord } from './schema-log.ts';
import { RegistryState } from './state.ts';

/** How long a request waits for `_schemas` to have a leader. This is longer than the cluster needs to detect a hung broker. */
const timeoutMs = 20_000;
/**
 * How long a stable query, such as a lookup by id, waits for the leader. After this time, the query runs on the state that this broker
 * already has.
 */
const maxWaitWithAnswerMs = 1_000;
const maxWaitingWrites = 1000;
/**
 * After a broker has been writing for `afterMs`, it waits for `pauseMs`. This wait is longer than a retry backoff, so that the writes of
 * other brokers can succeed.
 */
const fairness = { afterMs: 500, pauseMs: 2 * backoffs.failover.maxMs };

/** The fraction of the registry's capacity that one user may fill, unless the user has permissions on the cluster resource. */
const shareOfUser = 1 / 4;

interface WriteOptions extends Pick<RegistryOptions, 'owner'> {
  readonly takesOver?: boolean;
}

export interface StoreOptions {
  readonly log: SchemaLog;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly parse: Core['parse'];
  /** Limit for the estimated memory of the state. */
  readonly maxBytes: number;
  readonly smallBroker?: SmallBroker | undefined;
  /** Whether `schema.registry.url` is set. */
  readonly hasExternalRegistry: boolean;
}

/** The registry state that results from replaying `_schemas` up to an offset. It becomes invalid if the topic is recreated. */
class Replay {
  readonly state = new RegistryState();
  readonly topicId: string | undefined;
  readonly reader: SchemaLogReader | undefined;
  offset = 0n;
  /** Offset of the topic's last record. Set only if another registry wrote that record. */
  foreignOffset: bigint | undefined;
  /** Wall time of the last read. */
  readAt: number;

  constructor(log: SchemaLog, now: number) {
    this.topicId = log.topic()?.id;
    this.reader = this.topicId === undefined ? undefined : log.open(this.topicId);
    this.readAt = now;
  }
}

/**
 * Runs the registry's core on the topic `_schemas`. Any broker can handle any request: it replays the topic, and decides which records to
 * append. The append succeeds only if the log has not grown since the replay. So each decision has seen all earlier decisions, and no id is
 * assigned twice. Nothing runs between requests.
 */
export class RegistryStore {
  readonly #options: StoreOptions;
  readonly #catchUps = new SingleFlight(() => this.#catchUp());
  readonly #writes = new Semaphore(1);
  readonly #reader: QueryRunner;
  /** Changes have their own query runner, so that they do not wait for reads. */
  readonly #decider: QueryRunner;
  readonly #listeners: (() => void)[] = [];
  /** The last replay that has reached the end of the log. */
  #current: Replay | undefined;
  /** A replay from the start, which will replace {@link #current}. */
  #loading: Replay | undefined;
  /** The id of the write in progress. `foundAt` is the log offset of its records, once they have been read back from the log. */
  #write: { readonly id: string; foundAt?: bigint } | undefined;
  #writingSince: number | undefined;

  constructor(options: StoreOptions) {
    this.#options = options;
    this.#reader = new QueryRunner(options.clock, options.parse, options.smallBroker);
    this.#decider = new QueryRunner(options.clock, options.parse, options.smallBroker);
  }

  onInvalidation(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Forgets the state if the topic was created, deleted or replaced. */
  checkTopic(): void {
    const topicId = this.#options.log.topic()?.id;
    if (this.#loading?.topicId !== topicId) this.#loading = undefined;
    if (this.#current === undefined || this.#current.topicId === topicId) return;
    this.#current = undefined;
    this.#invalidate();
  }

  /**
   * Runs a query on a state that contains all acknowledged changes.
   * @param isStable true if only a deletion can change the result, as for a lookup by id. Such a query also works while the topic has no
   * leader
   */
  read<Result>(query: Query<Result>, { isStable = false } = {}): Promise<Result> {
    const { clock, log } = this.#options;
    return this.#retry(backoffs.request, async () => {
      const caughtUp = this.#catchUps.run();
      const outcome = caughtUp.then(
        () => true,
        () => false,
      );
      if (isStable && this.#current !== undefined && !(await resultWithin(clock, maxWaitWithAnswerMs, outcome))) {
        try {
          return await this.#reader.run(query, this.#requireCurrent().state);
        } catch (error) {
          if (!(error instanceof RegistryError) || error.is('OPERATION_TIMEOUT')) throw error;
        }
      }
      await caughtUp;
      try {
        return await this.#reader.run(query, this.#requireCurrent().state);
      } catch (error) {
        // Respond with "not found" only while this broker has a session with the controller, because clients treat this answer as final.
        if (error instanceof RegistryError && error.status === 404) requireSession(log);
        throw error;
      }
    });
  }

  /** Appends the records of a decision, exactly once. If another write has appended first, calls `decide` again. */
  async write<Result>(decide: Query<Decision<Result>>, options: WriteOptions = {}): Promise<Result> {
    if (this.#writes.waitingCount >= maxWaitingWrites)
      throw new RegistryError('OPERATION_TIMEOUT', `${maxWaitingWrites} changes are waiting for the schema registry. Retry later.`);
    const deadline = this.#options.clock.monotonic() + timeoutMs;
    return this.#writes.run(async () => {
      await this.#letOthersWrite();
      try {
        return await this.#writeAlone(decide, options, deadline);
      } finally {
        this.#write = undefined;
        if (this.#writes.waitingCount === 0) this.#writingSince = undefined;
      }
    });
  }

  /** Explains why this registry must not write to the topic, and how to fix that. Call it only inside a query. */
  explainReadOnly({ takesOver = false } = {}): string | undefined {
    const { log, hasExternalRegistry } = this.#options;
    if (hasExternalRegistry)
      return 'The built-in schema registry is read-only, because schema.registry.url is set. Use that registry, or remove the setting.';
    const offset = this.#current?.foreignOffset;
    const isManaged = log.topic()?.isManaged ?? true;
    if (takesOver || (isManaged && offset === undefined)) return undefined;
    const reason = isManaged
      ? `another writer has appended to the topic ${schemasTopic} at offset ${offset}`
      : `it did not create the topic ${schemasTopic}`;
    const fix = 'Use the other registry, or stop it and run: kafka-lite-cluster schema takeover --bootstrap-server=HOST:PORT';
    return `The built-in schema registry is read-only, because ${reason}. ${fix}`;
  }

  async #writeAlone<Result>(
    decide: Query<Decision<Result>>,
    { takesOver = false, owner }: WriteOptions,
    deadline: number,
  ): Promise<Result> {
    const { clock, log, random, maxBytes } = this.#options;
    const write: { readonly id: string; foundAt?: bigint } = { id: random.uuid() };
    this.#write = write;
    /**
     * The result of each append attempt, keyed by the offset of the attempt. The records of a failed attempt may still have reached the
     * log.
     */
    const attempts = new Map<bigint, Result>();
    const attempt = async (): Promise<Result> => {
      await this.#catchUps.run();
      if (write.foundAt !== undefined) return attempts.get(write.foundAt)!;
      const replay = this.#requireCurrent();
      // Save the offset before calling `decide`, because the replay can advance while `decide` yields. In that case the decision is stale,
      // and the append at the saved offset must fail.
      const { topicId, offset } = replay;
      const { records, result } = await this.#decider.run(decide, replay.state).catch((error: unknown) => {
        if (replay.offset !== offset) throw changedMeanwhile();
        if (error instanceof RegistryError && error.status === 404) requireSession(log);
        throw error;
      });
      if (replay.offset !== offset) throw changedMeanwhile();
      if (records.length === 0) return result;
      const refusal = this.explainReadOnly({ takesOver });
      if (refusal !== undefined) throw new RegistryError('OPERATION_NOT_PERMITTED', refusal);
      if (records.some(addsState) && replay.state.bytes > maxBytes) throw tooMuchMemory(maxBytes, 'OPERATION_NOT_PERMITTED');
      if (records.some(addsState) && owner !== undefined && replay.state.bytesOf(owner) > maxBytes * shareOfUser)
        throw shareUsedUp(owner, maxBytes * shareOfUser);
      if (topicId === undefined) {
        await log.create();
        throw changedMeanwhile();
      }
      if (takesOver) await log.manage();
      attempts.set(offset, result);
      await log.append(
        topicId,
        offset,
        records.map((record) => encodeRecord(addsState(record) ? { ...record, owner } : record)),
        write.id,
      );
      // After a deletion, replay the log before responding. The state and the caches of this broker then reflect every deletion that it has
      // acknowledged.
      if (records.some(isDeletion)) await this.#catchUps.run().catch(ignoreError);
      return result;
    };
    try {
      return await this.#retry(backoffs.failover, attempt, deadline - clock.monotonic());
    } catch (error) {
      if (attempts.size === 0 || !isTemporary(error)) throw error;
      throw new RegistryError('OPERATION_TIMEOUT', `The change was not confirmed in time; it may or may not take effect. ${error.message}`);
    }
  }

  async #letOthersWrite(): Promise<void> {
    const { clock } = this.#options;
    this.#writingSince ??= clock.monotonic();
    if (clock.monotonic() - this.#writingSince < fairness.afterMs) return;
    await sleep(clock, fairness.pauseMs);
    this.#writingSince = clock.monotonic();
  }

  #retry<Result>(backoff: BackoffPolicy, attempt: () => Promise<Result>, ms = timeoutMs) {
    return retry(this.#options.clock, { backoff, timeoutMs: ms, isRetriable: isTemporary }, attempt);
  }

  #requireCurrent(): Replay {
    this.checkTopic();
    if (this.#current === undefined) throw changedMeanwhile();
    return this.#current;
  }

  async #catchUp(): Promise<void> {
    const { clock, log } = this.#options;
    this.checkTopic();
    const topic = log.topic();
    const end = topic === undefined ? 0n : await log.findEndOffset();
    const isUsable = (replay: Replay | undefined) =>
      replay?.topicId === topic?.id &&
      replay !== undefined &&
      (replay.offset === end || clock.now() - replay.readAt < topic!.tombstoneRetentionMs / 2);
    const replay = [this.#loading, this.#current].find(isUsable) ?? (this.#loading = new Replay(log, clock.now()));
    if (replay.topicId !== topic?.id) throw changedMeanwhile();
    // If the log ends before the replayed offset, either the log has lost records or the leader is stale. Read once more to find out which.
    if (replay.offset !== end) {
      do await this.#readMore(replay);
      while (replay.offset < end);
    }
    replay.readAt = clock.now();
    if (replay !== this.#loading) return;
    this.#current = replay;
    this.#loading = undefined;
    this.#invalidate();
  }

  async #readMore(replay: Replay): Promise<void> {
    const { clock, maxBytes } = this.#options;
    if (replay.state.bytes > 2 * maxBytes) throw tooMuchMemory(maxBytes, 'STORE_ERROR');
    const batches = await replay.reader!.read();
    if (batches === undefined) {
      [this.#current, this.#loading] = [undefined, undefined];
      this.#invalidate();
    }
    if (!batches?.length) throw changedMeanwhile();
    for (const { records, nextOffset } of batches) {
      // Yield in the middle of a batch only if another registry wrote it. This registry's own changes must appear atomic to queries.
      for (const record of records) {
        this.#apply(replay, record);
        if (record.writeId === undefined) await clock.scheduler.pause();
      }
      replay.offset = nextOffset;
      await clock.scheduler.pause();
    }
  }

  #apply(replay: Replay, { offset, key, value, writeId }: StoredRecord): void {
    const isForeign = writeId === undefined;
    replay.foreignOffset = isForeign ? offset : undefined;
    if (!isForeign && writeId === this.#write?.id) this.#write.foundAt ??= replay.offset;
    let record: ReturnType<typeof decodeRecord>;
    try {
      record = decodeRecord(String(key), value && String(value));
    } catch (error) {
      // Do not log the message of a SyntaxError, because that message quotes the content of the record.
      const fields = {
        topic: schemasTopic,
        offset: String(offset),
        error: error instanceof SyntaxError ? 'invalid JSON' : (error as Error).message,
      };
      this.#options.logger.warn(fields, 'skipping a malformed record of the schema registry');
    }
    if (record !== undefined && replay.state.apply(record) && replay === this.#current) this.#invalidate();
  }

  #invalidate(): void {
    for (const listener of this.#listeners) listener();
  }
}

function addsState(record: Change): boolean {
  return 'value' in record && record.value !== null && !isDeletion(record);
}

function isDeletion(record: Change): boolean {
  return record.type === 'DELETE_SUBJECT' || (record.type === 'SCHEMA' && (record.value?.isDeleted ?? true));
}

function isTemporary(error: unknown): error is RegistryError {
  return error instanceof RegistryError && error.is('UNKNOWN_LEADER');
}

function requireSession(log: SchemaLog): void {
  if (!log.hasSession())
    throw new RegistryError('UNKNOWN_LEADER', 'This broker has lost contact with the controller, so it may lack new schemas. Retry later.');
}

function changedMeanwhile(): RegistryError {
  return new RegistryError('UNKNOWN_LEADER', `The topic ${schemasTopic} has changed during the request. Retry later.`);
}

function tooMuchMemory(maxBytes: number, name: 'STORE_ERROR' | 'OPERATION_NOT_PERMITTED'): RegistryError {
  const limit = `The schemas need more than ${Math.round(maxBytes / 1024 / 1024)} MiB, which is this broker's limit`;
  return new RegistryError(name, `${limit}. Delete unused schemas permanently, or raise memory.max.bytes.`);
}

function shareUsedUp(owner: string, bytes: number): RegistryError {
  const limit = `The schemas of ${owner} need more than ${formatBytes(bytes)}, which is the share of one user`;
  return new RegistryError('OPERATION_NOT_PERMITTED', `${limit}. Delete unused schemas permanently, or let an admin register this one.`);
}
