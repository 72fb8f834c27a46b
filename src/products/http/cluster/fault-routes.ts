import Type, { type Static } from 'typebox';
import { type BrokerFaults, brokerStates, isReachable } from '../cluster-controls.ts';
import { HttpProblem } from '../errors/problem.ts';
import { authorize, type RouteContext } from '../route/context.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { oneOf } from '../route/schemas.ts';

/** Maximum injected delay. With a longer one, clients would time out, as if the broker did not respond at all. */
const maxDelayMs = 60_000;

const faults = {
  state: oneOf(brokerStates, '`stopped`: shut down cleanly. `paused`: keeps its connections, but does not respond'),
  delayMs: Type.Integer({ minimum: 0, maximum: maxDelayMs, description: 'Delay of everything that the broker receives' }),
  isolated: Type.Boolean({ description: 'Whether the broker can reach neither clients nor other brokers' }),
};

const BrokerFaultsJson = Type.Object({ broker: Type.Integer(), ...faults }, { title: 'BrokerFaults' });

/** These routes also work while the cluster has no controller. Otherwise, nobody could start the stopped brokers again. */
export const faultRoutes: readonly Route[] = [
  jsonRoute({
    id: 'listFaults',
    method: 'GET',
    path: '/v1/faults',
    tag: 'Cluster',
    summary: 'List which brokers were stopped, paused, slowed down or isolated on purpose',
    description: 'Only the brokers of `up` and `startCluster()` have this route.',
    feature: 'faults',
    worksWithoutController: true,
    response: Type.Object({ brokers: Type.Array(BrokerFaultsJson) }),
    async handle(_, context) {
      authorize(context, 'describe', 'cluster');
      return { brokers: [...(await context.controls!.list())].map(faultsToJson) };
    },
  }),
  jsonRoute({
    id: 'injectFaults',
    method: 'PUT',
    path: '/v1/faults/{broker}',
    tag: 'Cluster',
    summary: 'Stop, pause, slow down or isolate a broker, or end such a fault',
    description:
      'Use it to see how your clients react. Keys that are missing from the request keep their values. The response does not wait until the broker has stopped or started. Only the brokers of `up` and `startCluster()` have this route.',
    feature: 'faults',
    worksWithoutController: true,
    params: Type.Object({ broker: Type.Integer() }),
    body: Type.Partial(Type.Object(faults), { minProperties: 1 }),
    response: BrokerFaultsJson,
    async handle({ params: { broker }, body }, context) {
      authorize(context, 'alter', 'cluster');
      const { isolated, ...rest } = body;
      const changes = { ...rest, ...(isolated !== undefined && { isIsolated: isolated }) };
      const changed = await checkChanges(context, broker, changes);
      await context.controls!.change(broker, changes);
      return faultsToJson([broker, changed]);
    },
  }),
];

/** @returns the faults after the change @throws HttpProblem 404, 409 */
async function checkChanges({ controls, cluster }: RouteContext, id: number, changes: Partial<BrokerFaults>): Promise<BrokerFaults> {
  const brokers = await controls!.list();
  const current = brokers.get(id);
  if (current === undefined) throw new HttpProblem(404, 'BROKER_ID_NOT_REGISTERED', `Broker ${id} does not exist.`);
  const changed = { ...current, ...changes };
  if (current.state === 'stopped' && changed.state === 'paused')
    throw new HttpProblem(409, 'INVALID_REQUEST', `Broker ${id} is stopped, so it cannot be paused. Start it first.`);
  // Count only registered brokers. A retired broker still runs, but the other brokers' pages cannot use it.
  const hasOthers = cluster.metadata.brokers
    .all()
    .some(({ id: other }) => other !== id && brokers.has(other) && isReachable(brokers.get(other)!));
  if (isReachable(current) && !isReachable(changed) && !hasOthers)
    throw new HttpProblem(
      409,
      'LAST_BROKER',
      `Broker ${id} is the only one that responds. Start another broker first, because no other broker could start this one again.`,
    );
  return changed;
}

function faultsToJson([broker, { state, delayMs, isIsolated }]: readonly [number, BrokerFaults]): Static<typeof BrokerFaultsJson> {
  return { broker, state, delayMs, isolated: isIsolated };
}
