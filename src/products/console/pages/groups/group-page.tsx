import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { api, isNotFound, useLoad } from '../../api.ts';
import { Icon } from '../../components/icon.tsx';
import { lazy } from '../../components/lazy.tsx';
import { LoadResult } from '../../components/load-result.tsx';
import { openDialog } from '../../components/open-dialog.tsx';
import { PageHeader } from '../../components/page-header.tsx';
import { Plot } from '../../components/plot/lazy-plot.ts';
import { Tabs } from '../../components/tabs.tsx';
import { formatDuration, formatShortCount } from '../../format.ts';
import { Link, navigate, pathOf } from '../../router.tsx';
import { useMayChange } from '../../server.ts';
import { GroupDeadLetters } from '../dead-letters/dead-letters-notice.tsx';
import { DeleteGroupDialog, DeleteOffsetsDialog } from './delete-dialogs.tsx';
import { formatLag, formatLagTime, StateBadge } from './group-format.tsx';
import { LagCauses } from './lag-causes.tsx';
import { LagHistory } from './lag-history.ts';
import { MembersView } from './members-view.tsx';
import { OffsetsView } from './offsets-view.tsx';
import { SettingsView } from './settings-view.tsx';
import type { Group, GroupChange } from './types.ts';

const refreshMs = 3_000;
const ResetDialog = lazy(async () => (await import('./reset/reset-dialog.tsx')).ResetDialog);

/** One group, with tabs for its offsets, members and settings. */
export function GroupPage({ group, view }: { group: string; view: string | undefined }): JSX.Element {
  const history = useRef<LagHistory>(null);
  history.current ??= new LagHistory();
  const load = async (signal: AbortSignal) => {
    const loaded = await api.getGroup({ group, history: true }, { signal });
    const partitions = loaded.offsets.flatMap(({ topic, partition, lag }) =>
      lag === null ? [] : [[`${topic}-${partition}`, Number(lag)] as const],
    );
    if (loaded.lag !== null) history.current!.add(new Map([['time', Date.now()], ['total', Number(loaded.lag)], ...partitions]));
    return loaded;
  };
  const { data, error, reload } = useLoad(load, [group], { everyMs: refreshMs });
  const mayChange = useMayChange();
  const change = (chosen: GroupChange) => openDialog(dialogOf(data!, chosen), reload);
  const breadcrumb = <Link to="/groups">Groups</Link>;
  if (isNotFound(error))
    return (
      <>
        <PageHeader title={group} breadcrumb={breadcrumb} />
        <p class="empty">There is no group with this name. It was deleted, or its offsets have expired.</p>
      </>
    );
  const tabs = { offsets: 'Offsets', members: `Members (${data?.members.length ?? 0})`, settings: 'Settings' };
  const current = view === 'members' || view === 'settings' ? view : 'offsets';
  return (
    <>
      <PageHeader title={group} breadcrumb={breadcrumb} badge={data && <StateBadge state={data.state} />}>
        {mayChange && data !== undefined && (
          <>
            <button type="button" onClick={() => change({ type: 'reset' })} disabled={data.offsets.length === 0}>
              <Icon name="reset" />
              Reset offsets
            </button>
            <button type="button" class="danger" onClick={() => change({ type: 'delete' })}>
              <Icon name="delete" />
              Delete group
            </button>
          </>
        )}
      </PageHeader>
      <LoadResult data={data} error={error} retry={reload} what="group" needs="DESCRIBE on the group" />
      {data !== undefined && (
        <>
          <LagCauses group={data} change={mayChange ? change : undefined} />
          {data.type === 'share' && <GroupDeadLetters group={group} />}
          <GroupFacts group={data} />
          <LagChart group={data} seen={history.current} />
          <Tabs
            label="Group views"
            tabs={Object.entries(tabs).map(([name, title]) => ({
              title,
              to: name === 'offsets' ? pathOf('groups', group) : pathOf('groups', group, name),
              isCurrent: name === current,
            }))}
          />
          {current === 'members' && <MembersView members={data.members} />}
          {current === 'settings' && <SettingsView group={group} type={data.type} />}
          {current === 'offsets' && <OffsetsView group={data} history={history.current} change={mayChange ? change : undefined} />}
        </>
      )}
    </>
  );
}

function dialogOf(group: Group, { type, topic }: GroupChange): JSX.Element {
  if (type === 'reset') return <ResetDialog group={group} {...(topic && { topic })} />;
  if (type === 'delete') return <DeleteGroupDialog group={group} onDeleted={() => navigate('/groups')} />;
  return <DeleteOffsetsDialog group={group} topic={topic!} />;
}

/**
 * @param seen the lag values that this page has collected itself. They are used if the server is a gateway, because a gateway keeps no
 * history.
 */
function LagChart({ group: { history = [], lag }, seen }: { group: Group; seen: LagHistory }): JSX.Element | null {
  if (history.length + seen.of('time').length === 0) return null;
  const now = Math.max(Date.now(), (history.at(-1)?.timestamp ?? 0) + 1);
  const timestamps = history.length > 0 ? [...history.map(({ timestamp }) => timestamp), now] : seen.of('time');
  const values = history.length > 0 ? [...history.map((sample) => sample.lag), lag === null ? null : Number(lag)] : seen.of('total');
  const period = history.length > 0 ? `in the last ${formatDuration((now - timestamps[0]!) / 1000)}` : 'since you opened this page';
  return (
    <div class="lag-chart">
      <Plot title={`Lag ${period}`} timestamps={timestamps} series={[{ name: 'Offsets', values }]} format={formatShortCount} unit="count" />
    </div>
  );
}

function GroupFacts({ group }: { group: Group }): JSX.Element {
  return (
    <dl class="facts">
      <div>
        <dt>Lag</dt>
        <dd>{formatLag(group.lag)}</dd>
      </div>
      <div>
        <dt>Lag time</dt>
        <dd title="Age of the first record that the group has not read">{formatLagTime(group.lagSeconds)}</dd>
      </div>
      <div>
        <dt>Type</dt>
        <dd>{group.type}</dd>
      </div>
      {group.assignor !== null && (
        <div>
          <dt>Assignor</dt>
          <dd>{group.assignor}</dd>
        </div>
      )}
      <div>
        <dt>Coordinator</dt>
        <dd>Broker {group.coordinator}</dd>
      </div>
    </dl>
  );
}
