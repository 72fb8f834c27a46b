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

/** The reports of a broker about itself and its clients, with their parameters and results. Other brokers request them as JSON. */
export interface ActivityReports {
  readonly metrics: { readonly query: object; readonly result: ActivityMetrics };
  readonly clients: { readonly query: ClientQuery; readonly result: ClientList };
  /** Events after a timestamp, oldest first. */
  readonly events: { readonly query: { readonly after: number }; readonly result: readonly ClusterEvent[] };
  readonly throttled: { readonly query: object; readonly result: readonly ThrottledConsumer[] };
  /** The ids of the share groups that have workers on this broker. */
  readonly shareGroups: { readonly query: object; readonly result: readonly string[] };
  /** The consumers of some partitions, which are given as `topic-partition`. */
  readonly fetches: { readonly query: { readonly partitions: readonly string[] }; readonly result: readonly FetchingConsumer[] };
  readonly backup: { readonly query: object; readonly result: BackupBacklog };
  /** Each is a `Problem`. */
  readonly problems: { readonly query: object; readonly result: readonly object[] };
  readonly history: { readonly query: { readonly periodMs: number }; readonly result: HistoryReport };
}

/** An open connection that has fetched records. */
export interface FetchingConsumer {
  readonly clientId: string;
  readonly host: string;
  /** Time since the maximum wait time of the consumer's last fetch has expired. */
  readonly idleMs: number;
  /** The last fetch of each partition. Offsets are decimal. */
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

/** The records of a broker that wait for the backup. */
export interface BackupBacklog {
  readonly hasBucket: boolean;
  /** Approximate size of the records that are not uploaded yet, in leaders and followers. */
  readonly pendingBytes: number;
  /** Time until the disk is full, at the recent rate. Null unless the backup is stale and the free space shrinks. */
  readonly diskFullInMs: number | null;
  /** Why this broker cannot read what the controller has uploaded. */
  readonly problem?: string | undefined;
}

/** The values in each sample of a broker's history. Records and bytes are per second, and `cpu` is a number of cores. */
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
  /** One value per sample. A latency is null if there was no request. */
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
  /** Upper bounds of the latency buckets. The last bucket has none. */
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

/** Keeps the first `limit` open and the first `limit` closed connections, so that past errors never displace connected clients. */
export function limitClients<Client extends { readonly closedAt: number | null }>(clients: readonly Client[], limit: number): Client[] {
  let [open, closed] = [0, 0];
  return clients.filter(({ closedAt }) => (closedAt === null ? ++open : ++closed) <= limit);
}

export interface ClientQuery {
  /** Part of the client id, software, user or address. */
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
  /** Number of series that the client has sent on this connection. */
  readonly metricCount: number;
  /** The metrics of the client. Undefined if they were not requested, or if the list already has too many metrics. */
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

/** An error that a client received in responses of one API. */
export interface ClientError {
  readonly api: string;
  readonly error: ErrorName;
  readonly count: number;
  readonly lastAt: number;
  readonly topic?: string | undefined;
  readonly group?: string | undefined;
  readonly message?: string | undefined;
}

/** A group of connections from one host that were refused, or closed after a client error, for the same reason. */
export interface Refusal {
  readonly address: string;
  readonly timestamp: number;
  readonly count: number;
  readonly reason: string;
}

/** A change in the cluster, such as a new partition leader. */
export interface ClusterEvent {
  /** Milliseconds since 1970. Different for each event of a broker. */
  readonly timestamp: number;
  readonly type: 'leader' | 'controller' | 'broker' | 'rebalance';
  /** The new leader or controller, the broker whose state has changed, or the coordinator of the group. Null if there is no leader. */
  readonly broker: number | null;
  readonly group?: string;
  /** The event as a sentence. */
  readonly text: string;
}
