import type { JSX } from 'preact';
import { formatBrokerIds } from '#text';
import { api, useLoad } from '../../api.ts';
import { GoalProgress } from '../../components/goals/goal-progress.tsx';
import { useGoals } from '../../components/goals/use-goals.ts';
import { Icon } from '../../components/icon.tsx';
import { LoadResult } from '../../components/load-result.tsx';
import { openDialog } from '../../components/open-dialog.tsx';
import { useFaults } from '../../connection/broker-state.tsx';
import { Problems, useLacksController } from '../../connection/health.tsx';
import { useHealth, useMayChange } from '../../server.ts';
import { BrokerTable } from './brokers/broker-table.tsx';
import { BalanceDialog } from './goal-dialogs.tsx';
import { QuorumTable } from './quorum-table.tsx';
import { useDisks } from './use-disks.ts';

const intervalMs = 2_000;

/** Brokers, goals, quorum and problems of the cluster. */
export function OverviewView(): JSX.Element {
  const health = useHealth();
  const isStale = useLacksController();
  const load = async (signal: AbortSignal) =>
    isStale ? { brokers: (await api.listBrokers({}, { signal })).brokers } : { cluster: await api.getCluster({}, { signal }) };
  const { data, error, reload } = useLoad(load, [isStale], { everyMs: intervalMs });
  const cluster = data?.cluster;
  const { data: faults, reload: reloadFaults } = useFaults();
  const { data: goals, reload: reloadGoals } = useGoals();
  const disks = useDisks(cluster, goals?.done === false);
  const mayChange = useMayChange();
  const refresh = () => {
    reload();
    reloadFaults();
    reloadGoals();
  };
  return (
    <>
      <LoadResult data={data} error={error} what="cluster" needs="DESCRIBE on the cluster" retry={reload} />
      <Problems level="warn" />
      {health?.level === 'ok' && <p class="cluster-state good">The cluster has no problems.</p>}
      {goals !== undefined && <GoalProgress goals={goals} onChanged={refresh} />}
      {(cluster !== undefined || error === undefined) && (
        <BrokerTable
          brokers={cluster?.brokers ?? data?.brokers ?? []}
          cluster={cluster}
          faults={faults ?? []}
          disks={disks}
          goals={goals}
          onChanged={refresh}
        />
      )}
      {goals !== undefined && (
        <p class="cluster-actions">
          {mayChange && (
            <button type="button" onClick={() => openDialog(<BalanceDialog />, refresh)}>
              <Icon name="balance" />
              Balance cluster
            </button>
          )}
          {goals.retired.length > 0 && <span class="muted">Retired, and safe to stop: {formatBrokerIds(goals.retired)}.</span>}
        </p>
      )}
      {cluster !== undefined && <QuorumTable cluster={cluster} />}
    </>
  );
}
