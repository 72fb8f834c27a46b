import { javaHashCode } from '#protocol';

/**
 * Selects the partition of `__consumer_offsets` or `__transaction_state` for a group id or transactional id. The leader of this partition
 * is the coordinator. The result is the same as Kafka's `Utils.abs(key.hashCode()) % partitions`, in which the absolute value of
 * Integer.MIN_VALUE is 0.
 */
export function partitionForKey(key: string, partitions: number): number {
  const hash = javaHashCode(key);
  return hash === -0x8000_0000 ? 0 : Math.abs(hash) % partitions;
}
