import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { api, useLoad } from '../../api.ts';
import { type Column, DataTable } from '../../components/data-table.tsx';
import { LoadResult } from '../../components/load-result.tsx';
import { LongName } from '../../components/long-name.tsx';
import { formatByteRate, formatCount, formatRate } from '../../format.ts';
import { PeriodSelect, secondsOf } from '../../history/period-select.tsx';
import { Rates } from '../../rates.ts';
import { Link, pathOf, useParameter } from '../../router.tsx';
import { Section } from './section.tsx';

const title = 'Busiest topics';
const refreshMs = 5_000;
const maxRows = 8;
/** Maximum number of topics whose rate the page measures. Each topic needs requests for the offsets of its partitions. */
const maxSampledTopics = 100;

const topicColumn: Column<{ readonly topic: string }> = {
  title: 'Topic',
  class: 'overview-name',
  render: ({ topic }) => (
    <Link to={pathOf('topics', topic)} aria-label={topic}>
      <LongName name={topic} />
    </Link>
  ),
};

/** Shows the topics with the highest traffic in bytes, according to the brokers' metrics history. */
export function BusiestTopics(): JSX.Element {
  const [period, setPeriod] = useParameter('period');
  const seconds = secondsOf(period, 300);
  const { data, error, reload } = useLoad((signal) => api.getHistory({ seconds }, { signal }), [seconds], { everyMs: refreshMs });
  return (
    <Section title={title} action={<PeriodSelect seconds={seconds} onChange={setPeriod} />}>
      <LoadResult data={data} error={error} retry={reload} what="topics" />
      {data?.topics.length === 0 && (
        <p class="empty">
          No client has written or read records in this period. <Link to="/topics">Show all topics</Link>
        </p>
      )}
      {data !== undefined && data.topics.length > 0 && (
        <DataTable<(typeof data.topics)[number]>
          label={title}
          rows={data.topics.slice(0, maxRows)}
          keyOf={({ topic }) => topic}
          columns={[
            topicColumn,
            { title: 'Records/s', isNumber: true, render: ({ recordsIn }) => formatRate(recordsIn) },
            { title: 'Written', isNumber: true, render: ({ bytesIn }) => formatByteRate(bytesIn) },
            { title: 'Read', isNumber: true, render: ({ bytesOut }) => formatByteRate(bytesOut) },
          ]}
        />
      )}
    </Section>
  );
}

/**
 * Used instead of {@link BusiestTopics} if the server is a gateway, or if the user lacks DESCRIBE on the cluster. The page itself measures
 * how fast the offsets grow.
 */
export function SampledTopics(): JSX.Element {
  const rates = useRef(new Rates()).current;
  const load = async (signal: AbortSignal) => {
    const { topics, total } = await api.listTopics({ totals: true, limit: maxSampledTopics }, { signal });
    for (const { name, latestOffsetSum } of topics) rates.add(name, latestOffsetSum);
    const rows = topics.map(({ name, records }) => ({ topic: name, records, rate: rates.of(name) }));
    return { total, rows: rows.sort((a, b) => (b.rate ?? 0) - (a.rate ?? 0) || Number(b.records) - Number(a.records)) };
  };
  const { data, error, reload } = useLoad(load, [], { everyMs: refreshMs });
  return (
    <Section title={title} action={<Link to="/topics">All topics</Link>}>
      <LoadResult data={data} error={error} retry={reload} what="topics" />
      {data !== undefined && (
        <DataTable<(typeof data.rows)[number]>
          label={title}
          rows={data.rows.slice(0, maxRows)}
          keyOf={({ topic }) => topic}
          columns={[
            topicColumn,
            { title: 'Records/s', isNumber: true, render: ({ rate }) => formatRate(rate) },
            { title: 'Records (max)', isNumber: true, render: ({ records }) => formatCount(records) },
          ]}
        />
      )}
      {data !== undefined && data.total > maxSampledTopics && (
        <p class="muted">Only the first {maxSampledTopics} topics by name are measured.</p>
      )}
    </Section>
  );
}
