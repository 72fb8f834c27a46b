import type { Cluster } from '#client';
import { type Quorum, readQuorum } from '#client/requests/quorum.ts';
import { AffectedPartitions, areAllDirectoriesCordoned, type EffectiveConfigs, type MetadataImage, replicationFactorOf } from '#metadata';
import { NetworkError, sleep } from '#platform';
import { KafkaError } from '#protocol';
import { majorityOf, type Raft } from '#raft';
import { formatBrokerIds, pluralize } from '#text';
import { oncePerImage } from './once-per-image.ts';

/** Maximum time for the check to query the controller, and to wait until this broker has applied the controller's committed metadata. */
const checkTimeoutMs = 2000;
/** Minimum time between two checks. Anyone may request a check, and each check sends a request to the controller. */
const checkIntervalMs = 100;
const metadataPollMs = 10;

/** A reason why a broker must not stop now. */
export interface StopObstacle {
  /** Why the broker must not stop. The text contains no topic names. */
  readonly reason: string;
  /** The names of the first few affected partitions. */
  readonly partitions: readonly string[];
  /** True if waiting does not help, because the obstacle would remain even with all brokers up and caught up. */
  readonly isPermanent: boolean;
}

export interface SafeToStopOptions {
  readonly nodeId: number;
  readonly cluster: Cluster & { readonly metadata: MetadataImage };
  readonly raft: Pick<Raft, 'deliveredOffset'>;
  readonly configs: Pick<EffectiveConfigs, 'minInsyncReplicasWith'>;
  /**
   * A node counts as down if it has been behind the end of the metadata log for this long. The controller may fence the node much later.
   */
  readonly maxSilenceMs: number;
}

/** Checks whether this broker can stop without blocking writes or metadata changes. */
export class SafeToStop {
  readonly #options: SafeToStopOptions;
  /**
   * The next check, which has not started yet. New callers share this check, because the result of a check that is already running could be
   * outdated.
   */
  #next: Promise<readonly StopObstacle[]> | undefined;
  #previous: Promise<unknown> = Promise.resolve();
  readonly #findPartitionObstacles = oncePerImage((image, available: readonly number[]) =>
    findPartitionObstacles(this.#options.nodeId, image, available, this.#options.configs),
  );

  constructor(options: SafeToStopOptions) {
    this.#options = options;
  }

  /**
   * Returns the reasons why this broker should not stop now, for example that the cluster has no controller. Uses metadata that is current
   * as of this call.
   */
  findObstacles(): Promise<readonly StopObstacle[]> {
    if (this.#next === undefined) {
      const pause = () => sleep(this.#options.cluster.clock, checkIntervalMs);
      this.#next = this.#previous.then(() => {
        this.#next = undefined;
        return this.#check();
      });
      this.#previous = this.#next.then(pause, pause);
    }
    return this.#next;
  }

  async #check(): Promise<readonly StopObstacle[]> {
    const { nodeId, cluster, raft, maxSilenceMs } = this.#options;
    const deadline = cluster.clock.monotonic() + checkTimeoutMs;
    let quorum: Quorum;
    try {
      quorum = await readQuorum(cluster, { timeoutMs: checkTimeoutMs });
    } catch (error) {
      if (!(error instanceof KafkaError || error instanceof NetworkError)) throw error;
      return [obstacle('no controller responds, so the metadata of this broker may be stale')];
    }
    while (raft.deliveredOffset < quorum.highWatermark) {
      if (cluster.clock.monotonic() >= deadline) return [obstacle('this broker has not applied the latest metadata yet')];
      await sleep(cluster.clock, metadataPollMs);
    }
    const image = cluster.metadata;
    const { voters, brokers } = findAvailableNodes(quorum, image, maxSilenceMs);
    const allVoters = quorum.currentVoters.map(({ replicaId }) => replicaId);
    return [...findVoterObstacles(nodeId, allVoters, voters), ...this.#findPartitionObstacles(image, brokers)];
  }
}

function obstacle(reason: string, { isPermanent = false } = {}): StopObstacle {
  return { reason, partitions: [], isPermanent };
}

