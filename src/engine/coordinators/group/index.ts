/** Group coordinator: manages the members, assignments and committed offsets of consumer groups. */

export type { Caller } from './classic/join-request.ts';
export type { GroupConfig, ModernGroupConfig, StreamsGroupConfig } from './config.ts';
export type { TopicToCommit } from './group.ts';
export { GroupCoordinator, type GroupSnapshot } from './group-coordinator.ts';
export type { CommittedTopic } from './offset-commit.ts';
export type { FetchedTopic, TopicToFetch } from './offset-fetch.ts';
export { type GroupRecord, groupRecordCodec } from './records.ts';
export type { InitializedTopic, UninitializedTopic } from './share/share-group.ts';
export { statusCodes as streamsStatusCodes } from './streams/status.ts';
export type { StreamsHeartbeatResult } from './streams/streams-requests.ts';
export type { TopicToCreate } from './streams/topology/configure-topology.ts';
