import { codecId } from '#protocol';
import { type GetTelemetrySubscriptionsResponseInput, getTelemetrySubscriptions } from '#protocol/apis/get-telemetry-subscriptions.ts';
import { type PushTelemetryResponseInput, pushTelemetry } from '#protocol/apis/push-telemetry.ts';
import { handler } from '../../requests/handler.ts';
import type { ClientMetrics } from './client-metrics.ts';

type MetricsDependencies = { readonly clientMetrics: ClientMetrics };

/** The compression codecs that clients may use, best first, as in Kafka. */
const acceptedCompressionTypes = (['zstd', 'lz4', 'gzip', 'snappy'] as const).map(codecId);

/** GetTelemetrySubscriptions: tells a client which metrics it should send, and how often. */
const handleGetTelemetrySubscriptions = handler(
  getTelemetrySubscriptions,
  { versions: '0', access: 'anyone', isAdvertised: ({ clientMetrics }: MetricsDependencies) => clientMetrics.isEnabled },
  (request, { caller }, { clientMetrics }: MetricsDependencies): GetTelemetrySubscriptionsResponseInput => {
    const { clientInstanceId, subscriptionId, intervalMs, metrics } = clientMetrics.subscribe(request.clientInstanceId, caller);
    return {
      throttleTimeMs: 0,
      errorCode: 'NONE',
      clientInstanceId,
      subscriptionId,
      acceptedCompressionTypes,
      pushIntervalMs: intervalMs,
      telemetryMaxBytes: clientMetrics.maxBytes,
      // Ask for cumulative values, because Prometheus expects counters that only grow.
      deltaTemporality: false,
      requestedMetrics: [...metrics],
    };
  },
);

/** PushTelemetry: receives the metrics of a client. */
const handlePushTelemetry = handler(
  pushTelemetry,
  { versions: '0', access: 'anyone', isAdvertised: ({ clientMetrics }: MetricsDependencies) => clientMetrics.isEnabled },
  async (request, { caller }, { clientMetrics }: MetricsDependencies): Promise<PushTelemetryResponseInput> => {
    await clientMetrics.push(request, caller);
    return { throttleTimeMs: 0, errorCode: 'NONE' };
  },
);

/** Handlers that receive the metrics of clients (KIP-714). */
export const clientMetricsHandlers = [handleGetTelemetrySubscriptions, handlePushTelemetry];
