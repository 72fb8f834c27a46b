import Type, { type Static } from 'typebox';
import { deleteGroup } from '#admin';
import {
  causeNames,
  committedOffsets,
  countGroupMembers,
  countUnreadRecords,
  diagnoseGroup,
  diagnoseListedGroups,
  findForbiddenGroups,
  listGroupStates,
  nameOf,
  overviewAsJson,
} from '#client';
import { matchRank, pageOf, pageParameters, pageProperties } from '../route/page.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { Int64, nullable, oneOf, text } from '../route/schemas.ts';
import { offsetsTarget } from './offsets-target.ts';

const properties = {
  group: Type.String(),
  type: Type.String({ description: '`classic`, `consumer`, `share` or `streams`' }),
  state: Type.String({ description: 'State of the group, such as `Stable` or `Empty`' }),
  coordinator: Type.Integer({ description: 'Id of the broker that coordinates the group' }),
};
const lag = nullable(Int64, 'Number of offsets that the group has not read yet: 0 if no record waits, `null` without a committed offset');
const lagSeconds = nullable(Type.Number(), 'Age of the first record that the group has not read yet. `null` if unknown');

const LagCause = Type.Object(
  {
    cause: oneOf(causeNames),
    level: oneOf(['problem', 'note'], 'A `note` needs no action yet'),
    title: Type.String(),
    evidence: Type.String({ description: 'What was observed, with its numbers' }),
    nextStep: Type.String(),
    topic: Type.Optional(Type.String()),
    partition: Type.Optional(Type.Integer({ description: 'The partition that is affected most' })),
    offset: Type.Optional(Int64),
    transactionalId: Type.Optional(Type.String()),
  },
  { title: 'LagCause' },
);
const isBehind = Type.Boolean({
  description: 'Whether records have waited for too long (usually 30 s), cannot be read, or are being lost',
});
const causes = Type.Array(LagCause, { description: 'Why records wait, the most important reason first. Never empty if `isBehind`' });
/** Number of samples in one hour. The brokers take a sample every 10 s, and keep the last hour. */
const samplesOfAnHour = 360;

/** A group without the details of its members and offsets. */
export const ListedGroup = Type.Object(
  {
    ...properties,
    protocol: nullable(Type.String()),
    members: nullable(Type.Integer(), 'Number of members'),
    forbidden: Type.Optional(
      Type.Boolean({ description: 'True if the user lacks DESCRIBE on the group. Its members and lag are then unknown' }),
    ),
    lag: Type.Optional(lag),
    lagSeconds: Type.Optional(lagSeconds),
    isBehind: Type.Optional(isBehind),
    causes: Type.Optional(causes),
    topics: Type.Optional(Type.Array(Type.String(), { description: 'The topics that the group reads or has read' })),
  },
  { title: 'ListedGroup' },
);

const Partitions = Type.Array(Type.Object({ topic: Type.String(), partition: Type.Integer() }));

const Member = Type.Object(
  {
    member: Type.String({ description: 'Member id' }),
    instance: nullable(Type.String(), '`group.instance.id` of a static member'),
    client: Type.String({ description: 'Client id' }),
    host: Type.String(),
    epoch: nullable(Type.Integer(), 'Member epoch. `null` in classic groups'),
    subscription: nullable(Type.Array(Type.String()), 'Subscribed topics, and a regular expression between slashes. `null` if unknown'),
    partitions: nullable(Partitions, 'The assignment, if it can be decoded'),
    standby: Type.Optional(
      Type.Unsafe<Static<typeof Partitions>>({ ...Partitions, description: 'Standby replicas, only in streams groups' }),
    ),
  },
  { title: 'GroupMember' },
);

const GroupOffset = Type.Object(
  {
    topic: Type.String(),
    partition: Type.Integer(),
    currentOffset: nullable(
      Int64,
      'The committed offset, from which the group continues. For a share group, the start offset: all records before it are complete',
    ),
    lastStableOffset: nullable(
      Int64,
      'Start of the oldest open transaction, or the log end offset. Consumers with read_committed stop here',
    ),
    logEndOffset: nullable(Int64),
    lag: nullable(Int64),
    lagSeconds,
    metadata: nullable(Type.String()),
    member: nullable(Type.String(), 'The member that reads the partition'),
    history: Type.Optional(
      Type.Array(nullable(Type.Number()), {
        description: 'The lag every 10 s for up to five minutes, oldest first. `null` if it was unknown. Empty in a gateway',
      }),
    ),
  },
  { title: 'GroupOffset' },
);

const sortKeys = ['group', '-group', 'lag', '-lag', 'match'] as const;

