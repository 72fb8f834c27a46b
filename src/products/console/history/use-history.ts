import { useRef } from 'preact/hooks';
import { api, type Loaded, useLoad } from '../api.ts';
import { continueHistory, type History, maxSeconds } from './history.ts';

const refreshMs = 2_000;
/** How far each request overlaps the previous response. The newest values are preliminary, so they are loaded again. */
const overlapSeconds = 30;

/** The history, shared by all pages, so that the values of a stopped broker are not lost when the user opens another page. */
let known: History = { timestamps: [], brokers: [] };

/** Loads the last hour of metrics history from the brokers. Later requests load only the new samples. */
export function useHistory(): Loaded<History> {
  const completeAt = useRef(Number.NEGATIVE_INFINITY);
  const load = async (signal: AbortSignal) => {
    const now = Date.now();
    const seconds = Math.min(Math.ceil(Math.abs(now - completeAt.current) / 1000) + overlapSeconds, maxSeconds);
    const recent = await api.getHistory({ seconds }, { signal });
    if (recent.unreachable.length === 0) completeAt.current = now;
    known = continueHistory(known, recent);
    return known;
  };
  return useLoad(load, [], { everyMs: refreshMs });
}
