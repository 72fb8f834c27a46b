import type { MetadataDelta, MetadataImage } from '#metadata';
import {
  type Address,
  backoffMs,
  backoffs,
  type Clock,
  ignoreError,
  isDnsName,
  type Logger,
  type Network,
  type NetworkError,
} from '#platform';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import type { PeerClient } from '#transport';
import { getOrInsert } from '#util';

/**
 * Timeout for the connection attempt that checks whether a broker is alive. If the broker process is dead, the connection is refused
 * immediately.
 */
const probeTimeoutMs = 1000;
/** Number of further connection attempts, over 1.5 s. The port of a killed process may still accept connections for a moment. */
const maxRetries = 5;
/** How long a broker counts as dead after its address has refused a connection. Clients repeat a Metadata request within this time. */
const refusalLifetimeMs = 5000;
const confirmationRequest = { clientSoftwareName: 'kafka-lite-cluster', clientSoftwareVersion: '0' };

export interface DeadBrokerDetectorOptions {
  readonly nodeId: number;
  readonly network: Network;
  readonly client: Pick<PeerClient, 'send'>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly image: () => MetadataImage;
  readonly addressOf: (brokerId: number) => Address | undefined;
  readonly controller: { readonly isActive: boolean; fenceDeadBroker(brokerId: number, brokerEpoch: bigint): void };
}

/** Connection on which a broker sends heartbeats to the controller. */
interface HeartbeatConnection {
  onClose(callback: () => void): void;
}

/**
 * Fences crashed brokers before their session times out, so that their partitions get new leaders sooner. When a broker's heartbeat
 * connection closes, the controller tries to connect to that broker. If the connection is refused, the process is dead, and the controller
 * fences the broker. If the attempt times out, the controller waits for the session timeout. After a new registration, the broker's host
 * name may still resolve to its old IP address. A refused connection therefore counts only if the controller has reached the broker since
 * that registration.
 */
export class DeadBrokerDetector {
  readonly #options: DeadBrokerDetectorOptions;
  /** The broker that sent the last heartbeat on each connection. */
  readonly #lastSenders = new WeakMap<HeartbeatConnection, { brokerId: number; brokerEpoch: bigint }>();
  /** The brokers that have not been reached at their host name since they registered. Maps the broker id to the broker epoch. */
  readonly #unconfirmed = new Map<number, bigint>();
  /** Monotonic times of the checks of {@link isKnownToBeDead}, by broker id. */
  readonly #checks = new Map<number, { startedAt: number; refusedAt: number }>();

  constructor(options: DeadBrokerDetectorOptions) {
    this.#options = options;
  }

  /**
   * Tracks broker registrations in the metadata log. Runs on every broker, because any broker may become the controller. Do not pass
   * changes from before this broker started.
   */
  brokersChanged({ brokers }: Pick<MetadataDelta, 'brokers'>): void {
    for (const { id, before, after } of brokers) {
      if (after === undefined) {
        this.#unconfirmed.delete(id);
        continue;
      }
      const host = this.#options.addressOf(id)?.host;
      const canBeStale = host !== undefined && isDnsName(host) && id !== this.#options.nodeId;
      if (!canBeStale) this.#unconfirmed.delete(id);
      else if (after.epoch !== before?.epoch) this.#unconfirmed.set(id, after.epoch);
      this.#confirmAddress(id);
    }
  }

