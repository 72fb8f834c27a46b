/**
 * The rules that detect problems of a whole cluster. Brokers run them on their own metadata, and clients run them on data from Kafka's
 * APIs.
 */

import { formatBrokerIds, pluralize } from '#text';
import { commandLine } from '#util';
import type { Layout } from '../goals/layout.ts';
import { countPoorlySpread, explainImbalance } from '../goals/loads.ts';
import type { Problem } from './problem.ts';

const maxListedPartitions = 3;

/** Partitions that have the same problem: their number, and the names of the first few. */
export class AffectedPartitions {
  count = 0;
  readonly first: string[] = [];

  add(topic: string, partition: number): void {
    if (++this.count <= maxListedPartitions) this.first.push(`${topic}-${partition}`);
  }

  /** Describes the affected partitions, for example as `4 partitions have no leader (a-0, a-1, a-2, ...)`. */
  describe(what: string): string {
    const names = [...this.first, ...(this.count > this.first.length ? ['...'] : [])].join(', ');
    return `${pluralize(this.count, 'partition')} ${this.count === 1 ? 'has' : 'have'} ${what} (${names})`;
  }
}

/** Collects the partitions that have no leader, are below min.insync.replicas, or are under-replicated. */
export class PartitionHealth {
  readonly withoutLeader = new AffectedPartitions();
  readonly belowMinIsr = new AffectedPartitions();
  readonly underReplicated = new AffectedPartitions();

  /**
   * Adds a partition to each list of unhealthy partitions that applies to it.
   * @param readMinIsr returns min.insync.replicas. It is slow, so it is called only for an under-replicated partition
   */
  add(
    topic: string,
    { partition, leader, isr }: { partition: number; leader: number; isr: readonly number[] },
    replicationFactor: number,
    readMinIsr: () => number,
  ): void {
    if (leader < 0) this.withoutLeader.add(topic, partition);
    // As in Apache Kafka, a replica that a reassignment is still adding does not make the partition under-replicated.
    if (isr.length >= replicationFactor) return;
    this.underReplicated.add(topic, partition);
    if (leader >= 0 && isr.length < readMinIsr()) this.belowMinIsr.add(topic, partition);
  }
}

export interface BrokerFacts {
  readonly id: number;
  /** `silent`: the broker does not respond, but is not fenced, because there is no controller to fence it. */
  readonly state: 'running' | 'fenced' | 'silent';
  readonly isCordoned: boolean;
  readonly hasSlowDisk: boolean;
}

export interface ClusterFacts {
  readonly brokers: readonly BrokerFacts[];
  /** Why the cluster has no controller; undefined if it has one. */
  readonly noController: string | undefined;
  /** The number of voters, and which of them are down. Undefined if the cluster does not report its voters. */
  readonly voters: { readonly count: number; readonly down: readonly number[] } | undefined;
  readonly partitions: PartitionHealth;
  /** See {@link judgeLayout}. */
  readonly layout: readonly Problem[];
  /** True in Apache Kafka, where `cluster retire` and `cluster balance` do not work. */
  readonly lacksGoals?: boolean;
}

const withoutController =
  'Until then, no leader is elected, and topics, users and settings cannot change. ' +
  'Partitions with an in-sync replica on a missing broker accept no writes. The state of partitions and groups is unknown.';

/**
 * Finds the problems of a cluster. If there is no controller, the metadata is stale, so partitions are not judged and only missing brokers
 * are known.
 */
export function judgeCluster({ brokers, noController, voters, partitions, layout, lacksGoals = false }: ClusterFacts): Problem[] {
  const down = brokers
    .filter(({ state }) => state !== 'running')
    .map((broker) => judgeMissingBroker(broker, noController === undefined, lacksGoals));
  if (noController !== undefined) {
    const lacksMajority = voters !== undefined && countSpareVoters(voters.count, voters.down.length) < 0;
    const step = lacksMajority ? 'Start a majority of the voters.' : 'A majority of the voters must run, and reach each other.';
    const recovery = lacksMajority && !lacksGoals ? ' Only if their disks are lost, see "quorum recover --help".' : '';
    return [{ kind: 'no-controller', text: noController, advice: `${step} ${withoutController}${recovery}` }, ...down];
  }
  const ofLayout = lacksGoals ? layout.map((each) => ({ ...each, advice: 'Move replicas with kafka-reassign-partitions.sh.' })) : layout;
  const ofQuorum = voters === undefined ? [] : judgeQuorum(voters, brokers.length, lacksGoals);
  return [...down, ...brokers.flatMap((broker) => judgeDisk(broker, lacksGoals)), ...judgePartitions(partitions), ...ofQuorum, ...ofLayout];
}

function judgeMissingBroker({ id, state }: BrokerFacts, hasController: boolean, lacksGoals: boolean): Problem {
  const text = state === 'silent' ? `broker ${id} does not respond` : `broker ${id} is fenced: it has stopped, or is still starting`;
  const removal = lacksGoals
    ? 'use kafka-reassign-partitions.sh, and then `kafka-cluster.sh unregister`'
    : `add another broker, and run \`${commandLine`cluster retire ${id} --bootstrap-server=HOST:PORT`}\``;
  const advice = `Start it, or check its network.${hasController ? ` If it will not return, ${removal}.` : ''}`;
  return { kind: 'broker-down', broker: id, text, advice };
}

/** The sentence that ends each advice about disk space. */
export const fullDiskGuide = 'See "A full disk" in docs/operating/full-disk.md.';

