import type { PartitionChangeRecord } from '#protocol/stored/metadata-log.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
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
 * - `online`: keeps the current leader if it is live and in sync, and its disk is neither full nor slow. Otherwise elects the first live
 *   replica in the ISR. If the ISR is empty, elects a live replica in the ELR: the last known leader if possible, because it also has the
 *   records that were acknowledged with acks=1.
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
  /** The replica that an operator has chosen for an unclean election. It becomes the leader, whatever records it has. */
  readonly designatedLeader?: number;
  /** The replica with the most recent log, in an unclean recovery. Unlike with `designatedLeader`, nobody has accepted a loss. */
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

/** The replicas whose broker is fenced or unregistered, or whose log is corrupt or lost. Kafka reports the same ones as offline. */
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
 * @returns undefined if nothing changes
 */
export function changePartition(
  view: MetadataView,
  topic: TopicImage,
  partition: PartitionImage,
  target: PartitionTarget = {},
): MetadataRecord | undefined {
  const draft: MutablePartition = {
    ...partition,
    replicas: target.replicas ?? partition.replicas,
    addingReplicas: target.addingReplicas ?? partition.addingReplicas,
    removingReplicas: target.removingReplicas ?? partition.removingReplicas,
    isr: target.isr ?? partition.isr,
    leaderRecoveryState: target.leaderRecoveryState ?? partition.leaderRecoveryState,
  };
  const minInsyncReplicas = (factor: number) => view.configs.minInsyncReplicasWith(view.image, topic.name, factor);
  completeReassignment(draft, minInsyncReplicas);
  draft.directories = directoriesOf(view.image, partition, draft.replicas, target.directories);
  const needed = minInsyncReplicas(replicationFactorOf(draft));
  const withElr = isElrEnabled(view.image);
  const lost = [...(target.uncleanReplicas ?? []), ...(target.emptyReplicas ?? [])];
  draft.elr = withElr ? findEligibleLeaders(partition, draft, lost) : [];
  const mayLead = (id: number) => canLead(view.image, draft, id);
  if (target.designatedLeader !== undefined) electUncleanly(draft, target.designatedLeader, { isLossAccepted: true });
  if (target.recoveredLeader !== undefined) electUncleanly(draft, target.recoveredLeader, { isLossAccepted: false });
  electLeader(draft, target.election === 'preferred', withElr, {
    mayLead,
    mayWrite: (id) => canWriteTo(topic.name, view.image.brokers.get(id)),
    writesQuickly: (id) => canWriteQuicklyTo(topic.name, view.image.brokers.get(id)),
    isUncleanAllowed: () => (target.election === undefined ? isUncleanElectionEnabled(view, topic.name) : target.election === 'unclean'),
  });
  if (draft.isr.length >= needed) draft.elr = [];
  if (draft.isr.length === draft.replicas.length) draft.uncleanLeaderEpoch = -1;
  if (!withElr && draft.isr.length === 0) draft.isr = partition.isr;
  draft.lastKnownElr = withElr ? lastKnownLeader(partition, draft, target.emptyReplicas ?? []) : [];
  return toChangeRecord(topic.id, partition, draft, target.emptyReplicas ?? []);
}

/** Completes a reassignment if all added replicas are in sync, and the ISR has enough members without the removed replicas. */
function completeReassignment(draft: MutablePartition, minInsyncReplicas: (factor: number) => number): void {
  const { addingReplicas, removingReplicas } = draft;
  if (addingReplicas.length + removingReplicas.length === 0) return;
  const stays = (id: number) => !removingReplicas.includes(id);
  const replicas = draft.replicas.filter(stays);
  const isr = draft.isr.filter(stays);
  if (isr.length < minInsyncReplicas(replicas.length) || !addingReplicas.every((id) => isr.includes(id))) return;
  Object.assign(draft, { replicas, isr, addingReplicas: [], removingReplicas: [] });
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
  readonly mayLead: (brokerId: number) => boolean;
  /**
   * True if the broker accepts records for this topic. A broker with a full disk does not, and becomes leader only if no other broker can.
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

function electLeader(
  draft: MutablePartition,
  isPreferred: boolean,
  withElr: boolean,
  { mayLead, mayWrite, writesQuickly, isUncleanAllowed }: ElectionRules,
): void {
  const { isr, elr, replicas, lastKnownElr } = draft;
  const holdsAll = (id: number) => (isr.length === 0 ? elr : isr).includes(id) && mayLead(id);
  const candidates = [...(isPreferred ? [replicas[0]!] : []), draft.leader, ...lastKnownElr, ...replicas];
  const complete = candidates.filter(holdsAll);
  const clean = complete.find(writesQuickly) ?? complete.find(mayWrite) ?? complete[0];
  if (clean !== undefined) {
    draft.leader = clean;
    if (isr.length > 0) return;
    // The live eligible replicas have all committed records, like the remaining ISR after a leader has crashed. So they join the new ISR
    // immediately. During a reassignment they join it later, because the controller completes the reassignment when the leader expands the
    // ISR.
    const isReassigning = draft.addingReplicas.length + draft.removingReplicas.length > 0;
    const others = isReassigning ? [] : elr.filter((id) => id !== clean && mayLead(id) && mayWrite(id));
    draft.isr = [clean, ...others];
    draft.elr = elr.filter((id) => !draft.isr.includes(id));
    return;
  }
  // No replica is known to have all committed records. A single replica has the most; others wait for unclean-recovery.ts.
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

/** Remembers the last leader of a partition whose ISR is empty, until the next election. */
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
 * Creates the change record of a partition, or returns undefined if nothing changes. If a replica was removed or restarted with an empty
 * log, the record sets the leader even if the leader stays the same. This increments the leader epoch, which fences delayed fetches of that
 * replica. Otherwise, such a fetch could add a replica with an empty log to the ISR (P6).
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
    replicas: listIfChanged(before.replicas, draft.replicas),
    removingReplicas: listIfChanged(before.removingReplicas, draft.removingReplicas),
    addingReplicas: listIfChanged(before.addingReplicas, draft.addingReplicas),
    leaderRecoveryState: draft.leaderRecoveryState === before.leaderRecoveryState ? -1 : draft.leaderRecoveryState,
    uncleanLeaderEpoch: draft.uncleanLeaderEpoch === before.uncleanLeaderEpoch ? noUncleanEpochChange : draft.uncleanLeaderEpoch,
    directories: listIfChanged(before.directories, draft.directories),
    eligibleLeaderReplicas: listIfChanged(before.elr, draft.elr),
    lastKnownElr: listIfChanged(before.lastKnownElr, draft.lastKnownElr),
  };
  const { leader, leaderRecoveryState, uncleanLeaderEpoch, ...lists } = change;
  const changesNothing =
    leader === noLeaderChange &&
    leaderRecoveryState === -1 &&
    uncleanLeaderEpoch === noUncleanEpochChange &&
    Object.values(lists).every((list) => list === null);
  return changesNothing ? undefined : partitionChange(topicId, before.partition, change);
}

function directoryOfReplica({ replicas, directories }: Pick<PartitionImage, 'replicas' | 'directories'>, brokerId: number): string {
  return directories[replicas.indexOf(brokerId)] ?? lostDirectory;
}

function listIfChanged<T>(before: readonly T[], after: readonly T[]): T[] | null {
  return before.length === after.length && before.every((value, index) => value === after[index]) ? null : [...after];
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
