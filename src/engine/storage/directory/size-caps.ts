/** Turns log.retention.total.size, the limit for all logs of a broker, into a cap for each partition. */
import { getOrInsert } from '#util';

/** A topic always keeps its equal share of the limit, as if there were at least this many topics. */
const minTopicCount = 20;
/** Whole segments may keep a topic above its cap by this factor. Beyond it, some partitions fall below their equal share. */
const toleratedRounding = 1.05;

export interface SizedLog {
  readonly topic: string;
  /** Bytes of the segments that retention has not deleted. */
  readonly retainedBytes: number;
  /** Bytes of each of those segments, oldest first. */
  readonly retainedSegmentBytes: readonly number[];
  /** Whether the limit may delete records of this log. */
  readonly isShortenable: boolean;
}

/**
 * Finds the highest cap for topics with which all logs fit into the limit, and divides it among the partitions of each topic in the same
 * way. So the largest topics and partitions lose records first. The caps do not depend on what can be deleted right now: if a large topic
 * waits for its followers or its backup, no other topic pays for it.
 * @returns the cap in bytes for each log that must shrink; none while the logs are within the limit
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
    const capped = partitions.filter(({ bytes }) => bytes > cap).map(({ log }) => ({ log, ...roundToSegments(log, cap) }));
    let topicBytes = capped.reduce((sum, { log, above }) => sum - log.retainedBytes + above, topicSizes[index]!);
    // Each partition stays up to a segment above its cap. With many partitions, that alone can fill the disk.
    for (const { log, above, below } of capped.sort((a, b) => b.below - a.below)) {
      const roundsDown = below > 0 && topicBytes - (above - below) >= toleratedRounding * topicCap;
      if (roundsDown) topicBytes -= above - below;
      caps.set(log, roundsDown ? below : cap);
    }
  }
  return caps;
}

/** The sizes next to a cap that a log can have by deleting its oldest segments. `above` can equal the cap. */
function roundToSegments({ retainedBytes, retainedSegmentBytes }: SizedLog, cap: number): { above: number; below: number } {
  let above = retainedBytes;
  for (const bytes of retainedSegmentBytes) {
    if (above - bytes < cap) return { above, below: above - bytes };
    above -= bytes;
  }
  return { above, below: 0 };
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
