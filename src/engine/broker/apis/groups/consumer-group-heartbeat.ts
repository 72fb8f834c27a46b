import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { handler } from '../../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';
import { checkGroupProtocol } from './group-features.ts';
import { groupClientOf } from './join-group.ts';

/** ConsumerGroupHeartbeat: keeps a member of a consumer group alive, updates its subscription and returns its assignment (KIP-848). */
export const handleConsumerGroupHeartbeat = handler(
  consumerGroupHeartbeat,
  {
    versions: '0-1',
    access: 'per resource',
    cannotPause: true,
    afterCatchUp: true,
  },
  async (request, context, dependencies: GroupDependencies) => {
    const { configs, image } = dependencies;
    const { apiVersion } = context;
    checkGroupProtocol('consumer', image(), configs);
    context.caller.authorize('read', { group: request.groupId });
    for (const topic of request.subscribedTopicNames ?? []) context.caller.authorize('describe', { topic });
    if (request.subscribedTopicRegex) await dependencies.groups.topicMatcher.prepare(request.subscribedTopicRegex);
    const caller = { ...groupClientOf(context.caller), mayDescribe: (topic: string) => context.caller.mayAsFilter('describe', { topic }) };
    return dependencies.groups.run('read', request.groupId, context.caller, (groups, scope) =>
      groups.members.consumerGroupHeartbeat(request, caller, apiVersion, scope),
    );
  },
);
