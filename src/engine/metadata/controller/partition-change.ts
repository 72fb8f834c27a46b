import type { PartitionChangeRecord } from '#protocol/stored/metadata-log.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { isSameList } from '#text';
import type { EffectiveConfigs } from '../configs/effective-configs.ts';
import { eligibleLeaderReplicasFeature } from '../features.ts';
import { isReservedDirectory, lostDirectory, unassignedDirectory } from '../image/directory-ids.ts';
import { type BrokerImage, type MetadataImage, type PartitionImage, replicationFactorOf, type TopicImage } from '../image/image.ts';
import { nextEpoch, noLeaderChange, noTieredStartChange, noUncleanEpochChange } from '../image/image-builder.ts';
import { supportsEligibleLeaders } from '../image/metadata-versions.ts';
import { metadataVersionOf } from '../image/records.ts';
import { canWriteQuicklyTo, canWriteTo, isActive } from './state.ts';

/**
 * The metadata and configs that the controller uses to change partitions. Can include changes of the current request that are not in the
 * metadata log yet.
 */
export interface MetadataView {
  readonly image: MetadataImage;
  readonly configs: EffectiveConfigs;
}

/**
 * How to elect a partition leader.
 * - `online`: keeps the current leader if it is live and in sync, unless it is damaged or its disk is full or slow. Otherwise elects the
 *   best live replica in the ISR. If the ISR is empty, elects a live replica in the ELR: the last known leader if possible, because it has
 *   the longest log, so that no replica must truncate.
 * - `preferred`: elects the first replica if it is in sync. Otherwise like `online`.
 * - `unclean`: like `online`. If no replica in the ISR or ELR is live, elects any live replica, which may lose records.
 */
export type Election = 'online' | 'preferred' | 'unclean';

/** Requested changes to a partition. Omitted fields do not change. */
export interface PartitionTarget {
  readonly isr?: readonly number[];
  readonly replicas?: readonly number[];
  readonly addingReplicas?: readonly number[];
  readonly removingReplicas?: readonly number[];
  readonly leaderRecoveryState?: number;
  readonly damagedReplicas?: readonly number[];
  /**
   * Set when the leader has ended its leadership handover. The value is the broker id of the replica that has all the leader's records, or
   * -1 if the leader has cancelled the handover.
   */
  readonly handedOverTo?: number;
  /** New data directories of replicas, by broker id. */
  readonly directories?: ReadonlyMap<number, string>;
  /** Replicas that may have lost acknowledged records. The partition change removes these replicas from the ISR and the ELR. */
  readonly uncleanReplicas?: readonly number[];
  /**
   * Replicas with an empty log. The partition change removes these replicas from the ISR and the ELR. They cannot be elected, not even as
   * the last known leader.
   */
  readonly emptyReplicas?: readonly number[];
  /** Default: `unclean` if unclean.leader.election.enable is true for the topic, else `online`. */
  readonly election?: Election;
  /** The replica that an operator has chosen for an unclean election. It becomes the leader even if it lacks records. */
  readonly designatedLeader?: number;
  /**
   * The replica to elect in an unclean recovery, because it has the most recent log. Unlike `designatedLeader`, it does not imply that an
   * operator has accepted data loss.
   */
  readonly recoveredLeader?: number;
}

type MutablePartition = { -readonly [K in keyof PartitionImage]: PartitionImage[K] };

/** True if eligible leader replicas (KIP-966) are enabled. If they are disabled, the last in-sync replica always stays in the ISR. */
function isElrEnabled(image: MetadataImage): boolean {
  return (image.features.get(eligibleLeaderReplicasFeature) ?? 0) >= 1 && supportsEligibleLeaders(metadataVersionOf(image));
}

/** True if the broker still has the data directory of its replica. False if the disk was replaced. */
export function hasReplicaDirectory(broker: BrokerImage, partition: Pick<PartitionImage, 'replicas' | 'directories'>): boolean {
  const directory = partition.directories[partition.replicas.indexOf(broker.id)];
  if (directory === undefined || directory === lostDirectory) return false;
  return isReservedDirectory(directory) || broker.directories.includes(directory);
}

/** True if a broker has started without the data directory of its replica, for example with a new disk. */
export function isDiskReplaced(
  image: Pick<MetadataImage, 'brokers'>,
  { replicas, directories }: PartitionImage,
  brokerId: number,
): boolean {
  const directory = directories[replicas.indexOf(brokerId)] ?? unassignedDirectory;
  return !isReservedDirectory(directory) && image.brokers.get(brokerId)?.directories.includes(directory) === false;
}

