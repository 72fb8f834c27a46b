import type { Problem } from '#metadata';

/** The verdict on health, as the handlers and the metrics use it. */
export interface HealthSource {
  /**
   * The problems of the cluster, of all brokers and of all groups.
   * @param waitMs how long to wait for the other brokers
   * @returns also the id of the controller; null if there is none, or if that is unknown
   */
  read(waitMs?: number): Promise<{ controllerId: number | null; problems: Problem[] }>;
  /** The problems of this broker, and of the groups that it coordinates. */
  report(): Promise<Problem[]>;
}
