import { useEffect, useRef } from 'preact/hooks';
import { api, type Loaded, useLoad } from '../../api.ts';
import { useFeature } from '../../server.ts';
import { notify } from '../toasts.tsx';
import { describeEnd } from './goal-words.ts';
import type { Goals } from './types.ts';

const intervalMs = 2_000;

/**
 * Polls the controller's goals, and shows a message when they end. Returns no data if the server is a gateway. Also returns no data after
 * an error, because stale progress would mislead the user.
 */
export function useGoals(): Loaded<Goals | undefined> {
  const hasGoals = useFeature('goals');
  const loaded = useLoad(async (signal) => (hasGoals ? api.getGoals({}, { signal }) : undefined), [hasGoals], { everyMs: intervalMs });
  const previous = useRef<Goals>(undefined);
  useEffect(() => {
    const text = previous.current && loaded.data && describeEnd(previous.current, loaded.data);
    if (text !== undefined) notify(text);
    previous.current = loaded.data;
  }, [loaded.data]);
  return loaded.error === undefined ? loaded : { ...loaded, data: undefined };
}
