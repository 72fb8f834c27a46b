import Type, { type Static } from 'typebox';
import {
  applyOffsetReset,
  commitAsNonMember,
  listPartitionsInScope,
  listPartitionsToReset,
  planReset,
  type ResetScope,
  type ResetTarget,
} from '#admin';
import { type Cluster, deleteOffsets, deleteShareOffsets, describeGroup, nameOf, type OffsetToCommit } from '#client';
import { KafkaError } from '#protocol';
import { datetimeExamples, durationExamples, offsetsFact, parseDatetime, parseDuration } from '#text';
import { HttpProblem, httpProblemOfErrorCode, invalidRequestError, quote } from '../errors/problem.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { dryRun, Int64, maxListItems, nullable, oneOf, text } from '../route/schemas.ts';
import { offsetsTarget } from './offsets-target.ts';

const partition = Type.Integer({ minimum: 0 });
const Offset = Type.Object(
  {
    topic: text('topicName'),
    partition,
    offset: Type.Integer({ minimum: 0, description: 'Offset of the record that the group reads next' }),
    metadata: Type.Optional(text('text')),
  },
  { title: 'OffsetToCommit' },
);

const Reset = Type.Object(
  {
    to: Type.Optional(oneOf(['earliest', 'latest', 'current'], 'The first record, the end, or the committed offset')),
    toOffset: Type.Optional(Type.Integer({ description: 'This offset' })),
    shiftBy: Type.Optional(Type.Integer({ description: 'The committed offset plus this number' })),
    toDatetime: Type.Optional(text('text', { description: 'The first record from this time on, such as `2026-11-25T08:30:00.000`' })),
    byDuration: Type.Optional(text('text', { description: 'How far to go back in time, such as `90s`, `1h30m` or `PT1H`' })),
    offsets: Type.Optional(Type.Array(Offset, { minItems: 1, maxItems: maxListItems, description: 'An offset for each partition' })),
    topics: Type.Optional(
      Type.Array(
        Type.Union([
          text('topicName'),
          Type.Object({ topic: text('topicName'), partitions: Type.Array(partition, { maxItems: maxListItems }) }),
        ]),
        {
          minItems: 1,
          maxItems: maxListItems,
          description: 'Topics, or some of their partitions, as in `["test",{"topic":"orders","partitions":[0,1]}]`',
        },
      ),
    ),
    allTopics: Type.Optional(
      Type.Boolean({ description: 'All topics with a committed offset. `shiftBy` and `current` leave out the partitions without one' }),
    ),
  },
  { examples: [{ to: 'earliest', topics: ['orders'] }] },
);

export const groupOffsetRoutes: readonly Route[] = [
  jsonRoute({
    id: 'commitGroupOffsets',
    method: 'PUT',
    path: '/v1/groups/{group}/offsets',
    tag: 'Groups',
    summary: 'Commit offsets for a group without members',
    description:
      'Commits all offsets, or none if a partition does not exist. Other offsets of the group do not change. Creates the group if it does ' +
      'not exist. Fails with 409 while the group has members.',
    body: Type.Object({ offsets: Type.Array(Offset, { minItems: 1, maxItems: maxListItems }) }),
    async handle({ params, body }, { cluster }) {
      const offsets = toOffsetsToCommit(body.offsets);
      // Fails before the commit if a partition does not exist.
      await listPartitionsInScope(cluster, params['group']!, scopeOfOffsets(offsets));
      await commitAsNonMember(cluster, params['group']!, offsets);
      return undefined;
    },
  }),
  jsonRoute({
    id: 'resetGroupOffsets',
    method: 'POST',
    path: '/v1/groups/{group}/offsets/reset',
    tag: 'Groups',
    summary: 'Reset the committed offsets of a group',
    description:
      'Needs one key for the new position. Needs `topics` or `allTopics` too, unless the key is `offsets`. The reset takes effect immediately. ' +
      'With `dryRun=true`, the response only shows the new offsets. Fails with 409 while the group has members.',
    query: Type.Object({ dryRun }),
    body: Reset,
    response: Type.Object({
      group: Type.String(),
      dryRun: Type.Boolean(),
      offsets: Type.Array(
        Type.Object({
          topic: Type.String(),
          partition: Type.Integer(),
          currentOffset: nullable(Int64),
          newOffset: Int64,
          logStartOffset: Int64,
        }),
      ),
    }),
    target: {
      ...offsetsTarget,
      async read({ params, body }, { cluster }) {
        const places = await listPartitionsInScope(cluster, params['group']!, scopeOfReset(body));
        return { offsets: offsetsFact(await planReset(cluster, params['group']!, places, { to: 'current' })) };
      },
    },
    async handle({ params, query, body }, { clock, cluster }) {
      const group = params['group']!;
      const target = targetOfReset(body, clock.now());
      const scope = scopeOfReset(body);
      const plan = await planReset(cluster, group, await listPartitionsToReset(cluster, group, scope, target), target);
      if (!query.dryRun && plan.length > 0) await applyOffsetReset(cluster, group, plan);
      return { group, dryRun: query.dryRun ?? false, offsets: plan };
    },
  }),
  jsonRoute({
    id: 'deleteGroupOffsets',
    method: 'DELETE',
    path: '/v1/groups/{group}/offsets',
    tag: 'Groups',
    summary: 'Delete the committed offsets of a group for a topic',
    query: Type.Object({ topic: text('topicName'), partition: Type.Optional(partition) }),
    target: offsetsTarget,
    async handle({ params, query }, { cluster }) {
      const partitions = query.partition === undefined ? 'all' : [query.partition];
      await deleteOffsetsOf(cluster, params['group']!, [{ topic: query.topic, partitions }]);
      return undefined;
    },
  }),
];

