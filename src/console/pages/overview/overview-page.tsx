import { formatBrokerIds } from '#notation';
import { findProblems } from '../cluster/problems.ts';
import type { Cluster } from '../cluster/types.ts';
import './overview.css';
import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { api, useLoad } from '../../api.ts';
import { ErrorNotice } from '../../components/error-notice.tsx';
import { FactList } from '../../components/fact-list.tsx';
import { Icon } from '../../components/icon.tsx';
import { hasCode } from '../../components/load-result.tsx';
import { PageHeader } from '../../components/page-header.tsx';
import { formatCount, formatCountOf } from '../../format.ts';
import { Link, navigate } from '../../router.tsx';
import { useFeature, useMayChange, useServer } from '../../server.ts';
import { ProblemText } from '../cluster/problem-text.tsx';
import { useDisks } from '../cluster/use-disks.ts';
import { FirstSteps } from '../topics/first-steps.tsx';
import { BackupCard } from './backup-card.tsx';
import { BusiestTopics, SampledTopics } from './busiest-topics.tsx';
import { GroupsBehind, useGroupsByLag } from './groups-behind.tsx';
import { Section } from './section.tsx';
import { Throughput } from './throughput.tsx';

interface Problem {
  readonly text: string;
  /** The page with the details. */
  readonly link: { readonly text: string; readonly to: string };
}

const refreshMs = 5_000;

type Status = Awaited<ReturnType<typeof readStatus>>;

/** The start page: what the cluster is, what is wrong with it, and what it is doing. */
export default function OverviewPage(): JSX.Element {
  const server = useServer();
  const mayChange = useMayChange();
  const hasActivity = useFeature('activity');
  const { data: status, error, reload } = useLoad(readStatus, [], { everyMs: refreshMs });
  const { cluster, clusterError, isDenied } = useCluster();
  const disks = useDisks(cluster);
  const groups = useGroupsByLag();
  const problems = status === undefined ? [] : listProblems(status.brokers, cluster, disks, status.troubledTopics);
  const failure = error ?? clusterError;
  const isLoaded = status !== undefined && (cluster !== undefined || clusterError !== undefined || isDenied);
  const hasHistory = hasActivity && !isDenied;
  return (
    <>
      <PageHeader
        title={server?.clusterName ?? `Cluster at ${window.location.host}`}
        badge={isLoaded && failure === undefined && <HealthBadge problems={problems.length} />}
      >
        {mayChange && status?.topics === 0 && (
          <button type="button" class="primary" onClick={() => navigate('/topics?create=true')}>
            <Icon name="add" />
            Create topic
          </button>
        )}
      </PageHeader>
      <ErrorNotice error={failure} retry={reload} />
      {problems.length > 0 && <Problems problems={problems} />}
      {isLoaded && server !== undefined && (
        <>
          <Facts status={status} groups={groups.data?.total} clusterId={server.clusterId} />
          {isDenied && (
            <p class="muted">
              This page shows only the topics and groups that {server.user ?? 'this client'} may describe. Warnings and charts need DESCRIBE
              on the cluster.
            </p>
          )}
          {status.topics === 0 ? (
            <FirstSteps />
          ) : (
            <>
              {hasHistory && <Throughput />}
              <div class="overview-columns">
                {hasHistory ? <BusiestTopics /> : <SampledTopics />}
                <GroupsBehind groups={groups} />
              </div>
            </>
          )}
          <Brokers brokers={status.brokers} controller={cluster?.controller} />
          {hasHistory && <BackupCard />}
        </>
      )}
    </>
  );
}

/** Stops asking after a denial, because each one is a line in the audit log. */
function useCluster() {
  const isDenied = useRef(false);
  const load = (signal: AbortSignal) =>
    api.getCluster({}, { signal }).catch((error: Error) => {
      if (!hasCode(error, 'CLUSTER_AUTHORIZATION_FAILED')) throw error;
      isDenied.current = true;
      return undefined;
    });
  const { data, error } = useLoad(async (signal) => (isDenied.current ? undefined : load(signal)), [], { everyMs: refreshMs });
  return { cluster: data, clusterError: error, isDenied: isDenied.current };
}

/** Every user may read this, also in a gateway. */
async function readStatus(signal: AbortSignal) {
  const [{ brokers }, topics, troubled] = await Promise.all([
    api.listBrokers({}, { signal }),
    api.listTopics({ limit: 1 }, { signal }),
    api.listTopics({ problems: true, internal: true, limit: 1 }, { signal }),
  ]);
  return { brokers, topics: topics.total, troubledTopics: troubled.total };
}

function HealthBadge({ problems }: { problems: number }): JSX.Element {
  return problems === 0 ? <span class="badge good">Healthy</span> : <span class="badge warning">{formatCountOf(problems, 'problem')}</span>;
}

function Problems({ problems }: { problems: readonly Problem[] }): JSX.Element {
  return (
    <section class="notice warning" aria-label="Problems">
      <ul>
        {problems.map(({ text, link }) => (
          <li key={text}>
            <ProblemText text={text} /> <Link to={link.to}>{link.text}</Link>
          </li>
        ))}
      </ul>
    </section>
  );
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
  const facts = {
    'Brokers up': `${brokers.filter(({ fenced }) => !fenced).length} of ${brokers.length}`,
    Topics: formatCount(topics),
    Groups: formatCount(groups),
    'Cluster id': clusterId,
  };
  return <FactList facts={facts} />;
}

function Brokers({ brokers, controller }: { brokers: Status['brokers']; controller: number | undefined }): JSX.Element {
  return (
    <div class="overview-section">
      <Section title="Brokers" action={<Link to="/cluster">Disks and quorum</Link>}>
        <ul class="overview-brokers">
          {brokers.map(({ id, host, port, rack, fenced }) => (
            <li key={id} class="card">
              <strong>Broker {id}</strong> <span class={`badge ${fenced ? 'bad' : 'good'}`}>{fenced ? 'Down' : 'Running'}</span>
              <span class="muted">{[`${host}:${port}`, rack, id === controller && 'controller'].filter(Boolean).join(' · ')}</span>
            </li>
          ))}
        </ul>
      </Section>
    </div>
  );
}

/**
 * Lists what is wrong, as far as the user may see it.
 * @param cluster undefined without DESCRIBE on the cluster
 * @param troubledTopics number of topics with a partition that has no leader or an out-of-sync replica
 */
function listProblems(
  brokers: readonly { readonly id: number; readonly fenced: boolean }[],
  cluster: Cluster | undefined,
  disks: Parameters<typeof findProblems>[1],
  troubledTopics: number,
): Problem[] {
  const down = brokers.filter(({ fenced }) => fenced).map(({ id }) => id);
  const ofCluster = [
    ...(down.length === 0 ? [] : [`Down: ${formatBrokerIds(down)}.`]),
    ...(cluster === undefined ? [] : findProblems(cluster, disks)),
  ].map((text) => ({ text, link: { text: 'Show the cluster', to: '/cluster' } }));
  if (troubledTopics === 0) return ofCluster;
  const text = `${formatCountOf(troubledTopics, 'topic')} ${troubledTopics === 1 ? 'has' : 'have'} a partition without a leader, or a replica that is not in sync.`;
  return [...ofCluster, { text, link: { text: 'Show the topics', to: '/topics?problems=true&internal=true' } }];
}
