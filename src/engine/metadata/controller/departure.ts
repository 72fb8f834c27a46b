/**
 * Takes the partitions from a broker that asks for it, because it stops or its disk accepts no writes. Such a broker may have acknowledged
 * records with acks=1 that some followers lack. Its heartbeat says which followers are up to date, and only those are elected (P17).
 * `replication/handover-gate.ts` is the leader's side.
 */
import type { BrokerHeartbeatRequest } from '#protocol/apis/broker-heartbeat.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { listFirst } from '#text';
import type { Steps } from '#util';
import type { BrokerImage, MetadataImage, PartitionImage, TopicImage } from '../image/image.ts';
import { applyToView, brokerRegistrationChange, fencingRecords } from './fencing.ts';
import { canLead, changePartition, type MetadataView } from './partition-change.ts';
import { changePartitions, transferLeaderships } from './partition-records.ts';
import { type ControllerState, canWriteTo, type Decision } from './state.ts';

/**
 * How long a broker whose disk accepts no writes keeps a partition that has no up-to-date successor. Apache Kafka tolerates
 * a stalled follower for the same time (replica.lag.time.max.ms). A stopping broker has already waited before it asks.
 */
export const maxDepartureWaitMs = 30_000;

interface ReleasedPartition {
  readonly topic: TopicImage;
  readonly partition: PartitionImage;
  readonly upToDateFollowers: readonly number[];
}

interface Departure {
  readonly decision: Pick<Decision<unknown>, 'records' | 'warnings'>;
  readonly isFenced: boolean;
}

/**
 * Moves the partitions of an unfenced broker to up-to-date followers, and fences the broker. A controlled shutdown takes two heartbeats:
 * the first moves the partitions, and the second fences the broker.
 * A broker that asks to be fenced keeps the partitions without an up-to-date successor, so that followers can copy from it.
 * @returns undefined while only such partitions are left
 */
export function* depart(
  state: ControllerState,
  broker: BrokerImage,
  request: BrokerHeartbeatRequest,
  now: number,
): Steps<Departure | undefined> {
  const { safe = [], unsafe = [] } = Object.groupBy(findEndangeredPartitions(state.image, request), (each) =>
    hasSuccessor(state.image, each) ? 'safe' : 'unsafe',
  );
  const exclusions: MetadataRecord[] = [];
  for (const { topic, partition, upToDateFollowers } of safe) {
    exclusions.push(changePartition(state, topic, partition, { upToDateFollowers })!);
    yield;
  }
  const view = exclusions.length === 0 ? state : applyToView(state, exclusions);
  if (unsafe.length > 0 && !request.wantShutDown && now - state.sessions.leavingSince(broker.id)! < maxDepartureWaitMs) {
    const records = [...exclusions, ...(yield* leaveOtherPartitions(view, broker.id, unsafe))];
    return records.length === 0 ? undefined : { decision: { records }, isFenced: false };
  }
  const transfers = request.wantShutDown ? yield* leadershipTransferRecords(view, broker) : [];
  const isFenced = transfers.length === 0;
  const changes = isFenced ? yield* fencingRecords(view, [broker], request.wantShutDown ? { inControlledShutdown: 1 } : {}) : transfers;
  const names = unsafe.map(({ topic, partition }) => `${topic.name}-${partition.partition}`);
  const message = `broker ${broker.id} gives up ${listFirst(names, 3)}, although no usable follower has its last records with acks=1: they may be lost`;
  const warnings = names.length === 0 ? [] : [{ fields: { brokerId: broker.id, partitions: names.length }, message }];
  return { decision: { records: [...exclusions, ...changes], warnings }, isFenced };
}

/** Removes the broker from each ISR in which another member accepts records, except in the partitions that it keeps. */
function leaveOtherPartitions(view: MetadataView, brokerId: number, kept: readonly ReleasedPartition[]): Steps<MetadataRecord[]> {
  const keptKeys = new Set(kept.map(({ topic, partition }) => `${topic.id}/${partition.partition}`));
  return changePartitions(view, ({ partition, leader, isr, replicas }, topic) => {
    const others = isr.filter((id) => id !== brokerId);
    if (others.length === isr.length || keptKeys.has(`${topic.id}/${partition}`)) return undefined;
    if (!others.some((id) => canWriteTo(topic.name, view.image.brokers.get(id)))) return undefined;
    // The lagging followers have left the ISR and the ELR already.
    return { isr: others, upToDateFollowers: leader === brokerId ? replicas : undefined };
  });
}

/** The replicas, other than the leader, that an election can choose without an operator's consent. */
export function electableFollowers({ leader, isr, elr }: PartitionImage): number[] {
  return [...isr, ...elr].filter((id) => id !== leader);
}

/** Finds the partitions of the broker in which an election could choose a follower that lacks acknowledged records. */
function findEndangeredPartitions(image: MetadataImage, { brokerId, releases }: BrokerHeartbeatRequest): ReleasedPartition[] {
  const found = new Map<PartitionImage, ReleasedPartition>();
  for (const { topicId, partition: index, upToDateFollowers } of releases) {
    const topic = image.topics.byId(topicId);
    const partition = topic?.partitions[index];
    if (partition?.leader === brokerId && !electableFollowers(partition).every((id) => upToDateFollowers.includes(id)))
      found.set(partition, { topic: topic!, partition, upToDateFollowers });
  }
  return [...found.values()];
}

function hasSuccessor(image: MetadataImage, { topic, partition, upToDateFollowers }: ReleasedPartition): boolean {
  const isUsable = (id: number) => canLead(image, partition, id) && canWriteTo(topic.name, image.brokers.get(id));
  return electableFollowers(partition).some((id) => upToDateFollowers.includes(id) && isUsable(id));
}

/**
 * Starts a controlled shutdown: elects other in-sync replicas as leaders of the broker's partitions. From then on, the broker cannot be
 * elected as leader.
 */
function* leadershipTransferRecords(view: MetadataView, broker: BrokerImage): Steps<MetadataRecord[]> {
  const notice = broker.inControlledShutdown ? [] : [brokerRegistrationChange(broker, { inControlledShutdown: 1 })];
  const handedOver = yield* transferLeaderships(applyToView(view, notice), broker.id);
  return handedOver.length === 0 ? [] : [...notice, ...handedOver];
}
