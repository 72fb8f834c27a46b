import type { JSX } from 'preact';
import { DataTable } from '../../components/data-table.tsx';
import { Link, pathOf } from '../../router.tsx';
import type { Group } from './types.ts';

type Member = Group['members'][number];

export function MembersView({ members }: { members: readonly Member[] }): JSX.Element {
  if (members.length === 0) return <p class="empty">No consumer is connected.</p>;
  return (
    <DataTable<Member>
      label="Members"
      rows={members}
      keyOf={({ member }) => member}
      columns={[
        { title: 'Client id', class: 'long', render: ({ client }) => client },
        { title: 'Host', render: ({ host }) => host },
        {
          title: 'Subscription',
          render: ({ subscription }) => subscription?.map((topic) => <div key={topic}>{topic}</div>) ?? <span class="muted">Unknown</span>,
        },
        { title: 'Assignment', class: 'wide', render: (member) => <Assignment member={member} /> },
        { title: 'Member id', class: 'long', render: ({ member, instance }) => <MemberId member={member} instance={instance} /> },
      ]}
    />
  );
}

function Assignment({ member: { partitions, standby = [] } }: { member: Member }): JSX.Element {
  if (partitions === null) return <span class="muted">Unknown format</span>;
  return (
    <>
      {partitions.length === 0 ? <span class="muted">No partitions</span> : <Partitions partitions={partitions} />}
      {standby.length > 0 && (
        <div title="Standby replicas: copies of the state for these partitions">
          <span class="muted">Standby</span>
          <Partitions partitions={standby} />
        </div>
      )}
    </>
  );
}

function Partitions({ partitions }: { partitions: NonNullable<Member['partitions']> }): JSX.Element {
  return (
    <>
      {[...Map.groupBy(partitions, ({ topic }) => topic)].map(([topic, assigned]) => (
        <div key={topic}>
          <Link to={pathOf('topics', topic)}>{topic}</Link>: {formatPartitions(assigned.map(({ partition }) => partition))}
        </div>
      ))}
    </>
  );
}

/** Formats partitions with ranges: `0-3, 7`. */
function formatPartitions(partitions: readonly number[]): string {
  const ranges: [first: number, last: number][] = [];
  for (const partition of partitions.toSorted((a, b) => a - b)) {
    const range = ranges.at(-1);
    if (range !== undefined && range[1] === partition - 1) range[1] = partition;
    else ranges.push([partition, partition]);
  }
  return ranges.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(', ');
}

function MemberId({ member, instance }: Pick<Member, 'member' | 'instance'>): JSX.Element {
  return (
    <>
      <code>{member}</code>
      {instance !== null && <div class="muted">Static member {instance}</div>}
    </>
  );
}
