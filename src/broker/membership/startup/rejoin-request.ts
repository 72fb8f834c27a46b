/** A broker that has found out that its address belongs to another cluster, or to a later state of its own, leaves its history. */
import { type Address, type Disk, formatAddress, type Logger, type Random } from '#platform';
import { ClusterMismatchError, leaveQuorum, metadataTopicName, readJsonWithChecksum, removeFile, writeJsonWithChecksum } from '#raft';
import { type LogDirectory, ownFiles, readMetaProperties, writeMetaProperties } from '#storage';

/** The cluster that a broker's address belongs to. */
export type Claim = {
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
export function hasOwnData(logDirectory: LogDirectory, claim: Claim): boolean {
  return claim.alone?.hasTopics === true || hasRecords(logDirectory);
}

export function saveClaim(disk: Disk, logDirectory: LogDirectory, claim: Claim): Promise<void> {
  return writeJsonWithChecksum(disk, `${logDirectory.path}/${ownFiles.clusterClaim}`, claim);
}

/** The error with which a claimed broker ends its run. @param clusterId the cluster of its data directory */
export function claimError(logDirectory: LogDirectory, clusterId: string | undefined, claim: Claim): ClusterMismatchError {
  const { path } = logDirectory;
  const peers = claim.addresses.map(formatAddress);
  const conflict =
    claim.clusterId === clusterId
      ? `${path} is an older copy: the broker at ${peers[0]} has later metadata of this cluster`
      : `${path} belongs to cluster ${clusterId}, but the broker at ${peers[0]} shows that this broker is a member of cluster ${claim.clusterId}`;
  if (!hasOwnData(logDirectory, claim))
    return new RejoinError(`${conflict}. This broker has no records, so it joins that broker's cluster.`);
  return new ClusterMismatchError(
    `${conflict}. Its topics and records may exist nowhere else, and nothing was deleted. ` +
      (claim.alone === undefined ? '' : 'If this broker is meant to run alone, use another --port, or stop that cluster. ') +
      `To rejoin the cluster, move the directory away, and start with a new one and --peers=${peers.join(',')}. ` +
      'To get the records out, see "Records in an old directory" in docs/operating/lost-disks.md.',
  );
}

/**
 * Prepares a data directory for the cluster that has claimed it, if there is one. The broker then joins as if it had a new disk.
 * @returns the claim if it may have lapsed. The broker must not serve until it knows
 * @throws ClusterMismatchError if the directory has records
 */
export async function followClaim(disk: Disk, logDirectory: LogDirectory, random: Random, log: Logger): Promise<Claim | undefined> {
  const { path } = logDirectory;
  const claim = readJsonWithChecksum(disk, `${path}/${ownFiles.clusterClaim}`) as Claim | undefined;
  const properties = claim && readMetaProperties(disk, path);
  if (claim === undefined || properties === undefined) return undefined;
  if (claim.alone !== undefined && hasOwnData(logDirectory, claim)) return claim;
  const error = claimError(logDirectory, properties.clusterId, claim);
  if (!(error instanceof RejoinError)) throw error;
  log.warn({ clusterId: claim.clusterId }, error.message);
  await leaveQuorum(disk, logDirectory, claim.addresses, `this broker has left it, and has joined cluster ${claim.clusterId}`);
  await writeMetaProperties(disk, path, { ...properties, clusterId: claim.clusterId, directoryId: random.uuid() });
  await removeClaim(disk, logDirectory);
  return undefined;
}

export function removeClaim(disk: Disk, { path }: LogDirectory): Promise<void> {
  return removeFile(disk, path, ownFiles.clusterClaim);
}
