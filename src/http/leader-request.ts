import {
  awaitLeaderResponse,
  createLeaderLink,
  isLeaderKnown,
  isRetriableWrite,
  type KnownTopic,
  toKafkaError,
  waitBeforeRetry,
} from '#client';
import { type ErrorName, KafkaError } from '#protocol';
import type { ClusterView } from './partitions.ts';
import { httpProblemOfPartition } from './unavailable.ts';

const requestTimeoutMs = 10_000;

/** The result for one partition in a Fetch or ListOffsets response. */
export interface PartitionResponse {
  errorCode: ErrorName;
  errorMessage?: string | null;
}

/** Sends a request for one partition to a broker. Returns the partition's result, or undefined if the response does not contain it. */
export type SendToLeader<T> = (leader: number, leaderEpoch: number) => Promise<T | undefined>;

/**
 * Sends a read request to the partition's leader. Waits if there is no leader, and retries retriable errors until the deadline.
 * @param deadline monotonic time after which no retry starts
 * @throws HttpProblem for all errors except those in `expected`, which are returned
 */
export async function readFromLeader<T extends PartitionResponse>(
  view: ClusterView,
  topic: KnownTopic,
  partition: number,
  deadline: number,
  send: SendToLeader<T>,
  expected: readonly ErrorName[] = [],
): Promise<T> {
  const leaders = createLeaderLink(view.cluster, topic, partition);
  const { name } = leaders;
  const key = { topicId: topic.id, partition };
  for (;;) {
    let leadership: ReturnType<typeof leaders.leader>;
    try {
      leadership = leaders.leader();
    } catch (thrown) {
      throw httpProblemOfPartition(view, key, toKafkaError(thrown, name), 'read');
    }
    let error: KafkaError;
    if (isLeaderKnown(leadership)) {
      try {
        const response = await awaitLeaderResponse(leaders, leadership, send(leadership.leader, leadership.leaderEpoch), requestTimeoutMs);
        if (response === undefined) throw new KafkaError('UNKNOWN_SERVER_ERROR', `the leader's response does not contain ${name}`);
        if (response.errorCode === 'NONE' || expected.includes(response.errorCode)) return response;
        error = new KafkaError(response.errorCode, response.errorMessage || undefined);
      } catch (thrown) {
        error = toKafkaError(thrown, name);
      }
    } else error = leadership;
    if (!isRetriableWrite(error) || !(await waitBeforeRetry(leaders, leadership, deadline)))
      throw httpProblemOfPartition(view, key, error, 'read');
  }
}
