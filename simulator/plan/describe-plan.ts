import type { Step } from '../careless/steps.ts';
import type { Fault } from '../faults/fault.ts';
import type { Operation, Plan } from './plan.ts';

/** Formats a plan as a few lines of text, without the details of its faults. */
export function describePlan(plan: Plan): string[] {
  const { topology, configuration, workload, faults, faultMs } = plan;
  const racks = topology.brokers.map(({ rack }) => rack ?? '-').join('');
  const properties = Object.entries(configuration.properties).map(([name, value]) => `${name}=${value}`);
  const kinds = [...new Set(faults.map(({ kind }) => kind))];
  const spares = topology.brokers.filter(({ startMs }) => startMs === null).length;
  const operations = (workload.operations ?? workload.steps ?? workload.redeploys ?? workload.chores)?.map(({ kind }) => kind) ?? [];
  const { smallServer } = configuration;
  const pauses = smallServer === undefined ? '' : `, pauses of up to ${smallServer.maxPauseMs} ms`;
  return [
    `seed ${plan.seed}: ${topology.brokers.length - spares} brokers${spares === 0 ? '' : ` and ${spares} spare hosts`} (racks ${racks}), ${plan.disk ?? 'linux'} disks, fsync takes ${(smallServer ?? configuration).syncMs} ms${pauses}${plan.mayLose ? ', power failures may lose records' : ''}`,
    `  ${properties.join(' ')}`,
    `  topics ${workload.topics.map(({ name, partitions, replicationFactor, configs }) => `${name} ${partitions}x${replicationFactor}${Object.entries(configs).map(([key, value]) => ` ${key}=${value}`)}`).join(', ')}`,
    `  clients ${workload.clients.map(({ name }) => name).join(' ')}; admin actions ${[...workload.acts, ...operations].join(' ') || 'none'}`,
    `  ${(faultMs / 1000).toFixed(1)} s with ${faults.length} faults of ${kinds.join(' ') || 'no kind'}`,
  ];
}

/** Formats faults or operations as lines of text, with the start time first. */
export function describeFaults(faults: readonly (Fault | Operation | Step)[]): string[] {
  return faults.map((fault) => {
    const { atMs, kind, ...details } = fault;
    const words = Object.entries(details).map(
      ([name, value]) => `${name} ${Array.isArray(value) ? `[${value.map(describeItem)}]` : value}`,
    );
    return `${(atMs / 1000).toFixed(3).padStart(9)} s  ${kind}  ${words.join(', ')}`;
  });
}

function describeItem(item: unknown): string {
  return typeof item === 'object' ? JSON.stringify(item) : String(item);
}
