import { useEffect, useState } from 'preact/hooks';
import { api } from '../../../api.ts';

const intervalMs = 2_000;
const maxEvents = 500;
/** A hidden page stops polling the brokers after this time. */
const maxHiddenMs = 10 * 60_000;

export type ClusterEvent = Awaited<ReturnType<typeof api.listEvents>>['events'][number];

let events: readonly ClusterEvent[] = [];
let next: string | undefined;
let hiddenSince: number | undefined;
let isRunning = false;
const listeners = new Set<() => void>();

/**
 * Polls the cluster's events until the console is closed. Brokers keep events only while a client reads them, so even pages that show no
 * events call this.
 */
export function recordEvents(): void {
  if (isRunning) return;
  isRunning = true;
  void run();
}

/** Events since the console was opened, newest first. */
export function useEvents(): readonly ClusterEvent[] {
  const [current, update] = useState(events);
  useEffect(() => {
    const listener = () => update(events);
    listeners.add(listener);
    recordEvents();
    listener();
    return () => void listeners.delete(listener);
  }, []);
  return current;
}

async function run(): Promise<void> {
  const now = Date.now();
  hiddenSince = document.hidden ? (hiddenSince ?? now) : undefined;
  // Ignore errors, because the charts next to the events already report them.
  if (now - (hiddenSince ?? now) < maxHiddenMs) await readEvents().catch(() => {});
  setTimeout(run, intervalMs);
}

async function readEvents(): Promise<void> {
  const page = await api.listEvents(next === undefined ? {} : { from: next });
  next = page.next;
  if (page.events.length === 0) return;
  events = [...page.events.reverse(), ...events].slice(0, maxEvents);
  for (const listener of listeners) listener();
}
