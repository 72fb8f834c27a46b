import type { JSX } from 'preact';
import { api, type Loaded, useLoad } from '../api.ts';
import { formatDuration } from '../format.ts';
import { type Health, useFeature, useHealth } from '../server.ts';
import { isDown } from './health.tsx';

export type BrokerFaults = Awaited<ReturnType<typeof api.listFaults>>['brokers'][number];

const intervalMs = 2_000;

/** Polls the faults that users have injected. The list is empty if the server cannot inject faults. */
export function useFaults(): Loaded<readonly BrokerFaults[]> {
  const hasFaults = useFeature('faults');
  return useLoad(async (signal) => (hasFaults ? (await api.listFaults({}, { signal })).brokers : []), [hasFaults], { everyMs: intervalMs });
}

/** The state of a broker, the same on each page. An injected fault comes first, because it is the cause of what the health check sees. */
export function BrokerState({ id, faults }: { id: number; faults: BrokerFaults | undefined }): JSX.Element {
  const [text, kind] = stateOf(id, faults, useHealth());
  return <span class={`badge ${kind}`}>{text}</span>;
}

function stateOf(id: number, faults: BrokerFaults | undefined, health: Health | undefined): [text: string, kind: string] {
  if (faults?.state === 'stopped') return ['Stopped', 'bad'];
  if (faults?.state === 'paused') return ['Paused', 'bad'];
  if (faults?.isolated) return ['Isolated', 'bad'];
  if (faults?.delayMs) return [`Delayed by ${formatDuration(faults.delayMs / 1000)}`, 'warning'];
  if (isDown(health, id)) return ['Down', 'bad'];
  return health === undefined ? ['Unknown', ''] : ['Running', 'good'];
}
