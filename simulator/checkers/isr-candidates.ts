import type { Partition } from '#replication';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';

/**
 * Checks each replica that a leader asks the controller to add to the ISR (P6). The replica must have flushed all records below the high
 * watermark and below the start offset of the leader epoch (KAFKA-7128). Replicas that have restarted since their last fetch are not
 * checked, because the controller does not add them.
 */
export function checkIsrCandidate(
  cluster: SimulatedCluster,
  where: string,
  { topic, topicId, index, leader, highWatermark }: Partition,
): void {
  const { epoch, startOffset, proposal, isr } = leader!;
  for (const { brokerId, brokerEpoch } of proposal?.isr ?? []) {
    if (isr.includes(brokerId)) continue;
    const name = cluster.hostNameOf(brokerId);
    const broker = name === undefined ? undefined : cluster.broker(name);
    const copy = broker?.partitions.replica(topic, index);
    if (copy?.topicId !== topicId || copy.following?.leaderEpoch !== epoch) continue;
    const registered = broker!.cluster.metadata.brokers.get(brokerId)?.epoch;
    if (brokerEpoch !== -1n && brokerEpoch !== registered) continue;
    const end = copy.log.flushedOffset;
    // A successor replaces the leader, like an eligible replica after an election. It needs only the committed records.
    const stepsDown = !proposal!.isr.some((member) => isr.includes(member.brokerId));
    if (end < startOffset && !stepsDown)
      throw new Violation(
        'P6',
        `${where}: broker ${brokerId} would join the ISR with log end ${end}, but the leader epoch starts at ${startOffset}`,
      );
    if (end < highWatermark)
      throw new Violation(
        'P6',
        `${where}: broker ${brokerId} would join the ISR with log end ${end}, but the high watermark is ${highWatermark}`,
      );
  }
}