  heartbeatReceived(broker: { brokerId: number; brokerEpoch: bigint }, connection: HeartbeatConnection | undefined): void {
    if (connection === undefined || broker.brokerId === this.#options.nodeId) return;
    this.#confirmAddress(broker.brokerId);
    const isNew = !this.#lastSenders.has(connection);
    this.#lastSenders.set(connection, broker);
    if (!isNew) return;
    connection.onClose(() => {
      const last = this.#lastSenders.get(connection)!;
      this.#probe(last.brokerId, last.brokerEpoch);
    });
  }

  /**
   * Checks whether all unfenced brokers are alive. Called when this broker becomes the controller, because other brokers may have crashed
   * together with the previous controller.
   */
  probeAllBrokers(): void {
    for (const { id, epoch, fenced } of this.#options.image().brokers.all()) {
      if (!fenced && id !== this.#options.nodeId) this.#probe(id, epoch);
    }
  }

  /**
   * Whether the address of a broker has recently refused a connection. The check runs in the background, so the first call returns false.
   */
  isKnownToBeDead(brokerId: number): boolean {
    const { clock, addressOf } = this.#options;
    const now = clock.monotonic();
    const check = getOrInsert(this.#checks, brokerId, () => ({ startedAt: Number.NEGATIVE_INFINITY, refusedAt: Number.NEGATIVE_INFINITY }));
    const address = addressOf(brokerId);
    if (address !== undefined && now - check.startedAt > probeTimeoutMs) {
      check.startedAt = now;
      void this.#connect(address).then((error) => {
        check.refusedAt = error?.code === 'ECONNREFUSED' ? clock.monotonic() : Number.NEGATIVE_INFINITY;
      });
    }
    return now - check.refusedAt < refusalLifetimeMs;
  }

  /** Whether the address of a broker accepts a new connection. */
  canReach(brokerId: number): Promise<boolean> {
    const address = this.#options.addressOf(brokerId);
    return address === undefined ? Promise.resolve(false) : this.#connect(address).then((error) => error === undefined);
  }

  /** Whether so many voters refuse connections that the others are no majority. A voter that does not respond may still be alive. */
  async hasQuorumStopped(voters: readonly { readonly id: number; readonly address: Address }[]): Promise<boolean> {
    const others = voters.filter(({ id }) => id !== this.#options.nodeId);
    const errors = await Promise.all(others.map(({ address }) => this.#connect(address)));
    return voters.length > 0 && errors.filter((error) => error?.code === 'ECONNREFUSED').length * 2 >= voters.length;
  }

  /** Opens a connection, and closes it. Resolves with the error, if there is one. */
  #connect(address: Address): Promise<NetworkError | undefined> {
    const connection = this.#options.network.connect(address, { timeoutMs: probeTimeoutMs });
    connection.onConnect(() => connection.destroy());
    return new Promise((resolve) => connection.onClose(resolve));
  }

  #confirmAddress(id: number): void {
    const epoch = this.#unconfirmed.get(id);
    const address = epoch === undefined ? undefined : this.#options.addressOf(id);
    if (address === undefined) return;
    this.#options.client.send({ id, address }, apiVersions, confirmationRequest, { timeoutMs: probeTimeoutMs }).then(() => {
      if (this.#unconfirmed.get(id) === epoch) this.#unconfirmed.delete(id);
    }, ignoreError);
  }

  #probe(brokerId: number, brokerEpoch: bigint, attempts = 0): void {
    const { clock, controller, log, addressOf } = this.#options;
    const address = addressOf(brokerId);
    if (address === undefined || !this.#shouldFence(brokerId, brokerEpoch)) return;
    void this.#connect(address).then((error) => {
      if (!this.#shouldFence(brokerId, brokerEpoch)) return;
      if (error?.code === 'ECONNREFUSED') {
        log.warn(
          { brokerId, address: `${address.host}:${address.port}` },
          `fencing broker ${brokerId}, because its address refuses connections`,
        );
        controller.fenceDeadBroker(brokerId, brokerEpoch);
        return;
      }
      // A process that is being killed may accept the connection and reset it, so try again.
      if (error?.code !== 'ETIMEDOUT' && attempts < maxRetries)
        clock.after(backoffMs(backoffs.connection, attempts), () => this.#probe(brokerId, brokerEpoch, attempts + 1));
    });
  }

  /**
   * Whether to fence a broker that has refused a connection. This node must be the controller. The broker must still be unfenced and have
   * the same epoch. It must also have been reachable at its host name at least once since it registered.
   */
  #shouldFence(brokerId: number, brokerEpoch: bigint): boolean {
    if (!this.#options.controller.isActive || this.#unconfirmed.has(brokerId)) return false;
    const broker = this.#options.image().brokers.get(brokerId);
    return broker !== undefined && !broker.fenced && broker.epoch === brokerEpoch;
  }
}