/** Returns the offline replicas, as Kafka defines them: the broker is fenced or unregistered, or the log is corrupt or lost. */
export function findOfflineReplicas(image: MetadataImage, partition: PartitionImage): number[] {
  return partition.replicas.filter((id) => {
    const broker = image.brokers.get(id);
    return broker === undefined || broker.fenced || !hasReplicaDirectory(broker, partition);
  });
}

/** True if the broker is active and still has the data directory of its replica. Does not check the ISR and the ELR. */
export function canLead(image: MetadataImage, partition: Pick<PartitionImage, 'replicas' | 'directories'>, brokerId: number): boolean {
  const broker = image.brokers.get(brokerId);
  return isActive(broker) && hasReplicaDirectory(broker, partition);
}

/**
 * The data directory for new replicas on a broker. If the broker has several directories, returns {@link unassignedDirectory}, and the
 * broker chooses a directory later.
 */
export function directoryForNewReplicas(broker: BrokerImage | undefined): string {
  return broker?.directories.length === 1 ? broker.directories[0]! : unassignedDirectory;
}

function isUncleanElectionEnabled(view: MetadataView, topic: string): boolean {
  return view.configs.topic(view.image, topic, 'unclean.leader.election.enable');
}

/**
 * Changes a partition: completes its reassignment, updates the ELR and elects a leader. All changes to replicas and ISRs use this function,
 * so that the same election rules always apply (P4, P5, P7).
 * An election does not replace a working leader directly, because that would fail its waiting writes (P17). Instead, the winner of the
 * election is stored as `successor`, and the leader hands the partition over with AlterPartition.
 * @returns undefined if nothing changes
 */
export function changePartition(
  view: MetadataView,
  topic: TopicImage,
  partition: PartitionImage,
  target: PartitionTarget = {},
): MetadataRecord | undefined {
  const { image, configs } = view;
  const { handedOverTo, replicas = partition.replicas } = target;
  const requested: MutablePartition = {
    ...partition,
    replicas,
    directories: directoriesOf(image, partition, replicas, target.directories),
    addingReplicas: target.addingReplicas ?? partition.addingReplicas,
    removingReplicas: target.removingReplicas ?? partition.removingReplicas,
    isr: target.isr ?? partition.isr,
    leaderRecoveryState: target.leaderRecoveryState ?? partition.leaderRecoveryState,
    successor: -1,
  };
  const isWorking = (id: number) => requested.isr.includes(id) && canLead(image, requested, id);
  if (handedOverTo !== undefined && isWorking(handedOverTo)) requested.leader = handedOverTo;
  const minInsyncReplicas = (factor: number) => configs.minInsyncReplicasWith(image, topic.name, factor);
  const damaged = target.damagedReplicas ?? partition.damagedReplicas;
  const rules: ElectionRules = {
    // If a handover to the preferred replica is still in progress, keep treating the election as a preferred election.
    isPreferred: target.election === 'preferred' || (partition.successor === replicas[0] && handedOverTo === undefined),
    mayLead: (id) => canLead(image, requested, id),
    mayWrite: (id) => canWriteTo(topic.name, image.brokers.get(id)),
    writesQuickly: (id) => canWriteQuicklyTo(topic.name, image.brokers.get(id)),
    isIntact: (id) => !damaged.includes(id),
    isUncleanAllowed: () => (target.election === undefined ? isUncleanElectionEnabled(view, topic.name) : target.election === 'unclean'),
  };
  const reassigned = completeReassignment(requested, minInsyncReplicas, rules.isIntact);
  const keepsLeader = isWorking(requested.leader);
  const draft = keepsLeader && !reassigned.replicas.includes(requested.leader) ? requested : reassigned;
  draft.damagedReplicas = damaged.filter((id) => draft.replicas.includes(id));
  const needed = minInsyncReplicas(replicationFactorOf(draft));
  const withElr = isElrEnabled(image);
  const lost = [...(target.uncleanReplicas ?? []), ...(target.emptyReplicas ?? [])];
  draft.elr = withElr ? findEligibleLeaders(partition, draft, lost) : [];
  if (target.designatedLeader !== undefined) electUncleanly(draft, target.designatedLeader, { isLossAccepted: true });
  if (target.recoveredLeader !== undefined) electUncleanly(draft, target.recoveredLeader, { isLossAccepted: false });
  if (keepsLeader) {
    const best = findBestLeader(reassigned, rules) ?? -1;
    if (best !== draft.leader) draft.successor = best;
  } else electLeader(draft, withElr, rules);
  if (draft.isr.length >= needed) draft.elr = [];
  if (draft.isr.length === draft.replicas.length) draft.uncleanLeaderEpoch = -1;
  if (!withElr && draft.isr.length === 0) draft.isr = partition.isr;
  draft.lastKnownElr = withElr ? lastKnownLeader(partition, draft, target.emptyReplicas ?? []) : [];
  return toChangeRecord(topic.id, partition, draft, target.emptyReplicas ?? []);
}

