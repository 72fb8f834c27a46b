import { type Api, KafkaError } from '#protocol';
import { electLeaders } from '#protocol/apis/elect-leaders.ts';
import { listPartitionReassignments } from '#protocol/apis/list-partition-reassignments.ts';

/**
 * Maximum number of changes in one request. Apache Kafka also rejects requests that would write more than 10,000 metadata records at once.
 */
const maxChangedItems = 10_000;
const unlimitedApis: ReadonlySet<number> = new Set([electLeaders.key, listPartitionReassignments.key]);

/**
 * Checks that a request does not change too many topics, partitions, configs or users. The controller decides on a request in a single turn
 * of the event loop, so a larger one would delay the heartbeats of the brokers.
 * @throws KafkaError POLICY_VIOLATION
 */
export function checkItemCount(api: Api, request: object): void {
  if (unlimitedApis.has(api.key) || countItems(request) <= maxChangedItems) return;
  throw new KafkaError('POLICY_VIOLATION', `a request can change at most ${maxChangedItems} items; split it into several requests`);
}

/**
 * Counts the items in the lists of a request. An item that contains lists, such as a topic with partitions, counts once for each element of
 * its longest list.
 */
function countItems(request: object): number {
  let count = 0;
  for (const list of Object.values(request)) {
    if (!Array.isArray(list)) continue;
    if (list.length > maxChangedItems) return list.length;
    for (const item of list as unknown[]) {
      const lists = typeof item === 'object' && item !== null ? Object.values(item).filter(Array.isArray) : [];
      count += Math.max(1, ...lists.map(({ length }) => length));
    }
  }
  return count;
}
