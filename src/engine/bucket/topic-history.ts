import { BucketError } from './errors.ts';
import type { RestorePoint, RestoreSource } from './restore-source.ts';

/** One incarnation of a topic. A topic that is deleted and created again with the same name has several incarnations. */
export interface TopicIncarnation {
  readonly topicId: string;
  /** The latest cut that contains this topic. The cut can be incomplete. */
  readonly point: RestorePoint;
  readonly isDeleted: boolean;
  /** Approximate size of the topic's records at `point`. */
  readonly bytes: number;
}

/** Finds the restorable topics with a name, newest first. Omits those that have never had records. */
export async function findIncarnations(source: RestoreSource, name: string): Promise<TopicIncarnation[]> {
  const logs = [...source.catalog.logs()].filter(({ topic }) => topic === name);
  const latest = await source.findPoint({ acceptsIncomplete: true });
  const incarnations: TopicIncarnation[] = [];
  for (const [topicId, own] of Map.groupBy(logs, ({ topicId }) => topicId)) {
    // Use the most recently closed log to find when the topic was deleted. Earlier logs may have been closed by truncation or compaction.
    const closedAt = own.reduce((last, log) => Math.max(last, log.closedAt || Number.POSITIVE_INFINITY), 0);
    const point =
      closedAt > latest.sequence
        ? latest
        : await source.findPoint({ sequence: closedAt - 1, acceptsIncomplete: true }).catch(ignoreMissingPoint);
    const partitions = point?.partitions().filter((partition) => partition.topicId === topicId) ?? [];
    if (point === undefined || partitions.length === 0) continue;
    const bytes = partitions.reduce((sum, partition) => sum + partition.bytes, 0);
    incarnations.push({ topicId, point, isDeleted: Number.isFinite(closedAt), bytes });
  }
  return incarnations.sort((a, b) => b.point.sequence - a.point.sequence);
}

function ignoreMissingPoint(error: unknown): undefined {
  if (!(error instanceof BucketError)) throw error;
}
