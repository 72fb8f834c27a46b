import type { MetadataImage } from '#metadata';
import { formatAddress } from '#platform';
import type { Raft, Voter } from '#raft';
import { formatBrokerIds } from '#text';

/** Counts the partitions whose replica on a broker is not in the ISR. */
export function countPartitionsNotInSync(nodeId: number, image: MetadataImage): number {
  let partitionsNotInSync = 0;
  for (const { partitions } of image.topics.all())
    for (const { isr, replicas } of partitions) if (replicas.includes(nodeId) && !isr.includes(nodeId)) partitionsNotInSync++;
  return partitionsNotInSync;
}

/**
 * Finds the registered brokers that are waiting to become voters again. Either their disk was replaced, or the quorum was recovered without
 * them.
 */
export function findAwaitedVoters(voters: readonly Voter[], image: MetadataImage): number[] {
  return voters
    .filter(({ awaited, directoryId, id }) => {
      const broker = image.brokers.get(id);
      return broker !== undefined && (awaited === true || (broker.directories.length > 0 && !broker.directories.includes(directoryId)));
    })
    .map(({ id }) => id);
}

/** Ids of the voters that cannot vote at the moment. Only the controller can detect that a controller-only voter is down. */
export function findDownVoters(
  { committedVoters, silentVoters }: Pick<Raft, 'committedVoters' | 'silentVoters'>,
  image: MetadataImage,
): number[] {
  return committedVoters
    .filter(({ id, awaited }) => awaited || silentVoters.includes(id) || image.brokers.get(id)?.fenced)
    .map(({ id }) => id);
}

/** Explains why there is no controller if too many voters have lost their disks. Undefined if the remaining voters are still a majority. */
export function explainLostMajority({ lostVoters, voters }: Pick<Raft, 'lostVoters' | 'voters'>): string | undefined {
  if (lostVoters.length === 0 || (voters.length - lostVoters.length) * 2 > voters.length) return undefined;
  const ids = lostVoters.map(({ id }) => id).join(', ');
  return `the cluster has no controller: ${lostVoters.length} of its ${voters.length} voters have lost their disks (${ids}). Restore their data directories from a copy, or see "quorum recover --help"`;
}

/**
 * Advises the operator to start the unreachable voters, which may still have their data. Applies only if some voters have lost their disks,
 * and the reachable voters with intact disks are not a majority.
 */
export function adviseOnSilentVoters(raft: Pick<Raft, 'lostVoters' | 'voters' | 'unreachablePeers'>): string {
  const { lostVoters, voters, unreachablePeers } = raft;
  const silent = voters.filter((voter) => !lostVoters.includes(voter) && unreachablePeers.has(formatAddress(voter.address)));
  if (lostVoters.length === 0 || silent.length === 0 || (voters.length - lostVoters.length - silent.length) * 2 > voters.length) return '';
  const [lost, needed] = [lostVoters, silent].map((some) => formatBrokerIds(some.map(({ id }) => id)));
  return `. The disk of ${lost} was lost, so start ${needed}. Only if that will never be possible, see "quorum recover --help"`;
}
