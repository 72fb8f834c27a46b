import { type PushTelemetryResponseInput, pushTelemetry } from '#protocol/apis/push-telemetry.ts';
import { handler } from '../requests/handler.ts';

/** PushTelemetry: receives the metrics of a client. */
export const handlePushTelemetry = handler(
  pushTelemetry,
  { versions: '0', access: 'anyone', isAdvertised: ({ clientMetrics }) => clientMetrics.isEnabled },
  async (request, { clientMetrics, caller }): Promise<PushTelemetryResponseInput> => {
    await clientMetrics.push(request, caller);
    return { throttleTimeMs: 0, errorCode: 'NONE' };
  },
);
