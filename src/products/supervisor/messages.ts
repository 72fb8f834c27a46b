import type { BrokerFaults } from '#http';

/** Messages from a broker to the `up` process that started it. */
export type MessageToSupervisor =
  /** The broker listens on its port. */
  | { readonly type: 'listening' }
  /**
   * The broker is stopping, because its terminal was closed (SIGHUP). On Windows, `up` itself gets SIGHUP only after its brokers have
   * exited.
   */
  | { readonly type: 'hangup' }
  /**
   * Reports the readiness of the broker. `problem` is the reason why the broker cannot serve requests yet, and is undefined when the broker
   * is ready. A retired broker does not join the cluster.
   */
  | { readonly type: 'readiness'; readonly problem?: string; readonly isRetired?: boolean }
  /** The broker may need `delayMs` of extra time to stop, for its last upload to the bucket. */
  | { readonly type: 'stopping'; readonly delayMs: number }
  /** Asks `up` for the injected faults of all brokers. If `change` is set, `up` first changes the faults of one broker. */
  | { readonly type: 'faults'; readonly request: number; readonly change?: readonly [broker: number, changes: Partial<BrokerFaults>] };

/** Messages from `up` to a broker. */
export type MessageToBroker =
  /** Shut down cleanly. A signal would not work on Windows, where every signal from another process kills the receiver. */
  | { readonly type: 'stop' }
  /** Tells a broker that it was restarted, and had been ready before. `up` prints why a broker is not ready only during the first start. */
  | { readonly type: 'restarted' }
  /** Faults that the broker applies to its own network. */
  | { readonly type: 'network'; readonly delayMs: number; readonly isIsolated: boolean }
  | { readonly type: 'faults'; readonly request: number; readonly brokers: readonly (readonly [number, BrokerFaults])[] };
