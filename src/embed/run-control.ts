import type { PlacedRecords, ProducedRecord } from './produce-records.ts';
import type { ReadRecord } from './record.ts';

/** How a run of `explore` takes part in the calls of its test. */
export interface RunControl {
  produce(input: PlacedRecords): Promise<ProducedRecord[]>;
  /** Whether a wait may end: the fault has played out, and the services are done. @throws the error that has failed the run */
  isSettled(): Promise<boolean>;
  /** Whether a wait has timed out. The time of a fault does not count. @param startedAt monotonic time */
  isOverdue(startedAt: number, timeoutMs: number): boolean;
  /** The records of a topic that the test may see. With a surplus, it must see more than it has asked for. */
  show(topic: string, records: readonly ReadRecord[]): { records: ReadRecord[]; hasSurplus: boolean };
}
