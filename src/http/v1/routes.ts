import { consoleRoutes } from '../console/serve-console.ts';
import { type Api, originalApi } from '../routes/apis.ts';
import { consumeRoute } from '../routes/consume.ts';
import { createTopicRoute } from '../routes/create-topic.ts';
import { entryPointRoutes } from '../routes/entry-points.ts';
import { healthRoutes } from '../routes/health.ts';
import { metadataRoutes } from '../routes/metadata.ts';
import { metricsRoute } from '../routes/metrics.ts';
import { produceRoute } from '../routes/produce.ts';
import { aclRoutes } from '../routes/v1/acls.ts';
import { activityRoutes } from '../routes/v1/activity.ts';
import { claimRoutes } from '../routes/v1/claims.ts';
import { clusterRoutes } from '../routes/v1/cluster.ts';
import { faultRoutes } from '../routes/v1/faults.ts';
import { groupOffsetRoutes } from '../routes/v1/group-offsets.ts';
import { groupRoutes } from '../routes/v1/groups.ts';
import { partitionRoutes } from '../routes/v1/partitions.ts';
import { quotaRoutes } from '../routes/v1/quotas.ts';
import { readRecordRoutes } from '../routes/v1/read-records.ts';
import { schemaRoutes } from '../routes/v1/schemas.ts';
import { settingsRoutes } from '../routes/v1/settings.ts';
import { streamRoutes } from '../routes/v1/streams.ts';
import { ticketRoutes } from '../routes/v1/tickets.ts';
import { topicGroupRoutes } from '../routes/v1/topic-groups.ts';
import { topicRoutes } from '../routes/v1/topics.ts';
import { userRoutes } from '../routes/v1/users.ts';
import { writeRecordRoutes } from '../routes/v1/write-records.ts';
import { documentationRoutes } from './documentation.ts';
import type { Route } from './route.ts';

/** All HTTP routes. The server, the OpenAPI document, the documentation and the TypeScript client come from this table. */
export const routes: readonly Route[] = [
  ...clusterRoutes,
  ...activityRoutes,
  ...faultRoutes,
  ...topicRoutes,
  ...partitionRoutes,
  ...topicGroupRoutes,
  ...settingsRoutes,
  ...writeRecordRoutes,
  ...readRecordRoutes,
  ...schemaRoutes,
  ...groupRoutes,
  ...groupOffsetRoutes,
  ...claimRoutes,
  ...userRoutes,
  ...aclRoutes,
  ...quotaRoutes,
  ...ticketRoutes,
  ...streamRoutes,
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
const apisBySegment = new Map(routes.map(({ path, api }) => [firstSegmentOf(path), api]));

/** Finds the conventions for a request without a route: those of the routes whose path starts with the same segment. */
export function apiOfUrl(url: string): Api {
  return apisBySegment.get(firstSegmentOf(url)) ?? originalApi;
}
