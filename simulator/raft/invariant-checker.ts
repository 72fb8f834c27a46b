import assert from 'node:assert/strict';
import type { SimulatedBatch, SimulatedLog } from '#raft/testing-log.ts';
import type { ElectionState, ReplicaKey } from '#raft/types.ts';
import { replicaKeyString } from '#raft/voters.ts';
import type { SimulatedDisk } from './simulated-disk.ts';

/** Checks the invariants of docs/internals/invariants.md on all simulated nodes. Throws an error if an invariant is violated. */
export class InvariantChecker {
  readonly #leaders = new Map<number, number>();
  readonly #votes = new Map<string, string>();
  readonly committed: SimulatedBatch[] = [];
  readonly #committedAt = new Map<bigint, SimulatedBatch>();
  /** Epoch in which each batch was first committed. */
  readonly #committedIn = new Map<SimulatedBatch, number>();
  clusterId: string | undefined;
  /** Whether any node knows that the cluster's first VotersRecord is committed. */
  initialVotersCommitted = false;

  /** Number of epochs with a leader. */
  get elections(): number {
    return this.#leaders.size;
  }

  /** Checks that a new leader is the only leader of its epoch, has all committed records and is not repairing its log (R1, R6, R13). */
  checkLeader({ id }: ReplicaKey, epoch: number, log: readonly SimulatedBatch[], startOffset: bigint, disk: SimulatedDisk): void {
    const other = this.#leaders.get(epoch);
    assert(other === undefined || other === id, `brokers ${other} and ${id} both lead epoch ${epoch} (R1)`);
    assert(disk.repairTarget === undefined, `broker ${id} leads epoch ${epoch}, although its log is corrupt (R13)`);
    if (other === id) return;
    this.#leaders.set(epoch, id);
    const held = new Set(log.map((batch) => batch.content));
    for (const batch of this.committed) {
      // Late votes can elect a leader of an old epoch. Such a leader may lack later batches, but it cannot commit anything.
      if (batch.lastOffset < startOffset || this.#committedIn.get(batch)! >= epoch) continue;
      assert(held.has(batch.content), `leader ${id} of epoch ${epoch} lacks committed batch ${batch.content} at ${batch.baseOffset} (R6)`);
    }
  }

  /**
   * Checks that a node votes once per epoch, persists the vote before it responds, and does not vote while it repairs its log (R2, R13).
   */
  checkVote(voter: ReplicaKey, epoch: number, candidate: ReplicaKey, { election, repairTarget }: SimulatedDisk): void {
    const key = `${replicaKeyString(voter)}@${epoch}`;
    const before = this.#votes.get(key);
    assert(repairTarget === undefined, `broker ${voter.id} votes in epoch ${epoch}, although its log is corrupt (R13)`);
    assert(before === undefined || before === replicaKeyString(candidate), `broker ${voter.id} votes twice in epoch ${epoch} (R2)`);
    assert(
      election.epoch === epoch && election.votedFor?.id === candidate.id,
      `broker ${voter.id} sends its vote in epoch ${epoch} before the vote is durable (R2)`,
    );
    this.#votes.set(key, replicaKeyString(candidate));
  }

  /** Checks that a repaired log contains all committed records that it had before the corruption (R13). */
  checkRepair(id: number, lost: readonly SimulatedBatch[], log: SimulatedLog): void {
    const held = new Set(log.batches.map((batch) => batch.content));
    for (const { baseOffset, content } of lost) {
      const isCommitted = this.#committedAt.get(baseOffset)?.content === content;
      assert(
        !isCommitted || baseOffset < log.startOffset || held.has(content),
        `broker ${id} ends its repair without committed batch ${content} at ${baseOffset} (R13)`,
      );
    }
  }

  /** Checks that a node has persisted its epoch before it sends a message with that epoch (R3). */
  checkSentEpoch(id: number, epoch: number, onDisk: ElectionState): void {
    assert(epoch <= onDisk.epoch, `broker ${id} sends a message in epoch ${epoch}, but has persisted only epoch ${onDisk.epoch} (R3)`);
  }

  /**
   * Checks that all nodes commit the same batches at the same offsets (R5, R7).
   * @param epoch the current epoch of the node
   */
  checkCommit(id: number, epoch: number, batches: readonly SimulatedBatch[]): void {
    for (const batch of batches) {
      const known = this.#committedAt.get(batch.baseOffset);
      if (known !== undefined) {
        assert(
          known.content === batch.content,
          `broker ${id} commits ${batch.content} at ${batch.baseOffset}, another node committed ${known.content} (R7)`,
        );
        continue;
      }
      const end = (this.committed.at(-1)?.lastOffset ?? -1n) + 1n;
      assert(batch.baseOffset === end, `broker ${id} commits a batch at ${batch.baseOffset}, expected ${end} (R7)`);
      this.committed.push(batch);
      this.#committedAt.set(batch.baseOffset, batch);
      this.#committedIn.set(batch, epoch);
    }
  }

  /** Checks that all nodes belong to the same cluster. */
  checkClusterId(id: number, clusterId: string): void {
    assert(
      this.clusterId === undefined || this.clusterId === clusterId,
      `broker ${id} belongs to cluster ${clusterId}, other brokers to ${this.clusterId}`,
    );
    this.clusterId = clusterId;
  }
}
