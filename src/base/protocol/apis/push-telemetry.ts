import {
  bool,
  bytes,
  defineApi,
  errorCode,
  int8,
  int32,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  uuid,
} from '../schema/index.ts';

/** PushTelemetry: sends metrics of a client to the broker (KIP-714). */
export const pushTelemetry = defineApi({
  key: 72,
  name: 'PushTelemetry',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    clientInstanceId: uuid(),
    subscriptionId: int32(),
    terminating: bool(),
    compressionType: int8(),
    metrics: bytes(),
  },
  response: { throttleTimeMs: int32(), errorCode: errorCode() },
});

export type PushTelemetryRequest = RequestOf<typeof pushTelemetry>;
export type PushTelemetryRequestInput = RequestInput<typeof pushTelemetry>;
export type PushTelemetryResponseInput = ResponseInput<typeof pushTelemetry>;
