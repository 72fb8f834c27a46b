import type { JSX } from 'preact';
import { formatBytes } from '#text';
import { api } from '../../../api.ts';
import { changeOnClick } from '../../../components/attempts.ts';
import { DataTable } from '../../../components/data-table.tsx';
import type { Goals } from '../../../components/goals/types.ts';
import { openDialog } from '../../../components/open-dialog.tsx';
import { BrokerState } from '../../../connection/broker-state.tsx';
import { formatCount } from '../../../format.ts';
import { useMayChange, useServer } from '../../../server.ts';
import { RetireDialog } from '../goal-dialogs.tsx';
import type { BrokerFaults, Cluster, LogDir } from '../types.ts';
import { FaultDialog } from './fault-dialog.tsx';

type Broker = Omit<Cluster['brokers'][number], 'leaders'> & { readonly leaders?: number | null };

interface Row {
  readonly id: number;
  readonly broker: Broker | undefined;
  readonly faults: BrokerFaults | undefined;
}

export interface BrokerTableProps {
  readonly brokers: readonly Broker[];
  /** Undefined while the cluster is loading, and while it has no controller. */
  readonly cluster: Cluster | undefined;
  /** Empty if brokers cannot be stopped from the page. */
  readonly faults: readonly BrokerFaults[];
  readonly disks: ReadonlyMap<number, readonly LogDir[]> | undefined;
  /** The goals of the cluster; undefined if the server is a gateway. */
  readonly goals: Goals | undefined;
  onChanged(): void;
}

export function BrokerTable({ brokers, cluster, faults, disks, goals, onChanged }: BrokerTableProps): JSX.Element {
  const mayChange = useMayChange();
  const isFaulty = faults.length > 0 && (mayChange || useServer() === undefined);
  const ids = [...new Set([...brokers, ...faults.map(({ broker }) => ({ id: broker }))].map(({ id }) => id))];
  const rows = ids
    .sort((a, b) => a - b)
    .map((id): Row => ({ id, broker: brokers.find((each) => each.id === id), faults: faults.find(({ broker }) => broker === id) }));
  const isRetiring = (id: number) => goals?.retiring.includes(id) ?? false;
  const staying = rows.filter(({ id, broker }) => broker !== undefined && !isRetiring(id));
  const recover = (broker: number) =>
    changeOnClick(async (attempt) => {
      const isApplied = async () => !hasFaults((await api.listFaults()).brokers.find((each) => each.broker === broker));
      await attempt(api.injectFaults({ broker, state: 'running', delayMs: 0, isolated: false }), isApplied);
      return `Broker ${broker} is recovering.`;
    }, onChanged);
  return (
    <DataTable<Row>
      label="Brokers"
      rows={rows}
      keyOf={({ id }) => id}
      columns={[
        { title: 'Broker', render: ({ id }) => id },
        {
          title: 'State',
          render: (row) => (
            <>
              {goals?.retired.includes(row.id) ? <span class="badge muted">Retired</span> : <BrokerState id={row.id} faults={row.faults} />}{' '}
              {isRetiring(row.id) && <span class="badge warning">Retiring</span>}
            </>
          ),
        },
        { title: 'Address', render: ({ broker }) => (broker === undefined ? '-' : `${broker.host}:${broker.port}`) },
        ...(rows.some(({ broker }) => broker?.rack) ? [{ title: 'Rack', render: ({ broker }: Row) => broker?.rack ?? '-' }] : []),
        { title: 'Role', render: ({ id }) => roleOf(id, cluster) },
        { title: 'Leads', isNumber: true, render: ({ broker }) => formatCount(broker?.leaders) },
        { title: 'Data', isNumber: true, render: ({ id }) => formatBytes(sum(disks?.get(id), ({ replicaBytes }) => replicaBytes)) },
        { title: 'Disk use', render: ({ id }) => <DiskUse broker={id} logDirs={disks?.get(id)} /> },
        ...(mayChange && goals !== undefined && staying.length > 1
          ? [
              {
                title: 'Retirement',
                isTitleHidden: true,
                render: (row: Row) =>
                  staying.includes(row) && (
                    <button
                      type="button"
                      class="plain"
                      aria-label={`Retire broker ${row.id}`}
                      onClick={() => openDialog(<RetireDialog broker={row.id} />, onChanged)}
                    >
                      Retire
                    </button>
                  ),
              },
            ]
          : []),
        ...(isFaulty
          ? [
              {
                title: 'Failures',
                render: ({ id, faults: own }: Row) => (
                  <span class="broker-actions">
                    {hasFaults(own) && (
                      <button type="button" class="plain" aria-label={`Recover broker ${id}`} onClick={recover(id)}>
                        Recover
                      </button>
                    )}
                    {own?.state !== 'stopped' && (
                      <button
                        type="button"
                        class="plain"
                        aria-label={`Inject failure into broker ${id}`}
                        onClick={() => openDialog(<FaultDialog broker={id} cluster={cluster} faults={faults} />, onChanged)}
                      >
                        Inject failure
                      </button>
                    )}
                  </span>
                ),
              },
            ]
          : []),
      ]}
    />
  );
}

function roleOf(id: number, cluster: Cluster | undefined): string {
  if (id === cluster?.controller) return 'Controller';
  return cluster?.quorum.voters.some(({ node }) => node === id) ? 'Voter' : '';
}

/** Shows how much of a broker's disks is used, including the files of other programs. */
function DiskUse({ broker, logDirs }: { broker: number; logDirs: readonly LogDir[] | undefined }): JSX.Element {
  const total = sum(logDirs, ({ totalBytes }) => totalBytes);
  const usable = sum(logDirs, ({ usableBytes }) => usableBytes);
  if (!total || usable === undefined) return <>-</>;
  const part = 1 - usable / total;
  return (
    <>
      <meter class="disk-use" aria-label={`Disk use of broker ${broker}`} value={part} low={0.8} high={0.95} optimum={0} />
      {formatBytes(usable)} free
    </>
  );
}

/** Adds up one kind of size over all disks. Undefined if the size of any disk is unknown. */
function sum(logDirs: readonly LogDir[] | undefined, sizeOf: (logDir: LogDir) => number | string | null): number | undefined {
  const sizes = logDirs?.map(sizeOf) ?? [];
  return sizes.length === 0 || sizes.includes(null) ? undefined : sizes.reduce<number>((total, size) => total + Number(size), 0);
}

/** Whether a user has injected a fault into the broker. */
function hasFaults(faults: BrokerFaults | undefined): boolean {
  return faults !== undefined && (faults.state !== 'running' || faults.isolated || faults.delayMs > 0);
}