/** Finds the voters that can commit metadata, and the brokers that can acknowledge records. */
function findAvailableNodes(quorum: Quorum, image: MetadataImage, maxSilenceMs: number): { voters: number[]; brokers: number[] } {
  const nodes = [...quorum.currentVoters, ...quorum.observers];
  // Take the newest timestamp as the current time, because that timestamp is the controller's own.
  const now = Math.max(...nodes.map(({ lastCaughtUpTimestamp }) => Number(lastCaughtUpTimestamp)));
  const isUp = ({ replicaId, lastCaughtUpTimestamp }: Quorum['observers'][number]) => {
    const broker = image.brokers.get(replicaId);
    return now - Number(lastCaughtUpTimestamp) <= maxSilenceMs && !broker?.fenced && !broker?.inControlledShutdown;
  };
  const up = new Set(nodes.filter(isUp).map(({ replicaId }) => replicaId));
  return {
    voters: quorum.currentVoters.filter(isUp).map(({ replicaId }) => replicaId),
    brokers: image.brokers.all().flatMap((broker) => (up.has(broker.id) && !areAllDirectoriesCordoned(broker) ? [broker.id] : [])),
  };
}

/** Checks that a majority of the voters remains available if a node stops. */
function findVoterObstacles(nodeId: number, voters: readonly number[], available: readonly number[]): StopObstacle[] {
  if (!voters.includes(nodeId)) return [];
  const others = voters.filter((id) => id !== nodeId);
  const down = others.filter((id) => !available.includes(id));
  const majority = majorityOf(voters.length);
  const lost = 'the metadata quorum would lose its majority';
  if (others.length - down.length < Math.min(majority, others.length))
    return [obstacle(`${lost}, because ${formatBrokerIds(down)} ${down.length === 1 ? 'is' : 'are'} down or behind`)];
  return others.length < majority
    ? [obstacle(`${lost}, because it has only ${pluralize(voters.length, 'voter')}`, { isPermanent: true })]
    : [];
}

/**
 * Checks that each partition of a broker still has min.insync.replicas after the broker stops. Also checks partitions where the broker is
 * out of sync. If such a partition already has too few in-sync replicas, stopping the broker would prolong the outage.
 */
function findPartitionObstacles(
  nodeId: number,
  image: MetadataImage,
  available: readonly number[],
  configs: SafeToStopOptions['configs'],
): StopObstacle[] {
  const remaining = new Set(available.filter((id) => id !== nodeId));
  const waiting = new AffectedPartitions();
  const permanent = new AffectedPartitions();
  const withSlowSpare = new AffectedPartitions();
  const slow = [...remaining].filter((id) => image.brokers.get(id)?.hasSlowDisk);
  for (const { name, partitions } of image.topics.all()) {
    const minimums: number[] = [];
    for (const each of partitions) {
      const isAdded = each.addingReplicas.includes(nodeId);
      if (!(isAdded ? each.isr : each.replicas).includes(nodeId)) continue;
      const replicationFactor = replicationFactorOf(each);
      const minimum = (minimums[replicationFactor] ??= configs.minInsyncReplicasWith(image, name, replicationFactor));
      const inSync = each.isr.reduce((count, id) => count + Number(remaining.has(id)), 0);
      if (inSync >= minimum) continue;
      const others = isAdded ? replicationFactor : replicationFactor - 1;
      // Count the replicas that are outside the ISR and have a slow disk. Such a replica joins the ISR only after this broker has stopped.
      // Until it joins, producers cannot write.
      const spares = slow.filter((id) => each.replicas.includes(id) && !each.isr.includes(id)).length;
      if (each.isr.length >= minimum && inSync + spares >= minimum) withSlowSpare.add(name, each.partition);
      else (inSync < others ? waiting : permanent).add(name, each.partition);
    }
  }
  const describe = ({ count, first }: AffectedPartitions, cause: string, { isPermanent = false } = {}): StopObstacle[] => {
    const reason = `${pluralize(count, 'partition')} would have fewer replicas in sync than min.insync.replicas, because ${cause}`;
    return count === 0 ? [] : [{ reason, partitions: count > first.length ? [...first, '...'] : first, isPermanent }];
  };
  return [
    ...describe(waiting, 'other replicas are down or behind'),
    ...describe(
      withSlowSpare,
      'a replica with a slow disk rejoins the ISR only after the stop. Writes pause until then, unless you repair that disk first',
      { isPermanent: true },
    ),
    ...describe(permanent, 'the replication factor leaves no spare replica', { isPermanent: true }),
  ];
}
