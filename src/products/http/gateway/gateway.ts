import { RemoteCluster, type RemoteClusterOptions } from '#client';
import { type Address, type ClientTls, LogLimiter, type Platform, programVersion } from '#platform';
import { KafkaError } from '#protocol';
import { metadata } from '#protocol/apis/metadata.ts';
import { AuditLog, auditOutputOf } from '#security';
import { BrokerClient, KafkaServer, type ListenerSecurity, type ListenerTls, MemoryBudget, type SaslClient } from '#transport';
import type { HttpBackend } from '../backend.ts';
import type { HttpAccess } from '../security/access.ts';
import { createHttpListener, type HttpListener } from '../server/listener.ts';
import { defaultRetryTimeouts } from '../server/retry-timeouts.ts';
import { ClusterProbe } from './cluster-probe.ts';
import { GatewayCluster } from './gateway-cluster.ts';
import { isUnsupportedMechanism, type PasswordMechanism, passwordMechanisms, UserLogins } from './user-logins.ts';

/** How a gateway connects to its cluster. */
export interface GatewayConnection {
  readonly bootstrap: readonly Address[];
  readonly tls?: ClientTls | undefined;
  /** Whether clients of the cluster log in with SASL. */
  readonly usesSasl: boolean;
  /** Login used for HTTP clients that send none. If it is missing and the cluster uses SASL, all HTTP clients must log in. */
  readonly sasl?: SaslClient | undefined;
  /** The SASL mechanism for users with a password. Default: the first one that the cluster supports. */
  readonly mechanism?: PasswordMechanism | undefined;
}

const memoryBytes = 256 * 1024 * 1024;

export interface GatewayOptions {
  readonly platform: Pick<Platform, 'clock' | 'random' | 'network' | 'log' | 'auditOutput'>;
  readonly cluster: GatewayConnection;
  readonly hosts: readonly string[];
  /** Port to listen on. 0 selects a free port. */
  readonly port: number;
  /** The certificate for HTTPS. Without it, the gateway serves only HTTP. */
  readonly tls?: ListenerTls | undefined;
  readonly access: HttpAccess;
}

/**
 * Serves the HTTP API in front of any Kafka cluster. It stores nothing, so several gateways can serve the same clients. Each request uses the
 * login of its client, and the brokers authorize it.
 */
export class Gateway {
  readonly #options: GatewayOptions;
  readonly #client: BrokerClient;
  /** Sends the requests of clients without a login. */
  readonly #cluster: GatewayCluster;
  readonly #probe: ClusterProbe;
  readonly #logins: UserLogins | undefined;
  readonly #audit: AuditLog;
  readonly #http: HttpListener;
  readonly #memory = new MemoryBudget(memoryBytes);
  #server!: KafkaServer;

  /** Opens the port. Does not wait for the cluster. @throws NetworkError EADDRINUSE, EACCES, EADDRNOTAVAIL */
  static async start(options: GatewayOptions): Promise<Gateway> {
    const gateway = new Gateway(options);
    try {
      await gateway.#listen();
      void gateway.#probe.check();
      return gateway;
    } catch (error) {
      gateway.#closeClients();
      throw error;
    }
  }

