import './overview.css';
import type { JSX } from 'preact';
import { api, useLoad } from '../../api.ts';
import { FactList } from '../../components/fact-list.tsx';
import { Icon } from '../../components/icon.tsx';
import { LoadResult } from '../../components/load-result.tsx';
import { PageHeader } from '../../components/page-header.tsx';
import { BrokerState, useFaults } from '../../connection/broker-state.tsx';
import { isDown, Problems, useLacksController } from '../../connection/health.tsx';
import { formatCount, formatCountOf } from '../../format.ts';
import { Link, navigate } from '../../router.tsx';
import { type Health, useFeature, useHealth, useMayChange, useServer } from '../../server.ts';
import { FirstSteps } from '../topics/first-steps.tsx';
import { BackupCard } from './backup-card.tsx';
import { BusiestTopics, SampledTopics } from './busiest-topics.tsx';
import { GroupsBehind, useGroupsByLag } from './groups-behind.tsx';
import { Section } from './section.tsx';
import { Throughput } from './throughput.tsx';

const refreshMs = 5_000;

type Status = Awaited<ReturnType<typeof readStatus>>;

/** The start page, which shows the cluster's status, problems and activity. */
export default function OverviewPage(): JSX.Element {
  const server = useServer();
  const mayChange = useMayChange();
  const hasActivity = useFeature('activity');
  const { data: status, error, reload } = useLoad(readStatus, [], { everyMs: refreshMs });
  const health = useHealth();
  const lacksController = useLacksController();
  const groups = useGroupsByLag();
  const isDenied = health?.hasNames === false;
  const hasHistory = hasActivity && !isDenied;
  return (
    <>
      <PageHeader title={server?.clusterName ?? `Cluster at ${window.location.host}`} badge={<HealthBadge health={health} />}>
        {mayChange && status?.topics === 0 && (
          <button type="button" class="primary" onClick={() => navigate('/topics?create=true')}>
            <Icon name="add" />
            Create topic
          </button>
        )}
      </PageHeader>
      <LoadResult data={health && status} error={error} retry={reload} what="cluster" />
      <Problems level="warn" />
      {status !== undefined && server !== undefined && health !== undefined && (
        <>
          <Facts status={status} groups={groups.error || lacksController ? undefined : groups.data?.total} clusterId={server.clusterId} />
          {isDenied && (
            <p class="muted">
              This page shows only the topics and groups that {server.user ?? 'this client'} may describe. Details and charts need DESCRIBE
              on the cluster.
            </p>
          )}
          {status.topics === 0 ? (
            <FirstSteps />
          ) : (
            <>
              {hasHistory && <Throughput />}
              <div class="overview-section">
                {lacksController ? (
                  <p class="empty">The busiest topics and the lag of groups are unknown, because brokers are missing.</p>
                ) : (
                  <div class="overview-columns">
                    {hasHistory ? <BusiestTopics /> : <SampledTopics />}
                    <GroupsBehind groups={groups} />
                  </div>
                )}
              </div>
            </>
          )}
          <Brokers brokers={status.brokers} health={health} />
          {hasHistory && !lacksController && <BackupCard />}
        </>
      )}
    </>
  );
}

/** Reads the brokers and the number of topics. Every user may see this data, and a gateway provides it too. */
async function readStatus(signal: AbortSignal) {
  const [{ brokers }, topics] = await Promise.all([api.listBrokers({}, { signal }), api.listTopics({ limit: 1 }, { signal })]);
  return { brokers, topics: topics.total };
}

function HealthBadge({ health }: { health: Health | undefined }): JSX.Element {
  if (health === undefined) return <span class="badge">Unknown</span>;
  if (health.level === 'ok') return <span class="badge good">Healthy</span>;
  return <span class={`badge ${health.level === 'fail' ? 'bad' : 'warning'}`}>{formatCountOf(health.problems.length, 'problem')}</span>;
}

function Facts({
  status: { brokers, topics },
  groups,
  clusterId,
}: {
  status: Status;
  groups: number | undefined;
  clusterId: string;
}): JSX.Element {
  const health = useHealth();
  const facts = {
    'Brokers up': `${brokers.filter(({ id }) => !isDown(health, id)).length} of ${brokers.length}`,
    Topics: formatCount(topics),
    Groups: formatCount(groups),
    'Cluster id': clusterId,
  };
  return <FactList facts={facts} />;
}

function Brokers({ brokers, health }: { brokers: Status['brokers']; health: Health }): JSX.Element {
  const { data: faults } = useFaults();
  return (
    <div class="overview-section">
      <Section title="Brokers" action={<Link to="/cluster">Disks and quorum</Link>}>
        <ul class="overview-brokers">
          {brokers.map(({ id, host, port, rack }) => (
            <li key={id} class="card">
              <strong>Broker {id}</strong> <BrokerState id={id} faults={faults?.find(({ broker }) => broker === id)} />
              <span class="muted">{[`${host}:${port}`, rack, id === health.controller && 'controller'].filter(Boolean).join(' · ')}</span>
            </li>
          ))}
        </ul>
      </Section>
    </div>
  );
}
