/** A broker that has found out that its address belongs to another cluster, or to a later state of its own, leaves its history. */
import { type Address, type Disk, formatAddress, type Logger, type Random } from '#platform';
import { ClusterMismatchError, leaveQuorum, metadataTopicName, readJsonWithChecksum, removeFile, writeJsonWithChecksum } from '#raft';
import { type LogDirectory, ownFiles, readMetaProperties, writeMetaProperties } from '#storage';

/** The cluster that a broker's address belongs to. */
export type RejoinRequest = {
  readonly clusterId: string;
  /** Brokers of that cluster. The first one is the witness. */
  readonly addresses: readonly Address[];
  /** Set if this broker was a cluster of its own. It may be a stranger, so the claim lapses with its address, or with the claimant. */
  readonly alone?: Address & { readonly hasTopics: boolean };
};

/** The broker must be stopped and started again. It then joins the cluster that has claimed it. */
export class RejoinError extends ClusterMismatchError {}

/** Whether a broker has accepted anything that it cannot give up. */
export function hasRecords(logDirectory: LogDirectory): boolean {
  const isData = ({ topic }: { topic: string }) => topic !== metadataTopicName;
  return logDirectory.failedPartitions().some(isData) || logDirectory.partitions().some((log) => isData(log) && log.logEndOffset > 0n);
}

/** Whether following a claim would lose records or topics. */
export function hasOwnData(logDirectory: LogDirectory, rejoinRequest: RejoinRequest): boolean {
  return rejoinRequest.alone?.hasTopics === true || hasRecords(logDirectory);
}

export function saveRejoinRequest(disk: Disk, logDirectory: LogDirectory, rejoinRequest: RejoinRequest): Promise<void> {
  return writeJsonWithChecksum(disk, `${logDirectory.path}/${ownFiles.rejoinRequest}`, rejoinRequest);
}

/** The error with which a claimed broker ends its run. @param clusterId the cluster of its data directory */
export function rejoinError(logDirectory: LogDirectory, clusterId: string | undefined, rejoinRequest: RejoinRequest): ClusterMismatchError {
  const { path } = logDirectory;
  const peers = rejoinRequest.addresses.map(formatAddress);
  const conflict =
    rejoinRequest.clusterId === clusterId
      ? `${path} is an older copy: the broker at ${peers[0]} has later metadata of this cluster`
      : `${path} belongs to cluster ${clusterId}, but the broker at ${peers[0]} shows that this broker is a member of cluster ${rejoinRequest.clusterId}`;
  if (!hasOwnData(logDirectory, rejoinRequest))
    return new RejoinError(`${conflict}. This broker has no records, so it joins that broker's cluster.`);
  return new ClusterMismatchError(
    `${conflict}. Its topics and records may exist nowhere else, and nothing was deleted. ` +
      (rejoinRequest.alone === undefined ? '' : 'If this broker is meant to run alone, use another --port, or stop that cluster. ') +
      `To rejoin the cluster, move the directory away, and start with a new one and --peers=${peers.join(',')}. ` +
      'To get the records out, see "Records in an old directory" in docs/operating/lost-disks.md.',
  );
}

/**
 * Prepares a data directory for the cluster that has claimed it, if there is one. The broker then joins as if it had a new disk.
 * @returns the claim if it may have lapsed. The broker must not serve until it knows
 * @throws ClusterMismatchError if the directory has records
 */
export async function followRejoinRequest(
  disk: Disk,
  logDirectory: LogDirectory,
  random: Random,
  log: Logger,
): Promise<RejoinRequest | undefined> {
  const { path } = logDirectory;
  const rejoinRequest = readJsonWithChecksum(disk, `${path}/${ownFiles.rejoinRequest}`) as RejoinRequest | undefined;
  const properties = rejoinRequest && readMetaProperties(disk, path);
  if (rejoinRequest === undefined || properties === undefined) return undefined;
  if (rejoinRequest.alone !== undefined && hasOwnData(logDirectory, rejoinRequest)) return rejoinRequest;
  const error = rejoinError(logDirectory, properties.clusterId, rejoinRequest);
  if (!(error instanceof RejoinError)) throw error;
  log.warn({ clusterId: rejoinRequest.clusterId }, error.message);
  await leaveQuorum(
    disk,
    logDirectory,
    rejoinRequest.addresses,
    `this broker has left it, and has joined cluster ${rejoinRequest.clusterId}`,
  );
  await writeMetaProperties(disk, path, { ...properties, clusterId: rejoinRequest.clusterId, directoryId: random.uuid() });
  await removeRejoinRequest(disk, logDirectory);
  return undefined;
}

export function removeRejoinRequest(disk: Disk, { path }: LogDirectory): Promise<void> {
  return removeFile(disk, path, ownFiles.rejoinRequest);
}
