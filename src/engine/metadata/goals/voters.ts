/** Chooses the voters of the metadata quorum, and the one-at-a-time voter changes that lead to this set. */
import { ascending } from '#text';

/** A voter, or a running broker that could become one. */
export interface QuorumMember {
  readonly id: number;
  readonly rack: string | null;
  readonly isVoter: boolean;
  /** A `down` broker may return soon. A `lost` broker has been down for so long that another broker should replace it as a voter. */
  readonly state: 'up' | 'down' | 'lost';
  /** True if the node is retiring or retired. */
  readonly isLeaving: boolean;
  /** True if the voter is not a registered broker, such as a node that is only a controller. It stays a voter unless it is retired. */
  readonly isPinned: boolean;
}

export interface QuorumLayout {
  /** In id order. */
  readonly members: readonly QuorumMember[];
  readonly leaderId: number;
  /** Value of controller.quorum.target.voters. With 0, the voters change only when a voter is retired. */
  readonly target: number;
  /** True if a third node belongs to the cluster, although it cannot vote at the moment. */
  readonly expectsThird: boolean;
}

export type VoterChange = { readonly type: 'add' | 'remove'; readonly id: number };

/**
 * Chooses the voters. In order of priority, prefers brokers that are not lost, brokers in racks without a voter, and current voters.
 * The number of voters is odd, even after the cluster has grown or shrunk. So a cluster of two brokers has a single voter, and survives the
 * failure of the other broker. With two voters, it would survive no failure. A quorum keeps two voters only while it waits for a third.
 * @returns ids in ascending order; empty if no node can take over
 */
export function chooseVoters({ members, leaderId, target, expectsThird }: QuorumLayout): number[] {
  const pool = members.filter(({ isLeaving }) => !isLeaving);
  const staying = pool.filter(({ isVoter }) => isVoter);
  const chosen = staying.filter(({ isPinned }) => isPinned || target === 0);
  const oddCount = Math.min(target, pool.length - 1 + (pool.length % 2));
  const keeps = expectsThird ? Math.min(staying.length, target, 2) : 0;
  const count = Math.min(Math.max(oddCount, keeps, 1), pool.length);
  while (chosen.length < count) {
    const rank = ({ id, rack, state, isVoter }: QuorumMember) => [
      state === 'lost',
      chosen.some((other) => other.rack === rack),
      !isVoter,
      state !== 'up',
      // Prefer the current leader, unless there will be only one voter. In that case, prefer the lowest id, because operators usually
      // remove the highest ids first.
      id !== leaderId || count === 1,
    ];
    const penalty = (member: QuorumMember) => rank(member).reduce((sum, isWorse) => sum * 2 + Number(isWorse), 0);
    chosen.push(pool.filter((member) => !chosen.includes(member)).reduce((best, next) => (penalty(next) < penalty(best) ? next : best)));
  }
  return chosen.map(({ id }) => id).sort(ascending);
}

/**
 * Finds the next voter change towards the result of {@link chooseVoters}. Each change keeps a majority of the voters up (O3). If the old
 * voter is up, its replacement is added first. If the old voter is down, it is removed first, so that the quorum does not depend on the
 * replacement.
 */
export function nextVoterChange(layout: QuorumLayout): VoterChange | undefined {
  const wanted = chooseVoters(layout);
  if (wanted.length === 0) return undefined;
  const voters = layout.members.filter(({ isVoter }) => isVoter);
  const isUp = ({ state }: QuorumMember) => state === 'up';
  const unwanted = voters.filter(({ id }) => !wanted.includes(id));
  const followers = unwanted.filter(({ id }) => id !== layout.leaderId);
  const down = followers.find((voter) => !isUp(voter));
  const next = down ?? followers[0] ?? unwanted[0];
  const rest = voters.filter((voter) => voter !== next);
  // Remove a voter only if a majority of the remaining voters is up. Check this even if the voter counts as down, because a fenced broker
  // may still be voting.
  const keepsMajority = rest.filter(isUp).length > rest.length / 2;
  if (next !== undefined && keepsMajority && (next === down || rest.length >= wanted.length)) return { type: 'remove', id: next.id };
  const missing = wanted.find((id) => !voters.some((voter) => voter.id === id));
  return missing === undefined ? undefined : { type: 'add', id: missing };
}
