import { array, bool, defineApi, errorCode, int8, int32, type ResponseInput, string, uuid } from '../schema/index.ts';

/** GetTelemetrySubscriptions: returns which metrics a client should send with PushTelemetry, and how often (KIP-714). */
export const getTelemetrySubscriptions = defineApi({
  key: 71,
  name: 'GetTelemetrySubscriptions',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: { clientInstanceId: uuid() },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    clientInstanceId: uuid(),
    subscriptionId: int32(),
    acceptedCompressionTypes: array(int8()),
    pushIntervalMs: int32(),
    telemetryMaxBytes: int32(),
    deltaTemporality: bool(),
    requestedMetrics: array(string()),
  },
});

export type GetTelemetrySubscriptionsResponseInput = ResponseInput<typeof getTelemetrySubscriptions>;
