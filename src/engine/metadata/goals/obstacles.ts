import type { ObstacleKind } from '#protocol/extensions/cluster-goals.ts';

/** One reason why a partition cannot move, or why the voters cannot change. */
export interface Obstacle {
  readonly kind: ObstacleKind;
  /** The broker that the obstacle is about, if there is one. */
  readonly brokerId?: number;
  /** Such as `orders-3`. */
  readonly partition?: string;
}

const maxListedPartitions = 3;

/** Merges obstacles of the same kind and broker, and says for each what the operator can do. */
export function describeObstacles(obstacles: readonly Obstacle[]): { kind: ObstacleKind; brokerId: number; message: string }[] {
  return Array.from(Map.groupBy(obstacles, ({ kind, brokerId }) => `${kind} ${brokerId}`).values(), (group) => {
    const { kind, brokerId } = group[0]!;
    const names = group.flatMap(({ partition }) => partition ?? []);
    const more = names.length - maxListedPartitions;
    return {
      kind,
      brokerId: brokerId ?? -1,
      message: explain(kind, brokerId, `${names.slice(0, maxListedPartitions).join(', ')}${more > 0 ? ` and ${more} more` : ''}`),
    };
  });
}

function explain(kind: ObstacleKind, brokerId: number | undefined, partitions: string): string {
  switch (kind) {
    case 'broker-down':
      return `Waiting for broker ${brokerId}, which is down. Start it, or retire it too.`;
    case 'no-leader':
      return `Cannot copy ${partitions} without a leader. Broker ${brokerId} may have the last copy: start it again. If its disk is lost, run \`kafka-lite-cluster topic recover\` or delete the topic.`;
    case 'too-few-brokers':
      return `Too few brokers stay for the replicas of ${partitions}. Add a broker, or repeat \`cluster retire\` and allow fewer replicas.`;
    case 'out-of-sync':
      return `Waiting until broker ${brokerId} is in sync for ${partitions}.`;
    case 'damaged-replica':
      return `Waiting until broker ${brokerId} has repaired ${partitions}, because no intact replica would stay. The log of that broker says what the repair needs.`;
    case 'disk-full':
      return `The disk of broker ${brokerId} has no room for ${partitions}. Free some space, add a broker, or cancel the goal.`;
    case 'throttle':
      return 'The new replicas do not catch up. Producers may write faster than the throttle allows: repeat the command with a higher --throttle.';
    case 'voters':
      return `Broker ${brokerId} must keep its vote until another broker can take over. Start the brokers that are down, or add one with the role controller.`;
  }
}
