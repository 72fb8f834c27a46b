import type { ErrorName } from '../errors.ts';
import { bytes, defineApi, errorCode, string } from '../schema/index.ts';

/** BrokerReport: returns the metrics, clients or events of a broker, for the web console. Only brokers may send it. */
export const brokerReport = defineApi({
  key: 10_000,
  name: 'BrokerReport',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    /** Name of the report: a key of {@link ActivityReports}. */
    name: string('identifier'),
    /** Parameters of the report, as a JSON object. */
    query: bytes(),
  },
  response: {
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
    /** The report as JSON; empty after an error. */
    report: bytes(),
  },
});

/**
 * The reports that a broker provides about itself and its clients, with the parameters and the result of each report. Other brokers request
 * these reports as JSON.
 */
export interface ActivityReports {
  readonly metrics: { readonly query: object; readonly result: ActivityMetrics };
  readonly clients: { readonly query: ClientQuery; readonly result: ClientList };
  /** Events after a timestamp, oldest first. */
  readonly events: { readonly query: { readonly after: number }; readonly result: readonly ClusterEvent[] };
  readonly throttled: { readonly query: object; readonly result: readonly ThrottledConsumer[] };
  /** The ids of the share groups that have workers on this broker. */
  readonly shareGroups: { readonly query: object; readonly result: readonly string[] };
  /** The consumers that fetch from the given partitions. Each partition is written as `topic-partition`. */
  readonly fetches: { readonly query: { readonly partitions: readonly string[] }; readonly result: readonly FetchingConsumer[] };
  readonly backup: { readonly query: object; readonly result: BackupBacklog };
  /** Each element of `result` is a `Problem`. */
  readonly problems: { readonly query: object; readonly result: readonly object[] };
  readonly history: { readonly query: { readonly periodMs: number }; readonly result: HistoryReport };
}

/** An open connection that has fetched records. */
export interface FetchingConsumer {
  readonly clientId: string;
  readonly host: string;
  /** Time since the consumer's last fetch reached its maximum wait time; 0 if that has not happened yet. */
  readonly idleMs: number;
  /** The consumer's last fetch from each partition. Offsets are decimal strings. */
  readonly fetches: readonly {
    readonly name: string;
    /** The offset of the first fetch on this connection. */
    readonly firstOffset: string;
    readonly offset: string;
    /** The consumer has received no record at or above this offset. */
    readonly limit: string;
    readonly ageMs: number;
  }[];
}

/** The backup backlog of a broker: its records that are not uploaded to the bucket yet. */
export interface BackupBacklog {
  readonly hasBucket: boolean;
  /** Approximate size in bytes of the records that are not uploaded yet. Counts both leader and follower replicas. */
  readonly pendingBytes: number;
  /** Estimated time until the disk is full, based on its recent growth. Null unless the backup is stale and the free space is shrinking. */
  readonly diskFullInMs: number | null;
  /** Why this broker cannot read what the controller has uploaded. */
  readonly problem?: string | undefined;
}

/**
 * The measurements in each sample of a broker's metrics history. Record and byte counts are rates per second. `cpu` is the number of CPU
 * cores used.
 */
export const measurements = [
  'recordsIn',
  'bytesIn',
  'bytesOut',
  'produceP50Ms',
  'produceP99Ms',
  'fetchP50Ms',
  'fetchP99Ms',
  'cpu',
  'memoryBytes',
  'connections',
] as const;
export type Measurement = (typeof measurements)[number];

/** The recent samples of a broker, oldest first. */
export interface HistoryReport {
  /** Time since the start of each sample. A sample ends when the next one starts. */
  readonly startAgesMs: readonly number[];
  /** For each measurement, a list with one value per sample. A latency is null if the sample had no requests. */
  readonly values: Readonly<Record<Measurement, readonly (number | null)[]>>;
  /** The busiest topics. */
  readonly topics: readonly TopicRates[];
}

/** Average throughput of a topic per second. */
export interface TopicRates {
  readonly topic: string;
  readonly recordsIn: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
}

/** A consumer that was throttled within the last quota window. */
export interface ThrottledConsumer {
  readonly clientId: string;
  readonly brokerId: number;
  /** Kafka's name of the quota, such as `consumer_byte_rate`. */
  readonly quota: string;
  readonly limit: number;
}

