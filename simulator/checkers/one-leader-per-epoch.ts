import type { ClusterObserver, SimulatedCluster } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';
import { backUpMap } from './back-up-map.ts';

/** Checks that at most one broker leads the metadata log in each epoch, even if brokers restart (R1). */
export class OneLeaderPerEpochChecker implements ClusterObserver {
  readonly #leaders = new Map<number, string>();

  get electionCount(): number {
    return this.#leaders.size;
  }

  backUp(): () => void {
    return backUpMap(this.#leaders);
  }

  afterEvent(cluster: SimulatedCluster): void {
    for (const { name, raft } of cluster.running) {
      const { leaderId, leaderEpoch } = raft.leader;
      if (leaderId !== raft.nodeId) continue;
      const known = this.#leaders.get(leaderEpoch);
      if (known === undefined) this.#leaders.set(leaderEpoch, name);
      else if (known !== name) throw new Violation('R1', `${known} and ${name} both led epoch ${leaderEpoch}`);
    }
  }
}
