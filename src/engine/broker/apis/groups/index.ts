import { handleConsumerGroupDescribe } from './consumer-group-describe.ts';
import { handleConsumerGroupHeartbeat } from './consumer-group-heartbeat.ts';
import { handleDeleteGroups } from './delete-groups.ts';
import { handleDescribeGroups } from './describe-groups.ts';
import { handleHeartbeat } from './heartbeat.ts';
import { handleJoinGroup } from './join-group.ts';
import { handleLeaveGroup } from './leave-group.ts';
import { handleListGroups } from './list-groups.ts';
import { handleOffsetCommit } from './offset-commit.ts';
import { handleOffsetDelete } from './offset-delete.ts';
import { handleOffsetFetch } from './offset-fetch.ts';
import { handleStreamsGroupDescribe } from './streams-group-describe.ts';
import { handleStreamsGroupHeartbeat } from './streams-group-heartbeat.ts';
import { handleStreamsGroupTopologyDescriptionUpdate } from './streams-group-topology-description-update.ts';
import { handleSyncGroup } from './sync-group.ts';

/** Handlers of classic groups, consumer groups and streams groups, and of their committed offsets. */
export const groupHandlers = [
  handleConsumerGroupDescribe,
  handleConsumerGroupHeartbeat,
  handleDeleteGroups,
  handleDescribeGroups,
  handleHeartbeat,
  handleJoinGroup,
  handleLeaveGroup,
  handleListGroups,
  handleOffsetCommit,
  handleOffsetDelete,
  handleOffsetFetch,
  handleStreamsGroupDescribe,
  handleStreamsGroupHeartbeat,
  handleStreamsGroupTopologyDescriptionUpdate,
  handleSyncGroup,
];
