/** Converts the progress of a plan to the fields of the responses. */
import { type DiskUse, type OpenMove, originalReplicas, type Progress, partitionBytes } from '#metadata';

/** The replica moves that are not complete. If a partition has both a running and a pending move, only the pending move is returned. */
export function openMoves({ running, pending }: Progress): OpenMove[] {
  return [...new Map([...running, ...pending].map((move) => [move.partition, move])).values()];
}

/** Describes a replica move. Takes the sizes from `disks`, or from the plan if `disks` does not contain the topic. */
export function describeMove(move: OpenMove, disks: DiskUse) {
  const { topic, partition, to } = move;
  const from = originalReplicas(partition);
  const added = to.filter((id) => !from.includes(id)).length;
  const size = sizeOf(move, disks);
  const missing = move.receivers.reduce((sum, id) => sum + missingBytes(move, id, disks), 0);
  const [bytes, copiedBytes] = [BigInt(size * added), BigInt(size * added - missing)];
  return { topic: topic.name, partition: partition.partition, from, to: [...to], bytes, copiedBytes };
}

/** Adds up the bytes that are left to copy. The brokers copy in parallel, so the broker with the most bytes determines `fastestMs`. */
export function sumWork(moves: readonly OpenMove[], disks: DiskUse, bytesPerSecond: number): { remainingBytes: number; fastestMs: number } {
  const byBroker = new Map<number, number>();
  for (const move of moves) for (const id of move.receivers) byBroker.set(id, (byBroker.get(id) ?? 0) + missingBytes(move, id, disks));
  const amounts = [...byBroker.values()];
  return { remainingBytes: amounts.reduce((sum, bytes) => sum + bytes, 0), fastestMs: (Math.max(0, ...amounts) / bytesPerSecond) * 1000 };
}

function sizeOf({ topic, partition, bytes }: OpenMove, disks: DiskUse): number {
  return partitionBytes(disks, topic.name, partition.partition) || bytes;
}

function missingBytes(move: OpenMove, brokerId: number, disks: DiskUse): number {
  return sizeOf(move, disks) - (disks.sizes.get(move.topic.name)?.get(move.partition.partition)?.get(brokerId) ?? 0);
}
