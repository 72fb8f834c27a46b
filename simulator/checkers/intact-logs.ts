import { CorruptLogError } from '#storage';
import type { ClusterObserver, SimulatedCluster, SimulatedHost } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';

/** Checks that no broker reports a log as corrupt (L5). Use it only if no fault damages a disk. */
export class IntactLogsChecker implements ClusterObserver {
  afterEvent(_cluster: SimulatedCluster, member: SimulatedHost | undefined): void {
    for (const { failure } of member?.broker?.partitions.offline.values() ?? []) {
      if (failure instanceof CorruptLogError) throw new Violation('L5', `${member!.name} takes an intact log offline: ${failure.message}`);
    }
  }
}
