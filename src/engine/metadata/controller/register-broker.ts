import { type ErrorName, KafkaError } from '#protocol';
import {
  type BrokerRegistrationRequest,
  type BrokerRegistrationResponseInput,
  brokerRegistration,
} from '#protocol/apis/broker-registration.ts';
import type { Steps } from '#util';
import { isRetired, newBrokerGoalRecords } from '../configs/goals.ts';
import { kafkaLiteVersionFeature, kafkaLiteVersionOf, supportsLevel } from '../features.ts';
import type { BrokerImage } from '../image/image.ts';
import { metadataVersionFeature } from '../image/metadata-versions.ts';
import { brokerRecord, metadataVersionOf } from '../image/records.ts';
import { defineControllerApi } from './controller-api.ts';
import { addMissingReplicas } from './missing-replicas.ts';
import { hasStaleDirectory, newIncarnationRecords } from './new-incarnation.ts';
import { explainInvalidRegistration } from './registration-rules.ts';
import type { ControllerState, Decision } from './state.ts';

/**
 * BrokerRegistration: registers a broker that has started. The broker is fenced at first. The broker epoch is the offset of the
 * registration record, so every registration has a higher epoch than the one before. Requests with a lower epoch come from an earlier
 * incarnation of the broker, and are rejected (M6).
 * @throws KafkaError INVALID_REGISTRATION if the registration contains an invalid value, such as an impossible address
 */
export function* registerBroker(
  state: ControllerState,
  request: BrokerRegistrationRequest,
  now: number,
): Steps<Decision<BrokerRegistrationResponseInput>> {
  const fault = explainInvalidRegistration(request);
  if (fault !== undefined) throw new KafkaError('INVALID_REGISTRATION', fault);
  const known = state.image.brokers.get(request.brokerId);
  const refusal = findRegistrationError(state, request, known, now);
  if (refusal !== undefined) return { records: [], response: { throttleTimeMs: 0, errorCode: refusal } };
  // A broker that got no response repeats its registration. Return the same epoch, and do not change the state.
  const isRetry = known?.incarnationId === request.incarnationId && known.directories.join() === request.logDirs.join();
  const partitionChanges = isRetry ? [] : yield* newIncarnationRecords(state, request);
  const epoch = isRetry ? known.epoch : state.nextOffset + BigInt(partitionChanges.length);
  const broker: BrokerImage = {
    id: request.brokerId,
    epoch,
    incarnationId: request.incarnationId,
    endpoints: request.listeners,
    features: request.features.map((feature) => ({
      name: feature.name,
      min: feature.minSupportedVersion,
      max: feature.maxSupportedVersion,
    })),
    rack: request.rack,
    fenced: isRetry ? known.fenced : true,
    inControlledShutdown: isRetry ? known.inControlledShutdown : false,
    isMigratingZkBroker: false,
    directories: request.logDirs,
    cordonedDirectories: null,
    hasSlowDisk: false,
  };
  const records = [...partitionChanges, brokerRecord(broker)];
  if (known === undefined)
    records.push(...(yield* addMissingReplicas(state, broker)), ...newBrokerGoalRecords(state.image, state.configs, broker.id));
  const message = 'a broker has started with a stale data directory: its replicas must catch up before they can lead';
  const warnings = !isRetry && hasStaleDirectory(known, request) ? [{ fields: { brokerId: broker.id }, message }] : [];
  return { records, response: { throttleTimeMs: 0, errorCode: 'NONE', brokerEpoch: epoch }, warnings };
}

function findRegistrationError(
  state: ControllerState,
  request: BrokerRegistrationRequest,
  known: BrokerImage | undefined,
  now: number,
): ErrorName | undefined {
  if (request.clusterId !== state.clusterId) return 'INCONSISTENT_CLUSTER_ID';
  if (!supportsFinalizedFeatures(state, request)) return 'UNSUPPORTED_VERSION';
  if (request.logDirs.some((directory) => isRetired(state.image, request.brokerId, directory))) return 'POLICY_VIOLATION';
  const others = state.image.brokers.all().filter(({ id }) => id !== request.brokerId);
  if (others.some(({ directories }) => directories.some((directory) => request.logDirs.includes(directory))))
    return 'DUPLICATE_BROKER_REGISTRATION';
  if (known === undefined || known.incarnationId === request.incarnationId) return undefined;
  const mayBeAlive = state.sessions.isLive(known.id, known.epoch, now) && !known.inControlledShutdown;
  return mayBeAlive && !replacesCrashedIncarnation(known, request, state.settings.addressNow) ? 'DUPLICATE_BROKER_REGISTRATION' : undefined;
}

/** True if the broker supports all finalized feature levels. A broker that does not support them could not read the metadata log. */
function supportsFinalizedFeatures(state: ControllerState, request: BrokerRegistrationRequest): boolean {
  const finalized = new Map(state.image.features).set(metadataVersionFeature, metadataVersionOf(state.image));
  // Check level 0 too, although it is not stored, because a later version may no longer support it.
  finalized.set(kafkaLiteVersionFeature, kafkaLiteVersionOf(state.image));
  return [...finalized].every(([feature, level]) => {
    const range = request.features.find(({ name }) => name === feature);
    return supportsLevel(range && { min: range.minSupportedVersion, max: range.maxSupportedVersion }, level);
  });
}

/**
 * True if the new incarnation of the broker has the same data directory and address as the previous incarnation. Two processes cannot lock
 * the same directory, so the previous incarnation must have stopped. The broker can then register before its old session times out.
 */
function replacesCrashedIncarnation(
  known: BrokerImage,
  request: BrokerRegistrationRequest,
  addressNow: ControllerState['settings']['addressNow'],
): boolean {
  const address = ({ host, port }: { host: string; port: number }) => `${host}:${port}`;
  return (
    known.directories.join() === request.logDirs.join() &&
    known.endpoints.map((endpoint) => address(addressNow(endpoint))).join() === request.listeners.map(address).join()
  );
}

export const brokerRegistrationApi = defineControllerApi({
  api: brokerRegistration,
  versions: '0-4',
  access: 'broker',
  sender: ({ brokerId }) => brokerId,
  decide: (state, request, { now }) => registerBroker(state, request, now),
});
