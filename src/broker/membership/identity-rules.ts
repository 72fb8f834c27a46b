/** Decides which of two histories gives way when brokers of one address list disagree. See docs/internals/raft.md, "Identity". */
import { type Address, isSameAddress } from '#platform';
import type { Standing } from '#protocol/extensions/compare-clusters.ts';

/** How long the only voter waits for silent peers after a majority has responded, like the founders of a cluster. */
const silentPeersGraceMs = 10_000;

export function isOtherCluster(own: Standing, other: Standing): boolean {
  return own.clusterId !== null && other.clusterId !== null && own.clusterId !== other.clusterId;
}

/**
 * Whether a broker accepts the claim of another cluster. Only a broker that is its own only voter does, so a claim cannot stop a quorum.
 * It accepts the claim of an older cluster, or of one with several voters. Founders of a younger cluster can claim it only if it is empty.
 * @param claimed the member that the sender expects at this address
 */
export function yieldsToClaim(own: Standing, sender: Standing, claimed: Address & { readonly id: number }): boolean {
  if (claimed.id !== own.id || !isSameAddress(claimed, own) || own.voters.length !== 1) return false;
  return sender.sinceMs < own.sinceMs || (sender.isFounding ? !own.hasRecords : sender.voters.length > 1);
}

/**
 * Whether a founder gives way to the cluster at an address that was silent during the founding. Otherwise it claims that broker. A single
 * broker without records loses less than founders with topics.
 */
export function yieldsToLateBroker(own: Standing, late: Standing, hasTopics: boolean): boolean {
  return late.sinceMs < own.sinceMs && (late.hasRecords || late.voters.length !== 1 || !hasTopics);
}

/**
 * Whether the only voter may lead, if none of the peers that have responded knows a later voter set.
 * @param silent the number of peers that have not responded, or belong to an unrelated cluster
 * @param retired how many of the silent peers may be brokers that the cluster has retired
 * @param waitedMs the time since the last peer has first responded
 */
export function mayLeadAlone({ peers, silent, retired, waitedMs }: Record<'peers' | 'silent' | 'retired' | 'waitedMs', number>): boolean {
  const missing = silent - retired;
  return missing <= 0 || (2 * missing < peers - retired + 1 && waitedMs >= silentPeersGraceMs);
}
