import type { BrokerFaults } from '#http';

/** Messages from a broker to the `up` process that started it. */
export type MessageToSupervisor =
  /** The broker listens on its port. */
  | { readonly type: 'listening' }
  /** The broker stops, because its terminal was closed. On Windows, `up` gets this signal only after its brokers have exited. */
  | { readonly type: 'hangup' }
  /**
   * The reason why the broker cannot serve requests yet; undefined when it is ready.
   * A retired broker stays outside the cluster.
   */
  | { readonly type: 'readiness'; readonly problem?: string; readonly isRetired?: boolean }
  /** The broker may need this much longer to stop, for its last upload. */
  | { readonly type: 'stopping'; readonly delayMs: number }
  /** Lists the faults of all brokers, after an optional change. */
  | { readonly type: 'faults'; readonly request: number; readonly change?: readonly [broker: number, changes: Partial<BrokerFaults>] };

/** Messages from `up` to a broker. */
export type MessageToBroker =
  /** Shut down cleanly. A signal would not work on Windows, where every signal from another process kills the receiver. */
  | { readonly type: 'stop' }
  /** `up` has already finished starting, so it does not print why this broker is not ready. */
  | { readonly type: 'restarted' }
  /** Faults that the broker applies to its own network. */
  | { readonly type: 'network'; readonly delayMs: number; readonly isIsolated: boolean }
  | { readonly type: 'faults'; readonly request: number; readonly brokers: readonly (readonly [number, BrokerFaults])[] };
