import Type from 'typebox';
import type { Address } from '#platform';
import type { Steps } from '#util';
import { originalApi } from '../route/apis.ts';
import { type RouteContext, refreshTopics } from '../route/context.ts';
import { leaderAddress, userTopics } from '../route/partitions.ts';
import { jsonRoute, type Route, rawRoute } from '../route/route.ts';

const Leaders = Type.Array(Type.Object({ partition: Type.Integer(), broker: Type.String() }));

export const metadataRoutes: readonly Route[] = [
  jsonRoute({
    id: 'listTopicNames',
    method: 'GET',
    path: '/list-topics',
    api: originalApi,
    summary: 'List the names of all topics',
    response: Type.Object({ topics: Type.Array(Type.String()) }),
    async handle(_, context) {
      await refreshTopics(context);
      return { topics: userTopics(context).map(({ name }) => name) };
    },
  }),
  rawRoute({
    id: 'listLeaders',
    method: 'GET',
    path: '/metadata',
    api: originalApi,
    summary: 'List the partitions of all topics with their leaders',
    responses: { 'application/json': Type.Object({ topic_partitions: Type.Record(Type.String(), Leaders) }) },
    async handle(_, context) {
      await refreshTopics(context);
      return context.clock.scheduler.run(partitionLeadersAsJson(context, context.client.local));
    },
  }),
];

/**
 * Builds the JSON text directly to keep the topics sorted. JSON.stringify would move topics with numeric names, such as "10", to the front.
 */
function* partitionLeadersAsJson(context: RouteContext, local: Address | undefined): Steps<string> {
  const entries: string[] = [];
  for (const topic of userTopics(context)) {
    const partitions = topic.partitions.map((partition) => ({
      partition: partition.partition,
      broker: leaderAddress(context, partition, local),
    }));
    entries.push(`${JSON.stringify(topic.name)}:${JSON.stringify(partitions)}`);
    yield;
  }
  return `{"topic_partitions":{${entries.join(',')}}}`;
}
