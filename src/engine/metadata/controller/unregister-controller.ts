import { KafkaError } from '#protocol';
import {
  unregisterController as api,
  type UnregisterControllerRequest,
  type UnregisterControllerResponseInput,
} from '#protocol/apis/unregister-controller.ts';
import { supportsControllerUnregistration } from '../image/metadata-versions.ts';
import { metadataVersionOf } from '../image/records.ts';
import { hasControllerRegistration } from '../image/unused-records.ts';
import { defineControllerApi } from './controller-api.ts';
import type { ControllerState, Decision } from './state.ts';

/**
 * UnregisterController: removes a controller registration that Apache Kafka has left in the metadata. Otherwise, Apache Kafka would still
 * check feature upgrades against that registration. The voters of the metadata quorum do not change.
 * @throws KafkaError INVALID_REQUEST for the active controller, UNSUPPORTED_VERSION, CONTROLLER_ID_NOT_REGISTERED
 */
export function unregisterController(
  { image, configs }: ControllerState,
  { controllerId }: UnregisterControllerRequest,
): Decision<UnregisterControllerResponseInput> {
  if (controllerId === configs.nodeId)
    throw new KafkaError('INVALID_REQUEST', `controller ${controllerId} is the active controller, and cannot unregister itself`);
  if (!supportsControllerUnregistration(metadataVersionOf(image)))
    throw new KafkaError('UNSUPPORTED_VERSION', 'unregistering controllers needs metadata.version 4.4-IV2: run kafka-features upgrade');
  if (!hasControllerRegistration(image.unusedRecords, controllerId))
    throw new KafkaError('CONTROLLER_ID_NOT_REGISTERED', `no controller ${controllerId} is registered`);
  return {
    records: [{ name: 'UnregisterControllerRecord', value: { controllerId } }],
    response: { throttleTimeMs: 0, errorCode: 'NONE', errorMessage: null },
  };
}

export const unregisterControllerApi = defineControllerApi({
  api,
  versions: '0',
  access: 'alter cluster',
  sender: 'client',
  decide: unregisterController,
});
