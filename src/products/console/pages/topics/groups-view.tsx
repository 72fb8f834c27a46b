import type { JSX } from 'preact';
import { api } from '../../api.ts';
import { LazyTable } from '../../components/lazy-table/lazy-table.tsx';
import { useLazyRows } from '../../components/lazy-table/use-lazy-rows.ts';
import { LoadResult, NoneYet } from '../../components/load-result.tsx';
import { LongName } from '../../components/long-name.tsx';
import { formatCount } from '../../format.ts';
import { Link, pathOf } from '../../router.tsx';
import { formatLag, formatLagTime, StateBadge } from '../groups/group-format.tsx';
import type { TopicViewProps } from './types.ts';

type Group = Awaited<ReturnType<typeof api.listTopicGroups>>['groups'][number];

const refreshMs = 5_000;

/** The groups that read a topic, with their lag in this topic. */
export function GroupsView({ topic }: TopicViewProps): JSX.Element {
  const rows = useLazyRows<Group>(
    [
      async (part, signal) => {
        const { groups, total } = await api.listTopicGroups({ topic, ...part }, { signal });
        return { rows: groups, total };
      },
    ],
    [topic],
    { everyMs: refreshMs },
  );
  if (rows.total === 0 && rows.error === undefined)
    return (
      <NoneYet what="groups of this topic">
        No group reads this topic. A group appears here when one of its consumers reads the topic or commits an offset.
      </NoneYet>
    );
  return (
    <>
      <LoadResult data={rows.total} error={rows.error} retry={rows.reload} what="groups" />
      <LazyTable<Group>
        label="Groups"
        rows={rows}
        keyOf={({ group }) => group}
        columns={[
          {
            title: 'Group',
            render: ({ group }) => (
              <Link to={pathOf('groups', group)} aria-label={group}>
                <LongName name={group} />
              </Link>
            ),
          },
          { title: 'Lag', isNumber: true, width: 100, render: ({ lag }) => formatLag(lag) },
          { title: 'Lag time', isNumber: true, width: 110, render: ({ lagSeconds }) => formatLagTime(lagSeconds) },
          { title: 'State', width: 170, render: ({ state }) => <StateBadge state={state} /> },
          { title: 'Members', isNumber: true, width: 95, render: ({ members }) => formatCount(members) },
        ]}
      />
    </>
  );
}
