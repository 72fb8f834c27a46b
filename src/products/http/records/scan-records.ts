import { type Cluster, type Isolation, nameOf, type ScanRecords } from '#client';
import type { MemoryAccount } from '#transport';
import { HttpProblem } from '../errors/problem.ts';
import type { LiveCaller } from '../security/live-caller.ts';
import { RecordReader } from './record-reader.ts';
import type { TopicTails } from './topic-tail.ts';

/** Size limit of a fetch. It is large, because a scan usually needs only the last records of each batch. */
const fetchBytes = 2 * 1024 * 1024;

export interface SearchServices {
  readonly cluster: Cluster;
  readonly caller: LiveCaller;
  readonly tails: TopicTails;
  readonly memory: MemoryAccount;
  /** Default: read_committed. */
  readonly isolation?: Isolation | undefined;
  /** Whether the client has disconnected, or the server stops. */
  isCancelled(): boolean;
}

/** Scans records with the rights of the client, and within the memory budget. */
export function scanRecords({ cluster, caller, tails, memory, isolation, isCancelled }: SearchServices): ScanRecords {
  return async (ranges, visit) => {
    const topics = Array.from(
      Map.groupBy(ranges, ({ topic }) => topic),
      ([known, group]) => ({
        name: known.name,
        id: known.id,
        known,
        partitions: group.map(({ partition, from }) => ({ partition, offset: from, leaderEpoch: -1 })),
      }),
    );
    const names = ranges.map(({ topic, partition }) => nameOf({ topic: topic.name, partition }));
    const ends = new Map(names.map((name, index) => [name, ranges[index]!.until]));
    const indexes = new Map(names.map((name, index) => [name, index]));
    const reader = new RecordReader({ cluster, caller, tails, memory, isolation, topics, ends, fetchBytes, includesNewPartitions: false });
    const indexOf = new Map(
      reader.topics.flatMap(({ name, partitions }) =>
        partitions.map((position) => [position, indexes.get(nameOf({ topic: name, partition: position.partition }))!] as const),
      ),
    );
    const retryUntil = cluster.clock.monotonic() + cluster.retryTimeoutMs;
    try {
      while (!isCancelled()) {
        const item = reader.take();
        if (item === undefined) {
          if (reader.isFinished) return;
          if (await reader.load(0, retryUntil)) continue;
          if (reader.failure !== undefined) throw reader.failure;
          if (await reader.confirmEnd()) return;
        } else if ('record' in item) visit(indexOf.get(item.position)!, item.record);
        const pause = cluster.clock.scheduler.pause();
        if (pause !== undefined) await pause;
      }
    } finally {
      reader.close();
    }
    throw new HttpProblem(503, 'BROKER_NOT_AVAILABLE', 'This broker is stopping. Retry later.');
  };
}
