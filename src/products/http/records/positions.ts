import type { LogGap, PartitionPosition } from '#client';

/** Positions of a reader in the partitions of one topic. */
export interface TopicPositions {
  readonly name: string;
  readonly id: string;
  readonly partitions: readonly PartitionPosition[];
}

/** The positions of all topics. Avoids `flatMap`, which is much slower for long arrays. */
export function positionsOf<Position>(topics: readonly { readonly partitions: readonly Position[] }[]): Position[] {
  return ([] as Position[]).concat(...topics.map(({ partitions }) => partitions));
}

/** A range of offsets whose records the client does not get. */
export interface RecordGap extends Omit<LogGap, 'reason'> {
  /** `tooLarge`: the records belong to a batch that is too large for HTTP after decompression. A Kafka client can read the batch. */
  readonly reason: LogGap['reason'] | 'tooLarge';
}