export const groupRoutes: readonly Route[] = [
  jsonRoute({
    id: 'listGroups',
    method: 'GET',
    path: '/v1/groups',
    tag: 'Groups',
    summary: 'List groups',
    query: Type.Object({
      search: Type.Optional(text('text', { description: 'Text that the group id contains (not case-sensitive)' })),
      type: Type.Optional(oneOf(['classic', 'consumer', 'share', 'streams'])),
      state: Type.Optional(text('identifier', { description: 'Only groups in this state, such as `Stable` or `Empty`' })),
      sort: Type.Optional(
        oneOf(sortKeys, 'Sort order (default: `group`). A minus sign reverses it. `match`: ids that start with `search` first'),
      ),
      lag: Type.Optional(
        Type.Boolean({ description: 'Add the lag of each group, its causes and its topics. This needs requests to all brokers' }),
      ),
      ...pageParameters,
    }),
    response: Type.Object({ groups: Type.Array(ListedGroup), ...pageProperties }),
    async handle({ headers, query }, { clock, cluster }) {
      const searched = query.search?.toLowerCase() ?? '';
      const state = query.state?.toLowerCase();
      const { sort = 'group' } = query;
      const groups = (await listGroupStates(cluster)).filter(
        (group) =>
          group.groupId.toLowerCase().includes(searched) &&
          (query.type ?? group.type) === group.type &&
          (state === undefined || state === group.state.toLowerCase()),
      );
      const unread = sort.endsWith('lag') ? await countUnreadRecords(cluster, groups) : undefined;
      const { page, total, next } = await pageOf(groups, {
        clock,
        path: '/v1/groups',
        headers,
        query,
        nameOf: ({ groupId }) => groupId,
        rankOf: ({ groupId }) => (sort === 'match' ? matchRank(groupId, searched) : rankOfLag(unread?.get(groupId) ?? null)),
        isDescending: sort.startsWith('-'),
      });
      const members = await countGroupMembers(cluster, page);
      const forbidden = await findForbiddenGroups(
        cluster,
        page.map(({ groupId }) => groupId).filter((groupId) => !members.has(groupId)),
      );
      const lags = query.lag ? await diagnoseListedGroups(cluster, page, members) : undefined;
      const listed = page.map(({ groupId, type, state, coordinator, protocolType }) => {
        const { history: _, ...diagnosed } = lags?.get(groupId) ?? { lag: null, lagSeconds: null, history: undefined };
        return {
          group: groupId,
          type,
          state,
          coordinator,
          protocol: protocolType || null,
          members: members.get(groupId) ?? null,
          ...(forbidden.has(groupId) && { forbidden: true }),
          ...(lags && diagnosed),
        };
      });
      return { groups: listed, total, next };
    },
  }),
  jsonRoute({
    id: 'getGroup',
    method: 'GET',
    path: '/v1/groups/{group}',
    tag: 'Groups',
    summary: 'Describe a group with its members, offsets and lag, and say why it is behind',
    query: Type.Object({ history: Type.Optional(Type.Boolean({ description: 'Add the earlier lag of the group and of each partition' })) }),
    response: Type.Object({
      ...properties,
      assignor: nullable(Type.String()),
      members: Type.Array(Member),
      lag,
      lagSeconds,
      isBehind,
      causes,
      offsets: Type.Array(GroupOffset),
      history: Type.Optional(
        Type.Array(Type.Object({ timestamp: Type.Number({ description: 'Milliseconds since 1970' }), lag: Type.Number() }), {
          description: 'Oldest first. Starts when the broker became the coordinator of the group. Empty in a gateway',
        }),
      ),
    }),
    async handle({ params, query }, { clock, cluster }) {
      const diagnosed = await diagnoseGroup(cluster, params['group']!, query.history ? { maxSamples: samplesOfAnHour } : undefined);
      const { members, ...overview } = overviewAsJson(diagnosed);
      const now = clock.now();
      const lags = new Map(diagnosed.history?.partitions.map((each) => [nameOf(each), each.lags]));
      return {
        ...overview,
        ...(query.history && {
          history: (diagnosed.history?.samples ?? []).map(({ ageMs, lag }) => ({ timestamp: now - ageMs, lag })),
          offsets: overview.offsets.map((offset) => ({
            ...offset,
            history: (lags.get(nameOf(offset)) ?? []).map((lag) => (Number.isNaN(lag) ? null : lag)),
          })),
        }),
        members: members.map(({ partitions, standby, ...member }) => ({
          ...member,
          partitions: partitions && [...partitions],
          ...(standby && { standby: [...standby] }),
        })),
      };
    },
  }),
  jsonRoute({
    id: 'deleteGroup',
    method: 'DELETE',
    path: '/v1/groups/{group}',
    tag: 'Groups',
    summary: 'Delete a group with its committed offsets',
    description: 'Fails with 409 while the group has members.',
    target: offsetsTarget,
    async handle({ params }, { cluster }) {
      await deleteGroup(cluster, params['group']!);
      return undefined;
    },
  }),
  jsonRoute({
    id: 'getGroupOffsets',
    method: 'GET',
    path: '/v1/groups/{group}/offsets',
    tag: 'Groups',
    summary: 'List the committed offsets of a group',
    response: Type.Object({
      offsets: Type.Array(Type.Object({ topic: Type.String(), partition: Type.Integer(), offset: Int64, metadata: Type.String() })),
    }),
    async handle({ params }, { cluster }) {
      const offsets = await committedOffsets(cluster, params['group']!);
      return { offsets: offsets.map(({ topic, partition, offset, metadata }) => ({ topic, partition, offset, metadata })) };
    },
  }),
];

/**
 * Returns the sort rank of a lag, as an integer. An unknown lag ranks between a lag of 0 and a lag of 1, because a group that has never
 * committed may have unread records.
 */
function rankOfLag(lag: bigint | null): number {
  return lag === null ? 1 : 2 * Number(lag);
}
