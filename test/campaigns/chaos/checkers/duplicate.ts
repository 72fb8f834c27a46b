import { offsetOfValue } from '../history.ts';
import { type Checker, Findings } from './checker.ts';

/**
 * Finds values that are at more than one offset in the log (I2, H2). Clients never reuse a value, and only idempotent producers retry, so
 * each value must be in the log at most once.
 */
export const duplicateChecker: Checker = {
  name: 'duplicate',
  invariants: 'I2, H2',
  finds: 'one value at two offsets',
  check(history) {
    const findings = new Findings();
    /**
     * The partition and offset at which each value was first found, as one number: (partition + 1) * 2^40 + offset. 0 means that the value
     * was not found yet.
     */
    const positions = new Float64Array(history.size);
    const reported = new Map<number, Set<number>>();
    for (const read of history.reads) {
      read.values.forEach((value, i) => {
        const offset = offsetOfValue(read, i);
        const position = (read.partition + 1) * 2 ** 40 + offset;
        const first = positions[value]!;
        if (first === 0) positions[value] = position;
        if (first === 0 || first === position || reported.get(value)?.has(position)) return;
        reported.set(value, (reported.get(value) ?? new Set()).add(position));
        findings.add(
          () => `${history.text(value)} is at ${Math.floor(first / 2 ** 40) - 1}/${first % 2 ** 40} and at ${read.partition}/${offset}`,
        );
      });
    }
    return findings;
  },
};
