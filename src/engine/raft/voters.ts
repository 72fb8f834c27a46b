import assert from 'node:assert/strict';
import type { ReplicaKey, Voter } from './types.ts';

/** The zero UUID, used for an unknown directory id. */
export const zeroDirectoryId = 'AAAAAAAAAAAAAAAAAAAAAA';

export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

export function isSameReplica(a: ReplicaKey, b: ReplicaKey): boolean {
  return a.id === b.id && a.directoryId === b.directoryId;
}

/** Key of a replica in maps and sets: broker id and directory id. */
export function replicaKeyString(replica: ReplicaKey): string {
  return `${replica.id}:${replica.directoryId}`;
}

/** Finds a replica in a voter set. */
export function findVoter(voters: readonly Voter[], replica: ReplicaKey): Voter | undefined {
  return voters.find((voter) => isSameReplica(voter, replica));
}

/**
 * The voters in a VotersRecord that can vote. Excludes voters that were removed but will be added again automatically; see
 * {@link Voter.awaited}.
 */
export function votingMembers(recorded: readonly Voter[]): readonly Voter[] {
  return recorded.filter(({ awaited }) => awaited !== true);
}

/** Sorts voters by broker id, as in a VotersRecord. */
export function sortById(voters: readonly Voter[]): readonly Voter[] {
  return [...voters].sort((a, b) => a.id - b.id);
}

/**
 * The voter sets in a log, by offset. A voter set takes effect when its VotersRecord is appended, before it is committed. If that record is
 * truncated, the previous voter set takes effect again.
 */
export class VoterHistory {
  #sets: { readonly offset: bigint; readonly voters: readonly Voter[]; readonly recorded: readonly Voter[] }[] = [];

  /** The current voter set, committed or not; empty if the log contains no VotersRecord. */
  get latest(): readonly Voter[] {
    return this.#sets.at(-1)?.voters ?? [];
  }

  /** The current voter set. Also contains voters that were removed but will be added again automatically; see {@link Voter.awaited}. */
  get recorded(): readonly Voter[] {
    return this.#sets.at(-1)?.recorded ?? [];
  }

  /** The voter set before the current one; empty if unknown. */
  get previous(): readonly Voter[] {
    return this.#sets.at(-2)?.voters ?? [];
  }

  /** Whether the log contains a later voter set than the initial one. If so, the initial voter set is known to be committed. */
  get hasChanged(): boolean {
    return this.#sets.length > 1 || this.#sets[0]?.offset === -1n;
  }

  /** Offset of the VotersRecord with the current voter set; -1 if the voter set comes from a snapshot, or if there is none. */
  get latestOffset(): bigint {
    return this.#sets.at(-1)?.offset ?? -1n;
  }

  /** The initial voter set of the cluster; undefined if the log no longer contains it. */
  get initial(): readonly Voter[] | undefined {
    const first = this.#sets[0];
    return first === undefined || first.offset === -1n ? undefined : first.voters;
  }

  /** The voter set in effect before `endOffset`. Also contains voters that were removed but will be added again automatically. */
  asOf(endOffset: bigint): readonly Voter[] {
    return this.#sets.findLast((set) => set.offset < endOffset)?.recorded ?? [];
  }

  append(offset: bigint, recorded: readonly Voter[]): void {
    assert(offset > this.latestOffset, `VotersRecord at offset ${offset} must follow the latest one at offset ${this.latestOffset}`);
    this.#sets.push({ offset, recorded, voters: votingMembers(recorded) });
  }

  truncateTo(endOffset: bigint): void {
    this.#sets = this.#sets.filter((set) => set.offset < endOffset);
  }

  /** Replaces all voter sets with the voter set of a snapshot. */
  reset(recorded: readonly Voter[]): void {
    this.#sets = [{ offset: -1n, recorded, voters: votingMembers(recorded) }];
  }
}
