import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { api, Loaded } from './api.ts';

/** Information about the server that the console talks to. Undefined until the server's first response. */
export type Server = Awaited<ReturnType<typeof api.getServer>>;

export const ServerContext = createContext<Server | undefined>(undefined);

export function useServer(): Server | undefined {
  return useContext(ServerContext);
}

export type Health = Awaited<ReturnType<typeof api.getHealth>>;

export const HealthContext = createContext<Pick<Loaded<Health>, 'data' | 'error'>>({ data: undefined, error: undefined });

/** The cluster's health as the brokers report it. Undefined while the health is unknown, because pages must not show a stale status. */
export function useHealth(): Health | undefined {
  const { data, error } = useContext(HealthContext);
  return error === undefined ? data : undefined;
}

/** Whether the server accepts changes. Pages hide the buttons for changes in read-only mode. */
export function useMayChange(): boolean {
  return useServer()?.readOnly === false;
}

/** Whether the server supports a feature of the HTTP API. A gateway in front of Apache Kafka lacks some features. */
export function useFeature(name: Server['features'][number]): boolean {
  return useServer()?.features.includes(name) ?? false;
}
