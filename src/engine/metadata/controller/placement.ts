/**
 * Replica placement for new partitions. First decides how many replicas each broker gets, and then assigns these replicas to partitions.
 * Choosing the emptiest broker for each partition could give uneven counts, because the rack constraint can force the last partitions onto
 * certain brokers.
 */
import assert from 'node:assert/strict';
import { rotate } from '#text';
import { getOrInsert } from '#util';
import { ReplicaCounts } from './replica-counts.ts';

/** A broker that can get replicas of new partitions. */
export interface PlaceableBroker {
  readonly id: number;
  /** All brokers without a rack count as one rack, as in the planner. */
  readonly rack: string | null;
  /** True if the broker can lead new partitions: it is unfenced, and its disk accepts records. */
  readonly live: boolean;
}

export interface NewPartitions {
  readonly count: number;
  readonly replicationFactor: number;
  /** The partitions that the topic already has. */
  readonly existing?: ReplicaCounts;
}

interface Rack {
  /** Number of replicas that must still be assigned to the brokers of this rack. */
  due: number;
  /** Whether this broker has a replica of the partition that is being placed. */
  isChosen: boolean;
}

interface Candidate {
  readonly id: number;
  readonly rack: Rack;
  /** Number of replicas of the topic on this broker, including those that must still be assigned. */
  replicas: number;
  /** Number of replicas that must still be assigned to this broker. `dueFollowers` is the number of these replicas that are followers. */
  due: number;
  dueFollowers: number;
  /** Whether this broker has a replica of the partition that is being placed. */
  isChosen: boolean;
}

/**
 * Yields the replicas of each new partition. The rules, by priority:
 * 1. Preferred leaders go round-robin over the live brokers.
 * 2. Other brokers get replicas only if there are too few live ones.
 * 3. Each partition is in as many racks as possible.
 * 4. The replicas of the topic are as even as possible.
 * 5. The remainder goes to the brokers with the fewest replicas in the cluster.
 * @param brokers in id order, at least `replicationFactor`; at least one must be live
 */
export function* placeReplicas(
  { count, replicationFactor, existing = new ReplicaCounts() }: NewPartitions,
  brokers: readonly PlaceableBroker[],
  cluster: ReplicaCounts,
): Generator<number[]> {
  const racks = new Map<string | null, Rack>();
  const toCandidate = ({ id, rack: name }: PlaceableBroker): Candidate => {
    const rack = getOrInsert(racks, name, () => ({ due: 0, isChosen: false }));
    return { id, rack, replicas: existing.replicasOf(id), due: 0, dueFollowers: 0, isChosen: false };
  };
  const emptiestFirst = (a: Candidate, b: Candidate) => cluster.replicasOf(a.id) - cluster.replicasOf(b.id);
  const live = brokers.filter((broker) => broker.live).map(toCandidate);
  const fenced = brokers
    .filter((broker) => !broker.live)
    .map(toCandidate)
    .sort(emptiestFirst);
  const liveFactor = Math.min(replicationFactor, live.length);

  const round = rotate(live, chooseFirstLeader(existing.partitionCount, count, live, cluster));
  for (let index = 0; index < count; index++) reserveReplica(round[index % round.length]!);
  reserveFollowers(round.toSorted(emptiestFirst), count, liveFactor);

  // Partitions with the same replicas share one list, which saves memory for topics with thousands of partitions.
  const lists = new Map<string, number[]>();
  for (let index = 0; index < count; index++) {
    const chosen = chooseLiveReplicas(round, count - index, liveFactor);
    while (chosen.length < replicationFactor) chosen.push(chooseFencedReplica(fenced));
    for (const broker of chosen) setChosen(broker, false);
    round.push(round.shift()!);
    const ids = chosen.map(({ id }) => id);
    yield getOrInsert(lists, ids.join(), () => ids);
  }
}

/**
 * Returns the index of the broker that leads the first new partition. If the new partitions divide evenly among the live brokers, partition
 * n gets broker n, modulo the broker count. Otherwise, the round-robin starts with the broker that is the preferred leader of the fewest
 * partitions.
 */
function chooseFirstLeader(firstPartition: number, count: number, live: readonly Candidate[], cluster: ReplicaCounts): number {
  if (count % live.length === 0) return firstPartition % live.length;
  const leaders = live.map(({ id }) => cluster.leadersOf(id));
  return leaders.indexOf(Math.min(...leaders));
}

/**
 * Decides how many follower replicas each broker gets. Each round gives one more replica to the brokers that have the fewest, unless their
 * rack is full.
 */
function reserveFollowers(brokers: readonly Candidate[], partitions: number, replicationFactor: number): void {
  let followers = partitions * (replicationFactor - 1);
  // Count the replicas that must share a rack with another replica of their partition. This happens only if there are fewer racks than the
  // replication factor.
  let rackMates = partitions * Math.max(0, replicationFactor - new Set(brokers.map(({ rack }) => rack)).size);
  for (let level = Math.min(...brokers.map(({ replicas }) => replicas)); followers > 0; level++) {
    for (const broker of brokers) {
      const isRackMate = broker.rack.due >= partitions;
      if (followers === 0 || broker.replicas > level || broker.due === partitions || (isRackMate && rackMates === 0)) continue;
      if (isRackMate) rackMates--;
      followers--;
      broker.dueFollowers++;
      reserveReplica(broker);
    }
  }
}

function reserveReplica(broker: Candidate): void {
  broker.replicas++;
  broker.due++;
  broker.rack.due++;
}

/**
 * Chooses the replicas of one partition from the brokers that are below their planned replica count. Some brokers and racks can reach that
 * count only if they get a replica of every remaining partition. They are chosen first, so that the later partitions can always be placed.
 * @param round the leader, and then the other live brokers
 * @param remaining number of partitions without replicas, including the current partition
 */
function chooseLiveReplicas(round: readonly Candidate[], remaining: number, replicationFactor: number): Candidate[] {
  let missing = replicationFactor;
  const choose = (broker: Candidate) => {
    setChosen(broker, true);
    broker.due--;
    broker.rack.due--;
    missing--;
  };
  const chooseFollowers = (isWanted: (broker: Candidate) => boolean) => {
    for (const broker of round) {
      if (missing === 0) return;
      if (broker.isChosen || broker.dueFollowers === 0 || !isWanted(broker)) continue;
      broker.dueFollowers--;
      choose(broker);
    }
  };
  choose(round[0]!);
  chooseFollowers(({ due }) => due === remaining);
  chooseFollowers(({ rack }) => !rack.isChosen && rack.due >= remaining);
  chooseFollowers(({ rack }) => !rack.isChosen);
  chooseFollowers(({ rack }) => rack.due >= remaining);
  assert(missing === 0, 'the reserved replicas must fit the partitions');
  return round.filter(({ isChosen }) => isChosen);
}

function chooseFencedReplica(fenced: readonly Candidate[]): Candidate {
  const free = fenced.filter(({ isChosen }) => !isChosen);
  const inNewRack = free.filter(({ rack }) => !rack.isChosen);
  const broker = (inNewRack.length > 0 ? inNewRack : free).reduce((least, each) => (each.replicas < least.replicas ? each : least));
  broker.replicas++;
  setChosen(broker, true);
  return broker;
}

function setChosen(broker: Candidate, isChosen: boolean): void {
  broker.isChosen = isChosen;
  broker.rack.isChosen = isChosen;
}
