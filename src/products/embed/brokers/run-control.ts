import type { PlacedRecords, ProducedRecord, ReadRecord } from '../record.ts';

/** Hooks that let `explore` intercept a test's calls to the cluster during one run of the test. */
export interface RunControl {
  produce(input: PlacedRecords): Promise<ProducedRecord[]>;
  /**
   * Whether the test may stop waiting: the injected fault is over, and the services under test are idle. @throws the error that made this
   * run of the test fail @param startedAt monotonic time at which the wait began
   */
  isSettled(startedAt: number): Promise<boolean>;
  /**
   * Whether a wait of the test has timed out. The duration of an injected fault does not count towards the timeout. @param startedAt
   * monotonic time
   */
  isOverdue(startedAt: number, timeoutMs: number): boolean;
  /**
   * Returns the records of a topic that the test may see. `hasSurplus` is true if there are more records than expected. The test then gets
   * all records, even if it asked for fewer.
   */
  show(topic: string, records: readonly ReadRecord[]): { records: ReadRecord[]; hasSurplus: boolean };
}
