import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { api } from './api.ts';

/** Information about the server that the console talks to. Undefined until the server's first response. */
export type Server = Awaited<ReturnType<typeof api.getServer>>;

export const ServerContext = createContext<Server | undefined>(undefined);

export function useServer(): Server | undefined {
  return useContext(ServerContext);
}

/** Whether the server accepts changes. Pages hide the buttons for changes in read-only mode. */
export function useMayChange(): boolean {
  return useServer()?.readOnly === false;
}

/** Whether the server supports a feature of the HTTP API. A gateway in front of Apache Kafka lacks some features. */
export function useFeature(name: Server['features'][number]): boolean {
  return useServer()?.features.includes(name) ?? false;
}
