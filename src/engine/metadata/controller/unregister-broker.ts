import {
  unregisterBroker as api,
  type UnregisterBrokerRequest,
  type UnregisterBrokerResponseInput,
} from '#protocol/apis/unregister-broker.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Steps } from '#util';
import { defineControllerApi } from './controller-api.ts';
import { applyToView, fencingRecords } from './fencing.ts';
import { removeBrokersFromIsrs } from './partition-records.ts';
import type { ControllerState, Decision } from './state.ts';

/** UnregisterBroker: removes a broker from the cluster metadata. A running broker is fenced first, and then registers again by itself. */
export function* unregisterBroker(
  state: ControllerState,
  request: UnregisterBrokerRequest,
): Steps<Decision<UnregisterBrokerResponseInput>> {
  const broker = state.image.brokers.get(request.brokerId);
  if (broker === undefined) {
    const errorMessage = `no broker ${request.brokerId} is registered`;
    return { records: [], response: { throttleTimeMs: 0, errorCode: 'BROKER_ID_NOT_REGISTERED', errorMessage } };
  }
  const records: MetadataRecord[] = [
    ...(yield* fencingRecords(state, broker.fenced ? [] : [broker])),
    { name: 'UnregisterBrokerRecord', value: { brokerId: broker.id, brokerEpoch: broker.epoch } },
  ];
  const message = 'unregistered a running broker, which will register again; stop a broker before you unregister it';
  return {
    records: [...records, ...(yield* removeBrokersFromIsrs(applyToView(state, records), [broker.id]))],
    response: { throttleTimeMs: 0, errorCode: 'NONE', errorMessage: null },
    warnings: broker.fenced ? [] : [{ fields: { brokerId: broker.id }, message }],
  };
}

export const unregisterBrokerApi = defineControllerApi({
  api,
  versions: '0',
  access: 'alter cluster',
  sender: 'client',
  decide: unregisterBroker,
});
