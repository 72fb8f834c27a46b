import { offsetOfValue } from '../history.ts';
import { type Checker, Findings } from './checker.ts';

/**
 * Finds records that a consumer received before they were committed (P10, H4). The offset of such a record is at or above the high
 * watermark in the same response, or the record is no longer at this offset at the end of the run.
 */
export const uncommittedReadChecker: Checker = {
  name: 'above high watermark',
  invariants: 'P10, H4',
  finds: 'a record that was read before it was committed',
  check(history) {
    const findings = new Findings();
    const logs = history.finalReadings.map((reading) => ({ reading, partitions: history.finalLogs(reading) }));
    const reported = new Set<string>();
    for (const read of history.reads) {
      const { process, partition, highWatermark } = read;
      for (const [i, value] of read.values.entries()) {
        const offset = offsetOfValue(read, i);
        if (highWatermark !== undefined && offset >= highWatermark)
          findings.add(() => `${process} read ${history.text(value)} at ${partition}/${offset} with the high watermark ${highWatermark}`);
        for (const { reading, partitions } of logs) {
          const atTheEnd = partitions.get(partition)?.[offset];
          if (atTheEnd === value) continue;
          const key = `${partition}/${offset}/${value}/${reading}`;
          if (reported.has(key)) continue;
          reported.add(key);
          const now = atTheEnd === undefined ? 'nothing' : history.text(atTheEnd);
          findings.add(
            () => `${process} read ${history.text(value)} at ${partition}/${offset}, where final reading ${reading} finds ${now}`,
          );
        }
      }
    }
    return findings;
  },
};
