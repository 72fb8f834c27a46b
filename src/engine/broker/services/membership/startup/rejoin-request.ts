/**
 * Stores and applies a rejoin request. The request is a file that tells a broker to abandon its metadata log at the next start, and to join
 * a given cluster. A broker stores the request in two cases: its metadata log is stale, or another cluster has a member registered at this
 * broker's address.
 */
import { type Address, type Disk, formatAddress, type Logger, type Random } from '#platform';
import { ClusterMismatchError, leaveQuorum, metadataTopicName, readJsonWithChecksum, removeFile, writeJsonWithChecksum } from '#raft';
import { type LogDirectory, ownFiles, readMetaProperties, writeMetaProperties } from '#storage';

/** The cluster that a broker must rejoin. This type is stored as JSON. */
export type RejoinRequest = {
  readonly clusterId: string;
  /** The addresses of brokers in the cluster to rejoin. The first address is that of the peer that triggered this request. */
  readonly addresses: readonly Address[];
  /**
   * Set only if this broker was the only voter of its own cluster when it stored the request. Holds the broker's address at that time.
   *
   * Such a request can be an accident: an operator may have started a standalone broker at an address that another cluster uses.
   * So the request can expire; see `checkRejoinRequest` in rules.ts.
   */
  readonly alone?: Address & { readonly hasTopics: boolean };
};

/** Signals that the broker must restart. At the next start, the broker joins the cluster that its stored rejoin request names. */
export class RejoinError extends ClusterMismatchError {}

export type DataDirectory = Pick<LogDirectory, 'path' | 'partitions' | 'failedPartitions'>;

/**
 * Whether a record was ever written to any partition in this data directory, apart from the metadata log. Also true if a partition failed
 * to open.
 */
export function hasRecords(logDirectory: DataDirectory): boolean {
  const isData = ({ topic }: { topic: string }) => topic !== metadataTopicName;
  return logDirectory.failedPartitions().some(isData) || logDirectory.partitions().some((log) => isData(log) && log.logEndOffset > 0n);
}

/** Whether this broker has records or topics that it would lose by joining the cluster in the rejoin request. */
export function hasOwnData(logDirectory: DataDirectory, request: RejoinRequest): boolean {
  return request.alone?.hasTopics === true || hasRecords(logDirectory);
}

export function saveRejoinRequest(disk: Disk, logDirectory: LogDirectory, request: RejoinRequest): Promise<void> {
  return writeJsonWithChecksum(disk, `${logDirectory.path}/${ownFiles.rejoinRequest}`, request);
}

/**
 * Creates the error that stops a broker when it must rejoin a cluster. Returns a RejoinError if the broker has no data to lose, and a plain
 * ClusterMismatchError otherwise.
 * @param clusterId the cluster id that is stored in the broker's data directory
 */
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
 * Executes the stored rejoin request, if there is one. Resets the data directory, so that the broker joins the requested cluster as if it
 * had a new disk.
 *
 * Exception: the broker was the only voter of its cluster, and has topics or records. This function then changes nothing.
 * @returns the request if the exception applies, otherwise undefined. Before serving clients, the broker must ask its peers whether the
 * returned request is still valid
 * @throws ClusterMismatchError if a reset is due, but the directory has records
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
