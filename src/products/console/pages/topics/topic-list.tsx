import { openDialog } from '../../components/open-dialog.tsx';
import type { Topic } from './types.ts';
import './topics.css';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { formatBytes } from '#text';
import { api, useLoad } from '../../api.ts';
import { Icon } from '../../components/icon.tsx';
import { lazy } from '../../components/lazy.tsx';
import { LazyTable } from '../../components/lazy-table/lazy-table.tsx';
import { useLazyRows } from '../../components/lazy-table/use-lazy-rows.ts';
import { LoadResult } from '../../components/load-result.tsx';
import { LongName } from '../../components/long-name.tsx';
import { PageHeader } from '../../components/page-header.tsx';
import { SearchField } from '../../components/search-field.tsx';
import { formatCount, formatCountOf, formatRate } from '../../format.ts';
import { Rates } from '../../rates.ts';
import { Link, navigate, pathOf, useParameter } from '../../router.tsx';
import { useFeature, useMayChange } from '../../server.ts';
import { FirstSteps } from './first-steps.tsx';
import { ProblemBadges, ShortenedBadge } from './problem-badges.tsx';

const CreateTopic = lazy(() => import('./dialogs/create-topic.tsx').then((module) => module.CreateTopic));

type Query = NonNullable<Parameters<typeof api.listTopics>[0]>;

const refreshMs = 3_000;
/** Refresh interval while the list is sorted by size. It is longer, because the brokers must then read the sizes of all topics. */
const refreshBySizeMs = 15_000;
/** `GET /v1/history` lists at most this many topics. If a response lists fewer topics, all unlisted topics are idle. */
const maxTopicsInHistory = 20;

/** All topics, with their problems, sizes and rates. */
export function TopicList(): JSX.Element {
  const [search, setSearch] = useParameter('search');
  const [internal, setInternal] = useParameter('internal');
  const [problems, setProblems] = useParameter('problems');
  const [create, setCreate] = useParameter('create');
  const mayChange = useMayChange();
  const openCreate = () => openDialog(<CreateTopic onCreated={(name) => navigate(pathOf('topics', name))} />);
  useEffect(() => {
    if (create === '' || !mayChange) return;
    // Remove the parameter, so that Back does not open the dialog again.
    setCreate('');
    openCreate();
  }, [create, mayChange]);
  const [sort, setSort] = useParameter('sort', 'name');
  const rates = useRef(new Rates()).current;
  const recentRateOf = useRecentRates();
  const query: Query = { search, internal: internal !== '', problems: problems !== '', sort: sort as NonNullable<Query['sort']> };
  const load = async (part: Query, signal: AbortSignal) => {
    const { topics, total } = await api.listTopics({ ...query, ...part }, { signal });
    for (const { name, latestOffsetSum } of topics) if (latestOffsetSum !== undefined) rates.add(name, latestOffsetSum);
    return { rows: topics, total };
  };
  const rows = useLazyRows<Topic>([load, (part, signal) => load({ ...part, totals: true }, signal)], [search, internal, problems, sort], {
    everyMs: sort.endsWith('bytes') ? refreshBySizeMs : refreshMs,
  });
  const isFiltered = search !== '' || problems !== '';
  return (
    <>
      <PageHeader title="Topics">
        {mayChange && (
          <button type="button" class="primary" onClick={openCreate}>
            <Icon name="add" />
            Create topic
          </button>
        )}
      </PageHeader>
      <ProblemNotice isShown={problems === ''} show={() => setProblems('true')} />
      <div class="toolbar">
        <SearchField things="topics" value={search} onChange={setSearch} />
        <Checkbox label="Internal topics" value={internal} onChange={setInternal} />
        <Checkbox label="Only topics with problems" value={problems} onChange={setProblems} />
        <span class="muted" role="status">
          {rows.total !== undefined && formatCountOf(rows.total, 'topic')}
        </span>
      </div>
      <LoadResult
        data={rows.total}
        error={rows.error}
        retry={rows.reload}
        what="topics"
        empty={rows.total === 0 && (isFiltered ? 'No topic matches the filter.' : <FirstSteps />)}
      />
      {rows.total !== 0 && (
        <LazyTable<Topic>
          label="Topics"
          rows={rows}
          keyOf={({ name }) => name}
          sort={sort}
          onSort={setSort}
          columns={[
            { title: 'Name', sort: 'name', render: (topic) => <TopicName topic={topic} /> },
            { title: 'Records (max)', isNumber: true, width: 125, render: ({ records }) => records !== undefined && formatCount(records) },
            { title: 'Size', isNumber: true, width: 90, sort: 'bytes', render: ({ bytes }) => bytes !== undefined && formatBytes(bytes) },
            {
              title: 'Records/s',
              isNumber: true,
              width: 100,
              render: (topic) => formatRate(rates.of(topic.name) ?? recentRateOf(topic)),
            },
            { title: 'Partitions', isNumber: true, width: 110, sort: 'partitions', render: ({ partitions }) => formatCount(partitions) },
            { title: 'Replicas', isNumber: true, width: 90, render: ({ replicationFactor }) => replicationFactor },
          ]}
        />
      )}
    </>
  );
}

/** Returns each topic's records per second from the brokers' metrics history. The page shows these rates until it has measured its own. */
function useRecentRates(): (topic: Topic) => number | undefined {
  const hasHistory = useFeature('activity');
  const { data } = useLoad(async (signal) => (hasHistory ? api.getHistory({ seconds: 10 }, { signal }) : undefined), [hasHistory]);
  return ({ name, internal }) => {
    if (data === undefined || data.unreachable.length > 0 || internal) return undefined;
    return data.topics.find(({ topic }) => topic === name)?.recordsIn ?? (data.topics.length < maxTopicsInHistory ? 0 : undefined);
  };
}

function TopicName({ topic }: { topic: Topic }): JSX.Element {
  const { name } = topic;
  return (
    <span class="topic-name">
      <Link to={pathOf('topics', name)} aria-label={name}>
        <LongName name={name} />
      </Link>
      <ProblemBadges {...topic} />
      <ShortenedBadge {...topic} />
    </span>
  );
}

/** Says how many topics have problems, even if they are far down in the list. */
function ProblemNotice({ isShown, show }: { isShown: boolean; show(): void }): JSX.Element | null {
  const { data } = useLoad((signal) => api.listTopics({ problems: true, internal: true, limit: 1 }, { signal }), [], {
    everyMs: refreshMs,
  });
  if (!isShown || data === undefined || data.total === 0) return null;
  return (
    <div class="notice warning">
      {formatCountOf(data.total, 'topic')} with partitions that have no leader or out-of-sync replicas.
      <button type="button" class="plain" onClick={show}>
        Show
      </button>
    </div>
  );
}

function Checkbox({ label, value, onChange }: { label: string; value: string; onChange(value: string): void }): JSX.Element {
  return (
    <label class="checkbox">
      <input type="checkbox" checked={value !== ''} onChange={({ currentTarget }) => onChange(currentTarget.checked ? 'true' : '')} />
      {label}
    </label>
  );
}
