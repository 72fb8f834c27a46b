/** Test code that encodes the metrics of a client. */
import protobuf from 'protobufjs';

/** The part of OpenTelemetry's metrics.proto that Kafka clients use. */
const metricsProto = `syntax = "proto3";
  message MetricsData { repeated ResourceMetrics resourceMetrics = 1; }
  message ResourceMetrics { Resource resource = 1; repeated ScopeMetrics scopeMetrics = 2; }
  message Resource { repeated KeyValue attributes = 1; }
  message ScopeMetrics { repeated Metric metrics = 2; }
  message Metric { string name = 1; string description = 2; string unit = 3; oneof data { Gauge gauge = 5; Sum sum = 7; } }
  message Gauge { repeated NumberDataPoint dataPoints = 1; }
  message Sum { repeated NumberDataPoint dataPoints = 1; int32 aggregationTemporality = 2; bool isMonotonic = 3; }
  message NumberDataPoint {
    repeated KeyValue attributes = 7;
    fixed64 startTimeUnixNano = 2;
    fixed64 timeUnixNano = 3;
    oneof value { double asDouble = 4; sfixed64 asInt = 6; }
  }
  message KeyValue { string key = 1; AnyValue value = 2; }
  message AnyValue { oneof value { string stringValue = 1; bool boolValue = 2; int64 intValue = 3; double doubleValue = 4; } }`;
const metricsData = protobuf.parse(metricsProto).root.lookupType('MetricsData');

/** Encodes one or more metrics, each in a separate message, as the Java client does. */
export function encodeMetrics(...metrics: readonly object[]): Buffer {
  const resourceMetrics = metrics.map((metric) => ({ scopeMetrics: [{ metrics: [metric] }] }));
  return Buffer.from(metricsData.encode(metricsData.fromObject({ resourceMetrics })).finish());
}

/** A gauge with a single value. */
export function gauge(name: string, value: number, attributes: Readonly<Record<string, string>> = {}): object {
  const pairs = Object.entries(attributes).map(([key, stringValue]) => ({ key, value: { stringValue } }));
  return { name, gauge: { dataPoints: [{ asDouble: value, timeUnixNano: 1, attributes: pairs }] } };
}
