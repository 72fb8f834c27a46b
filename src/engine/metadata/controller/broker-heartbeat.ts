import type { ErrorName } from '#protocol';
import { brokerHeartbeat as api, type BrokerHeartbeatRequest, type BrokerHeartbeatResponseInput } from '#protocol/apis/broker-heartbeat.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Steps } from '#util';
import type { BrokerImage, PartitionImage } from '../image/image.ts';
import { findJoiningBrokers, findStoppingBrokers, waitsForStartingBrokers, waitsForStoppingBrokers } from './cluster-restart.ts';
import { defineControllerApi } from './controller-api.ts';
import {
  applyToView,
  brokerRegistrationChange,
  cordonRecords,
  directoryFailureRecords,
  fencingRecords,
  slowDiskRecords,
  unfencingRecords,
} from './fencing.ts';
import { changePartition } from './partition-change.ts';
import { transferLeaderships } from './partition-records.ts';
import type { ControllerState, Decision } from './state.ts';
import { uncleanRecoveryRecords } from './unclean-recovery.ts';

type HeartbeatResponse = BrokerHeartbeatResponseInput;
type Respond = (status: { isFenced: boolean; shouldShutDown?: boolean }) => HeartbeatResponse;

/** Creates the response to a rejected heartbeat. */
function rejectedHeartbeat(errorCode: ErrorName): HeartbeatResponse {
  return { throttleTimeMs: 0, errorCode, isCaughtUp: false, isFenced: true, shouldShutDown: false };
}

/**
 * BrokerHeartbeat: renews the broker's session, and fences, unfences or shuts down the broker. The session is renewed even if the resulting
 * metadata records cannot be committed.
 */
export function* brokerHeartbeat(state: ControllerState, request: BrokerHeartbeatRequest, now: number): Steps<Decision<HeartbeatResponse>> {
  const broker = state.image.brokers.get(request.brokerId);
  if (broker === undefined) return { records: [], response: rejectedHeartbeat('BROKER_ID_NOT_REGISTERED') };
  if (broker.epoch !== request.brokerEpoch) return { records: [], response: rejectedHeartbeat('STALE_BROKER_EPOCH') };
  const cordoned = request.cordonedLogDirs && broker.directories.filter((id) => request.cordonedLogDirs!.includes(id));
  const isCaughtUp = request.currentMetadataOffset >= broker.epoch;
  const wantFence = request.wantFence || haveAllDirectoriesFailed(broker, request.offlineLogDirs);
  const joining = broker.fenced && isCaughtUp && !wantFence && !request.wantShutDown;
  const { wantShutDown: stopping, mayVote } = request;
  state.sessions.renew(request, { joining: joining ? { cordoned } : undefined, stopping, mayVote }, now);
  state.sessions.reportLogs(broker.id, request.logPositions);
  state.sessions.reportUnreachableLeaders(broker.id, request.unreachableLeaders);
  const mark = state.disks.report(state.image, broker, request.typicalSyncMs < 0 ? undefined : request.typicalSyncMs, now);
  const respond: Respond = ({ isFenced, shouldShutDown = false }) => ({
    throttleTimeMs: 0,
    errorCode: 'NONE',
    isCaughtUp,
    isFenced,
    shouldShutDown,
    cutOffFollowers: state.sessions.followersCutOffFrom(broker.id, now),
  });
  if (request.wantShutDown) return yield* continueControlledShutdown(state, broker, respond, now);
  if (wantFence && broker.fenced)
    return { records: yield* slowDiskRecords(state, mark.broker, mark.hasSlowDisk), response: respond({ isFenced: true }) };
  if (wantFence) return { records: yield* fencingRecords(state, [broker]), response: respond({ isFenced: true }) };
  if (joining && request.currentMetadataOffset >= state.offsetToUnfence(broker.id)) {
    if (waitsForStartingBrokers(state, now)) return { records: [], response: respond({ isFenced: true }) };
    return { records: yield* unfencingRecords(state, findJoiningBrokers(state, now)), response: respond({ isFenced: false }) };
  }
  const failed = yield* directoryFailureRecords(state, broker, request.offlineLogDirs);
  const records =
    failed.length > 0 || broker.fenced ? failed : yield* cordonRecords(state, broker, cordoned, request.currentMetadataOffset);
  if (records.length > 0) return { records, response: respond({ isFenced: broker.fenced }) };
  const damage = yield* damageRecords(state, request);
  if (damage.length > 0) return { records: damage, response: respond({ isFenced: broker.fenced }) };
  const relief = yield* slowDiskRecords(state, mark.broker, mark.hasSlowDisk);
  if (relief.length > 0) return { records: relief, response: respond({ isFenced: broker.fenced }) };
  const elections = yield* uncleanRecoveryRecords(state, request.logPositions);
  const message = 'no replica is known to have all committed records: electing the replica with the most recent log';
  const warnings = elections.length === 0 ? [] : [{ fields: { partitions: elections.length }, message }];
  return { records: elections, response: respond({ isFenced: broker.fenced }), warnings };
}

