import { formatDuration } from '../../../format.ts';
import type { BrokerFaults, Cluster } from '../types.ts';

/** Whether a user has injected a fault into the broker. */
export function hasFaults(faults: BrokerFaults | undefined): boolean {
  return faults !== undefined && (faults.state !== 'running' || faults.isolated || faults.delayMs > 0);
}

/** The state of a broker in words, and the kind of badge for it. */
export function stateOf({
  broker,
  faults,
}: {
  broker: Pick<Cluster['brokers'][number], 'fenced'> | undefined;
  faults: BrokerFaults | undefined;
}): {
  text: string;
  kind: 'good' | 'warning' | 'bad' | '';
} {
  if (faults?.state === 'stopped') return { text: 'Stopped', kind: 'bad' };
  if (faults?.state === 'paused') return { text: 'Paused', kind: 'bad' };
  if (faults?.isolated) return { text: 'Isolated', kind: 'bad' };
  if (broker === undefined) return { text: 'Unknown', kind: '' };
  // A broker that has just started is fenced, too, until it has caught up.
  if (broker.fenced) return { text: faults === undefined ? 'Does not respond' : 'Starting', kind: 'warning' };
  if (faults !== undefined && faults.delayMs > 0) return { text: `Delayed by ${formatDuration(faults.delayMs / 1000)}`, kind: 'warning' };
  return { text: 'Running', kind: 'good' };
}
