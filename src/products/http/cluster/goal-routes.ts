import Type, { type Static } from 'typebox';
import { alterGoals, type GoalProgress, type GoalRequest, readGoalProgress } from '#admin';
import { KafkaError } from '#protocol';
import { pluralize } from '#text';
import { HttpProblem } from '../errors/problem.ts';
import type { RouteContext } from '../route/context.ts';
import type { Target } from '../route/preconditions.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { topicTarget } from '../route/topic-target.ts';
import { Goals, goalsToJson, Plan, planToJson } from './goal-json.ts';

const maxInt32 = 2 ** 31 - 1;
/** Kafka stores a replication factor in 16 bits. */
const maxReplicas = 2 ** 15 - 1;

/** `examples` puts dryRun=true into the example commands in /docs, so that a pasted command moves no replicas. */
const query = Type.Object({
  dryRun: Type.Optional(Type.Boolean({ description: 'Return the plan, but change nothing', examples: [true] })),
});

const throttledRate = Type.Optional(
  Type.Integer({
    minimum: 1,
    description:
      'Bytes per second that each broker may copy until all goals are reached, at least 1,024. Default: `replica.move.throttled.rate`',
    examples: [52_428_800],
  }),
);

const common = { tag: 'Cluster', query, response: Plan } as const;
const retirement = {
  ...common,
  path: '/v1/goals/retire/{broker}',
  params: Type.Object({ broker: Type.Integer({ minimum: 0, maximum: maxInt32, examples: [4] }) }),
} as const;
const balance = { ...common, path: '/v1/goals/balance' } as const;
const replication = { ...common, path: '/v1/goals/replication-factor/{topic}' } as const;

const notInGateway = 'Not available in a gateway.';
const planResponseNote = `The response is the plan for all goals together. It does not wait for the moves: watch them with \`GET /v1/goals\`. ${notInGateway}`;
const revertsMoves = `Running moves are reverted, and completed ones stay. The response is the plan for the other goals. ${notInGateway}`;

/** Each route sends one request to the controller, which stores the goal and works towards it. */
export const goalRoutes: readonly Route[] = [
  jsonRoute({
    id: 'getGoals',
    method: 'GET',
    path: '/v1/goals',
    tag: 'Cluster',
    summary: 'List the goals of the controller, with their progress, obstacles and running moves',
    description: `The controller removes a goal when it is reached. ${notInGateway}`,
    response: Goals,
    async handle(_, context) {
      requireGoals(context);
      return goalsToJson(await readGoalProgress(context.cluster));
    },
  }),
  jsonRoute({
    ...retirement,
    id: 'retireBroker',
    method: 'PUT',
    summary: 'Retire a broker',
    description: `The controller moves the replicas and the vote of the broker to others, and then unregisters it. The broker may be down. ${planResponseNote}`,
    body: Type.Object({
      throttledRate,
      allowFewerReplicas: Type.Optional(
        Type.Boolean({
          description: 'Lower replication factors if too few brokers stay. Without it, such a request fails with 409 `FEWER_REPLICAS`',
        }),
      ),
    }),
    target: {
      noun: 'plan',
      facts: '`fewerReplicas`, as in `orders:2,payments:2`',
      async read({ params: { broker } }, context) {
        const { fewerReplicas } = await send(context, { retire: [broker] }, { dryRun: true });
        return { fewerReplicas: String(fewerReplicas.map(({ topic, to }) => `${topic}:${to}`)) };
      },
    },
    async handle({ params: { broker }, query, body: { allowFewerReplicas = false, ...options } }, context) {
      const goal = { retire: [broker], allowFewerReplicas };
      try {
        return await send(context, goal, { ...query, ...options });
      } catch (error) {
        if (!isTooFewBrokers(error)) throw error;
        const { fewerReplicas } = await send(context, goal, { dryRun: true });
        throw fewerReplicas.length === 0 ? error : fewerReplicasError(broker, fewerReplicas);
      }
    },
  }),
  jsonRoute({
    ...retirement,
    id: 'cancelRetirement',
    method: 'DELETE',
    summary: 'Cancel the retirement of a broker',
    description: `A broker that is already retired can then join the cluster again. ${revertsMoves}`,
    target: unfinishedGoal(({ retiring }, { broker }) => retiring.includes(Number(broker))),
    handle: ({ params, query }, context) => send(context, { cancel: true, retire: [params.broker] }, query),
  }),
  jsonRoute({
    ...balance,
    id: 'balanceCluster',
    method: 'PUT',
    summary: 'Spread replicas, leaders and bytes evenly over the brokers',
    description: planResponseNote,
    body: Type.Object({ throttledRate }),
    handle: ({ query, body }, context) => send(context, { balance: true }, { ...query, ...body }),
  }),
  jsonRoute({
    ...balance,
    id: 'cancelBalance',
    method: 'DELETE',
    summary: 'Cancel the balancing of the cluster',
    description: revertsMoves,
    target: unfinishedGoal(({ balance }) => balance),
    handle: ({ query }, context) => send(context, { cancel: true, balance: true }, query),
  }),
  jsonRoute({
    ...replication,
    id: 'changeReplicationFactor',
    method: 'PUT',
    summary: 'Change the replication factor of a topic',
    description: planResponseNote,
    body: Type.Object({
      replicationFactor: Type.Integer({ minimum: 1, maximum: maxReplicas, description: 'New replication factor' }),
      throttledRate,
    }),
    target: topicTarget,
    async handle({ params, query, body: { replicationFactor, ...options } }, context) {
      try {
        return await send(context, { replicationFactors: [{ topic: params['topic']!, replicationFactor }] }, { ...query, ...options });
      } catch (error) {
        throw isTooFewBrokers(error) ? new HttpProblem(400, error.errorName, error.message) : error;
      }
    },
  }),
  jsonRoute({
    ...replication,
    id: 'cancelReplicationFactorChange',
    method: 'DELETE',
    summary: 'Cancel the change of a replication factor',
    description: revertsMoves,
    target: unfinishedGoal(({ replicationFactors }, { topic }) => replicationFactors.some((each) => each.topic === topic)),
    handle: ({ params, query }, context) =>
      send(context, { cancel: true, replicationFactors: [{ topic: params['topic']!, replicationFactor: -1 }] }, query),
  }),
];

