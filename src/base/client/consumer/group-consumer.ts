import { backoffMs, backoffs, ignoreError, NetworkError, securityErrorOf, sleep, type Timer } from '#platform';
import { KafkaError, type LogRecord } from '#protocol';
import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { Semaphore } from '#util';
import type { Cluster } from '../cluster.ts';
import { decodeBatches } from '../committed-records.ts';
import { coordinatorOf, sendToCoordinator } from '../coordinator.ts';
import { commitOffsets, committedOffsets } from '../groups/offsets.ts';
import { earliestTimestamp, findOffsetsOrThrow } from '../list-offsets.ts';
import { nameOf, type TopicPartition } from '../metadata.ts';
import { ProblemReporter } from '../problem-reporter.ts';
import { readMetadata } from '../read-metadata.ts';
import { FetchLoops } from '../reader/fetch-loops.ts';
import { describeGap, type ReadOutcome } from '../reader/partition-reader.ts';
import { consumerSettings } from '../reader/topic-reader.ts';
import { isRetriableFailure, TopicDeletedError } from '../retry.ts';
import { type IdPartition, keyOf, Membership } from './membership.ts';
import { Position } from './position.ts';

const rebalanceTimeoutMs = 60_000;
const heartbeatTimeoutMs = 5_000;
const commitIntervalMs = 500;
/**
 * How long a topic may be missing from the metadata before it is considered deleted. A broker that has just started may not know all topics
 * yet.
 */
const topicMissingTimeoutMs = 3_000;

export interface GroupConsumerOptions {
  readonly cluster: Cluster;
  readonly groupId: string;
  /** Member id: a random UUID in Kafka's format. */
  readonly memberId: string;
  readonly topic: string;
  /** Processes a record. When the promise resolves, the record's offset may be committed. */
  deliver(partition: TopicPartition, record: LogRecord): Promise<void>;
  /** Prints a status message for the user, for example after a rebalance. */
  note(line: string): void;
}

/**
 * Consumer group member (KIP-848) for one topic. It starts at the committed offsets, commits the offsets of processed records, and rejoins
 * the group after it was fenced.
 */
export class GroupConsumer {
  readonly #options: GroupConsumerOptions;
  readonly #membership: Membership;
  readonly #readers: FetchLoops<Position>;
  readonly #stopping = new AbortController();
  readonly #readProblems: ProblemReporter;
  readonly #positions = new Map<string, Position>();
  #coordinator: number | undefined;
  /**
   * Number of times that this member was fenced. If the number changes while the member applies a new assignment, the member stops applying
   * it.
   */
  #incarnation = 0;
  #isReconciling = false;
  readonly #problems: ProblemReporter;
  #wakeUp: (() => void) | undefined;
  #heartbeatLoop: Promise<void> = Promise.resolve();
  /** True after the first heartbeat was sent. The member may then be in the group, so {@link stop} must leave the group. */
  #hasSentHeartbeat = false;
  readonly #commits = new Semaphore(1);
  #commitTimer: Timer | undefined;
  #topicCheck: Timer | undefined;
  #fail: (error: unknown) => void = () => {};

  constructor(options: GroupConsumerOptions) {
    this.#options = options;
    const { groupId, memberId, topic, cluster } = options;
    this.#problems = new ProblemReporter(cluster.clock, options.note, `The coordinator of group ${groupId} is available again.`);
    this.#membership = new Membership({ groupId, memberId, topics: [topic], rebalanceTimeoutMs });
    this.#readProblems = new ProblemReporter(cluster.clock, options.note, 'The problem is resolved. Reading continues.');
    this.#readers = new FetchLoops({
      cluster,
      settings: { ...consumerSettings, signal: this.#stopping.signal },
      handle: (outcomes) => this.#consume(outcomes),
      failed: (error) => (error instanceof TopicDeletedError ? this.#scheduleTopicCheck() : this.#fail(error)),
    });
  }