  private constructor(options: GatewayOptions) {
    this.#options = options;
    const { platform, access, cluster } = options;
    const { clock, log, random } = platform;
    this.#client = this.#createClient(cluster.sasl);
    const requiresLogin = cluster.usesSasl && cluster.sasl === undefined;
    this.#probe = new ClusterProbe({
      clock,
      log,
      check: () => (requiresLogin ? this.#checkWithoutLogin() : this.#cluster.refresh([])),
    });
    this.#cluster = new GatewayCluster({
      ...this.#connectionOf(this.#client),
      onRejectedLogin: (reason) =>
        new KafkaError('BROKER_NOT_AVAILABLE', `the cluster rejects the login of the gateway: ${reason.message}`, { cause: reason }),
    });
    this.#logins = cluster.usesSasl
      ? new UserLogins({
          clock,
          random,
          bootstrap: cluster.bootstrap,
          retryTimeoutMs: defaultRetryTimeouts.leaderMs,
          decompression: this.#memory.decompression,
          mechanism: cluster.mechanism,
          createClient: (sasl) => this.#createClient(sasl),
        })
      : undefined;
    this.#audit = new AuditLog({ clock, output: auditOutputOf(platform) });
    this.#http = createHttpListener({
      backend: this.#createBackend(),
      clock,
      log,
      access,
      audit: this.#audit,
      logins: this.#logins,
      memory: this.#memory,
    });
  }

  get port(): number {
    return this.#server.port;
  }

  readiness(): { ready: boolean; why: string } {
    return this.#probe.readiness();
  }

  /** Waits until the gateway can reach its cluster. Returns false after a timeout. */
  whenReady(timeoutMs: number): Promise<boolean> {
    return this.#probe.whenReady(timeoutMs);
  }

  /** Waits for running requests, and then closes all connections. */
  async stop(): Promise<void> {
    const closing = this.#server.close({ graceMs: 0 });
    await this.#http.close();
    await closing;
    this.#audit.flush();
    this.#closeClients();
  }

  async #listen(): Promise<void> {
    const { platform, cluster, hosts, port, tls } = this.#options;
    const warnings = new LogLimiter(platform.clock);
    const protocol = tls === undefined ? 'PLAINTEXT' : 'SSL';
    const listener: ListenerSecurity = {
      name: 'HTTP',
      protocol: cluster.usesSasl ? `SASL_${protocol}` : protocol,
      isLoginOptional: cluster.sasl !== undefined,
    };
    this.#server = await KafkaServer.listen({
      ...platform,
      hosts,
      port,
      listener,
      tls,
      memory: this.#memory,
      onRequest: (_frame, { remote }) => {
        if (warnings.admit(remote.host))
          platform.log.warn({ remote }, `${remote.host} sent a Kafka request, but a gateway only serves HTTP; closing the connection`);
        return 'close';
      },
      onHttp: (socket) => this.#http.handle(socket),
    });
  }

  #createClient(sasl: SaslClient | undefined): BrokerClient {
    const { platform, cluster } = this.#options;
    const software = { name: 'kafka-lite-cluster-gateway', version: programVersion() };
    // The HTTP API of a broker uses the same client id, so the same quotas apply.
    return new BrokerClient({ ...platform, clientId: 'http', software, ...(cluster.tls && { tls: cluster.tls }), ...(sasl && { sasl }) });
  }

  #connectionOf(client: BrokerClient): RemoteClusterOptions {
    const { platform, cluster } = this.#options;
    return {
      client,
      clock: platform.clock,
      bootstrap: cluster.bootstrap,
      retryTimeoutMs: defaultRetryTimeouts.leaderMs,
      decompression: this.#memory.decompression,
    };
  }

  #createBackend(): HttpBackend {
    const { metadata } = this.#cluster;
    return {
      accessOf: (client) => {
        const cluster = this.#logins?.clusterOf(client) ?? this.#cluster;
        return { cluster, sharedCluster: cluster, hasSession: () => !cluster.isClosed };
      },
      clusterId: () => metadata.clusterId,
      brokers: () => metadata.brokers.all(),
      readiness: () => this.readiness(),
      whenReady: (timeoutMs) => this.whenReady(timeoutMs),
    };
  }

  /** Checks that a broker responds and supports the SASL mechanism, without sending a login. */
  async #checkWithoutLogin(): Promise<void> {
    const { mechanism } = this.#options.cluster;
    let isSupported = false;
    const stopBeforeLogin = () => {
      isSupported = true;
      throw new KafkaError('SASL_AUTHENTICATION_FAILED', 'this connection only checks the broker');
    };
    const client = this.#createClient({ mechanism: mechanism ?? passwordMechanisms[0], start: () => ({ next: stopBeforeLogin }) });
    try {
      await new RemoteCluster(this.#connectionOf(client)).send('anyone', metadata, { topics: [] });
    } catch (error) {
      if (!isSupported && !(mechanism === undefined && isUnsupportedMechanism(error))) throw error;
    } finally {
      client.close();
    }
  }

  #closeClients(): void {
    this.#probe.close();
    this.#logins?.close();
    this.#client.close();
  }
}
