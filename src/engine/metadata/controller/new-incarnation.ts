import type { BrokerRegistrationRequest } from '#protocol/apis/broker-registration.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Steps } from '#util';
import { isReservedDirectory, unassignedDirectory } from '../image/directory-ids.ts';
import type { BrokerImage, PartitionImage } from '../image/image.ts';
import { applyToView, brokerRegistrationChange } from './fencing.ts';
import type { MetadataView, PartitionTarget } from './partition-change.ts';
import { changePartitions } from './partition-records.ts';

/**
 * Creates the partition changes for a broker that has restarted. The broker leaves every ISR, because its replicas may have lost records.
 * - After an unclean shutdown, replicas of topics with flush.mode=os cannot become leader, because they may lack acknowledged records
 *   (KIP-966). With flush.mode=fsync, all acknowledged records are on disk.
 * - The same applies to the replicas in which the broker has found a loss, and to all replicas of a stale data directory. Such a
 *   directory has the broker epoch of an earlier registration. If no eligible replica remains, see unclean-recovery.ts.
 * - If the data directory was replaced, the replicas start with empty logs, and leave the ISR and the ELR. The last eligible leader replica
 *   of a partition is an exception: the metadata keeps its old directory. The partition then has no leader until the old directory is back,
 *   or an operator runs an unclean election.
 */
export function newIncarnationRecords(view: MetadataView, request: BrokerRegistrationRequest): Steps<MetadataRecord[]> {
  const { brokerId, logDirs } = request;
  const known = view.image.brokers.get(brokerId);
  const isUnclean = known === undefined || known.epoch !== request.previousBrokerEpoch;
  const isStale = hasStaleDirectory(known, request);
  const lost = new Set(request.lostPartitions.map(({ topic, partition }) => `${topic}-${partition}`));
  const withoutBroker = known === undefined || known.fenced ? view : applyToView(view, [brokerRegistrationChange(known, { fenced: 1 })]);
  const newDirectory = logDirs.length === 1 ? logDirs[0]! : unassignedDirectory;
  return changePartitions(withoutBroker, (partition, topic): PartitionTarget | undefined => {
    if (!partition.replicas.includes(brokerId)) return undefined;
    const mayLackRecords =
      isStale ||
      lost.has(`${topic.name}-${partition.partition}`) ||
      (isUnclean && view.configs.topic(view.image, topic.name, 'flush.mode') === 'os');
    const isEmpty = isDirectoryReplaced(partition, brokerId, logDirs) && !isLastEligibleReplica(partition, brokerId);
    // Skip partitions that need no change. After a clean shutdown, there can be thousands of such partitions, because the broker has
    // already left their ISRs.
    if (!partition.isr.includes(brokerId) && !mayLackRecords && !isEmpty) return undefined;
    return {
      isr: partition.isr.filter((id) => id !== brokerId),
      uncleanReplicas: mayLackRecords ? [brokerId] : [],
      ...(isEmpty ? { emptyReplicas: [brokerId], directories: new Map([[brokerId, newDirectory]]) } : {}),
    };
  });
}

/**
 * Whether a broker registers with a stale data directory: one whose contents predate the broker's last registration, such as a restored
 * backup.
 */
export function hasStaleDirectory(known: BrokerImage | undefined, request: BrokerRegistrationRequest): boolean {
  const storedEpoch = request.storedBrokerEpoch >= 0n ? request.storedBrokerEpoch : request.previousBrokerEpoch;
  if (known === undefined || storedEpoch < 0n) return false;
  // Do not treat a new disk as stale, although its stored broker epoch is 0.
  if (storedEpoch === 0n && !request.logDirs.some((id) => known.directories.includes(id))) return false;
  // An old stored epoch alone does not prove that the directory is stale. A broker can crash after it has registered, but before it has
  // stored the new epoch.
  return storedEpoch < known.epoch && !request.laterIncarnationIds.includes(known.incarnationId);
}

function isDirectoryReplaced({ replicas, directories }: PartitionImage, brokerId: number, present: readonly string[]): boolean {
  const directory = directories[replicas.indexOf(brokerId)]!;
  return !isReservedDirectory(directory) && !present.includes(directory);
}

/** True if no other replica is in the ISR or the ELR. In this case, only this replica is known to have all committed records. */
export function isLastEligibleReplica({ isr, elr }: PartitionImage, brokerId: number): boolean {
  const eligible = [...isr, ...elr];
  return eligible.includes(brokerId) && eligible.every((id) => id === brokerId);
}
