import type { ConfigTexts } from '#metadata';
import type { Address } from '#platform';

/** Startup configuration of one broker. Settings with Kafka's dotted names are in `properties`. */
export interface BrokerConfig {
  /** Broker id: 0 or more, unique in the cluster. */
  readonly nodeId: number;
  /** Port to listen on. 0 selects a free port. */
  readonly port: number;
  /** Addresses to listen on. Default: loopback only, 127.0.0.1 and ::1. */
  readonly hosts?: readonly string[];
  /** Name of the inter-broker listener, which also accepts clients. Default PLAINTEXT. */
  readonly listenerName?: string;
  /** Advertised host. Default localhost. */
  readonly advertisedHost?: string;
  /** Advertised port. Default: the port that the broker listens on. */
  readonly advertisedPort?: number;
  /**
   * Whether to advertise this broker to a client under the address that the client connected to. Default: true if `advertisedHost` is not
   * set.
   */
  readonly advertisesLocalAddress?: boolean;
  /** Additional listeners. Other brokers can connect only to the ones that are named in `controller.listener.names`. */
  readonly moreListeners?: readonly MoreListener[];
  /** Addresses of the other brokers in the cluster. Empty for a single-broker cluster. */
  readonly peers: readonly Address[];
  /** The data directory. */
  readonly directory: string;
  /** Static broker configs, as in server.properties. */
  readonly properties?: ConfigTexts;
}

/** An additional listener. Clients that use this listener connect to the other brokers through the listeners with the same name. */
export interface MoreListener {
  readonly name: string;
  readonly port: number;
  readonly hosts: readonly string[];
  /** Advertised address. Undefined if this listener is not advertised. */
  readonly advertised: Address | undefined;
}

/** An advertised listener, as registered with the controller. */
export interface Endpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export const defaultAdvertisedHost = 'localhost';
export const defaultListenerName = 'PLAINTEXT';
