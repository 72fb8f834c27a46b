import { controllerApis } from '#metadata';
import { type Access, type Api, KafkaError } from '#protocol';
import { type BrokerHeartbeatRequest, brokerHeartbeat } from '#protocol/apis/broker-heartbeat.ts';
import { createPartitions } from '#protocol/apis/create-partitions.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { electLeaders } from '#protocol/apis/elect-leaders.ts';
import { type IncrementalAlterConfigsRequest, incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { listPartitionReassignments } from '#protocol/apis/list-partition-reassignments.ts';
import { electDesignatedLeaders } from '#protocol/extensions/offline-partitions.ts';
import { handler } from '../../requests/handler.ts';
import { withAuthorizedItems } from './controller-access.ts';
import type { AdminDependencies } from './dependencies.ts';
import { alterLogLevels, isForLoggers } from './log-levels.ts';

/**
 * Maximum number of changes in one request. Apache Kafka also rejects requests that would write more than 10,000 metadata records at once.
 */
const maxChangedItems = 10_000;
const unlimitedApis: ReadonlySet<number> = new Set([electLeaders.key, listPartitionReassignments.key]);

/**
 * The APIs to which the quota `controller_mutation_rate` applies. Each API maps to its first version that can return
 * THROTTLING_QUOTA_EXCEEDED. Older versions are throttled without an error.
 */
const strictQuotaVersions: ReadonlyMap<number, number> = new Map([
  [createTopics.key, 6],
  [createPartitions.key, 3],
  [deleteTopics.key, 5],
]);

/**
 * Handlers of the APIs that the active controller serves. Clients can send these requests to any broker, which forwards them to the
 * controller.
 */
export const controllerHandlers = controllerApis.map((definition) => {
  const { api, versions, access, sender, failed } = definition;
  const options = {
    versions,
    ...(access === 'broker' && sender !== 'client' ? { access, sender } : { access: access as Exclude<Access, 'broker'> }),
    ...(sender === 'client' && { location: 'controller' as const }),
    ...(api.key === incrementalAlterConfigs.key && { isLocal: isForLoggers as (request: unknown) => boolean }),
    cannotPause: api.key === electDesignatedLeaders.key,
    ...(failed && { failed }),
  };
  return handler(api, options, (request, context, dependencies: AdminDependencies) => {
    const { apiVersion, caller } = context;
    const { controller, deadBrokerDetector, quotas } = dependencies;
    if (api.key === brokerHeartbeat.key) deadBrokerDetector.heartbeatReceived(request as BrokerHeartbeatRequest, caller.connection);
    if (sender === 'client') checkItemCount(api, request as object);
    return withAuthorizedItems(api, request, context, dependencies, (allowed) => {
      if (api.key === incrementalAlterConfigs.key && isForLoggers(allowed as IncrementalAlterConfigsRequest))
        return Promise.resolve(alterLogLevels(allowed as IncrementalAlterConfigsRequest, dependencies));
      const strictSince = strictQuotaVersions.get(api.key);
      const quota = strictSince === undefined ? undefined : quotas.mutations(apiVersion >= strictSince, caller);
      if (quota === undefined) return controller.handle(definition, allowed, apiVersion);
      return controller
        .handle(definition, allowed, apiVersion, quota)
        .then((response) => ({ ...(response as object), throttleTimeMs: quota.finish() }));
    });
  });
});

/**
 * Checks that a request does not change too many topics, partitions, configs or users. The controller processes a request in a single turn
 * of the event loop, so a very large request would delay the heartbeats of the brokers.
 * @throws KafkaError POLICY_VIOLATION
 */
function checkItemCount(api: Api, request: object): void {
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