/** @throws HttpProblem 400 if a partition appears twice */
function toOffsetsToCommit(offsets: readonly Static<typeof Offset>[]): OffsetToCommit[] {
  if (new Set(offsets.map(nameOf)).size < offsets.length)
    throw invalidRequestError('"offsets" contains a partition twice; specify each partition once.');
  return offsets.map((each) => ({ ...each, offset: BigInt(each.offset) }));
}

function scopeOfOffsets(offsets: readonly { topic: string; partition: number }[]): ResetScope {
  return offsets.map(({ topic, partition }) => ({ topic, partitions: [partition] }));
}

const targetKeys = ['to', 'toOffset', 'shiftBy', 'toDatetime', 'byDuration', 'offsets'] as const;

/** @throws HttpProblem 400 */
function targetOfReset(reset: Static<typeof Reset>, now: number): ResetTarget {
  if (targetKeys.filter((key) => key in reset).length !== 1)
    throw invalidRequestError(`Specify the new position with exactly one of ${targetKeys.map((key) => `"${key}"`).join(', ')}.`);
  const { to, toOffset, shiftBy, toDatetime, byDuration, offsets } = reset;
  if (to !== undefined) return { to };
  if (toOffset !== undefined) return { to: 'offset', offset: BigInt(toOffset) };
  if (shiftBy !== undefined) return { to: 'shift', by: BigInt(shiftBy) };
  if (offsets !== undefined) return { to: 'given', offsets: toOffsetsToCommit(offsets) };
  if (byDuration !== undefined) {
    const durationMs = parseDuration(byDuration);
    if (durationMs === undefined)
      throw invalidRequestError(`"byDuration" must be a duration, not ${quote(byDuration)}. Use for example ${durationExamples}.`);
    return { to: 'time', timestamp: BigInt(now - durationMs) };
  }
  const time = parseDatetime(toDatetime!);
  if (time === undefined)
    throw invalidRequestError(`"toDatetime" must be a date and time, not ${quote(toDatetime!)}. Use for example ${datetimeExamples}.`);
  return { to: 'time', timestamp: BigInt(time) };
}

/** @throws HttpProblem 400 */
function scopeOfReset({ offsets, topics, allTopics }: Static<typeof Reset>): ResetScope {
  if (offsets !== undefined) {
    if (topics === undefined && allTopics === undefined) return scopeOfOffsets(offsets);
    throw invalidRequestError('"offsets" already selects the partitions; remove "topics" and "allTopics".');
  }
  if ((allTopics === true) === (topics !== undefined))
    throw invalidRequestError('Select the partitions to reset with either "topics" or "allTopics": true.');
  return topics?.map((each) => (typeof each === 'string' ? { topic: each, partitions: 'all' as const } : each)) ?? 'committed';
}

/**
 * Deletes committed offsets of a group, or the start offsets of a share group.
 * @throws HttpProblem 409 if members of the group read the topic
 */
async function deleteOffsetsOf(cluster: Cluster, group: string, scope: Exclude<ResetScope, 'committed'>): Promise<void> {
  let outcomes: Awaited<ReturnType<typeof deleteOffsets>>;
  try {
    outcomes = await deleteOffsets(cluster, group, await listPartitionsInScope(cluster, group, scope));
  } catch (error) {
    // If the group is a share group, delete its start offsets, because share groups have no committed offsets.
    const isUnknown = error instanceof KafkaError && error.errorName === 'GROUP_ID_NOT_FOUND';
    if (!isUnknown || (await describeGroup(cluster, group)).type !== 'share') throw error;
    if (scope.some(({ partitions }) => partitions !== 'all'))
      throw new HttpProblem(
        400,
        'INVALID_REQUEST',
        'The offsets of a share group can only be deleted for whole topics. Leave out "partition".',
      );
    const topics = scope.map(({ topic }) => topic);
    return deleteShareOffsets(cluster, group, topics);
  }
  const failed = outcomes.find(({ errorCode }) => errorCode !== 'NONE');
  if (failed?.errorCode === 'GROUP_SUBSCRIBED_TO_TOPIC')
    throw new HttpProblem(409, 'GROUP_SUBSCRIBED_TO_TOPIC', `Members of group ${group} are reading ${failed.topic}. Stop them first.`);
  if (failed !== undefined) throw httpProblemOfErrorCode(failed.errorCode, 'write', `The offset of ${nameOf(failed)} was not deleted.`);
}
