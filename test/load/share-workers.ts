import { setTimeout as sleep } from 'node:timers/promises';
import {
  acknowledgeClaim,
  alterSettings,
  type Cluster,
  claimRecords,
  isRetriableFailure,
  type KnownTopic,
  prepareShareGroup,
  readMetadata,
} from '#client';
import { NetworkError, type Random } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';

const limits = { records: 50, bytes: 1024 * 1024 };
const waitMs = 500;
const retryPauseMs = 100;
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
  readonly groupId: string;
  readonly workers: number;
}

/** Members of a share group. They accept most records, and release some, which are then delivered again. */
export class ShareWorkers {
  readonly #options: ShareWorkersOptions;
  /** The records that were accepted, as `partition/offset`. If the response was lost, they may be delivered again. */
  readonly #accepted = new Map<string, 'confirmed' | 'unknown'>();
  #running: Promise<unknown> = Promise.resolve();
  #isStopped = false;
  readonly problems: string[] = [];

  constructor(options: ShareWorkersOptions) {
    this.#options = options;
  }

  get accepted(): number {
    return this.#accepted.size;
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
   * @returns the problems found, such as records that were never delivered
   */
  async check(ends: readonly bigint[], timeoutMs: number): Promise<string[]> {
    const deadline = performance.now() + timeoutMs;
    const missing = () =>
      ends.flatMap((end, partition) =>
        Array.from({ length: Number(end) }, (_, offset) => nameOf(partition, BigInt(offset))).filter(
          (record) => !this.#accepted.has(record),
        ),
      );
    while (missing().length > 0 && performance.now() < deadline && this.problems.length === 0) await sleep(200);
    const { topic } = this.#options;
    const lost = missing();
    if (lost.length > 0) this.problems.push(`${topic}: ${lost.length} records were never accepted, such as ${lost.slice(0, 5).join(', ')}`);
    return this.problems;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async #work(): Promise<void> {
    const { cluster, topic } = this.#options;
    while (!this.#isStopped && this.problems.length === 0) {
      try {
        const { topics } = await readMetadata(cluster, [topic]);
        await this.#claimOnce(topics.get(topic)!);
      } catch (error) {
        const isExpected = isRetriableFailure(error) || (error instanceof KafkaError && expectedErrors.has(error.errorName));
        if (!isExpected) this.problems.push(`${topic}: a share group member failed: ${(error as Error).stack}`);
        await sleep(retryPauseMs);
      }
    }
  }

  async #claimOnce(topic: KnownTopic): Promise<void> {
    const { cluster, groupId, random } = this.#options;
    const options = { groupId, memberId: random.uuid(), topics: [topic], limits, waitMs, isCancelled: () => this.#isStopped };
    const claimed = await claimRecords(cluster, options);
    if (claimed === undefined) return;
    const released = new Set<string>();
    for (const { partition, record, deliveryCount } of claimed.records) {
      const name = nameOf(partition, record.offset);
      if (this.#accepted.get(name) === 'confirmed') this.problems.push(`${topic.name}: ${name} was accepted, but is delivered again`);
      // Release a record only once, so that it never reaches the maximum number of deliveries.
      if (deliveryCount === 1 && random.below(10) === 0) released.add(name);
      else if (!this.#accepted.has(name)) this.#accepted.set(name, 'unknown');
    }
    try {
      const typeOf = ({ partition }: { partition: number }, offset: bigint) =>
        released.has(nameOf(partition, offset)) ? 'release' : 'accept';
      await acknowledgeClaim(cluster, groupId, claimed.claim, typeOf);
    } catch (error) {
      const wasNeverSent = error instanceof NetworkError && error.code === 'ECONNREFUSED';
      if (wasNeverSent) for (const { partition, record } of claimed.records) this.#accepted.delete(nameOf(partition, record.offset));
      throw error;
    }
    for (const { partition, record } of claimed.records) {
      const name = nameOf(partition, record.offset);
      if (!released.has(name)) this.#accepted.set(name, 'confirmed');
    }
  }
}

function nameOf(partition: number, offset: bigint): string {
  return `${partition}/${offset}`;
}
