import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { handler } from '../requests/handler.ts';
import { checkGroupFeature } from './group-features.ts';
import { groupClientOf } from './join-group.ts';

/** ConsumerGroupHeartbeat: keeps a member of a consumer group alive, updates its subscription and returns its assignment (KIP-848). */
export const handleConsumerGroupHeartbeat = handler(
  consumerGroupHeartbeat,
  {
    versions: '0-1',
    access: 'per resource',
    afterCatchUp: true,
    failed: (_, error) => ({
      throttleTimeMs: 0,
      errorCode: error.errorName,
      errorMessage: error.message,
      memberId: null,
      memberEpoch: 0,
      heartbeatIntervalMs: 0,
      assignment: null,
    }),
  },
  async (request, context) => {
    checkGroupFeature('consumer', context);
    context.caller.authorize('read', { group: request.groupId });
    for (const topic of request.subscribedTopicNames ?? []) context.caller.authorize('describe', { topic });
    if (request.subscribedTopicRegex) await context.groups.topicMatcher.prepare(request.subscribedTopicRegex);
    const { apiVersion } = context;
    const caller = { ...groupClientOf(context), mayDescribe: (topic: string) => context.caller.mayAsFilter('describe', { topic }) };
    return context.groups.run('read', request.groupId, context, (groups, scope) =>
      groups.members.consumerGroupHeartbeat(request, caller, apiVersion, scope),
    );
  },
);
