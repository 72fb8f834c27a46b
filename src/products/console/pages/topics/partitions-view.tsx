import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { formatBytes } from '#text';
import { api, useLoad } from '../../api.ts';
import { LazyTable } from '../../components/lazy-table/lazy-table.tsx';
import { rowsOf } from '../../components/lazy-table/use-lazy-rows.ts';
import { LoadResult } from '../../components/load-result.tsx';
import { useLacksController } from '../../connection/health.tsx';
import { formatCount, formatRate } from '../../format.ts';
import { Rates } from '../../rates.ts';
import { Link, pathOf } from '../../router.tsx';
import type { TopicViewProps } from './types.ts';

type Partition = Awaited<ReturnType<typeof api.listPartitions>>['partitions'][number];

const refreshMs = 2_000;

/** The partitions of a topic with their leaders, replicas, offsets, sizes and rates. */
export function PartitionsView({ topic }: TopicViewProps): JSX.Element {
  const isStale = useLacksController();
  const rates = useRef(new Rates()).current;
  const { data, error, reload } = useLoad(
    async (signal) => {
      const { partitions } = await api.listPartitions({ topic }, { signal });
      for (const { partition, latestOffset } of partitions) rates.add(partition, latestOffset);
      return partitions;
    },
    [topic],
    { everyMs: refreshMs },
  );
  return (
    <>
      <LoadResult data={data} error={error} retry={reload} what="partitions" />
      {data !== undefined && (
        <LazyTable<Partition>
          label="Partitions"
          rows={rowsOf(data)}
          keyOf={({ partition }) => partition}
          columns={[
            {
              title: 'Partition',
              width: 90,
              render: ({ partition }) => <Link to={`${pathOf('topics', topic, 'records')}?partition=${partition}`}>{partition}</Link>,
            },
            {
              title: 'Leader',
              width: 120,
              render: ({ leader }) =>
                isStale ? 'Unknown' : leader === null ? <span class="badge bad">No leader</span> : `Broker ${leader}`,
            },
            { title: 'Replicas', render: (partition) => <Replicas partition={partition} /> },
            { title: 'Start offset', isNumber: true, width: 120, render: ({ earliestOffset }) => formatCount(earliestOffset) },
            { title: 'End offset', isNumber: true, width: 120, render: ({ latestOffset }) => formatCount(latestOffset) },
            { title: 'Records/s', isNumber: true, width: 100, render: ({ partition }) => formatRate(rates.of(partition)) },
            { title: 'Size', isNumber: true, width: 100, render: ({ bytes }) => formatBytes(bytes) },
          ]}
        />
      )}
    </>
  );
}

/** Shows the replicas of a partition, and marks the replicas that are not in sync. */
function Replicas({ partition: { replicas, isr } }: { partition: Partition }): JSX.Element {
  if (useLacksController()) return <>{replicas.join(', ')}</>;
  const missing = replicas.filter((broker) => !isr.includes(broker));
  return (
    <>
      {replicas.join(', ')} {missing.length > 0 && <span class="badge warning">Not in sync: {missing.join(', ')}</span>}
    </>
  );
}
