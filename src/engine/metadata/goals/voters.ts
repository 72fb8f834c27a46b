/** Chooses the voters of the metadata quorum, and the one-at-a-time voter changes that lead to this set. */
import { ascending } from '#text';

/** A voter, or a running broker that could become one. */
export interface QuorumMember {
  readonly id: number;
  readonly rack: string | null;
  readonly isVoter: boolean;
  /** `down` may return soon. `lost` has been down for so long that another broker should get its vote. */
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
  /** controller.quorum.target.voters; 0 changes the voters only for a retirement. */
  readonly target: number;
  /** True if a third node belongs to the cluster, although it cannot vote at the moment. */
  readonly expectsThird: boolean;
}

export type VoterChange = { readonly type: 'add' | 'remove'; readonly id: number };

/**
 * Chooses the voters. It prefers brokers that are not lost, then racks without a voter, then the current voters.
 * The number of voters is odd, in a new cluster and after it has grown or shrunk. Two voters survive no failure, while a single voter
 * survives the failure of the other broker. A quorum keeps two voters only while it waits for a third.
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
      // Prefer the leader, except for a single voter. That one is the lowest id, because clusters usually shrink from the highest id.
      id !== leaderId || count === 1,
    ];
    const penalty = (member: QuorumMember) => rank(member).reduce((sum, isWorse) => sum * 2 + Number(isWorse), 0);
    chosen.push(pool.filter((member) => !chosen.includes(member)).reduce((best, next) => (penalty(next) < penalty(best) ? next : best)));
  }
  return chosen.map(({ id }) => id).sort(ascending);
}

/**
 * Finds the next voter change towards {@link chooseVoters} that keeps a majority of the voters up (O3). A voter that is down leaves before
 * its replacement joins, so that the quorum does not depend on the replacement. A voter that is up leaves after its replacement has joined.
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
  // Check this also before removing a voter that counts as down, because a fenced broker may still vote.
  const keepsMajority = rest.filter(isUp).length > rest.length / 2;
  if (next !== undefined && keepsMajority && (next === down || rest.length >= wanted.length)) return { type: 'remove', id: next.id };
  const missing = wanted.find((id) => !voters.some((voter) => voter.id === id));
  return missing === undefined ? undefined : { type: 'add', id: missing };
}
