import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { api } from './api.ts';

/** The server of the page. Undefined until its first response. */
export type Server = Awaited<ReturnType<typeof api.getServer>>;

export const ServerContext = createContext<Server | undefined>(undefined);

export function useServer(): Server | undefined {
  return useContext(ServerContext);
}

/** Whether the server accepts changes. Pages hide the buttons for changes in read-only mode. */
export function useMayChange(): boolean {
  return useServer()?.readOnly === false;
}

/** Whether the server has a part of the API. A gateway in front of Apache Kafka lacks some. */
export function useFeature(name: Server['features'][number]): boolean {
  return useServer()?.features.includes(name) ?? false;
}
