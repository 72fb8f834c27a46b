import type { ConsumerGroupHeartbeatRequestInput } from '#protocol/apis/consumer-group-heartbeat.ts';
import { type TestCoordinator, topicIdOf } from '../testing.ts';

/** A consumer group member (KIP-848) that applies each new assignment immediately. */
export class TestConsumer {
  readonly groups: () => TestCoordinator;
  readonly memberId: string;
  readonly instanceId: string | null;
  epoch = 0;
  owned: Record<string, number[]> = {};

  constructor(groups: TestCoordinator | (() => TestCoordinator), memberId: string, instanceId: string | null = null) {
    this.groups = typeof groups === 'function' ? groups : () => groups;
    this.memberId = memberId;
    this.instanceId = instanceId;
  }

  /**
   * Sends a heartbeat.
   * @returns the name of the error, or NONE
   */
  heartbeat(options: Partial<ConsumerGroupHeartbeatRequestInput> = {}): string {
    const topicPartitions = Object.entries(this.owned).map(([topic, partitions]) => ({ topicId: topicIdOf(topic), partitions }));
    const { response, error } = this.groups().consumerHeartbeat(this.memberId, this.epoch, {
      instanceId: this.instanceId,
      topicPartitions: this.epoch === 0 ? [] : topicPartitions,
      ...options,
    });
    if (error !== undefined) return error.errorName;
    this.epoch = response!.memberEpoch!;
    if (response!.assignment != null) {
      this.owned = {};
      for (const { topicId, partitions } of response!.assignment.topicPartitions)
        this.owned[Buffer.from(topicId, 'base64url').toString().replace(/-+$/, '')] = [...partitions];
    }
    return 'NONE';
  }

  get partitions(): number[] {
    return this.owned['orders'] ?? [];
  }
}
