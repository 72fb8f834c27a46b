import type { GoalProgress, GoalRequest } from '#admin';
import type { Cluster } from '#client';
import { sleep } from '#platform';
import { formatBrokerIds, pluralize } from '#text';
import { commandLine } from '#util';
import { requireTopic } from '../common/require-topic.ts';

/** A cluster goal from the view of a command: how to set the goal, and how to report its progress. */
export interface Goal {
  readonly request: GoalRequest;
  /** The name in messages, as in "Cancelled the retirement of broker 4". */
  readonly name: string;
  /** The command that sets this goal. */
  readonly command: string;
  /** Returns the message to print when the goal is reached. */
  reachedMessage(wasAlready: boolean): string;
  /** How much of this goal the controller is still working on. */
  pending(progress: GoalProgress): 'all' | 'some' | 'none';
  /** True if --cancel changes something. */
  isCancellable(progress: GoalProgress): boolean;
  /** Called after the controller has removed the goal. Returns true if the goal was reached, and false if it was cancelled. */
  isReached(progress: GoalProgress, cluster: Cluster): boolean | Promise<boolean>;
}

/**
 * @param mayHaveCaKey whether a retiring broker may hold the key of the CA. True with --secure, where often only one broker has that key
 */
export function retirementGoal(ids: readonly number[], mayHaveCaKey = false): Goal {
  const brokers = formatBrokerIds(ids);
  const [is, stop] = ids.length === 1 ? ['is', 'it, and delete its data directory'] : ['are', 'them, and delete their data directories'];
  const keyAdvice = mayHaveCaKey
    ? '\nBefore you delete a directory with security/ca-key.pem, copy that file to a broker that stays. Also keep its security/client.properties, which has the password of the admin.'
    : '';
  return {
    request: { retire: [...ids] },
    name: `the retirement of ${brokers}`,
    command: commandLine`cluster retire ${ids}`,
    reachedMessage: (wasAlready) =>
      `B${brokers.slice(1)} ${is} ${wasAlready ? 'already ' : ''}retired. You can stop ${stop}. Keep what ends with -stray: it was not moved.${keyAdvice}`,
    pending: ({ retiring, retired }) => {
      if (!ids.some((id) => retiring.includes(id))) return 'none';
      return ids.every((id) => retiring.includes(id) || retired.includes(id)) ? 'all' : 'some';
    },
    isCancellable: ({ retiring, retired }) => ids.some((id) => retiring.includes(id) || retired.includes(id)),
    isReached: ({ retired }) => ids.every((id) => retired.includes(id)),
  };
}

export const balanceGoal: Goal = {
  request: { balance: true },
  name: 'the balancing of the cluster',
  command: commandLine`cluster balance`,
  reachedMessage: (wasAlready) => `The cluster is ${wasAlready ? 'already ' : ''}balanced.`,
  pending: ({ balance }) => (balance ? 'all' : 'none'),
  isCancellable: ({ balance }) => balance,
  isReached: ({ wasBalanceCancelled }) => !wasBalanceCancelled,
};

/** How long to wait for metadata, because the responding broker may learn of the last moves later than the controller. */
const metadataDelayMs = 3_000;
const metadataPollMs = 100;

/**
 * Creates the goal that changes the replication factor of a topic.
 * @param replicationFactor may be undefined only if the goal is being cancelled
 */
export function replicationGoal(topic: string, replicationFactor: number | undefined): Goal {
  const find = ({ replicationFactors }: GoalProgress) => replicationFactors.find((goal) => goal.topic === topic);
  return {
    request: { replicationFactors: [{ topic, replicationFactor: replicationFactor ?? 1 }] },
    name: `the change of the replication factor of ${topic}`,
    command: commandLine`topic alter ${topic} --replication-factor=${replicationFactor ?? 'COUNT'}`,
    reachedMessage: (wasAlready) =>
      `${topic} ${wasAlready ? 'already ' : ''}has ${pluralize(replicationFactor!, 'replica')} of each partition.`,
    pending: (progress) => (find(progress) !== undefined && find(progress)?.replicationFactor === replicationFactor ? 'all' : 'none'),
    isCancellable: (progress) => find(progress) !== undefined,
    async isReached(_, cluster) {
      const deadline = cluster.clock.monotonic() + metadataDelayMs;
      for (; cluster.clock.monotonic() < deadline; await sleep(cluster.clock, metadataPollMs)) {
        const { partitions } = await requireTopic(cluster, topic);
        if (partitions.every(({ replicas }) => replicas.length === replicationFactor)) return true;
      }
      return false;
    },
  };
}
