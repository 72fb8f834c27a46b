import type { Cluster, KnownBroker } from '#client';
import type { Problem } from '#metadata';
import type { MetricsSource } from '#metrics';
import { type Address, formatAddress } from '#platform';
import type { AclOperation, Resource } from '#protocol';
import type { ActivityReports } from '#protocol/extensions/broker-report.ts';
import type { BuiltInRegistry, SchemaCodecs } from '#schemas';
import type { CallerIdentity, MemoryBudget, Principal } from '#transport';
import type { HttpAudit } from './security/audit-logins.ts';
import type { HttpLogins } from './security/authentication.ts';

/** Backend of an HTTP server: a broker, or a gateway in front of any Kafka cluster. */
export interface HttpBackend {
  /** @throws KafkaError SASL_AUTHENTICATION_FAILED if a gateway has no session for the client */
  accessOf(client: CallerIdentity): ClusterAccess;
  clusterId(): string | undefined;
  brokers(): readonly KnownBroker[];
  /** Whether requests can be served. If not, `why` contains the reason. */
  readiness(): { ready: boolean; why: string };
  /** Waits until requests can be served. Returns false after a timeout. */
  whenReady(timeoutMs: number): Promise<boolean>;
  /** The broker that runs this HTTP server. Undefined in a gateway. */
  readonly broker?: BrokerInfo | undefined;
}

/** How one HTTP client reaches the cluster. */
export interface ClusterAccess {
  /** Sends Kafka requests with the permissions of the HTTP client, as long as the client's login is valid. */
  readonly cluster: Cluster;
  /**
   * Sends Kafka requests on behalf of several HTTP clients at once, such as one batch with all their records. The requests use the broker's
   * permissions. The caller must therefore authorize each client for each batch. In a gateway, only clients with the same login share this
   * object.
   */
  readonly sharedCluster: Cluster;
  /**
   * Whether this server has an active session with the cluster. For a broker, this is its session with the controller. For a gateway, it is
   * the client's login session. Without a session, the server may miss new records, so it ends its streams and the clients reconnect.
   */
  hasSession(): boolean;
}

/** Local state of the broker that serves HTTP. A gateway has none. */
export interface BrokerInfo {
  readonly id: number;
  readonly quotas: ClientQuotas;
  readonly memory: MemoryBudget;
  readonly logins: HttpLogins;
  readonly audit: HttpAudit['log'];
  readonly metricsSource: MetricsSource;
  /** Returns the built-in schema registry. The first call loads its code. */
  schemaRegistry?(): Promise<BuiltInRegistry>;
  /** The parsed schemas with which this broker validates records. */
  schemaCodecs?(): Promise<SchemaCodecs>;
  readonly schemaContexts?: {
    /** Returns the schema registry context that holds the schemas of a topic. */
    contextOf(topic: string): string;
    /**
     * Stores the schema context of a topic, using the permissions of the broker. Does nothing if the topic already has a context or does
     * not exist. @returns whether the context was stored
     */
    storeContext(topic: string, context: string): Promise<boolean>;
  };
  /**
   * Returns the permissions of a client. Use them to authorize actions that bypass the client's own {@link Cluster}, and so are not
   * authorized as Kafka requests.
   */
  rightsOf(client: CallerIdentity): ClientRights;
  /**
   * Whether serving HTTP on this listener would let clients bypass the cluster's authentication. Such a listener serves only health checks.
   * Default: false for all listeners.
   */
  readonly isOnlyForBrokers?: (listenerName: string) => boolean;
  /**
   * The advertised address of a broker.
   * @param local the address of this broker that the client connected to
   */
  addressOf(brokerId: number, local?: Address): Address | undefined;
  /** Whether the cluster has an active controller, as far as this broker knows. */
  hasController(): boolean;
  /** Returns the health problems, and the counts that /readyz shows. @param waitMs how long to wait for other brokers */
  readHealth(waitMs: number): Promise<{ readonly problems: readonly Problem[]; readonly counts: object }>;
  /** Returns why /readyz fails, and the `status` field for its response. Returns undefined if /readyz passes. */
  findProbeFailure(): { status: string; why: string } | undefined;
  /** Whether this broker has caught up since it started. */
  readonly catchUp: {
    /** Explains why the broker has not caught up yet. Returns undefined if it has caught up. */
    explain(): string | undefined;
  };
  /** Returns the reasons why stopping this broker would block writes. Topic names appear only in the field `partitions`. */
  findStopObstacles(): Promise<readonly { reason: string; partitions: readonly string[]; isPermanent: boolean }[]>;
  /** Returns the replica status of a partition, which must exist. */
  replicaStatus(topic: string, partition: number): ReplicaStatus;
  /**
   * Reads a report about a broker and its clients.
   * @throws KafkaError CLUSTER_AUTHORIZATION_FAILED if the client may not describe the cluster; BROKER_NOT_AVAILABLE; NetworkError
   */
  readReport<Name extends keyof ActivityReports>(
    client: CallerIdentity,
    brokerId: number,
    name: Name,
    query: ActivityReports[Name]['query'],
  ): Promise<ActivityReports[Name]['result']>;
}

export interface ClientRights {
  /** @throws KafkaError if the client is not authorized */
  authorize(operation: AclOperation, resource: Resource): void;
  /** Checks a permission in order to decide whether a list may show a resource. A denial is not written to the audit log. */
  mayAsFilter(operation: AclOperation, resource: Resource): boolean;
}

/** The client quotas of a broker (KIP-13, KIP-124). The same quotas apply to HTTP clients and Kafka clients. */
export interface ClientQuotas {
  /** False if no client has a quota. */
  readonly isActive: boolean;
  /**
   * Returns how long the client is throttled.
   * @param direction undefined to check only the request time quota
   */
  throttleMs(direction: 'produced' | 'fetched' | undefined, client: QuotaClient): number;
  countBytes(direction: 'produced' | 'fetched', bytes: number, client: QuotaClient): void;
  countBusyTime(busyMs: number, client: QuotaClient): void;
}

export interface QuotaClient {
  readonly principal: Principal;
  readonly clientId: string | null;
  readonly brokerId: undefined;
}

/** Replica details that explain why a partition may be unavailable although its brokers are running. */
export interface ReplicaStatus {
  /** Effective min.insync.replicas. */
  readonly minInsyncReplicas: number;
  /** Brokers that cannot become leader, because they restarted with a different data directory. */
  readonly replaced: readonly number[];
  /** Brokers whose log is corrupt. */
  readonly corrupt: readonly number[];
}

/** The metadata of a cluster, plus the local state of a broker. */
export interface ClusterView {
  readonly cluster: Cluster;
  /** Undefined in a gateway. */
  readonly broker: BrokerInfo | undefined;
}

/**
 * host:port at which clients reach a broker. Empty if the broker never registered.
 * @param local the address of this broker to which the HTTP client connected
 */
export function brokerAddress({ cluster, broker }: ClusterView, brokerId: number, local?: Address): string {
  const address = broker === undefined ? cluster.metadata.brokers.get(brokerId)?.endpoints[0] : broker.addressOf(brokerId, local);
  return address === undefined ? '' : formatAddress(address);
}
