import { useCallback, useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { createClient, type KafkaHttp, KafkaHttpError } from '#http/client/index.ts';
import { baseUrl } from './connection/base-url.ts';
import { fetchAsUser } from './login/session.ts';

/** The HTTP API of the cluster. The console uses nothing else. */
export const api: KafkaHttp = createClient(baseUrl, { fetch: fetchAsUser });

/**
 * An API client for status requests. It retries only once, so that a banner can explain a problem while the page's other requests are still
 * waiting.
 */
export const statusApi: KafkaHttp = createClient(baseUrl, { fetch: fetchAsUser, retryTimeoutMs: 1_000 });

export interface Loaded<T> {
  /** The latest data for the current inputs, which remains available during a reload. Undefined until their first response. */
  readonly data: T | undefined;
  /** The error of the last request. */
  readonly error: Error | undefined;
  readonly isLoading: boolean;
  /** Loads the data again, for example after a change. */
  reload(): void;
}

const loading = { data: undefined, error: undefined, isLoading: true };

/**
 * Loads data while the page is visible. The data belongs to `inputs`: when one of them changes, the old data is gone at once.
 * @param options.everyMs loads the data again at this interval
 * @param options.reloadOn loads the data again when this value changes, and keeps the old data in the meantime
 */
export function useLoad<T>(
  load: (signal: AbortSignal) => Promise<T>,
  inputs: readonly unknown[],
  { everyMs, reloadOn }: { everyMs?: number; reloadOn?: unknown } = {},
): Loaded<T> {
  const current = useMemo((): { state: Omit<Loaded<T>, 'reload'> } => ({ state: loading }), [...inputs]);
  const [, render] = useState({});
  const [version, setVersion] = useState(0);
  const latest = useRef(load);
  latest.current = load;
  useEffect(() => {
    return repeatWhileVisible(async (signal) => {
      const update = (changes: Partial<Loaded<T>>) => {
        if (signal.aborted) return;
        current.state = { ...current.state, ...changes };
        render({});
      };
      if (!current.state.isLoading) update({ isLoading: true });
      try {
        update({ data: await latest.current(signal), error: undefined, isLoading: false });
      } catch (error) {
        update({ error: error as Error, isLoading: false });
      }
    }, everyMs);
  }, [current, version, everyMs, reloadOn]);
  const reload = useCallback(() => setVersion((previous) => previous + 1), []);
  return { ...current.state, reload };
}

/**
 * Calls `run` as soon as the page is visible, and then `everyMs` after each call has ended. Pauses while the page is hidden.
 * @returns a function that stops the calls and aborts their signal
 */
export function repeatWhileVisible(run: (signal: AbortSignal) => Promise<void>, everyMs: number | undefined): () => void {
  const controller = new AbortController();
  const { signal } = controller;
  const next = async () => {
    if (signal.aborted) return;
    if (document.hidden) return document.addEventListener('visibilitychange', next, { once: true, signal });
    await run(signal);
    if (everyMs !== undefined) setTimeout(next, everyMs);
  };
  void next();
  return () => controller.abort();
}

/** Whether the error means that a topic, group or record does not exist. */
export function isNotFound(error: Error | undefined): boolean {
  return error instanceof KafkaHttpError && error.status === 404;
}
