import { type HttpResponse, notReadyError, type RouteContext } from './context.ts';

/** Replaces the description of a problem for clients that may not describe the cluster. */
const hiddenTrouble = 'The cluster has a problem. To see its description, log in as a user with DESCRIBE on the cluster.';

const aliveResponse: HttpResponse = { status: 200, json: '{"status":"alive"}' };

/** GET /healthz: liveness check. */
export async function healthRoute(): Promise<HttpResponse> {
  return aliveResponse;
}

/**
 * GET /readyz: returns 200 if this broker has joined the cluster. The response lists problems of other brokers, which do not affect the
 * status.
 */
export async function readinessRoute({ server, broker, caller }: RouteContext): Promise<HttpResponse> {
  const { ready, why } = server.readiness();
  if (!ready) throw notReadyError(why);
  const { trouble, ...counts } = broker?.health() ?? { trouble: undefined };
  // Everyone may use this route, but the description of a problem can contain topic names.
  const shown = trouble === undefined || caller.mayAsFilter('describe', 'cluster') ? trouble : hiddenTrouble;
  const json = JSON.stringify({
    status: 'ready',
    ...(broker && { broker: broker.id }),
    clusterId: server.clusterId() ?? null,
    trouble: shown ?? null,
    ...counts,
  });
  return { status: 200, json };
}
