import { handleShareAcknowledge } from './share-acknowledge.ts';
import { handleShareFetch } from './share-fetch.ts';
import { handleShareGroupDescribe } from './share-group-describe.ts';
import { handleShareGroupHeartbeat } from './share-group-heartbeat.ts';
import { shareGroupOffsetHandlers } from './share-group-offsets.ts';
import { shareGroupStateHandlers } from './share-group-state.ts';

/** Handlers of share groups (KIP-932). */
export const shareHandlers = [
  handleShareAcknowledge,
  handleShareFetch,
  handleShareGroupDescribe,
  handleShareGroupHeartbeat,
  ...shareGroupOffsetHandlers,
  ...shareGroupStateHandlers,
];
