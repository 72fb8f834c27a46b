import { BoundedMap } from '#util';
import type { Cluster } from '../cluster.ts';
import { isRetriableFailure } from '../retry.ts';
import { type ClaimedRecords, type ClaimOptions, claimOnce, claimRecords } from './claims.ts';
import { keyOfQueue } from './idle-workers.ts';
import { prepareShareGroup } from './prepare-group.ts';
import { partitionsOf } from './share-session.ts';

/** How often the group of a busy queue is prepared again, in case some of its offsets were deleted. */
export const prepareIntervalMs = 1_000;
const maxQueues = 1_000;

/**
 * Remembers the queues whose last claim got records, so that the next claim need not prepare the group. Preparing takes two replicated
 * writes, which cost more than the claim.
 */
export class BusyQueues {
  /** Monotonic time at which the group of each queue was prepared. */
  readonly #preparedAt = new BoundedMap<string, number>(maxQueues);

  /**
   * Like {@link prepareShareGroup} and then {@link claimRecords}. Reports an empty queue only after it has prepared the group, so that the
   * group gets all later records.
   * @throws KafkaError, NetworkError
   */
  async claim(cluster: Cluster, options: ClaimOptions): Promise<ClaimedRecords | undefined> {
    const { clock } = cluster;
    const { groupId, topics, random } = options;
    const key = keyOfQueue(options);
    const startedAt = clock.monotonic();
    const leftMs = () => Math.max(0, startedAt + options.waitMs - clock.monotonic());
    if (startedAt - (this.#preparedAt.get(key) ?? Number.NEGATIVE_INFINITY) < prepareIntervalMs) {
      try {
        const found = await claimOnce(cluster, options, partitionsOf(topics));
        if (found !== undefined) return found;
      } catch (error) {
        if (!isRetriableFailure(error)) throw error;
      }
      this.#preparedAt.delete(key);
    }
    const names = topics.map(({ name }) => name);
    await prepareShareGroup(cluster, groupId, random.uuid(), names, leftMs());
    const preparedAt = clock.monotonic();
    const found = await claimRecords(cluster, { ...options, waitMs: leftMs() });
    if (found !== undefined) this.#preparedAt.set(key, preparedAt);
    return found;
  }
}
