import type { Raft } from '#raft';
import type { Peer } from '#transport';
import type { ControllerFinder } from '../../requests/controller-channel.ts';

export interface ControllerSearchOptions {
  readonly nodeId: number;
  readonly raft: Pick<Raft, 'leader' | 'voters'>;
  /** Whether Raft may be waiting for the disk, and so cannot learn of an election. */
  readonly isDiskStuck: () => boolean;
}

/**
 * Finds the controller for heartbeats. While the disk is stuck, tries the other voters in turn. Otherwise an election would cut the broker
 * off, and its partitions would move only after its session has timed out.
 */
export class ControllerSearch implements ControllerFinder {
  readonly #options: ControllerSearchOptions;
  #guess: Peer | undefined;

  constructor(options: ControllerSearchOptions) {
    this.#options = options;
  }

  controller(): Peer | undefined {
    if (!this.#options.isDiskStuck()) this.#guess = undefined;
    const { leaderId: id, address } = this.#options.raft.leader;
    return this.#guess ?? (address && { id, address });
  }

  missed(): void {
    const { nodeId, raft } = this.#options;
    const candidates = raft.voters.filter(({ id }) => id !== nodeId || id === raft.leader.leaderId);
    const missedId = this.controller()?.id;
    const next = candidates[(candidates.findIndex(({ id }) => id === missedId) + 1) % candidates.length];
    this.#guess = next && { id: next.id, address: next.address };
  }
}
