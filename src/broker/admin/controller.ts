import { controllerApis } from '#metadata';
import type { Access } from '#protocol';
import { type BrokerHeartbeatRequest, brokerHeartbeat } from '#protocol/apis/broker-heartbeat.ts';
import { createPartitions } from '#protocol/apis/create-partitions.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { type IncrementalAlterConfigsRequest, incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { electDesignatedLeaders } from '#protocol/extensions/offline-partitions.ts';
import { handler } from '../requests/handler.ts';
import type { AdminDependencies } from '../services.ts';
import { withAuthorizedItems } from './controller-access.ts';
import { checkItemCount } from './item-limit.ts';
import { alterLogLevels, isForLoggers } from './log-levels.ts';

/**
 * The APIs to which the quota `controller_mutation_rate` applies. Since these versions, clients get THROTTLING_QUOTA_EXCEEDED. Older clients
 * are only throttled.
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
