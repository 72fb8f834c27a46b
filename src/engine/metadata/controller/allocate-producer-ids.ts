import assert from 'node:assert/strict';
import {
  type AllocateProducerIdsRequest,
  type AllocateProducerIdsResponseInput,
  allocateProducerIds as api,
} from '#protocol/apis/allocate-producer-ids.ts';
import { defineControllerApi } from './controller-api.ts';
import type { ControllerState, Decision } from './state.ts';

/** Number of producer ids in a block. */
const producerIdBlockSize = 1000;
const maxProducerId = 2n ** 63n - 1n;

/** Allocates a block of producer ids to a broker. If the broker crashes, the unused ids of its block are never allocated again (I5). */
export function allocateProducerIds(
  state: ControllerState,
  request: AllocateProducerIdsRequest,
): Decision<AllocateProducerIdsResponseInput> {
  const refuse = (errorCode: 'BROKER_ID_NOT_REGISTERED' | 'STALE_BROKER_EPOCH') => ({
    records: [],
    response: { throttleTimeMs: 0, errorCode, producerIdStart: 0n, producerIdLen: 0 },
  });
  const broker = state.image.brokers.get(request.brokerId);
  if (broker === undefined) return refuse('BROKER_ID_NOT_REGISTERED');
  if (broker.epoch !== request.brokerEpoch) return refuse('STALE_BROKER_EPOCH');
  const start = state.image.nextProducerId;
  const nextProducerId = start + BigInt(producerIdBlockSize);
  assert(nextProducerId <= maxProducerId, 'all producer ids are used up');
  return {
    records: [{ name: 'ProducerIdsRecord', value: { brokerId: broker.id, brokerEpoch: broker.epoch, nextProducerId } }],
    response: { throttleTimeMs: 0, errorCode: 'NONE', producerIdStart: start, producerIdLen: producerIdBlockSize },
  };
}

export const allocateProducerIdsApi = defineControllerApi({
  api,
  versions: '0',
  access: 'broker',
  sender: ({ brokerId }) => brokerId,
  decide: allocateProducerIds,
});
