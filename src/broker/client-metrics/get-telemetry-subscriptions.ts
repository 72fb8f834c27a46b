import { codecId } from '#protocol';
import { type GetTelemetrySubscriptionsResponseInput, getTelemetrySubscriptions } from '#protocol/apis/get-telemetry-subscriptions.ts';
import { handler } from '../requests/handler.ts';

/** The compression codecs that clients may use, best first, as in Kafka. */
const acceptedCompressionTypes = (['zstd', 'lz4', 'gzip', 'snappy'] as const).map(codecId);

/** GetTelemetrySubscriptions: tells a client which metrics it should send, and how often. */
export const handleGetTelemetrySubscriptions = handler(
  getTelemetrySubscriptions,
  { versions: '0', access: 'anyone', isAdvertised: ({ clientMetrics }) => clientMetrics.isEnabled },
  (request, { clientMetrics, caller }): GetTelemetrySubscriptionsResponseInput => {
    const { clientInstanceId, subscriptionId, intervalMs, metrics } = clientMetrics.subscribe(request.clientInstanceId, caller);
    return {
      throttleTimeMs: 0,
      errorCode: 'NONE',
      clientInstanceId,
      subscriptionId,
      acceptedCompressionTypes,
      pushIntervalMs: intervalMs,
      telemetryMaxBytes: clientMetrics.maxBytes,
      // Prometheus expects counters that only grow.
      deltaTemporality: false,
      requestedMetrics: [...metrics],
    };
  },
);