  /**
   * Consumes records until {@link stop} is called.
   * @throws KafkaError for fatal errors; any error that `deliver` threw
   */
  run(): Promise<void> {
    const { clock } = this.#options.cluster;
    this.#commitTimer = clock.every(commitIntervalMs, () => void this.#commitProgress([...this.#positions.values()]));
    return new Promise<void>((resolve, reject) => {
      this.#fail = (error) => {
        this.#readers.remove([...this.#positions.values()]);
        reject(error);
      };
      this.#heartbeatLoop = this.#runHeartbeats();
      this.#heartbeatLoop.then(resolve, reject);
    }).finally(() => {
      this.#commitTimer?.cancel();
      this.#topicCheck?.cancel();
    });
  }

  /**
   * Stops consuming, commits the offsets of all processed records, and leaves the group.
   * @throws KafkaError, NetworkError if the member may still be in the group
   */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#wakeUp?.();
    const positions = [...this.#positions.values()];
    await Promise.all(positions.map((position) => position.stop()));
    await this.#heartbeatLoop.catch(ignoreError);
    await this.#commitWithRetry(positions);
    if (!this.#hasSentHeartbeat) return;
    const { cluster, groupId } = this.#options;
    const options = { timeoutMs: heartbeatTimeoutMs };
    const { response } = await sendToCoordinator(
      cluster,
      groupId,
      consumerGroupHeartbeat,
      this.#membership.buildLeaveHeartbeat(),
      (said) => said,
      options,
    );
    this.#membership.checkLeaveResponse(response);
  }

  async #consume(outcomes: ReadonlyMap<Position, ReadOutcome>): Promise<void> {
    const { deliver, note } = this.#options;
    this.#readProblems.observe(outcomes.values());
    for (const [position, outcome] of outcomes) {
      if (outcome.type !== 'gap') continue;
      // If the offset is out of range, continue at the log start offset, like auto.offset.reset=earliest. This way the group skips no
      // record.
      const { gap, logStartOffset } = outcome;
      position.offset = logStartOffset ?? position.offset;
      const next = logStartOffset === undefined ? 'there' : `at the log start offset ${logStartOffset}`;
      note(`${describeGap(gap, logStartOffset !== undefined)}, continuing ${next}.`);
    }
    for (const [position, outcome] of outcomes) {
      if (outcome.type !== 'batches') continue;
      for (const batch of await decodeBatches(this.#options.cluster, outcome.fetched, position.offset)) {
        for (const record of batch.records) await position.deliver(record, batch.leaderEpoch, () => deliver(position, record));
        if (position.isStopped) break;
        position.offset = batch.nextOffset;
        position.leaderEpoch = batch.leaderEpoch;
      }
    }
  }

  async #runHeartbeats(): Promise<void> {
    const { clock } = this.#options.cluster;
    while (!this.#stopping.signal.aborted) {
      const now = clock.monotonic();
      if (now >= this.#membership.nextHeartbeatAt) await this.#heartbeat();
      else await this.#waitForHeartbeatTime(this.#membership.nextHeartbeatAt - now);
    }
  }

  async #heartbeat(): Promise<void> {
    const { cluster, groupId } = this.#options;
    const { clock } = cluster;
    try {
      this.#coordinator ??= await coordinatorOf(cluster, groupId);
      const request = this.#membership.buildHeartbeat();
      this.#hasSentHeartbeat = true;
      const response = await cluster.send(this.#coordinator, consumerGroupHeartbeat, request, { timeoutMs: heartbeatTimeoutMs });
      const result = this.#membership.handleResponse(response, clock.monotonic());
      if (result === 'retry') this.#coordinator = undefined;
      else this.#problems.resolve();
      if (result === 'fenced') await this.#handleFencing();
      if (result === 'assigned' && !this.#stopping.signal.aborted) this.#reconcile();
    } catch (error) {
      if (!isRetriableFailure(error) || securityErrorOf(error) !== undefined) throw error;
      this.#problems.report(`The coordinator of group ${groupId} does not respond (${error.message})`);
      this.#coordinator = undefined;
      this.#membership.scheduleRetry(clock.monotonic());
    }
  }

  /**
   * Stops consuming revoked partitions and starts consuming newly assigned partitions, while heartbeats continue. Runs again if the
   * assignment has changed in the meantime.
   */
  #reconcile(): void {
    if (this.#isReconciling) return;
    this.#isReconciling = true;
    this.#reconcileOnce()
      .catch((error: unknown) => this.#fail(error))
      .finally(() => {
        this.#isReconciling = false;
        if (!this.#stopping.signal.aborted && this.#membership.partitionsToRevoke.length + this.#membership.partitionsToStart.length > 0)
          this.#reconcile();
      });
  }

  async #reconcileOnce(): Promise<void> {
    const { partitionsToRevoke: toRevoke, partitionsToStart: toStart } = this.#membership;
    const incarnation = this.#incarnation;
    if (toRevoke.length > 0) {
      await this.#revoke(toRevoke);
      if (incarnation !== this.#incarnation) return;
      this.#membership.markRevoked(toRevoke);
      this.#wakeUp?.();
    }
    if (toStart.length === 0 || this.#stopping.signal.aborted) return;
    const positions = await this.#findStartPositions(toStart);
    if (incarnation !== this.#incarnation || this.#stopping.signal.aborted) return;
    if (positions === undefined) return void (await sleep(this.#options.cluster.clock, backoffMs(backoffs.request)));
    for (const position of positions) this.#positions.set(keyOf(position), position);
    this.#membership.markStarted(toStart);
    this.#readers.add(positions);
    this.#options.note(`Group ${this.#options.groupId} assigned ${formatPartitions(positions)} to this consumer.`);
    this.#wakeUp?.();
  }

  async #revoke(partitions: readonly IdPartition[]): Promise<void> {
    const positions = partitions.flatMap((each) => this.#positions.get(keyOf(each)) ?? []);
    this.#readers.remove(positions);
    await Promise.all(positions.map((position) => position.stop()));
    await this.#commitWithRetry(positions);
    for (const position of positions) this.#positions.delete(keyOf(position));
    if (positions.length > 0)
      this.#options.note(`Group ${this.#options.groupId} revoked ${formatPartitions(positions)} from this consumer.`);
  }

  /**
   * Looks up the positions at which to start consuming newly assigned partitions: the committed offset, or else the log start offset.
   * @returns undefined if the topic or the offsets are not available yet
   */
  async #findStartPositions(partitions: readonly IdPartition[]): Promise<Position[] | undefined> {
    const { cluster, groupId, topic } = this.#options;
    try {
      const { topics } = await readMetadata(cluster, [topic]);
      if (topics.get(topic)?.id !== partitions[0]!.topicId) {
        this.#scheduleTopicCheck();
        return undefined;
      }
      const committed = new Map(
        (await committedOffsets(cluster, groupId, { requireStable: true })).map((each) => [nameOf(each), each.offset]),
      );
      const targets = partitions.map((each) => ({ topic, ...each }));
      const starts = await findOffsetsOrThrow(cluster, targets, earliestTimestamp);
      return targets.map((target, index) => new Position(target, committed.get(nameOf(target)) ?? starts[index]!.offset));
    } catch (error) {
      if (!(error instanceof KafkaError || error instanceof NetworkError)) throw error;
      this.#problems.report(`Cannot read the committed offsets of group ${groupId} (${error.message})`);
      return undefined;
    }
  }

  /**
   * Stops consuming all partitions after the coordinator has fenced this member. Their offsets are not committed, because other members may
   * own the partitions now.
   */
  async #handleFencing(): Promise<void> {
    const positions = [...this.#positions.values()];
    this.#incarnation++;
    this.#positions.clear();
    this.#readers.remove(positions);
    await Promise.all(positions.map((position) => position.stop()));
    if (positions.length > 0) this.#options.note(`Group ${this.#options.groupId} removed this consumer. Rejoining.`);
  }

  /**
   * Commits the offsets of records that were processed since the last commit. Commits run one after another, so an older offset never
   * replaces a newer one.
   */
  #commitProgress(positions: readonly Position[]): Promise<void> {
    return this.#commits.run(() => this.#sendCommit(positions.filter(({ hasUncommitted }) => hasUncommitted)));
  }

  /**
   * Commits the offsets of partitions that this member no longer consumes. If a commit fails because the member epoch is stale, a retry can
   * succeed after the next heartbeat has returned the new epoch.
   */
  async #commitWithRetry(positions: readonly Position[]): Promise<void> {
    const { clock, retryTimeoutMs } = this.#options.cluster;
    const deadline = clock.monotonic() + retryTimeoutMs;
    while (this.#membership.epoch > 0) {
      await this.#commitProgress(positions);
      if (clock.monotonic() > deadline || !positions.some(({ hasUncommitted }) => hasUncommitted)) return;
      await sleep(clock, backoffMs(backoffs.request));
    }
  }

  async #sendCommit(uncommitted: readonly Position[]): Promise<void> {
    if (uncommitted.length === 0) return;
    const { cluster, groupId } = this.#options;
    const offsets = uncommitted.map(({ topic, partition, offset, leaderEpoch }) => ({ topic, partition, offset, leaderEpoch }));
    const { memberId, epoch: memberEpoch } = this.#membership;
    try {
      const outcomes = await commitOffsets(cluster, groupId, offsets, { memberId, memberEpoch });
      for (const [index, { errorCode }] of outcomes.entries())
        if (errorCode === 'NONE') uncommitted[index]!.committed = offsets[index]!.offset;
    } catch (error) {
      // Ignore the error. If the member epoch was stale, the next commit uses the new epoch. If the member was fenced, the next heartbeat
      // reports it.
      if (!(error instanceof KafkaError || error instanceof NetworkError)) this.#fail(error);
    }
  }

  #scheduleTopicCheck(): void {
    const { cluster, topic } = this.#options;
    this.#topicCheck ??= cluster.clock.after(topicMissingTimeoutMs, () => {
      this.#topicCheck = undefined;
      readMetadata(cluster, [topic]).then(
        ({ topics }) => {
          if (!topics.has(topic)) this.#fail(new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic} was deleted`));
        },
        () => {},
      );
    });
  }

  #waitForHeartbeatTime(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#options.cluster.clock.after(ms, () => resolve());
      this.#wakeUp = () => {
        timer.cancel();
        resolve();
      };
    });
  }
}

function formatPartitions(positions: readonly TopicPartition[]): string {
  return positions.map(nameOf).join(', ');
}
