import type { BrokerServices } from '../../assembly/services.ts';
import type { Coordination } from '../coordination/index.ts';
import type { GroupService } from '../groups/group-service.ts';
import { handleShareAcknowledge } from './share-acknowledge.ts';
import { handleShareFetch } from './share-fetch.ts';
import { handleShareGroupDescribe } from './share-group-describe.ts';
import { handleShareGroupHeartbeat } from './share-group-heartbeat.ts';
import { shareGroupOffsetHandlers } from './share-group-offsets.ts';
import { shareGroupStateHandlers } from './share-group-state.ts';
import { ShareGroups } from './share-groups.ts';

/** Handlers of share groups (KIP-932). */
export const shareHandlers = [
  handleShareAcknowledge,
  handleShareFetch,
  handleShareGroupDescribe,
  handleShareGroupHeartbeat,
  ...shareGroupOffsetHandlers,
  ...shareGroupStateHandlers,
];

export function createShareGroups(services: BrokerServices, coordination: Coordination, groups: GroupService): ShareGroups {
  const { client, authorizer, memory } = services;
  return new ShareGroups({
    ...coordination,
    groups,
    partitions: services.replicaManager.partitions,
    client,
    send: (...request) => client().send(...request),
    decompression: memory.decompression,
    authorizer,
  });
}