/**
 * Completes a reassignment if all added replicas are in sync, and the ISR has enough members without the removed replicas. One of these
 * members must be intact, because a removed replica may otherwise have the last copy of the damaged records (C3).
 */
function completeReassignment(
  draft: MutablePartition,
  minInsyncReplicas: (factor: number) => number,
  isIntact: (brokerId: number) => boolean,
): MutablePartition {
  const { addingReplicas, removingReplicas } = draft;
  if (addingReplicas.length + removingReplicas.length === 0) return draft;
  const stays = (id: number) => !removingReplicas.includes(id);
  const replicas = draft.replicas.filter(stays);
  const isr = draft.isr.filter(stays);
  if (isr.length < minInsyncReplicas(replicas.length) || !addingReplicas.filter(stays).every((id) => isr.includes(id))) return draft;
  if (removingReplicas.length > 0 && !isr.some(isIntact)) return draft;
  const directories = replicas.map((id) => directoryOfReplica(draft, id));
  return { ...draft, replicas, directories, isr, addingReplicas: [], removingReplicas: [] };
}

/**
 * Finds the eligible leader replicas (ELR): replicas that left the ISR when it shrank below min.insync.replicas. These replicas have all
 * committed records, because the high watermark does not advance while the ISR is too small (P8). When the ISR is large enough again, the
 * ELR must be cleared (P4).
 */
function findEligibleLeaders(before: PartitionImage, draft: MutablePartition, lost: readonly number[]): number[] {
  return draft.replicas.filter(
    (id) => (before.isr.includes(id) || before.elr.includes(id)) && !draft.isr.includes(id) && !lost.includes(id),
  );
}

interface ElectionRules {
  readonly isPreferred: boolean;
  readonly isIntact: (brokerId: number) => boolean;
  readonly mayLead: (brokerId: number) => boolean;
  /**
   * True if the broker accepts records for this topic. False for a broker with a full disk, which becomes leader only if no other broker
   * can.
   */
  readonly mayWrite: (brokerId: number) => boolean;
  /** Like `mayWrite`, but false for a broker with a slow disk. */
  readonly writesQuickly: (brokerId: number) => boolean;
  /**
   * True if unclean leader elections are enabled for the topic. Called only if no in-sync or eligible replica can lead, because the config
   * lookup is slow.
   */
  readonly isUncleanAllowed: () => boolean;
}

/**
 * Chooses the best leader among the live replicas that have all committed records. A replica with a slow disk is preferred to a replica
 * with a damaged log, because consumers cannot read past the damage.
 */
function findBestLeader({ leader, isr, elr, replicas, lastKnownElr }: PartitionImage, rules: ElectionRules): number | undefined {
  const holdsAll = (id: number) => (isr.length === 0 ? elr : isr).includes(id) && rules.mayLead(id);
  let best = [...(rules.isPreferred ? [replicas[0]!] : []), leader, ...lastKnownElr, ...replicas].filter(holdsAll);
  for (const isBetter of [rules.mayWrite, rules.isIntact, rules.writesQuickly]) if (best.some(isBetter)) best = best.filter(isBetter);
  return best[0];
}

function electLeader(draft: MutablePartition, withElr: boolean, rules: ElectionRules): void {
  const { isr, elr, replicas, lastKnownElr } = draft;
  const { mayLead, mayWrite, isUncleanAllowed } = rules;
  const clean = findBestLeader(draft, rules);
  if (clean !== undefined) {
    draft.leader = clean;
    if (isr.length > 0) return;
    // Add the other live ELR members to the new ISR immediately, because they have all committed records. During a reassignment, let the
    // leader add them later instead. The leader's ISR change then makes the controller complete the reassignment.
    const isReassigning = draft.addingReplicas.length + draft.removingReplicas.length > 0;
    const others = isReassigning ? [] : elr.filter((id) => id !== clean && mayLead(id) && mayWrite(id));
    draft.isr = [clean, ...others];
    draft.elr = elr.filter((id) => !draft.isr.includes(id));
    return;
  }
  // No replica is known to have all committed records. If the partition has only one replica, elect it, because no better log exists. Other
  // partitions wait for an unclean recovery (unclean-recovery.ts), unless unclean elections are enabled.
  const isLossAccepted = isUncleanAllowed();
  const mayUseLastKnown = withElr && isr.length + elr.length === 0 && (isLossAccepted || replicas.length === 1);
  const lastKnown = mayUseLastKnown ? lastKnownElr.filter((id) => replicas.includes(id)) : [];
  const unclean = [...lastKnown, ...(isLossAccepted ? replicas : [])].find(mayLead);
  if (unclean === undefined) draft.leader = -1;
  else electUncleanly(draft, unclean, { isLossAccepted });
}

