import type { SimulatedCluster } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';

/**
 * Checks that every live broker has a new topic in its metadata, and has opened its own replicas of this topic (M1). Do not call this while
 * disks are full or failing.
 */
export function checkTopicIsServed(cluster: SimulatedCluster, topic: string): void {
  const latest = cluster.latestImage;
  for (const { name, broker } of cluster.running) {
    const nodeId = cluster.nodeIdOf(name);
    if (!broker.status.readiness().ready || (latest?.brokers.get(nodeId)?.fenced ?? true)) continue;
    const known = broker.cluster.metadata.topics.byName(topic);
    if (known === undefined) throw new Violation('M1', `${topic} was created, but live broker ${name} does not know it`);
    for (const { partition, replicas } of known.partitions) {
      if (replicas.includes(nodeId) && broker.partitions.replica(topic, partition) === undefined)
        throw new Violation('M1', `${topic} was created, but live broker ${name} has not opened ${topic}-${partition}`);
    }
  }
}
