import { createRequire } from 'node:module';
import type { Reader } from 'protobufjs/minimal.js';
import type { Steps } from '#util';

/** The current value of one series of a client. */
export interface ClientMetric {
  /** Name with dots, such as `org.apache.kafka.producer.request.latency.avg`. */
  readonly name: string;
  /** Attributes of the series, such as `topic`. */
  readonly attributes: Record<string, string>;
  readonly value: number;
  /** Whether the value is a sum since the client started. */
  readonly isSum: boolean;
}

/** Maximum number of fields in a payload. A client with 1,000 series sends about 20,000 fields. */
const maxFields = 100_000;
const maxAttributes = 8;
/** Maximum size of a name or attribute. A topic name has at most 249 characters. */
const maxTextBytes = 249;

/**
 * Field numbers in OpenTelemetry's metrics.proto. This file decodes the fields by hand, with the low-level reader of protobufjs. A decoder
 * generated from the .proto file would create hundreds of thousands of objects for a malicious payload.
 */
const fields = {
  metricsData: { resourceMetrics: 1 },
  resourceMetrics: { scopeMetrics: 2 },
  scopeMetrics: { metrics: 2 },
  metric: { name: 1, gauge: 5, sum: 7 },
  gaugeOrSum: { dataPoints: 1 },
  dataPoint: { doubleValue: 4, intValue: 6, attributes: 7 },
  keyValue: { key: 1, value: 2 },
  anyValue: { string: 1, bool: 2, int: 3, double: 4 },
} as const;

const wireTypes = { varint: 0, fixed64: 1, bytes: 2 } as const;

interface Field {
  readonly number: number;
  readonly wireType: number;
  /** Positioned at the value of the field. The caller must read or skip the value. */
  readonly reader: Reader;
}

/**
 * Decodes the metrics of a client, which are OpenTelemetry's MetricsData (KIP-714). Returns gauges and sums, because clients send nothing
 * else. Ignores values that are not finite numbers, such as an average latency if there were no requests.
 * @param maxMetrics further metrics are ignored
 * @throws Error if the data is malformed
 */
export function decodeMetrics(payload: Buffer, maxMetrics: number): Steps<ClientMetric[]> {
  return new MetricsDecoder().decode(payload, maxMetrics);
}

class MetricsDecoder {
  // Loaded on first use, because most brokers receive no metrics of clients.
  readonly #protobuf = createRequire(import.meta.url)('protobufjs/minimal.js') as typeof import('protobufjs/minimal.js');
  #fieldCount = 0;

  *decode(payload: Buffer, maxMetrics: number): Steps<ClientMetric[]> {
    const metrics: ClientMetric[] = [];
    for (const resource of this.#messages(payload, fields.metricsData.resourceMetrics)) {
      for (const scope of this.#messages(resource, fields.resourceMetrics.scopeMetrics)) {
        for (const metric of this.#messages(scope, fields.scopeMetrics.metrics)) {
          const { name, isSum, points } = this.#readMetric(metric);
          for (const point of this.#messages(points, fields.gaugeOrSum.dataPoints)) {
            yield;
            const { value, attributes } = this.#readDataPoint(point);
            if (name === '' || !Number.isFinite(value)) continue;
            if (metrics.length === maxMetrics) return metrics;
            metrics.push({ name, attributes, value, isSum });
          }
        }
      }
    }
    return metrics;
  }

  #readMetric(bytes: Uint8Array): { name: string; isSum: boolean; points: Uint8Array } {
    let name = '';
    let isSum = false;
    let points: Uint8Array = new Uint8Array();
    for (const { number, wireType, reader } of this.#fields(bytes)) {
      if (wireType === wireTypes.bytes && number === fields.metric.name) name = readText(reader);
      else if (wireType === wireTypes.bytes && (number === fields.metric.gauge || number === fields.metric.sum)) {
        isSum = number === fields.metric.sum;
        points = reader.bytes();
      } else reader.skipType(wireType);
    }
    return { name, isSum, points };
  }

  #readDataPoint(bytes: Uint8Array): { value: number; attributes: Record<string, string> } {
    let value = Number.NaN;
    const attributes: [string, string][] = [];
    for (const { number, wireType, reader } of this.#fields(bytes)) {
      if (wireType === wireTypes.fixed64 && number === fields.dataPoint.doubleValue) value = reader.double();
      else if (wireType === wireTypes.fixed64 && number === fields.dataPoint.intValue) value = Number(reader.sfixed64());
      else if (wireType === wireTypes.bytes && number === fields.dataPoint.attributes && attributes.length < maxAttributes)
        attributes.push(this.#readAttribute(reader.bytes()));
      else reader.skipType(wireType);
    }
    return { value, attributes: Object.fromEntries(attributes) };
  }

  #readAttribute(bytes: Uint8Array): [name: string, value: string] {
    let name = '';
    let value = '';
    for (const { number, wireType, reader } of this.#fields(bytes)) {
      if (wireType === wireTypes.bytes && number === fields.keyValue.key) name = readText(reader);
      else if (wireType === wireTypes.bytes && number === fields.keyValue.value) value = this.#readAnyValue(reader.bytes());
      else reader.skipType(wireType);
    }
    return [name, value];
  }

  #readAnyValue(bytes: Uint8Array): string {
    let value = '';
    for (const { number, wireType, reader } of this.#fields(bytes)) {
      if (wireType === wireTypes.bytes && number === fields.anyValue.string) value = readText(reader);
      else if (wireType === wireTypes.varint && number === fields.anyValue.bool) value = String(reader.bool());
      else if (wireType === wireTypes.varint && number === fields.anyValue.int) value = String(reader.int64());
      else if (wireType === wireTypes.fixed64 && number === fields.anyValue.double) value = String(reader.double());
      else reader.skipType(wireType);
    }
    return value;
  }

  /** The messages in a repeated field. */
  *#messages(bytes: Uint8Array, field: number): Generator<Uint8Array> {
    for (const { number, wireType, reader } of this.#fields(bytes)) {
      if (wireType === wireTypes.bytes && number === field) yield reader.bytes();
      else reader.skipType(wireType);
    }
  }

  *#fields(bytes: Uint8Array): Generator<Field> {
    const reader = this.#protobuf.Reader.create(bytes);
    while (reader.pos < reader.len) {
      if (++this.#fieldCount > maxFields) throw new Error(`the metrics have more than ${maxFields} fields`);
      const tag = reader.uint32();
      yield { number: tag >>> 3, wireType: tag & 7, reader };
    }
  }
}

/** Reads a string. Copies it, so that the payload does not stay in memory. */
function readText(reader: Reader): string {
  const { buffer, byteOffset, length } = reader.bytes();
  return Buffer.from(buffer, byteOffset, length).toString('utf8', 0, maxTextBytes);
}
