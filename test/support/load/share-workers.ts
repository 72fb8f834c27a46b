import { setTimeout as sleep } from 'node:timers/promises';
import {
  acknowledgeClaim,
  alterSettings,
  type Cluster,
  claimRecords,
  IdleWorkers,
  isRetriableFailure,
  type KnownTopic,
  prepareShareGroup,
  readMetadata,
} from '#client';
import { NetworkError, type Random } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import { type History, replayShareGroup } from '../history/index.ts';
import { onShareErrors } from './share-responses.ts';

const limits = { records: 50, bytes: 1024 * 1024 };
const waitMs = 500;
const retryPauseMs = 100;
const maxRecentErrors = 10;
/** Errors after which a worker claims records again, in addition to those of all clients. */
const expectedErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'INVALID_RECORD_STATE',
  'INVALID_SHARE_SESSION_EPOCH',
  'SHARE_SESSION_NOT_FOUND',
  'UNKNOWN_MEMBER_ID',
]);

export interface ShareWorkersOptions {
  readonly cluster: Cluster;
  readonly random: Random;
  readonly topic: string;
  readonly history: History;
  readonly groupId: string;
  readonly workers: number;
}

/** Members of a share group. They accept most records, and release some, which are then delivered again. */
export class ShareWorkers {
  readonly #options: ShareWorkersOptions;
  /** The last errors, including those that `claimRecords` has retried. */
  readonly #recentErrors: { readonly at: number; readonly text: string }[] = [];
  #running: Promise<unknown> = Promise.resolve();
  readonly #stopping = new AbortController();
  readonly #idleWorkers: IdleWorkers;
  readonly problems: string[] = [];
  /** Records whose acceptance the broker has confirmed. */
  accepted = 0;

  constructor(options: ShareWorkersOptions) {
    const cluster = onShareErrors(options.cluster, ({ errorCode, errorMessage, partitionIndex }, broker, api) => {
      const request = partitionIndex === undefined ? api.name : `${api.name} for partition ${partitionIndex}`;
      this.#rememberError(`broker ${broker}: ${request}: ${errorCode}: ${errorMessage}`);
    });
    this.#options = { ...options, cluster };
    this.#idleWorkers = new IdleWorkers(cluster, options.random);
  }

  /** Creates the group, and starts the workers. */
  async start(): Promise<void> {
    const { cluster, groupId, topic, workers, random } = this.#options;
    await prepareShareGroup(cluster, groupId, random.uuid(), [topic]);
    // By default, a share group starts at the end of a partition when it first reads it.
    await alterSettings(cluster, { kind: 'group', name: groupId }, { 'share.auto.offset.reset': 'earliest' });
    this.#running = Promise.all(Array.from({ length: workers }, () => this.#work()));
  }

  /**
   * Waits until the workers have accepted all records.
   * @param ends the end offset of each partition
   * @returns the failures of the workers, and their last errors if they did not catch up
   */
  async catchUp(ends: readonly number[], timeoutMs: number): Promise<string[]> {
    const { history, groupId, topic } = this.#options;
    const deadline = performance.now() + timeoutMs;
    history.expectDrained(groupId, ends);
    const countMissing = () => replayShareGroup(history, groupId).unfinished.length;
    while (countMissing() > 0 && performance.now() < deadline && this.problems.length === 0) await sleep(200);
    if (countMissing() === 0) return this.problems;
    const errors = this.#recentErrors.map(({ at, text }) => `error ${((performance.now() - at) / 1000).toFixed(1)} s ago: ${text}`);
    return [...this.problems, [`${topic}: the workers did not accept ${countMissing()} records`, ...errors].join('\n  ')];
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #work(): Promise<void> {
    const { cluster, topic } = this.#options;
    while (!this.#stopping.signal.aborted && this.problems.length === 0) {
      try {
        const { topics } = await readMetadata(cluster, [topic]);
        const known = topics.get(topic);
        if (known === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `the broker does not know topic ${topic} yet`);
        await this.#claimOnce(known);
      } catch (error) {
        const isExpected = isRetriableFailure(error) || (error instanceof KafkaError && expectedErrors.has(error.errorName));
        if (isExpected) this.#rememberError(`a claim failed: ${describeError(error)}`);
        else this.problems.push(`${topic}: a share group member failed: ${describeError(error)}`);
        await sleep(retryPauseMs);
      }
    }
  }

  async #claimOnce(topic: KnownTopic): Promise<void> {
    const { cluster, history, groupId, random } = this.#options;
    const options = { groupId, memberId: random.uuid(), topics: [topic], limits, waitMs, random };
    const claimed = await claimRecords(cluster, { ...options, idleWorkers: this.#idleWorkers, signal: this.#stopping.signal });
    if (claimed === undefined) return;
    const released = new Set<string>();
    const accepted = claimed.records.flatMap(({ partition, record, deliveryCount }) => {
      const range = { group: groupId, partition, first: Number(record.offset), last: Number(record.offset) };
      history.deliver(range);
      // Release a record only once, so that it never reaches the maximum number of deliveries.
      if (deliveryCount > 1 || random.below(10) > 0) return range;
      released.add(nameOf(partition, record.offset));
      return [];
    });
    for (const range of accepted) history.acknowledge(range, 'sent');
    try {
      const typeOf = ({ partition }: { partition: number }, offset: bigint) =>
        released.has(nameOf(partition, offset)) ? 'release' : 'accept';
      await acknowledgeClaim(cluster, groupId, claimed.claim, (range, offset) => ({ type: typeOf(range, offset) }));
    } catch (error) {
      const wasNeverSent = error instanceof NetworkError && error.code === 'ECONNREFUSED';
      if (wasNeverSent) for (const range of accepted) history.acknowledge(range, 'not sent');
      throw error;
    }
    for (const range of accepted) history.acknowledge(range, 'completed');
    this.accepted += accepted.length;
  }

  #rememberError(text: string): void {
    this.#recentErrors.push({ at: performance.now(), text });
    if (this.#recentErrors.length > maxRecentErrors) this.#recentErrors.shift();
  }
}

function describeError(error: unknown): string {
  if (error instanceof KafkaError) return `${error.errorName}: ${error.message}`;
  return error instanceof NetworkError ? `${error.code}: ${error.message}` : String((error as Error).stack);
}

function nameOf(partition: number, offset: bigint): string {
  return `${partition}/${offset}`;
}
