import { handleFetch } from './fetch.ts';
import { handleListOffsets } from './list-offsets.ts';
import { handleOffsetForLeaderEpoch } from './offset-for-leader-epoch.ts';

/** Handlers that read records and offsets. */
export const fetchHandlers = [handleFetch, handleListOffsets, handleOffsetForLeaderEpoch];
