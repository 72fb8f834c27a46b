import type { Problem } from '#metadata';

/** Provides the result of the health check to the request handlers and the metrics. */
export interface HealthSource {
  /**
   * Returns the problems of the cluster, of all brokers and of all groups.
   * @param waitMs how long to wait for the other brokers
   * @returns the problems and the id of the controller. The id is null if there is no controller, or if the controller is unknown
   */
  read(waitMs?: number): Promise<{ controllerId: number | null; problems: Problem[] }>;
  /** The problems of this broker, and of the groups that it coordinates. */
  report(): Promise<Problem[]>;
}
