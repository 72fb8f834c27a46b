import type { JSX } from 'preact';
import { LazyTable } from '../../components/lazy-table/lazy-table.tsx';
import { rowsOf } from '../../components/lazy-table/use-lazy-rows.ts';
import { LongName } from '../../components/long-name.tsx';
import { Sparkline } from '../../components/sparkline.tsx';
import { formatCount } from '../../format.ts';
import { Link, pathOf, useParameter } from '../../router.tsx';
import { formatLag, formatLagTime } from './group-format.tsx';
import type { LagHistory } from './lag-history.ts';
import type { Group, GroupChange } from './types.ts';

type Offset = Group['offsets'][number];

/** A table row: either a topic with the totals of its partitions, or one partition. */
interface Row {
  readonly topic: string;
  readonly offset?: Offset;
  readonly lag: number | string | null;
  readonly lagSeconds: number | null;
}

export interface OffsetsViewProps {
  readonly group: Group;
  readonly history: LagHistory;
  /** Starts a change to the group. Undefined if the server accepts no changes. */
  change: ((change: GroupChange) => void) | undefined;
}

/** Where the group reads in each partition, and how far behind it is. */
export function OffsetsView({ group, history, change }: OffsetsViewProps): JSX.Element {
  const [behind, setBehind] = useParameter('behind');
  const { members, offsets } = group;
  if (offsets.length === 0) return <p class="empty">The group has no committed offsets, and no partitions are assigned to it.</p>;
  // In a share group, a partition has no single owner: every member may read it.
  const isShared = group.type === 'share';
  const clients = new Map(members.map(({ member, client }) => [member, client]));
  const rows = toRows(offsets, behind !== '');
  return (
    <>
      <label class="toolbar">
        <input type="checkbox" checked={behind !== ''} onChange={({ currentTarget }) => setBehind(currentTarget.checked ? 'true' : '')} />
        Only partitions with lag
      </label>
      {rows.length === 0 ? (
        <p class="empty">{offsets.some(({ lag }) => lag === null) ? 'No partition has a known lag.' : 'The group has read all records.'}</p>
      ) : (
        <LazyTable<Row>
          label="Offsets"
          rows={rowsOf(rows)}
          keyOf={({ topic, offset }) => `${topic}/${offset?.partition ?? ''}`}
          columns={[
            { title: 'Partition', render: (row) => <Place {...row} /> },
            { title: 'Lag', isNumber: true, width: 100, render: ({ lag }) => formatLag(lag) },
            { title: 'Lag time', isNumber: true, width: 110, render: ({ lagSeconds }) => formatLagTime(lagSeconds) },
            { title: 'Lag trend', width: 125, render: ({ offset }) => offset && <LagLine offset={offset} history={history} /> },
            {
              title: isShared ? 'Start offset' : 'Offset',
              isNumber: true,
              width: 110,
              render: ({ offset }) => offset && formatCount(offset.currentOffset),
            },
            { title: 'End offset', isNumber: true, width: 110, render: ({ offset }) => offset && formatCount(offset.logEndOffset) },
            ...(isShared
              ? []
              : [
                  { title: 'Member', width: 140, render: ({ offset }: Row) => <LongName name={clients.get(offset?.member ?? '') ?? ''} /> },
                ]),
            {
              title: 'Actions',
              width: 140,
              render: ({ topic, offset }) =>
                offset === undefined ? change && <TopicActions topic={topic} change={change} /> : <NextRecordLink offset={offset} />,
            },
          ]}
        />
      )}
    </>
  );
}

function toRows(offsets: readonly Offset[], onlyBehind: boolean): Row[] {
  return [...Map.groupBy(offsets, ({ topic }) => topic)].flatMap(([topic, all]): Row[] => {
    const shown = onlyBehind ? all.filter(({ lag }) => Number(lag) > 0) : all;
    if (shown.length === 0) return [];
    const lags = all.flatMap(({ lag }) => lag ?? []).map(BigInt);
    const lag = lags.length === 0 ? null : String(lags.reduce((sum, each) => sum + each));
    const ages = all.flatMap(({ lagSeconds }) => lagSeconds ?? []);
    const total = { topic, lag, lagSeconds: ages.length === 0 ? null : Math.max(...ages) };
    return [total, ...shown.map((offset) => ({ topic, offset, lag: offset.lag, lagSeconds: offset.lagSeconds }))];
  });
}

function Place({ topic, offset }: Row): JSX.Element {
  if (offset !== undefined) return <span class="group-partition">Partition {offset.partition}</span>;
  return (
    <Link class="group-topic" to={pathOf('topics', topic)} aria-label={topic}>
      <LongName name={topic} />
    </Link>
  );
}

/**
 * @param history the lag values that this page has collected itself. They are used if the server is a gateway, because a gateway keeps no
 * history.
 */
function LagLine({ offset, history }: { offset: Offset; history: LagHistory }): JSX.Element | null {
  if (offset.lag === null) return null;
  const name = `${offset.topic}-${offset.partition}`;
  const earlier = (offset.history ?? []).filter((lag) => lag !== null);
  return <Sparkline values={earlier.length > 0 ? [...earlier, Number(offset.lag)] : history.of(name)} label={`Recent lag of ${name}`} />;
}

function TopicActions({ topic, change }: { topic: string; change(change: GroupChange): void }): JSX.Element {
  return (
    <span class="group-actions">
      <button type="button" class="plain" aria-label={`Reset offsets of ${topic}`} onClick={() => change({ type: 'reset', topic })}>
        Reset
      </button>
      <button
        type="button"
        class="plain danger"
        aria-label={`Delete offsets of ${topic}`}
        onClick={() => change({ type: 'delete offsets', topic })}
      >
        Delete
      </button>
    </span>
  );
}

function NextRecordLink({ offset: { topic, partition, currentOffset, lag } }: { offset: Offset }): JSX.Element | null {
  if (currentOffset === null || !(Number(lag) > 0)) return null;
  return (
    <Link
      to={`${pathOf('topics', topic, 'records')}?${new URLSearchParams({ partition: String(partition), from: 'offset', offset: String(currentOffset) })}`}
    >
      Next record
    </Link>
  );
}
