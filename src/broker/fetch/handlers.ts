import { bindHandlers, type Handler } from '../requests/handler.ts';
import type { FetchDependencies } from './dependencies.ts';
import { handleFetch } from './fetch.ts';
import { handleListOffsets } from './list-offsets.ts';
import { handleOffsetForLeaderEpoch } from './offset-for-leader-epoch.ts';

/** Handlers that read records and offsets. */
export function createFetchHandlers(dependencies: FetchDependencies): Handler[] {
  return bindHandlers(dependencies, [handleFetch, handleListOffsets, handleOffsetForLeaderEpoch]);
}
