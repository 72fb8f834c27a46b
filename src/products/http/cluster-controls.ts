/** The faults that have been injected into a broker. */
export interface BrokerFaults {
  /** `stopped` after a clean shutdown. A `paused` broker keeps its connections, but does not respond. */
  readonly state: BrokerState;
  /** Delay of everything that the broker receives. */
  readonly delayMs: number;
  /** Whether the broker has lost its network connection. */
  readonly isIsolated: boolean;
}

export const brokerStates = ['running', 'paused', 'stopped'] as const;
export type BrokerState = (typeof brokerStates)[number];

/**
 * Stops brokers and cuts their connections, so that developers can watch how their clients react. `up` and `startCluster()` implement it. A
 * broker that was started with the command `broker` has no such controls.
 */
export interface ClusterControls {
  list(): Promise<ReadonlyMap<number, BrokerFaults>>;
  /**
   * Starts to change the faults of a broker. Does not wait until the change is complete, because the broker that is being stopped may have
   * to send the HTTP response.
   * @param broker id of a broker in {@link list}
   */
  change(broker: number, changes: Partial<BrokerFaults>): Promise<void>;
}

/** Whether other brokers and clients get responses from the broker. */
export function isReachable({ state, isIsolated }: BrokerFaults): boolean {
  return state === 'running' && !isIsolated;
}
