import type { FastifyRequest } from 'fastify';
import Type from 'typebox';
import { readHealth } from '#admin/health/read-health.ts';
import { adviseOnVoters, describeKind, describeTrouble, healthLevels, levelOf, type Problem, problemKinds, withoutNames } from '#metadata';
import { sleep, waitUpTo } from '#platform';
import { asSentence } from '#protocol';
import { connectionOf } from '#transport';
import type { MaybePromise } from '#util';
import type { BrokerInfo } from '../backend.ts';
import type { BrokerFaults } from '../cluster-controls.ts';
import { HttpProblem } from '../errors/problem.ts';
import { parseWait } from '../records/wait-parameter.ts';
import { originalApi } from '../route/apis.ts';
import { notReadyError, type RouteContext, waitUntilReady } from '../route/context.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { nullable, oneOf, text } from '../route/schemas.ts';

/**
 * How long a health probe waits for other brokers. Kubernetes times out a probe after 1 s by default. A broker that has not responded in
 * time is reported by the next probe.
 */
const probeWaitMs = 200;
const maxWaitMs = 600_000;
const pollIntervalMs = 100;

/** Load balancers and orchestrators use these routes, so they have no quota. They are `openRoutes`. */
const healthCheck = { method: 'GET', api: originalApi, quota: 'exempt', worksWithoutController: true } as const;

const wait = Type.Optional(text('identifier', { description: 'How long to wait for the status 200, such as `30s`. At most 10 minutes' }));

const ProblemSchema = Type.Object(
  {
    kind: oneOf(problemKinds, '`unknown` names something that could not be checked'),
    level: oneOf(healthLevels),
    text: Type.String(),
    advice: nullable(Type.String(), 'The consequences and the fix'),
    broker: nullable(Type.Integer()),
    group: nullable(Type.String()),
  },
  { title: 'HealthProblem' },
);

export const healthRoutes: readonly Route[] = [
  jsonRoute({
    id: 'getHealth',
    method: 'GET',
    path: '/v1/health',
    tag: 'Cluster',
    summary: 'List the problems of the cluster, its brokers and its groups',
    description: '`/readyz`, `doctor` and the metrics report the same. It works without a controller. A gateway does not check groups.',
    response: Type.Object({
      level: oneOf(healthLevels, '`fail`: something has stopped working. `warn`: it works, but needs attention'),
      controller: nullable(Type.Integer(), 'Id of the active controller. `null` if there is none, or if that is unknown'),
      hasNames: Type.Boolean({ description: 'False without DESCRIBE on the cluster. The problems then omit names' }),
      problems: Type.Array(ProblemSchema, { description: 'The worst come first' }),
    }),
    worksWithoutController: true,
    async handle(_, context) {
      const { cluster, broker, server } = context;
      // If this broker is not ready, read its local health instead of the cluster's health. If it has restarted while the other brokers are
      // down, it serves no Kafka requests and may not know the ACLs yet.
      const own = server.readiness().ready ? [] : ((await broker?.readHealth(probeWaitMs))?.problems ?? []);
      const isAlone = own.some(({ kind }) => kind === 'no-controller');
      if (!isAlone) await waitUntilReady(context);
      const { controllerId, hasNames, problems } = isAlone
        ? { controllerId: null, hasNames: false, problems: withoutNames(own) }
        : await readHealth(cluster);
      const faults = problems.some(({ kind }) => kind === 'broker-down' || kind === 'no-spare-voter')
        ? await context.controls?.list()
        : undefined;
      const explained = problems.map((problem) => explainInjectedFault(problem, [...(faults ?? [])]));
      return { level: levelOf(problems), controller: controllerId, hasNames, problems: explained.map(problemToJson) };
    },
  }),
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
    description:
      'The status is 200 if this broker has joined the cluster, has caught up or cannot do so, and hears from the controller or from other brokers.',
    response: Type.Object({ status: Type.String() }, { additionalProperties: true }),
    async handle(_, context) {
      const { server, broker } = context;
      const { ready, why } = server.readiness();
      if (!ready && broker === undefined) throw notReadyError(why);
      const health = {
        ...(broker && { broker: broker.id }),
        clusterId: server.clusterId() ?? null,
        ...(broker === undefined
          ? { trouble: null }
          : verdictToJson(await broker.readHealth(probeWaitMs), ready && maySeeTopicNames(context))),
      };
      const failure = ready ? broker?.findProbeFailure() : { status: 'not-ready', why };
      if (failure !== undefined) throw new HttpProblem(503, 'NOT_READY', failure.why, { details: { status: failure.status, ...health } });
      return { status: 'ready', ...health };
    },
  }),
  jsonRoute({
    ...healthCheck,
    id: 'checkCaughtUp',
    path: '/readyz/caught-up',
    summary: 'Check that the broker has caught up since its start',
    description: 'The status is 200 once this broker is back in the ISRs and in the quorum. Problems of other brokers do not change it.',
    query: Type.Object({ wait }),
    response: Type.Object({ status: Type.String() }),
    async handle({ query }, context, request) {
      const check = () => {
        const { ready, why } = context.server.readiness();
        if (!ready) return notReadyError(why);
        const lag = context.broker?.catchUp.explain();
        return lag === undefined ? undefined : new HttpProblem(503, 'NOT_READY', lag, { details: { status: 'catching-up' } });
      };
      await waitUntilPassed(query.wait, context, request, check);
      return { status: 'caught-up' };
    },
  }),
  jsonRoute({
    ...healthCheck,
    id: 'checkSafeToStop',
    path: '/readyz/safe-to-stop',
    summary: 'Check that the broker can stop without blocking writes',
    description:
      'The status is 200 if the partitions of this broker keep min.insync.replicas without it, and the quorum keeps its majority.',
    query: Type.Object({
      wait,
      ignorePermanent: Type.Optional(
        Type.Boolean({ description: 'Ignore the reasons that also exist while all brokers are healthy, such as a single replica' }),
      ),
    }),
    response: Type.Object({ status: Type.String() }),
    async handle({ query }, context, request) {
      const options = { ignoresPermanent: query.ignorePermanent ?? false, hasNames: maySeeTopicNames(context) };
      await waitUntilPassed(query.wait, context, request, () => checkSafeToStop(context.broker, options));
      return { status: 'safe-to-stop' };
    },
  }),
];

