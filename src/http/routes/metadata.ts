import type { Address } from '#platform';
import { leaderAddress, userTopics } from '../partitions.ts';
import { type HttpResponse, type RouteContext, refreshTopics, waitUntilReady } from './context.ts';

/** GET /metadata */
export async function metadataRoute(context: RouteContext, local: Address | undefined): Promise<HttpResponse> {
  await waitUntilReady(context);
  await refreshTopics(context);
  return { status: 200, json: partitionLeadersAsJson(context, local) };
}

/**
 * Builds the JSON text directly to keep the topics sorted. JSON.stringify would move topics with numeric names, such as "10", to the front.
 */
function partitionLeadersAsJson(context: RouteContext, local: Address | undefined): string {
  const entries = userTopics(context).map((topic) => {
    const partitions = topic.partitions.map((partition) => ({
      partition: partition.partition,
      broker: leaderAddress(context, partition, local),
    }));
    return `${JSON.stringify(topic.name)}:${JSON.stringify(partitions)}`;
  });
  return `{"topic_partitions":{${entries.join(',')}}}`;
}
