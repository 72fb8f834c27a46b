import { adminHandlers } from '../apis/admin/index.ts';
import { clientMetricsHandlers } from '../apis/client-metrics/index.ts';
import { coordinationHandlers } from '../apis/coordination/index.ts';
import { fetchHandlers } from '../apis/fetch/index.ts';
import { groupHandlers } from '../apis/groups/index.ts';
import { loginHandlers } from '../apis/logins/index.ts';
import { produceHandlers } from '../apis/produce/index.ts';
import { shareHandlers } from '../apis/share/index.ts';
import { topicHandlers } from '../apis/topics/index.ts';
import { transactionHandlers } from '../apis/transactions/index.ts';
import { activityHandlers } from '../monitoring/activity/index.ts';
import { handleDescribeHealth } from '../monitoring/health/cluster-health.ts';
import { handleApiVersions } from '../requests/api-versions.ts';
import type { Dispatcher } from '../requests/dispatcher.ts';
import { handleEnvelope } from '../requests/envelope.ts';
import type { Handler } from '../requests/handler.ts';
import { backupHandlers } from '../services/bucket/index.ts';
import { goalHandlers } from '../services/goals/index.ts';
import { membershipHandlers } from '../services/membership/index.ts';
import { damagedRangeHandlers } from '../services/replicas/damaged-ranges.ts';

/** The handlers of all features. */
export const featureHandlers = [
  ...activityHandlers,
  ...adminHandlers,
  ...backupHandlers,
  ...clientMetricsHandlers,
  ...coordinationHandlers,
  ...damagedRangeHandlers,
  ...fetchHandlers,
  ...goalHandlers,
  ...groupHandlers,
  handleDescribeHealth,
  ...loginHandlers,
  ...membershipHandlers,
  ...produceHandlers,
  ...shareHandlers,
  ...topicHandlers,
  ...transactionHandlers,
];

/** The intersection of the dependencies that the handlers declare. Inferring a parameter from a union of functions gives that. */
type HandlerDependencies = (typeof featureHandlers)[number]['bind'] extends (dependencies: infer All) => Handler ? All : never;

/** Returns the handlers of all supported APIs, sorted by API key. */
export function bindHandlers(dispatcher: () => Dispatcher, dependencies: HandlerDependencies): readonly Handler[] {
  const handlers: readonly Handler[] = [
    handleApiVersions.bind({ ...dependencies, handlers: () => handlers }),
    handleEnvelope.bind(dispatcher),
    ...featureHandlers.map(({ bind }) => bind(dependencies)),
  ].sort((a, b) => a.api.key - b.api.key);
  return handlers;
}
