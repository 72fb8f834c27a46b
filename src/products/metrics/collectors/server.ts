import { defineCounter, defineGauge } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';

const connectionCount = defineGauge(
  'kafka_server_socket_server_metrics_connection_count',
  'broker',
  ['listener'],
  'Open Kafka connections by listener. HTTP connections, which use the same ports, have the listener HTTP.',
);
const rejectedConnectionCount = defineCounter(
  'kafkalite_connections_refused_total',
  'broker',
  [],
  'Connections rejected because of max.connections, max.connections.per.ip or the limit of open files.',
);
const successfulLogins = defineCounter(
  'kafka_server_socket_server_metrics_successful_authentication_total',
  'broker',
  [],
  'Successful logins of Kafka clients with SASL. Includes logins during a session (KIP-368).',
);
const failedLogins = defineCounter(
  'kafka_server_socket_server_metrics_failed_authentication_total',
  'broker',
  [],
  'Failed logins with SASL or HTTP.',
);
const expiredSessions = defineCounter(
  'kafka_server_socket_server_metrics_expired_connections_killed_total',
  'broker',
  [],
  'Connections that were closed because the client did not log in again before its session expired (connections.max.reauth.ms).',
);
const certificateExpiry = defineGauge(
  'kafkalite_certificate_expiry_timestamp_seconds',
  'broker',
  ['listener'],
  'When the TLS certificate of a listener expires, in seconds since 1970.',
);
const memoryUsed = defineGauge(
  'kafkalite_request_memory_used_bytes',
  'broker',
  ['use'],
  'Memory in use for Kafka requests, their decoded lists, Kafka responses, HTTP bodies and decompression. A client that reads slowly increases the memory for responses.',
);
const memoryLimit = defineGauge(
  'kafkalite_request_memory_limit_bytes',
  'broker',
  ['use'],
  'Limit of kafkalite_request_memory_used_bytes. Derived from memory.max.bytes or queued.max.request.bytes.',
);
const memoryWaiting = defineGauge(
  'kafkalite_request_memory_waiting_requests',
  'broker',
  ['use'],
  'Large requests that wait until memory is free.',
);
const brokerInfo = defineGauge(
  'kafkalite_broker_info',
  'broker',
  ['broker'],
  'Always 1. The label broker is the id of this broker. Join on the label instance to add the id to other metrics.',
);
const brokerState = defineGauge(
  'kafka_server_kafkaserver_brokerstate',
  'broker',
  [],
  "State of the broker, with Kafka's values: 1 starting, 3 running, 6 shutting down.",
);
const appliedOffset = defineGauge(
  'kafka_server_brokermetadatametrics_last_applied_record_offset',
  'broker',
  [],
  'Offset of the last applied metadata record.',
);
const appliedTimestamp = defineGauge(
  'kafka_server_brokermetadatametrics_last_applied_record_timestamp',
  'broker',
  [],
  'Timestamp of the last applied metadata record, in milliseconds since 1970.',
);

const brokerStateNumbers = { starting: 1, running: 3, stopping: 6 } as const;

/** Metrics of the broker state, client connections and applied cluster metadata. */
export function serverCollector(): Collector {
  return {
    title: 'Broker',
    metrics: [
      brokerInfo,
      brokerState,
      connectionCount,
      rejectedConnectionCount,
      successfulLogins,
      failedLogins,
      expiredSessions,
      certificateExpiry,
      memoryUsed,
      memoryLimit,
      memoryWaiting,
      appliedOffset,
      appliedTimestamp,
    ],
    collect: collectServerMetrics,
  };
}

function collectServerMetrics({ telemetry, samples }: ScrapeContext): void {
  const { image, nodeId, memory, clientLogins } = telemetry.services;
  samples.set(brokerInfo, 1, String(nodeId));
  samples.set(brokerState, brokerStateNumbers[telemetry.state]);
  for (const [listener, count] of telemetry.connections.kafka) samples.set(connectionCount, count, listener);
  samples.set(connectionCount, telemetry.connections.http, 'HTTP');
  samples.set(rejectedConnectionCount, telemetry.connections.refused);
  const { succeeded, failed, expired } = clientLogins.counts;
  samples.set(successfulLogins, succeeded);
  samples.set(failedLogins, failed);
  samples.set(expiredSessions, expired);
  for (const [listener, expiresAt] of telemetry.connections.certificateExpiry) samples.set(certificateExpiry, expiresAt / 1000, listener);
  for (const use of ['requests', 'decoded', 'responses', 'http', 'decompression'] as const) {
    const { usedBytes, limitBytes, waitingCount } = memory[use];
    samples.set(memoryUsed, usedBytes, use);
    samples.set(memoryLimit, limitBytes, use);
    samples.set(memoryWaiting, waitingCount, use);
  }
  samples.set(appliedOffset, image.offset);
  if (image.offset >= 0n) samples.set(appliedTimestamp, image.timestamp);
}
