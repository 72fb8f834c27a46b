import type { JSX } from 'preact';
import { api } from '../../api.ts';
import { LazyTable } from '../../components/lazy-table/lazy-table.tsx';
import { useLazyRows } from '../../components/lazy-table/use-lazy-rows.ts';
import { LoadResult, NoneYet } from '../../components/load-result.tsx';
import { LongName } from '../../components/long-name.tsx';
import { PageHeader } from '../../components/page-header.tsx';
import { SearchField } from '../../components/search-field.tsx';
import { Select } from '../../components/select.tsx';
import { useLacksController } from '../../connection/health.tsx';
import { formatCount, formatCountOf } from '../../format.ts';
import { Link, pathOf, useParameter } from '../../router.tsx';
import { DeadLetterCount } from '../dead-letters/dead-letters-notice.tsx';
import { formatLag, formatLagTime, StateBadge } from './group-format.tsx';
import { CauseBadge } from './lag-causes.tsx';

type Query = NonNullable<Parameters<typeof api.listGroups>[0]>;
type Group = Awaited<ReturnType<typeof api.listGroups>>['groups'][number];

const refreshMs = 5_000;
const states = {
  '': 'All states',
  Stable: 'Stable',
  Empty: 'Empty',
  PreparingRebalance: 'Preparing rebalance',
  CompletingRebalance: 'Completing rebalance',
  Assigning: 'Assigning',
  Reconciling: 'Reconciling',
};
const types = { '': 'All types', classic: 'Classic', consumer: 'Consumer', share: 'Share', streams: 'Streams' };

/** All groups with their lag. */
export function GroupList(): JSX.Element {
  const [search, setSearch] = useParameter('search');
  const [state, setState] = useParameter('state');
  const [type, setType] = useParameter('type');
  const [sort, setSort] = useParameter('sort', 'group');
  const load = async (part: Query, signal: AbortSignal) => {
    const filter = { search, ...(state !== '' && { state }), ...(type !== '' && { type: type as NonNullable<Query['type']> }) };
    const { groups, total } = await api.listGroups({ ...filter, sort: sort as NonNullable<Query['sort']>, ...part }, { signal });
    return { rows: groups, total };
  };
  const rows = useLazyRows<Group>([load, (part, signal) => load({ ...part, lag: true }, signal)], [search, state, type, sort], {
    everyMs: refreshMs,
  });
  const isFiltered = search !== '' || state !== '' || type !== '';
  const isPartial = useLacksController();
  return (
    <>
      <PageHeader title="Groups" />
      {isPartial && <p class="notice">The groups of the missing brokers are unknown.</p>}
      <div class="toolbar">
        <SearchField things="groups" value={search} onChange={setSearch} />
        <Select aria-label="State" value={state} options={states} onChange={setState} />
        <Select aria-label="Type" value={type} options={types} onChange={setType} />
        <span class="muted" role="status">
          {rows.total !== undefined && formatCountOf(rows.total, 'group')}
        </span>
      </div>
      <LoadResult
        data={rows.total}
        error={rows.error}
        retry={rows.reload}
        what="groups"
        empty={
          rows.total === 0 &&
          !isPartial &&
          (isFiltered ? (
            'No group matches the filter.'
          ) : (
            <NoneYet what="groups">No groups yet. A group appears here when its first consumer joins.</NoneYet>
          ))
        }
      />
      {rows.total !== 0 && (
        <LazyTable<Group>
          label="Groups"
          rows={rows}
          keyOf={({ group }) => group}
          sort={sort}
          onSort={setSort}
          columns={[
            { title: 'Name', sort: 'group', render: (group) => <GroupName {...group} /> },
            { title: 'Topics', minTableWidth: 620, render: ({ topics }) => <Topics topics={topics} /> },
            {
              title: 'Why behind',
              minTableWidth: 460,
              width: 155,
              render: (group) => (group.forbidden ? <span class="muted">Needs DESCRIBE</span> : <CauseBadge group={group} />),
            },
            { title: 'Lag', isNumber: true, width: 95, sort: 'lag', render: ({ lag }) => lag !== undefined && formatLag(lag) },
            {
              title: 'Lag time',
              isNumber: true,
              width: 100,
              render: ({ lagSeconds }) => lagSeconds !== undefined && formatLagTime(lagSeconds),
            },
            {
              title: 'Dead letters',
              isNumber: true,
              width: 105,
              render: ({ group, type }) => type === 'share' && <DeadLetterCount group={group} />,
            },
            { title: 'State', width: 170, render: (group) => <StateBadge state={group.state} /> },
            { title: 'Type', width: 90, minTableWidth: 1_150, render: (group) => group.type },
            { title: 'Members', isNumber: true, width: 95, minTableWidth: 1_060, render: ({ members }) => formatCount(members) },
          ]}
        />
      )}
    </>
  );
}

function GroupName({ group }: Group): JSX.Element {
  return (
    <Link to={pathOf('groups', group)} aria-label={group}>
      <LongName name={group} />
    </Link>
  );
}

/** Shows the name of the first topic, and how many other topics there are. */
function Topics({ topics: [first, ...others] = [] }: { topics: Group['topics'] }): JSX.Element | null {
  if (first === undefined) return null;
  return (
    <span class="group-topics">
      <Link to={pathOf('topics', first)} aria-label={`Topic ${first}`}>
        <LongName name={first} />
      </Link>
      {others.length > 0 && (
        <span class="muted" title={others.join(', ')}>
          +{others.length}
        </span>
      )}
    </span>
  );
}
