import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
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
  /** The latest data, which remains available during a reload. Undefined until the first response. */
  readonly data: T | undefined;
  /** The error of the last request. */
  readonly error: Error | undefined;
  readonly isLoading: boolean;
  /** Loads the data again, for example after a change. */
  reload(): void;
}

/**
 * Loads data when the component appears, and again when one of `inputs` changes.
 * @param options.everyMs loads the data again at this interval, but only while the page is visible
 */
export function useLoad<T>(
  load: (signal: AbortSignal) => Promise<T>,
  inputs: readonly unknown[],
  { everyMs }: { everyMs?: number } = {},
): Loaded<T> {
  const [state, update] = useState<Pick<Loaded<T>, 'data' | 'error' | 'isLoading'>>({ data: undefined, error: undefined, isLoading: true });
  const [version, setVersion] = useState(0);
  const latest = useRef(load);
  latest.current = load;
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const run = async () => {
      if (!document.hidden) {
        update((previous) => ({ ...previous, isLoading: true }));
        try {
          const data = await latest.current(signal);
          if (signal.aborted) return;
          update({ data, error: undefined, isLoading: false });
        } catch (error) {
          if (signal.aborted) return;
          update((previous) => ({ ...previous, error: error as Error, isLoading: false }));
        }
      }
      if (everyMs !== undefined) timer = setTimeout(run, everyMs);
    };
    void run();
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [...inputs, version, everyMs]);
  const reload = useCallback(() => setVersion((previous) => previous + 1), []);
  return { ...state, reload };
}

/** Whether the error means that a topic, group or record does not exist. */
export function isNotFound(error: Error | undefined): boolean {
  return error instanceof KafkaHttpError && error.status === 404;
}
