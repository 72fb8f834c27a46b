/** Turns log.retention.total.size, the limit for all logs of a broker, into a cap for each partition. */
import { getOrInsert } from '#util';

/** A topic always keeps its equal share of the limit, as if there were at least this many topics. */
const minTopicCount = 20;

export interface SizedLog {
  readonly topic: string;
  /** Bytes of the segments that retention has not deleted. */
  readonly retainedBytes: number;
  /** Whether the limit may delete records of this log. */
  readonly isShortenable: boolean;
}

/**
 * Finds the highest cap for topics with which all logs fit into the limit, and divides it among the partitions of each topic in the same
 * way. So the largest topics and partitions lose records first. The caps do not depend on what can be deleted right now: if a large topic
 * waits for its followers or its backup, no other topic pays for it.
 * @returns the cap in bytes for each log that is larger than it; none while the logs are within the limit
 */
export function findSizeCaps<Log extends SizedLog>(logs: Iterable<Log>, limitBytes: number): Map<Log, number> {
  const topics = new Map<string, { log: Log; bytes: number }[]>();
  const protectedTopics = new Set<string>();
  let availableBytes = limitBytes;
  for (const log of logs) {
    const bytes = log.retainedBytes;
    if (bytes === 0) continue;
    if (log.isShortenable) {
      getOrInsert(topics, log.topic, () => []).push({ log, bytes });
    } else {
      protectedTopics.add(log.topic);
      availableBytes -= bytes;
    }
  }
  const sizesByTopic = Array.from(topics.values(), (partitions) => partitions.map(({ bytes }) => bytes));
  const topicSizes = sizesByTopic.map((sizes) => sizes.reduce((sum, bytes) => sum + bytes));
  // Without this minimum, a flood in a protected topic would empty all other topics.
  const guaranteedBytes = limitBytes / Math.max(minTopicCount, topics.size + protectedTopics.size);
  const topicCap = Math.max(guaranteedBytes, findLevel(topicSizes, availableBytes));
  const caps = new Map<Log, number>();
  for (const [index, partitions] of [...topics.values()].entries()) {
    if (topicSizes[index]! <= topicCap) continue;
    const cap = Math.ceil(findLevel(sizesByTopic[index]!, topicCap));
    for (const { log, bytes } of partitions) if (bytes > cap) caps.set(log, cap);
  }
  return caps;
}

/** The highest level at which the sizes, each cut off at that level, add up to at most `total`. Infinite if they fit without a cut. */
function findLevel(sizes: readonly number[], total: number): number {
  let rest = total;
  for (const [index, size] of sizes.toSorted((a, b) => a - b).entries()) {
    const share = rest / (sizes.length - index);
    if (size > share) return share;
    rest -= size;
  }
  return Number.POSITIVE_INFINITY;
}
