import type { Cluster } from '#client';
import { fromStored, partitionForKey, type SharePartitionKey, type StoredShareState, toStored } from '#coordinators';
import type { MetadataImage } from '#metadata';
import { backoffs, type Clock, NetworkError, retry } from '#platform';
import { type Api, asKafkaError, type ErrorName, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import { deleteShareGroupState } from '#protocol/apis/delete-share-group-state.ts';
import { initializeShareGroupState } from '#protocol/apis/initialize-share-group-state.ts';
import { readShareGroupState } from '#protocol/apis/read-share-group-state.ts';
import { readShareGroupStateSummary } from '#protocol/apis/read-share-group-state-summary.ts';
import { writeShareGroupState } from '#protocol/apis/write-share-group-state.ts';
import { shareStateTopic } from '../coordination/internal-topics.ts';
import { coordinatorKeyOf } from './share-coordinator-service.ts';

const retryTimeoutMs = 5_000;
const requestTimeoutMs = 5_000;
/** Timeout for a client request that involves many partitions. It is below the default request timeout of Kafka clients (30 s). */
const clientTimeoutMs = 25_000;

/** Errors of a request that can succeed later, on the same broker or on another one. */
const temporaryErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
]);

export interface ShareStateClientOptions {
  readonly clock: Clock;
  readonly image: () => MetadataImage;
  /** Sends a request to a broker, which may be this broker, or to the controller. */
  readonly send: Cluster['send'];
}

/** Summary of a share partition: its epochs, its start offset, and the number of records whose delivery is complete. */
export type ShareStateSummary = Pick<StoredShareState, 'stateEpoch' | 'leaderEpoch' | 'startOffset' | 'deliveryCompleteCount'>;

interface PartitionResult {
  readonly partition: number;
  readonly errorCode: ErrorName;
  readonly errorMessage: string | null;
}

/**
 * Returns the timeout for the next request to another broker. All such requests for one client request must finish within {@link
 * clientTimeoutMs}.
 * @param startedAt monotonic time at which the client's request arrived
 * @throws KafkaError REQUEST_TIMED_OUT if no time is left
 */
export function nextTimeoutMs(clock: Clock, startedAt: number): number {
  const leftMs = startedAt + clientTimeoutMs - clock.monotonic();
  if (leftMs <= 0)
    throw new KafkaError('REQUEST_TIMED_OUT', 'the request needs several partitions, and other brokers did not respond in time; retry');
  return Math.min(requestTimeoutMs, leftMs);
}

/**
 * Reads and writes the state of share groups through the share coordinator, which may run on another broker. Retries for up to 5 s while
 * there is no coordinator. Waits up to {@link clientTimeoutMs} for a broker that does not respond. To share these time limits among all
 * partitions of a client request, pass the request's arrival time as `startedAt`.
 */
export class ShareStateClient {
  readonly #options: ShareStateClientOptions;

  constructor(options: ShareStateClientOptions) {
    this.#options = options;
  }

  /** Creates the state of a share partition. @param startOffset -1 to let its leader choose the offset */
  async initialize(
    key: SharePartitionKey,
    { stateEpoch, startOffset }: { stateEpoch: number; startOffset: bigint },
    startedAt?: number,
  ): Promise<void> {
    const { groupId, topicId, partition } = key;
    const request = { groupId, topics: [{ topicId, partitions: [{ partition, stateEpoch, startOffset }] }] };
    await this.#send(key, initializeShareGroupState, request, startedAt);
  }

  /** Reads the state for the leader of the partition, and fences earlier leaders. */
  async read(key: SharePartitionKey, leaderEpoch: number): Promise<Pick<StoredShareState, 'stateEpoch' | 'startOffset' | 'batches'>> {
    const { groupId, topicId, partition } = key;
    const request = { groupId, topics: [{ topicId, partitions: [{ partition, leaderEpoch }] }] };
    const { stateEpoch, startOffset, stateBatches } = await this.#send(key, readShareGroupState, request);
    return { stateEpoch, startOffset, batches: stateBatches.map(fromStored) };
  }

  /** Stores changes to a share partition. */
  async write(key: SharePartitionKey, { batches, ...state }: Omit<StoredShareState, 'snapshotEpoch'>): Promise<void> {
    const { groupId, topicId, partition } = key;
    const request = { groupId, topics: [{ topicId, partitions: [{ partition, ...state, stateBatches: batches.map(toStored) }] }] };
    await this.#send(key, writeShareGroupState, request);
  }

  /**
   * Reads the progress of a share group in one partition. Unlike a state read by the partition leader, this call does not fence earlier
   * leaders.
   */
  async summarize(key: SharePartitionKey, startedAt?: number): Promise<ShareStateSummary> {
    const { groupId, topicId, partition } = key;
    const request = { groupId, topics: [{ topicId, partitions: [{ partition, leaderEpoch: -1 }] }] };
    return this.#send(key, readShareGroupStateSummary, request, startedAt);
  }

  async delete(key: SharePartitionKey, startedAt?: number): Promise<void> {
    const { groupId, topicId, partition } = key;
    await this.#send(key, deleteShareGroupState, { groupId, topics: [{ topicId, partitions: [{ partition }] }] }, startedAt);
  }

  /**
   * Sends a request to the share coordinator. Retries temporary errors until 5 s after `startedAt`.
   * @throws KafkaError the error that the coordinator returns; COORDINATOR_NOT_AVAILABLE if no coordinator is reachable in time;
   * REQUEST_TIMED_OUT
   */
  async #send<A extends Api, Result extends PartitionResult>(
    key: SharePartitionKey,
    api: A & { readonly response: unknown },
    request: RequestInput<A>,
    startedAt = this.#options.clock.monotonic(),
  ): Promise<ResponseOf<A> extends { readonly results: readonly { readonly partitions: readonly (infer R)[] }[] } ? R : Result> {
    const { clock, send } = this.#options;
    const options = {
      backoff: backoffs.request,
      timeoutMs: startedAt + retryTimeoutMs - clock.monotonic(),
      isRetriable: (error: unknown) => temporaryErrors.has((error as KafkaError).errorName),
    };
    return retry(clock, options, async () => {
      try {
        const timeoutMs = nextTimeoutMs(clock, startedAt);
        const response = (await send(this.#coordinatorOf(key), api, request, { timeoutMs })) as unknown as {
          readonly results: readonly { readonly partitions: readonly PartitionResult[] }[];
        };
        const result = response.results[0]?.partitions[0];
        if (result === undefined) throw new KafkaError('UNKNOWN_SERVER_ERROR', `the response to ${api.name} lacks the partition`);
        if (result.errorCode !== 'NONE') throw new KafkaError(result.errorCode, result.errorMessage ?? undefined);
        return result as never;
      } catch (cause) {
        const error = asKafkaError(cause);
        const isUnreachable = cause instanceof NetworkError || error.errorName === 'BROKER_NOT_AVAILABLE';
        throw isUnreachable ? new KafkaError('COORDINATOR_NOT_AVAILABLE', error.message, { cause }) : error;
      }
    });
  }

  #coordinatorOf(key: SharePartitionKey): number {
    const partitions = this.#options.image().topics.byName(shareStateTopic.name)?.partitions ?? [];
    const leader = partitions[partitionForKey(coordinatorKeyOf(key), partitions.length)]?.leader ?? -1;
    if (leader === -1) throw new KafkaError('COORDINATOR_NOT_AVAILABLE', `share group ${key.groupId} has no share coordinator; retry`);
    return leader;
  }
}