/**
 * Continues the controlled shutdown of a broker by moving its leaderships to other brokers. When no more leaderships can move, fences the
 * broker and allows it to stop. If all brokers want to stop, fences all of them at once.
 */
function* continueControlledShutdown(
  state: ControllerState,
  broker: BrokerImage,
  respond: Respond,
  now: number,
): Steps<Decision<HeartbeatResponse>> {
  if (broker.fenced) return { records: [], response: respond({ isFenced: true, shouldShutDown: true }) };
  const stopping = findStoppingBrokers(state, now);
  if (stopping === undefined) {
    if (waitsForStoppingBrokers(state, broker, now)) return { records: [], response: respond({ isFenced: false }) };
    // From this record on, the broker cannot be elected as leader.
    const notice = broker.inControlledShutdown ? [] : [brokerRegistrationChange(broker, { inControlledShutdown: 1 })];
    const transfers = yield* transferLeaderships(applyToView(state, notice), broker.id);
    if (transfers.length > 0) return { records: [...notice, ...transfers], response: respond({ isFenced: false }) };
  }
  return {
    records: yield* fencingRecords(state, stopping ?? [broker], { inControlledShutdown: 1 }),
    response: respond({ isFenced: true, shouldShutDown: true }),
  };
}

/**
 * Stores which replicas of the broker are damaged. If a damaged replica is the leader, chooses an intact in-sync replica to take over, if
 * there is one.
 */
function* damageRecords(state: ControllerState, { brokerId, damageChanges }: BrokerHeartbeatRequest): Steps<MetadataRecord[]> {
  const records = new Map<PartitionImage, MetadataRecord>();
  for (const { topicId, partition: index, isDamaged } of damageChanges) {
    const topic = state.image.topics.byId(topicId);
    const partition = topic?.partitions[index];
    if (partition === undefined || partition.damagedReplicas.includes(brokerId) === isDamaged) continue;
    const damagedReplicas = partition.replicas.filter((id) => (id === brokerId ? isDamaged : partition.damagedReplicas.includes(id)));
    const record = changePartition(state, topic!, partition, { damagedReplicas });
    if (record !== undefined) records.set(partition, record);
    yield;
  }
  return [...records.values()];
}

function haveAllDirectoriesFailed(broker: BrokerImage, offline: readonly string[]): boolean {
  return offline.length > 0 && broker.directories.every((directory) => offline.includes(directory));
}

export const brokerHeartbeatApi = defineControllerApi({
  api,
  versions: '0-2',
  access: 'broker',
  sender: ({ brokerId }) => brokerId,
  decide: (state, request, { now }) => brokerHeartbeat(state, request, now),
  failed: (_request, { errorName }) => rejectedHeartbeat(errorName),
});