/** Replaces the advice on a missing broker that a user has disturbed on purpose, because nobody needs to start or retire it. */
function explainInjectedFault(problem: Problem, all: readonly (readonly [number, BrokerFaults])[]): Problem {
  const isMeant = (id: number) => (problem.kind === 'broker-down' ? problem.broker === id : problem.advice === adviseOnVoters([id], false));
  const [id, faults] = all.find(([each]) => isMeant(each)) ?? [];
  if (faults === undefined) return problem;
  const fault = faults.state !== 'running' ? faults.state : faults.isIsolated ? 'isolated' : faults.delayMs > 0 && 'slowed down';
  if (!fault) return problem;
  const [text, subject] = problem.kind === 'broker-down' ? [problem.text.replace(/:.*/, ''), 'It'] : [problem.text, `Broker ${id}`];
  return { ...problem, text, advice: `${subject} was ${fault} on purpose. To end that, choose Recover on the console's page Cluster.` };
}

function problemToJson({ kind, text, advice, broker, group }: Problem) {
  const { level } = describeKind(kind);
  return { kind, level, text: asSentence(text), advice: advice ?? null, broker: broker ?? null, group: group ?? null };
}

function verdictToJson({ problems: all, counts }: Awaited<ReturnType<BrokerInfo['readHealth']>>, hasNames: boolean) {
  const problems = hasNames ? all : withoutNames(all);
  const warnings = problems.filter(({ kind }) => describeKind(kind).field === 'warnings');
  return {
    trouble: describeTrouble(problems) ?? null,
    brokersOutOfService: problems.filter(({ kind }) => kind === 'broker-down').map(({ broker }) => broker),
    ...counts,
    warnings: warnings.map(({ text, advice }) => `${asSentence(text)} ${advice}`),
    health: levelOf(problems),
    problems: problems.map(problemToJson),
  };
}

/** Whether the caller may see topic names. The health routes are open to everyone, but topic names are not. */
function maySeeTopicNames({ caller }: RouteContext): boolean {
  return caller.mayAsFilter('describe', 'cluster');
}

/** Checks whether this server can stop safely. A gateway stores nothing, so it can always stop. */
async function checkSafeToStop(
  broker: BrokerInfo | undefined,
  { ignoresPermanent, hasNames }: { ignoresPermanent: boolean; hasNames: boolean },
): Promise<HttpProblem | undefined> {
  const obstacles = ((await broker?.findStopObstacles()) ?? []).filter(({ isPermanent }) => !(isPermanent && ignoresPermanent));
  if (obstacles.length === 0) return undefined;
  const reasons = obstacles.map(({ reason, partitions }) =>
    partitions.length > 0 && hasNames ? `${reason} (${partitions.join(', ')})` : reason,
  );
  const advice = obstacles.every(({ isPermanent }) => isPermanent)
    ? 'Waiting does not help. Add replicas or brokers, or accept the outage with ?ignorePermanent=true.'
    : 'Wait until the other brokers are up and in sync.';
  return new HttpProblem(503, 'NOT_SAFE_TO_STOP', `It is not safe to stop this broker: ${reasons.join('; ')}. ${advice}`, {
    details: { reasons },
  });
}

/**
 * Repeats a check until it finds no problem. A probe without a login waits only while it has a place in `waitingProbes`.
 * @throws HttpProblem the last problem, after the time in `wait`
 */
async function waitUntilPassed(
  wait: string | undefined,
  { clock, closing, waitingProbes }: RouteContext,
  { socket }: FastifyRequest,
  check: () => MaybePromise<HttpProblem | undefined>,
): Promise<void> {
  const deadline = clock.monotonic() + Math.min(parseWait(wait ?? 0), maxWaitMs);
  let outcome = check();
  // Take no place if the answer is known, so that the probes of a load balancer never depend on the others.
  if (outcome === undefined) return;
  if (outcome instanceof HttpProblem && wait === undefined) throw outcome;
  const connection = connectionOf(socket);
  const place = waitingProbes?.enter(connection?.remote.host ?? '', connection?.placeCount);
  try {
    for (; ; outcome = check()) {
      // Stop waiting for the check too, because it can take seconds.
      if (place !== undefined) await waitUpTo(clock, maxWaitMs, Promise.resolve(outcome), place.signal);
      if (place?.signal.aborted) throw tooManyProbesError();
      const problem = await outcome;
      if (problem === undefined) return;
      if (clock.monotonic() >= deadline || closing.aborted || socket.destroyed) throw problem;
      await sleep(clock, pollIntervalMs, place?.signal);
    }
  } finally {
    place?.leave();
  }
}

function tooManyProbesError(): HttpProblem {
  return new HttpProblem(503, 'OVERLOADED', 'Too many probes without a login are waiting. Retry, or log in.');
}
