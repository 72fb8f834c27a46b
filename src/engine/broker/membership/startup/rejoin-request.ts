/** The rejoin request: makes a broker abandon its history at the next start, if its address belongs to another cluster or its log is stale. */
import { type Address, type Disk, formatAddress, type Logger, type Random } from '#platform';
import { ClusterMismatchError, leaveQuorum, metadataTopicName, readJsonWithChecksum, removeFile, writeJsonWithChecksum } from '#raft';
import { type LogDirectory, ownFiles, readMetaProperties, writeMetaProperties } from '#storage';

/** The cluster that a broker must rejoin. This type is stored as JSON. */
export type RejoinRequest = {
  readonly clusterId: string;
  /** Brokers of that cluster. The first address is the broker whose status proved the conflict. */
  readonly addresses: readonly Address[];
  /**
   * The address of this broker, if it ran as a cluster of its own. It may have used the member's port by accident. So the request expires
   * when the broker moves, or when the requesting cluster is silent.
   */
  readonly alone?: Address & { readonly hasTopics: boolean };
};

/** The broker must be stopped and started again. It then follows its rejoin request. */
export class RejoinError extends ClusterMismatchError {}

export type DataDirectory = Pick<LogDirectory, 'path' | 'partitions' | 'failedPartitions'>;

/** Whether any partition has had a record. A partition that failed to open counts too. */
export function hasRecords(logDirectory: DataDirectory): boolean {
  const isData = ({ topic }: { topic: string }) => topic !== metadataTopicName;
  return logDirectory.failedPartitions().some(isData) || logDirectory.partitions().some((log) => isData(log) && log.logEndOffset > 0n);
}

/** Whether following a rejoin request would lose records or topics. */
export function hasOwnData(logDirectory: DataDirectory, request: RejoinRequest): boolean {
  return request.alone?.hasTopics === true || hasRecords(logDirectory);
}

export function saveRejoinRequest(disk: Disk, logDirectory: LogDirectory, request: RejoinRequest): Promise<void> {
  return writeJsonWithChecksum(disk, `${logDirectory.path}/${ownFiles.rejoinRequest}`, request);
}

/** Creates the error that ends the run: a RejoinError if the broker has no data to lose. @param clusterId the cluster of its data directory */
export function rejoinError(logDirectory: DataDirectory, clusterId: string | undefined, request: RejoinRequest): ClusterMismatchError {
  const { path } = logDirectory;
  const peers = request.addresses.map(formatAddress);
  const conflict =
    request.clusterId === clusterId
      ? `${path} is stale: the broker at ${peers[0]} has later metadata of this cluster`
      : `${path} belongs to cluster ${clusterId}, but the broker at ${peers[0]} shows that this broker is a member of cluster ${request.clusterId}`;
  if (!hasOwnData(logDirectory, request))
    return new RejoinError(`${conflict}. This broker has no records, so it joins that broker's cluster.`);
  return new ClusterMismatchError(
    `${conflict}. Its topics and records may exist nowhere else, and nothing was deleted. ` +
      (request.alone === undefined ? '' : 'If this broker is meant to run alone, use another --port, or stop that cluster. ') +
      `To rejoin the cluster, move the directory away, and start with a new one and --peers=${peers.join(',')}. ` +
      'To get the records out, see "Records in an old directory" in docs/operating/lost-disks.md.',
  );
}

/**
 * Prepares the data directory for the cluster in the stored rejoin request, if there is a request. The broker then joins as if it had a new disk.
 * @returns the request if it may have expired. The broker must then ask its peers before it serves clients
 * @throws ClusterMismatchError if the directory has records
 */
export async function followRejoinRequest(
  disk: Disk,
  logDirectory: LogDirectory,
  random: Random,
  log: Logger,
): Promise<RejoinRequest | undefined> {
  const { path } = logDirectory;
  const request = readJsonWithChecksum(disk, `${path}/${ownFiles.rejoinRequest}`) as RejoinRequest | undefined;
  const properties = request && readMetaProperties(disk, path);
  if (request === undefined || properties === undefined) return undefined;
  if (request.alone !== undefined && hasOwnData(logDirectory, request)) return request;
  const error = rejoinError(logDirectory, properties.clusterId, request);
  if (!(error instanceof RejoinError)) throw error;
  log.warn({ clusterId: request.clusterId }, error.message);
  await leaveQuorum(disk, logDirectory, request.addresses, `this broker has left it, and has joined cluster ${request.clusterId}`);
  await writeMetaProperties(disk, path, { ...properties, clusterId: request.clusterId, directoryId: random.uuid() });
  await removeRejoinRequest(disk, logDirectory);
  return undefined;
}

export function removeRejoinRequest(disk: Disk, { path }: LogDirectory): Promise<void> {
  return removeFile(disk, path, ownFiles.rejoinRequest);
}
