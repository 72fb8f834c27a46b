import { CorruptLogError } from '#storage';
import type { ClusterObserver, SimulatedCluster, SimulatedHost } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';

/** Checks that no broker reports a log as corrupt or damaged (L5). Use it only if no fault damages a disk. */
export class IntactLogsChecker implements ClusterObserver {
  readonly #hasOlderHints: boolean;
  #falseAlarm: string | undefined;

  /** @param hasOlderHints an older log start offset with older leader epochs looks like missing segments, so the log is copied again */
  constructor(hasOlderHints: boolean) {
    this.#hasOlderHints = hasOlderHints;
  }

  /** Damage in a deleted segment shows only in the broker's log. */
  errorLogged(name: string, message: string): void {
    if (message.includes('are damaged')) this.#falseAlarm ??= `${name} takes intact records for damage: ${message}`;
  }

  afterEvent(_cluster: SimulatedCluster, member: SimulatedHost | undefined): void {
    if (this.#falseAlarm !== undefined) throw new Violation('L5', this.#falseAlarm);
    const damage = member?.broker?.replicaManager.repairs.describe();
    if (damage !== undefined) throw new Violation('L5', `${member!.name} takes intact records for damage: ${damage}`);
    for (const { failure } of member?.broker?.partitions.offline.values() ?? []) {
      if (this.#hasOlderHints && /^offsets \d+ to \d+ are missing before/.test(failure.message)) continue;
      if (failure instanceof CorruptLogError) throw new Violation('L5', `${member!.name} takes an intact log offline: ${failure.message}`);
    }
  }
}