/** Elects a replica that may lack committed records. Followers truncate these records only if an operator has accepted their loss. */
function electUncleanly(draft: MutablePartition, leader: number, { isLossAccepted }: { isLossAccepted: boolean }): void {
  if (isLossAccepted && leader !== draft.leader) draft.uncleanLeaderEpoch = nextEpoch(draft.leaderEpoch);
  draft.leader = leader;
  draft.isr = [leader];
  draft.elr = [];
  draft.leaderRecoveryState = 1;
}

/** Returns the last known leader of a partition whose ISR is empty. The metadata keeps this value until the next election. */
function lastKnownLeader(before: PartitionImage, draft: MutablePartition, empty: readonly number[]): readonly number[] {
  if (draft.leader !== -1) return [];
  const known = draft.isr.length === 0 && before.leader !== -1 ? [before.leader] : before.lastKnownElr;
  return known.some((id) => empty.includes(id)) ? [] : known;
}

function directoriesOf(
  image: MetadataImage,
  before: PartitionImage,
  replicas: readonly number[],
  given: ReadonlyMap<number, string> | undefined,
): readonly string[] {
  return replicas.map(
    (id) => given?.get(id) ?? before.directories[before.replicas.indexOf(id)] ?? directoryForNewReplicas(image.brokers.get(id)),
  );
}

/**
 * Creates the change record of a partition, or returns undefined if nothing changes. If a replica was removed or has restarted with an
 * empty log, the record bumps the leader epoch by setting the leader again. The new epoch fences delayed fetches of that replica, which
 * could otherwise add an empty replica to the ISR (P6).
 */
function toChangeRecord(
  topicId: string,
  before: PartitionImage,
  draft: MutablePartition,
  empty: readonly number[],
): MetadataRecord | undefined {
  const losesReplica = before.replicas.some((id) => !draft.replicas.includes(id));
  const startsEmpty = empty.some((id) => ![lostDirectory, directoryOfReplica(draft, id)].includes(directoryOfReplica(before, id)));
  const isr = listIfChanged(before.isr, draft.isr);
  const change: Partial<PartitionChangeRecord> = {
    isr,
    leader: draft.leader !== before.leader || losesReplica || startsEmpty ? draft.leader : noLeaderChange,
    successor: draft.successor === before.successor ? noLeaderChange : draft.successor,
    damagedReplicas: listIfChanged(before.damagedReplicas, draft.damagedReplicas),
    replicas: listIfChanged(before.replicas, draft.replicas),
    removingReplicas: listIfChanged(before.removingReplicas, draft.removingReplicas),
    addingReplicas: listIfChanged(before.addingReplicas, draft.addingReplicas),
    leaderRecoveryState: draft.leaderRecoveryState === before.leaderRecoveryState ? -1 : draft.leaderRecoveryState,
    uncleanLeaderEpoch: draft.uncleanLeaderEpoch === before.uncleanLeaderEpoch ? noUncleanEpochChange : draft.uncleanLeaderEpoch,
    directories: listIfChanged(before.directories, draft.directories),
    eligibleLeaderReplicas: listIfChanged(before.elr, draft.elr),
    lastKnownElr: listIfChanged(before.lastKnownElr, draft.lastKnownElr),
  };
  const { leader, successor, leaderRecoveryState, uncleanLeaderEpoch, ...lists } = change;
  const changesNothing =
    leader === noLeaderChange &&
    successor === noLeaderChange &&
    leaderRecoveryState === -1 &&
    uncleanLeaderEpoch === noUncleanEpochChange &&
    Object.values(lists).every((list) => list === null);
  return changesNothing ? undefined : partitionChange(topicId, before.partition, change);
}

function directoryOfReplica({ replicas, directories }: Pick<PartitionImage, 'replicas' | 'directories'>, brokerId: number): string {
  return directories[replicas.indexOf(brokerId)] ?? lostDirectory;
}

function listIfChanged<T>(before: readonly T[], after: readonly T[]): T[] | null {
  return isSameList(before, after) ? null : [...after];
}

/** Creates a partition change record. Omitted fields do not change. */
export function partitionChange(topicId: string, partitionId: number, change: Partial<PartitionChangeRecord>): MetadataRecord {
  return {
    name: 'PartitionChangeRecord',
    value: {
      partitionId,
      topicId,
      isr: null,
      leader: noLeaderChange,
      successor: noLeaderChange,
      damagedReplicas: null,
      replicas: null,
      removingReplicas: null,
      addingReplicas: null,
      leaderRecoveryState: -1,
      uncleanLeaderEpoch: noUncleanEpochChange,
      tieredLogStartOffset: noTieredStartChange,
      directories: null,
      eligibleLeaderReplicas: null,
      lastKnownElr: null,
      ...change,
    },
  };
}
