import { activityRoutes } from './cluster/activity-routes.ts';
import { backupRoute } from './cluster/backup-route.ts';
import { faultRoutes } from './cluster/fault-routes.ts';
import { goalRoutes } from './cluster/goal-routes.ts';
import { healthRoutes } from './cluster/health-routes.ts';
import { historyRoute } from './cluster/history-route.ts';
import { metricsRoute } from './cluster/metrics-route.ts';
import { clusterRoutes } from './cluster/routes.ts';
import { settingsRoutes } from './cluster/settings-routes.ts';
import { consoleRoutes } from './console/routes.ts';
import { entryPointRoutes } from './docs/entry-points.ts';
import { documentationRoutes } from './docs/routes.ts';
import { claimRoutes } from './groups/claim-routes.ts';
import { groupOffsetRoutes } from './groups/offset-routes.ts';
import { groupRoutes } from './groups/routes.ts';
import { consumeRoute } from './original/consume.ts';
import { createTopicRoute } from './original/create-topic.ts';
import { metadataRoutes } from './original/metadata.ts';
import { produceRoute } from './original/produce.ts';
import { copyRoute } from './records/copy-route.ts';
import { readRecordRoutes } from './records/read-routes.ts';
import { resendRoute } from './records/resend-route.ts';
import { writeRecordRoutes } from './records/write-routes.ts';
import { registryApi } from './registry/registry-api.ts';
import { isRegistryUrl } from './registry/registry-url.ts';
import { registryRoutes } from './registry/routes.ts';
import { type Api, originalApi } from './route/apis.ts';
import type { Route } from './route/route.ts';
import { decodeRoute } from './schemas/decode-route.ts';
import { exampleRoute } from './schemas/example-route.ts';
import { aclRoutes } from './security/acl-routes.ts';
import { quotaRoutes } from './security/quota-routes.ts';
import { ticketRoutes } from './security/ticket-routes.ts';
import { userRoutes } from './security/user-routes.ts';
import { topicGroupRoutes } from './topics/group-routes.ts';
import { partitionRoutes } from './topics/partition-routes.ts';
import { topicRoutes } from './topics/routes.ts';
import { transactionRoutes } from './transactions/routes.ts';

/** All HTTP routes. The server, the OpenAPI document, the documentation and the TypeScript client come from this table. */
export const routes: readonly Route[] = [
  ...clusterRoutes,
  ...goalRoutes,
  backupRoute,
  ...activityRoutes,
  historyRoute,
  ...faultRoutes,
  ...topicRoutes,
  ...partitionRoutes,
  ...topicGroupRoutes,
  ...settingsRoutes,
  ...writeRecordRoutes,
  ...readRecordRoutes,
  resendRoute,
  copyRoute,
  decodeRoute,
  exampleRoute,
  ...registryRoutes,
  ...groupRoutes,
  ...groupOffsetRoutes,
  ...claimRoutes,
  ...transactionRoutes,
  ...userRoutes,
  ...aclRoutes,
  ...quotaRoutes,
  ...ticketRoutes,
  ...entryPointRoutes,
  createTopicRoute,
  ...metadataRoutes,
  produceRoute,
  consumeRoute,
  ...healthRoutes,
  metricsRoute,
  ...documentationRoutes(() => routes),
  ...consoleRoutes,
];

const firstSegmentOf = (url: string) => url.split(/[/?#]/, 2)[1];
const apisBySegment = new Map(routes.filter(({ api }) => api !== registryApi).map(({ path, api }) => [firstSegmentOf(path), api]));

/**
 * Finds the API conventions, such as the error format, for a request that matches no route. Uses the conventions of the routes with the
 * same first path segment.
 */
export function apiOfUrl(url: string): Api {
  if (isRegistryUrl(url)) return registryApi;
  return apisBySegment.get(firstSegmentOf(url)) ?? originalApi;
}
