import type { JSX } from 'preact';
import type { ListedGroup } from '#http/client/index.ts';
import { api, type Loaded, useLoad } from '../../api.ts';
import { DataTable } from '../../components/data-table.tsx';
import { LoadResult, NoneYet } from '../../components/load-result.tsx';
import { LongName } from '../../components/long-name.tsx';
import { formatCountOf } from '../../format.ts';
import { Link, pathOf } from '../../router.tsx';
import { formatLag, formatLagTime } from '../groups/group-format.tsx';
import { CauseBadge, urgencyOf } from '../groups/lag-causes.tsx';
import { Section } from './section.tsx';

const title = 'Groups that are behind';
/**
 * Refresh interval, equal to the brokers' sampling interval for lag. A refresh is costly, because sorting by lag reads the offsets of all
 * groups.
 */
const refreshMs = 10_000;
const maxDiagnosed = 1_000;
const maxRows = 8;

type Groups = Loaded<Awaited<ReturnType<typeof api.listGroups>>>;

/** Loads the groups with the most lag, and the causes of their lag. */
export function useGroupsByLag(): Groups {
  return useLoad((signal) => api.listGroups({ sort: '-lag', lag: true, limit: maxDiagnosed }, { signal }), [], { everyMs: refreshMs });
}

/** Lists the groups that are behind. Includes groups for which the size or the cause of the lag is unknown. */
export function GroupsBehind({ groups: { data, error, reload } }: { groups: Groups }): JSX.Element {
  const behind = (data?.groups ?? []).filter(({ isBehind }) => isBehind);
  // The group with the most lag always gets a row.
  const shown = [...behind.slice(0, 1), ...behind.slice(1).sort(mostUrgentFirst)].slice(0, maxRows).sort(mostUrgentFirst);
  const forbidden = data?.groups.filter((group) => group.forbidden).length ?? 0;
  // `causes` is undefined, not empty, if the group's coordinator did not respond.
  const unanswered = data?.groups.filter((group) => group.causes === undefined && !group.forbidden).length ?? 0;
  return (
    <Section title={title} action={<Link to="/groups?sort=-lag">All groups</Link>}>
      <LoadResult
        data={data}
        error={error}
        retry={reload}
        what="groups"
        empty={data !== undefined && behind.length + unanswered + forbidden === 0 && explainEmptyList(data.groups)}
      />
      {unanswered > 0 && <p class="notice warning">No answer about {formatCountOf(unanswered, 'group')}.</p>}
      {forbidden > 0 && (
        <p class="notice">The lag of {formatCountOf(forbidden, 'group')} is hidden. An ACL must allow DESCRIBE on the group.</p>
      )}
      {behind.length > 0 && (
        <DataTable<ListedGroup>
          label={title}
          rows={shown}
          keyOf={({ group }) => group}
          columns={[
            {
              title: 'Group',
              class: 'overview-name',
              render: ({ group }) => (
                <Link to={pathOf('groups', group)} aria-label={group}>
                  <LongName name={group} />
                </Link>
              ),
            },
            { title: 'Why behind', render: (group) => <CauseBadge group={group} /> },
            { title: 'Lag', isNumber: true, render: ({ lag }) => formatLag(lag) },
            { title: 'Lag time', isNumber: true, render: ({ lagSeconds }) => formatLagTime(lagSeconds) },
          ]}
        />
      )}
      {behind.length > maxRows && <p class="muted">And {formatCountOf(behind.length - maxRows, 'more group')}.</p>}
      {data !== undefined && data.total > maxDiagnosed && (
        <p class="muted">Only the {formatCountOf(maxDiagnosed, 'group')} with the most lag were checked.</p>
      )}
    </Section>
  );
}

/** Sorts a stuck group before an unused group, even if the stuck group has less lag. */
function mostUrgentFirst(a: ListedGroup, b: ListedGroup): number {
  return urgencyOf(b.causes![0]!) - urgencyOf(a.causes![0]!);
}

function explainEmptyList(groups: readonly ListedGroup[]): JSX.Element | string {
  if (groups.length === 0) return <NoneYet what="groups">No groups yet.</NoneYet>;
  if (groups.some(({ lag }) => Number(lag) > 0)) return 'Some groups have lag, but their records have not waited for long.';
  return groups.some(({ lag }) => lag === null)
    ? 'The lag of some groups is unknown, but no problem was found so far.'
    : 'No group is behind.';
}
