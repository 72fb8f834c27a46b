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
  /** The leader that Raft has named last. News from Raft replaces a guess. */
  #leaderId = -1;

  constructor(options: ControllerSearchOptions) {
    this.#options = options;
  }

  controller(): Peer | undefined {
    const { leaderId: id, address } = this.#options.raft.leader;
    if (!this.#options.isDiskStuck() || id !== this.#leaderId) this.#guess = undefined;
    this.#leaderId = id;
    return this.#guess ?? (address && { id, address });
  }

  missed(missedId: Peer['id'] | undefined): void {
    if (missedId !== this.controller()?.id) return;
    const { nodeId, raft } = this.#options;
    const candidates = raft.voters.filter(({ id }) => id !== nodeId || id === raft.leader.leaderId);
    const next = candidates[(candidates.findIndex(({ id }) => id === missedId) + 1) % candidates.length];
    this.#guess = next && { id: next.id, address: next.address };
  }
}
