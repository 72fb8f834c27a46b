import type { PlacedRecords, ProducedRecord } from './produce-records.ts';
import type { ReadRecord } from './record.ts';

/** Hooks through which a run of `explore` intercepts the calls of its test. */
export interface RunControl {
  produce(input: PlacedRecords): Promise<ProducedRecord[]>;
  /** Whether a wait may end: the fault has played out, and the services are done. @throws the error that has failed the run */
  isSettled(): Promise<boolean>;
  /** Whether a wait has timed out. The time that a fault takes does not count. @param startedAt monotonic time */
  isOverdue(startedAt: number, timeoutMs: number): boolean;
  /**
   * The records of a topic that the test may see. `hasSurplus` means more records than expected: the test then gets all of them, even if it
   * asked for fewer.
   */
  show(topic: string, records: readonly ReadRecord[]): { records: ReadRecord[]; hasSurplus: boolean };
}
