import Type, { type Static } from 'typebox';
import type { GoalPlan, GoalProgress } from '#admin';
import { maxListedMoves } from '#protocol/extensions/cluster-goals.ts';
import { Int64, nullable } from '../route/schemas.ts';

const brokerIds = (description: string) => Type.Array(Type.Integer(), { description });

const Move = Type.Object(
  {
    topic: Type.String(),
    partition: Type.Integer(),
    from: brokerIds('Replicas before the move. The first one is the preferred leader'),
    to: brokerIds('Replicas after the move'),
    bytes: Int64,
  },
  { title: 'Move' },
);

const Load = Type.Object(
  { replicas: Type.Integer(), leaders: Type.Integer({ description: 'Number of preferred leaders' }), bytes: Int64 },
  { title: 'BrokerLoad' },
);

const Obstacle = Type.Object(
  {
    kind: Type.String({
      description: '`broker-down`, `no-leader`, `too-few-brokers`, `out-of-sync`, `damaged-replica`, `disk-full`, `throttle` or `voters`',
    }),
    broker: nullable(Type.Integer(), 'The broker that causes the obstacle, if it is a single one'),
    message: Type.String({ description: 'The cause and the fix' }),
  },
  { title: 'Obstacle' },
);

/** The work that is left until all goals are reached. */
const work = {
  remainingMoves: Type.Integer({ description: 'Number of partitions whose replicas or preferred leader must change' }),
  remainingBytes: Int64,
  remainingMs: nullable(Int64, 'Estimated time to copy the remaining bytes. `null` if it is unknown'),
  throttledRate: nullable(Int64, 'Bytes per second that each broker may copy. `null` without a limit'),
  obstacles: Type.Array(Obstacle, { description: 'Why the controller cannot continue with a part of its goals' }),
};

export const Plan = Type.Object(
  {
    dryRun: Type.Boolean(),
    ...work,
    moves: Type.Array(Move, { description: `The first ${maxListedMoves} moves` }),
    fewerReplicas: Type.Array(Type.Object({ topic: Type.String(), from: Type.Integer(), to: Type.Integer() }), {
      description: 'Topics whose replication factor a retirement lowers',
    }),
    brokers: Type.Array(Type.Object({ id: Type.Integer(), rack: nullable(Type.String()), before: Load, after: Load })),
    voters: Type.Object({ before: brokerIds('Voters of the metadata quorum'), after: brokerIds('Voters when all goals are reached') }),
    warnings: Type.Array(Type.String(), { description: 'What will not work when the goals are reached, and the fix' }),
  },
  { title: 'Plan' },
);

export const Goals = Type.Object(
  {
    done: Type.Boolean({ description: 'Whether no goal is left' }),
    retiring: brokerIds('Brokers whose retirement is not complete'),
    retired: brokerIds('Brokers that have left the cluster. You can stop them'),
    balance: Type.Boolean({ description: 'Whether the controller is balancing the cluster' }),
    replicationFactors: Type.Array(Type.Object({ topic: Type.String(), replicationFactor: Type.Integer() }), {
      description: 'Replication factors that are not reached yet',
    }),
    ...work,
    completedMoves: Type.Integer({ description: 'Starts at 0 again after a controller election, as does `completedBytes`' }),
    completedBytes: Int64,
    runningMoves: Type.Array(Type.Object({ ...Move.properties, copiedBytes: Int64 }), {
      description: `The first ${maxListedMoves} running reassignments, also those that Kafka's tools have started`,
    }),
  },
  { title: 'Goals' },
);

export function planToJson(plan: GoalPlan, dryRun: boolean): Static<typeof Plan> {
  return {
    dryRun,
    ...workToJson(plan),
    moves: plan.moves.map(moveToJson),
    fewerReplicas: plan.fewerReplicas.map(({ topic, from, to }) => ({ topic, from, to })),
    brokers: plan.brokers.map(({ brokerId, rack, before, after }) => ({ id: brokerId, rack, before, after })),
    voters: { before: [...plan.votersBefore], after: [...plan.votersAfter] },
    warnings: [...plan.warnings],
  };
}

export function goalsToJson(progress: GoalProgress): Static<typeof Goals> {
  const { retiring, retired, balance, replicationFactors, completedMoves, completedBytes, runningMoves } = progress;
  return {
    done: retiring.length === 0 && !balance && replicationFactors.length === 0,
    retiring: [...retiring],
    retired: [...retired],
    balance,
    replicationFactors: replicationFactors.map(({ topic, replicationFactor }) => ({ topic, replicationFactor })),
    ...workToJson(progress),
    completedMoves,
    completedBytes,
    runningMoves: runningMoves.map((move) => ({ ...moveToJson(move), copiedBytes: move.copiedBytes })),
  };
}

function workToJson({ remainingMoves, remainingBytes, remainingMs, throttledRate, obstacles }: GoalPlan | GoalProgress) {
  return {
    remainingMoves,
    remainingBytes,
    remainingMs: remainingMs < 0n ? null : remainingMs,
    throttledRate: throttledRate < 0n ? null : throttledRate,
    obstacles: obstacles.map(({ kind, brokerId, message }) => ({ kind, broker: brokerId < 0 ? null : brokerId, message })),
  };
}

function moveToJson({ topic, partition, from, to, bytes }: GoalPlan['moves'][number]): Static<typeof Move> {
  return { topic, partition, from: [...from], to: [...to], bytes };
}
