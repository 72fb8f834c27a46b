import './topics.css';
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { describeShortening } from '#text';
import { api, isNotFound, useLoad } from '../../api.ts';
import { lazy } from '../../components/lazy.tsx';
import { isForbidden, LoadResult } from '../../components/load-result.tsx';
import { PageHeader } from '../../components/page-header.tsx';
import { Tabs } from '../../components/tabs.tsx';
import { Link, pathOf } from '../../router.tsx';
import { useMayChange } from '../../server.ts';
import { TopicDeadLetters } from '../dead-letters/dead-letters-notice.tsx';
import { GroupsView } from './groups-view.tsx';
import { PartitionsView } from './partitions-view.tsx';
import { ProblemBadges } from './problem-badges.tsx';
import { RecordsView } from './records/records-view.tsx';
import { SettingsView } from './settings-view.tsx';
import { TopicActions } from './topic-actions.tsx';
import { TopicFacts } from './topic-facts.tsx';

const views = [
  { name: 'records', title: 'Records', View: RecordsView },
  { name: 'partitions', title: 'Partitions', View: PartitionsView },
  { name: 'groups', title: 'Groups', View: GroupsView },
  { name: 'settings', title: 'Settings', View: SettingsView },
];

/** The history view, which has no tab in the topic page. */
const history = { name: 'history', View: lazy(async () => (await import('./records/keys/history-view.tsx')).HistoryView) };

const refreshMs = 5_000;

/** One topic, with a tab for each view. */
export function TopicPage({ topic, view }: { topic: string; view: string | undefined }): JSX.Element {
  const current = [...views, history].find(({ name }) => name === view) ?? views[0]!;
  const mayChange = useMayChange();
  /**
   * Counters that trigger a reload. Incrementing `facts` reloads the topic's summary line above the view, and incrementing `view` restarts
   * the view.
   */
  const [versions, setVersions] = useState({ facts: 0, view: 0 });
  const { data, error, reload } = useLoad((signal) => api.getTopic({ topic, totals: true }, { signal }), [topic], {
    reloadOn: versions.facts,
    everyMs: refreshMs,
  });
  // Restart the view if the topic was deleted and created again, but not when its id first arrives.
  const firstId = (useRef<string>(undefined).current ??= data?.id);
  const breadcrumb = <Link to="/topics">Topics</Link>;
  const result = <LoadResult data={data} error={error} retry={reload} what="topic" needs="DESCRIBE on the topic" />;
  if (isNotFound(error) || isForbidden(error))
    return (
      <>
        <PageHeader title={topic} breadcrumb={breadcrumb} />
        {isForbidden(error) ? result : <p class="empty">There is no topic with this name. It may have been deleted.</p>}
      </>
    );
  return (
    <>
      <PageHeader title={topic} breadcrumb={breadcrumb} badge={data !== undefined && <ProblemBadges {...data} />}>
        {mayChange && data !== undefined && (
          <TopicActions topic={data} onChanged={() => setVersions(({ facts, view }) => ({ facts: facts + 1, view: view + 1 }))} />
        )}
      </PageHeader>
      {result}
      <TopicFacts topic={topic} data={data} version={versions.facts} />
      {data?.shortened && <p class="notice">The limit {describeShortening(topic, data.shortened, Date.now())}.</p>}
      <TopicDeadLetters topic={topic} />
      <Tabs
        label="Topic views"
        tabs={views.map((each) => ({
          title: each.title,
          to: pathOf('topics', topic, each.name),
          isCurrent: each === (current === history ? views[0] : current),
        }))}
      />
      <current.View
        key={`${current.name} ${versions.view} ${data?.id === firstId ? '' : data?.id}`}
        topic={topic}
        onChanged={() => setVersions((previous) => ({ ...previous, facts: previous.facts + 1 }))}
      />
    </>
  );
}