/** A goal as the target of a route. It exists until it is reached or canceled. */
function unfinishedGoal(
  isUnfinished: (goals: GoalProgress, params: Readonly<Record<string, unknown>>) => boolean,
): Target<{ readonly params: Readonly<Record<string, unknown>> }> {
  return {
    noun: 'goal',
    facts: 'only `*`, for a goal that is unfinished',
    changed: 'was reached or canceled in the meantime',
    async read({ params }, context) {
      requireGoals(context);
      return isUnfinished(await readGoalProgress(context.cluster), params) ? {} : undefined;
    },
  };
}

async function send(
  context: RouteContext,
  goal: GoalRequest,
  { dryRun = false, throttledRate = -1 }: { dryRun?: boolean; throttledRate?: number },
): Promise<Static<typeof Plan>> {
  requireGoals(context);
  return planToJson(await alterGoals(context.cluster, { ...goal, validateOnly: dryRun, throttledRate: BigInt(throttledRate) }), dryRun);
}

/** @throws HttpProblem 501 in a gateway */
function requireGoals({ broker }: RouteContext): void {
  if (broker === undefined)
    throw new HttpProblem(
      501,
      'UNSUPPORTED_VERSION',
      'Goals are not available in a gateway, because Apache Kafka has none. Move replicas with kafka-reassign-partitions.sh.',
    );
}

function isTooFewBrokers(error: unknown): error is KafkaError {
  return error instanceof KafkaError && error.errorName === 'INVALID_REPLICATION_FACTOR';
}

function fewerReplicasError(broker: number, fewerReplicas: Static<typeof Plan>['fewerReplicas']): HttpProblem {
  const { topic, from, to } = fewerReplicas[0]!;
  const topics = pluralize(fewerReplicas.length, 'topic');
  return new HttpProblem(
    409,
    'FEWER_REPLICAS',
    `Retiring broker ${broker} lowers the replication factor of ${topics} (${topic} from ${from} to ${to}). Nothing was changed.`,
    { details: { fewerReplicas } },
  );
}
