import type { Voter } from '#raft/types.ts';
import { majorityOf, votingMembers } from '#raft/voters.ts';
import type { SimulatedDisk } from './simulated-disk.ts';
import type { SimulatedNode } from './simulated-node.ts';

/** Decides which disks may fail and which voters may change, so that a majority of every recent voter set keeps its data. */
export class VoterSets {
  readonly #disks: readonly SimulatedDisk[];
  readonly #sets: readonly (readonly Voter[])[];

  constructor(nodes: readonly (SimulatedNode | undefined)[], disks: readonly SimulatedDisk[]) {
    this.#disks = disks.map((disk, index) => (nodes[index]?.alive === true ? nodes[index].disk : disk));
    this.#sets = disks.flatMap(({ log }, index) => {
      const { batches, snapshot } = nodes[index]?.alive === true ? nodes[index].log : log;
      return [snapshot?.voters ?? [], ...batches.map(({ voters }) => voters?.voters ?? [])]
        .map(votingMembers)
        .filter((set) => set.length > 0)
        .slice(-2);
    });
  }

  /** Number of disks without a cluster id, as after a disk replacement. */
  get emptyDisks(): number {
    return this.#disks.filter(({ clusterId }) => clusterId === undefined).length;
  }

  /** Whether a majority of these voters has intact logs. The disk of node `without` counts as lost. */
  hasIntactMajority(members: readonly Voter[], without?: number): boolean {
    const intact = members.filter(({ address: { port }, directoryId }) => {
      const disk = this.#disks[port]!;
      return port !== without && disk.directoryId === directoryId && disk.repairTarget === undefined;
    });
    // A node that does not know that the first VotersRecord is committed needs a majority of --peers.
    const needsAllPeers = members.some(({ address: { port } }) => {
      const { clusterId, formation } = this.#disks[port]!;
      return clusterId === undefined || formation?.founded === false;
    });
    return intact.length >= majorityOf(needsAllPeers ? Math.max(this.#disks.length, members.length) : members.length);
  }

  canLoseDisk(index: number): boolean {
    return this.#sets.length > 0 && this.#sets.every((set) => this.hasIntactMajority(set, index));
  }
}