export interface ActivityMetrics extends BrokerMetrics {
  /** Start of the broker, in milliseconds since 1970. */
  readonly startedAt: number;
  /** Memory that the broker may use. Null if unknown. */
  readonly memoryLimitBytes: number | null;
}

/** Counters of a broker since its start, and its current memory and connections. */
export interface BrokerMetrics {
  /** Milliseconds since 1970. */
  readonly timestamp: number;
  readonly cpuSeconds: number;
  readonly memory: { readonly residentBytes: number; readonly heapBytes: number };
  readonly connections: { readonly kafka: number; readonly http: number };
  readonly recordsIn: number;
  readonly bytesIn: number;
  /** Excludes replication traffic. */
  readonly bytesOut: number;
  /** Upper bounds of the latency buckets. The last bucket has no upper bound. */
  readonly latencyBoundsMs: number[];
  readonly requests: ApiLatencies[];
}

export interface ApiLatencies {
  readonly api: string;
  readonly source: 'client' | 'follower';
  readonly count: number;
  /** Number of requests in each latency bucket. */
  readonly latencies: number[];
}

export interface ClientList {
  readonly clients: ListedClient[];
  /** Number of open connections that match the search. */
  readonly total: number;
  readonly refused: Refusal[];
}

/**
 * Keeps the first `limit` open connections and the first `limit` closed connections. The limits are separate, so that closed connections
 * with past errors never push connected clients off the list.
 */
export function limitClients<Client extends { readonly closedAt: number | null }>(clients: readonly Client[], limit: number): Client[] {
  let [open, closed] = [0, 0];
  return clients.filter(({ closedAt }) => (closedAt === null ? ++open : ++closed) <= limit);
}

export interface ClientQuery {
  /** Search text, which must be a substring of the client id, software, user or address. */
  readonly search: string;
  readonly limit: number;
  /** Whether to list the metrics that clients have sent. */
  readonly metrics?: boolean;
}

/** A client connection with its requests and recent errors. */
export interface ListedClient extends ConnectedClient {
  /** When the connection was closed, in milliseconds since 1970. Null if it is open. */
  readonly closedAt: number | null;
  /** Most frequent first. */
  readonly requests: { readonly api: string; readonly version: number; readonly count: number }[];
  /** Newest first. */
  readonly errors: ClientError[];
  /** Number of metrics that the client has sent on this connection. */
  readonly metricCount: number;
  /**
   * The metrics that the client has sent. Undefined if the query did not ask for metrics, or if the report already contains too many
   * metrics.
   */
  readonly metrics?: { readonly name: string; readonly attributes: Record<string, string>; readonly value: number }[];
}

export interface ConnectedClient {
  readonly clientId: string | null;
  readonly software: string | null;
  readonly version: string | null;
  /** Null for a connection without a login. */
  readonly user: string | null;
  readonly address: string;
  readonly listener: string;
  readonly connectedAt: number;
  readonly lastRequestAt: number;
}

/** An error that a client has received in the responses to requests of one API. */
export interface ClientError {
  readonly api: string;
  readonly error: ErrorName;
  readonly count: number;
  readonly lastAt: number;
  readonly topic?: string | undefined;
  readonly group?: string | undefined;
  readonly message?: string | undefined;
}

/**
 * Connections from one host that the broker has rejected, or has closed because of a client error. All of these connections ended for the
 * same reason.
 */
export interface Refusal {
  readonly address: string;
  readonly timestamp: number;
  readonly count: number;
  readonly reason: string;
}

/** A change in the cluster, such as a new partition leader. */
export interface ClusterEvent {
  /** Time of the event in milliseconds since 1970. No two events of a broker have the same timestamp. */
  readonly timestamp: number;
  readonly type: 'leader' | 'controller' | 'broker' | 'rebalance';
  /**
   * The broker that the event concerns: the new leader or controller, the broker whose state has changed, or the coordinator of the group.
   * Null if the event reports that there is no leader.
   */
  readonly broker: number | null;
  readonly group?: string;
  /** The event as a sentence. */
  readonly text: string;
}