type DiskProblem = 'disk-unwritable' | 'disk-slow' | 'disk-almost-full' | 'size-limit';

/** The fix for a problem of a disk. @param isApacheKafka true to omit log.retention.total.size, which Apache Kafka lacks */
export function adviseOnDisk(kind: DiskProblem, isApacheKafka = false): string {
  const limit =
    ' To limit all topics together, run `kafka-lite-cluster config set broker default log.retention.total.size=70% --bootstrap-server=HOST:PORT`.';
  const remedies =
    'find the largest topics with `kafka-lite-cluster topic list --bootstrap-server=HOST:PORT`. ' +
    'Shorten each partition of one with `kafka-lite-cluster config set topic TOPIC retention.bytes=SIZE --bootstrap-server=HOST:PORT`, ' +
    'or run `kafka-lite-cluster topic empty TOPIC --bootstrap-server=HOST:PORT`.' +
    (isApacheKafka ? '' : limit) +
    ' None of these shrinks a topic that is only compacted, but `kafka-lite-cluster topic delete TOPIC --bootstrap-server=HOST:PORT` frees its space.';
  return {
    'disk-unwritable': `If the disk is not full, see the broker's log. If it is, ${remedies} ${fullDiskGuide}`,
    'disk-slow': 'Check the disk and its I/O limits. Once it is fast, the broker returns within 10 minutes, or after a restart.',
    'disk-almost-full': `A broker with a full disk rejects new records. To free space, ${remedies} ${fullDiskGuide}`,
    'size-limit': `The disk can fill up despite the limit. ${fullDiskGuide}`,
  }[kind];
}

function judgeDisk({ id, isCordoned, hasSlowDisk }: BrokerFacts, isApacheKafka: boolean): Problem[] {
  const problem = (kind: DiskProblem, text: string) => [{ kind, broker: id, text, advice: adviseOnDisk(kind, isApacheKafka) }];
  if (isCordoned) return problem('disk-unwritable', `broker ${id} cannot store new records because its disk is full or hangs`);
  return hasSlowDisk ? problem('disk-slow', `broker ${id} has a slow disk, so other brokers take over where they can`) : [];
}

function judgePartitions({ withoutLeader, belowMinIsr, underReplicated }: PartitionHealth): Problem[] {
  const problems: Problem[] = [];
  if (withoutLeader.count > 0) {
    problems.push({
      kind: 'offline-partitions',
      // The log and /readyz show only the text.
      text: `${withoutLeader.describe('no leader')}: "topic recover" shows the ways back`,
      advice:
        'Clients can neither read nor write until a broker with a replica is back. For other ways back, run `kafka-lite-cluster topic recover --bootstrap-server=HOST:PORT`.',
    });
  }
  if (belowMinIsr.count > 0) {
    const text = belowMinIsr.describe('fewer replicas in sync than min.insync.replicas');
    problems.push({ kind: 'below-min-isr', text, advice: 'Writes fail. Start the brokers that have the missing replicas.' });
  }
  if (underReplicated.count > 0) {
    const advice = 'Fewer copies protect the records until all brokers run and have caught up.';
    problems.push({ kind: 'under-replicated', text: underReplicated.describe('out-of-sync replicas'), advice });
  }
  return problems;
}

/** Finds the problems that `cluster balance` can fix. Iterates over all partitions. */
export function judgeLayout(layout: Layout): Problem[] {
  const problems: Problem[] = [];
  const advice = 'Run `kafka-lite-cluster cluster balance --bootstrap-server=HOST:PORT`.';
  const poorlySpread = countPoorlySpread(layout);
  if (poorlySpread > 0) {
    const text = `the replicas of ${pluralize(poorlySpread, 'partition')} share a rack, although more racks exist`;
    problems.push({ kind: 'shared-rack', text, advice });
  }
  const imbalance = explainImbalance(layout);
  if (imbalance !== undefined) problems.push({ kind: 'unbalanced', text: `the cluster is unbalanced: ${imbalance}`, advice });
  return problems;
}

/** How many more voters can fail without the loss of the majority. Negative if the majority is lost. */
export function countSpareVoters(voters: number, down: number): number {
  return voters - down - (Math.floor(voters / 2) + 1);
}

/** Returns advice on how to make the quorum tolerate the failure of a voter again. @param down the voters that are down */
export function adviseOnVoters(down: readonly number[], lacksGoals: boolean): string {
  if (down.length > 0) return `Start ${formatBrokerIds(down)}.`;
  if (lacksGoals) return 'Run three or five controllers. To add one, use `kafka-metadata-quorum.sh add-controller`.';
  return 'Run at least three brokers. If you have them, run `kafka-lite-cluster config set broker default controller.quorum.target.voters=3 --bootstrap-server=HOST:PORT`.';
}

/**
 * Warns if the failure of one voter would stop all metadata changes. A cluster of one broker gets no warning, because this risk is normal
 * there.
 */
function judgeQuorum({ count, down }: NonNullable<ClusterFacts['voters']>, brokers: number, lacksGoals: boolean): Problem[] {
  if (count === 0 || (count === 1 && brokers <= 1) || countSpareVoters(count, down.length) > 0) return [];
  const cause = down.length === 0 ? `it has ${pluralize(count, 'voter')}` : `${count - down.length} of its ${count} voters are up`;
  return [{ kind: 'no-spare-voter', text: `the metadata quorum has no spare voter: ${cause}`, advice: adviseOnVoters(down, lacksGoals) }];
}
