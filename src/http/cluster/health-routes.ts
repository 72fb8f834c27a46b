import Type from 'typebox';
import { originalApi } from '../route/apis.ts';
import { notReadyError } from '../route/context.ts';
import { jsonRoute, type Route } from '../route/route.ts';

/** Replaces the description of a problem for clients that may not describe the cluster. */
const hiddenTrouble = 'The cluster has a problem. To see its description, log in as a user with DESCRIBE on the cluster.';

/** Load balancers and orchestrators use these routes, so they need no login and have no quota. */
const healthCheck = { method: 'GET', api: originalApi, needsLogin: () => false, quota: 'exempt', worksWithoutController: true } as const;

export const healthRoutes: readonly Route[] = [
  jsonRoute({
    ...healthCheck,
    id: 'checkHealth',
    path: '/healthz',
    summary: 'Check that the process responds',
    response: Type.Object({ status: Type.String() }),
    handle: async () => ({ status: 'alive' }),
  }),
  jsonRoute({
    ...healthCheck,
    id: 'checkReadiness',
    path: '/readyz',
    summary: 'Check that the broker is ready, and list problems of the cluster',
    description: 'The status is 200 if this broker has joined the cluster. Problems of other brokers do not affect it.',
    response: Type.Object({ status: Type.String() }, { additionalProperties: true }),
    async handle(_, { server, broker, caller }) {
      const { ready, why } = server.readiness();
      if (!ready) throw notReadyError(why);
      const { trouble, ...counts } = broker?.health() ?? { trouble: undefined };
      // Everyone may use this route, but the description of a problem can contain topic names.
      const shown = trouble === undefined || caller.mayAsFilter('describe', 'cluster') ? trouble : hiddenTrouble;
      return {
        status: 'ready',
        ...(broker && { broker: broker.id }),
        clusterId: server.clusterId() ?? null,
        trouble: shown ?? null,
        ...counts,
      };
    },
  }),
];
