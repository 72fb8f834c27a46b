import Type from 'typebox';
import { findTopic, findTopicGroups } from '#admin';
import { sumLagsByGroup } from '#client';
import { ListedGroup } from '../groups/routes.ts';
import { pageOf, pageParameters, pageProperties } from '../route/page.ts';
import { jsonRoute, type Route } from '../route/route.ts';

export const topicGroupRoutes: readonly Route[] = [
  jsonRoute({
    id: 'listTopicGroups',
    method: 'GET',
    path: '/v1/topics/{topic}/groups',
    tag: 'Topics',
    summary: 'List the groups that read a topic',
    description:
      'Returns groups that have committed offsets for the topic, or members to which its partitions are assigned. The lag covers only this topic.',
    query: Type.Object(pageParameters),
    response: Type.Object({ groups: Type.Array(ListedGroup), ...pageProperties }),
    async handle({ headers, params, query }, { clock, cluster }) {
      const topic = await findTopic(cluster, params['topic']!);
      const { page, total, next } = await pageOf(await findTopicGroups(cluster, topic), {
        clock,
        path: `/v1/topics/${encodeURIComponent(topic.name)}/groups`,
        headers,
        query,
        nameOf: ({ groupId }) => groupId,
      });
      const lags = await sumLagsByGroup(
        cluster,
        page.map(({ groupId }) => groupId),
        page.flatMap(({ groupId, offsets }) => offsets.map((offset) => ({ ...offset, groupId }))),
      );
      const groups = page.map(({ groupId, type, state, coordinator, protocolType, members }) => ({
        group: groupId,
        type,
        state,
        coordinator,
        protocol: protocolType || null,
        members,
        ...(lags.get(groupId) ?? { lag: null, lagSeconds: null }),
      }));
      return { groups, total, next };
    },
  }),
];
