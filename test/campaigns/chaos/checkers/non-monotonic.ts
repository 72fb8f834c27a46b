import { offsetOfValue } from '../history.ts';
import { type Checker, Findings } from './checker.ts';

/**
 * Finds fetches that skip offsets (P2), and fetches that fail with OFFSET_OUT_OF_RANGE at the consumer's position (P14). Also finds log end
 * offsets that decrease for one client (P3, KIP-207). Former leaders cannot cause these violations, because our consumers send the leader
 * epoch.
 */
export const nonMonotonicReadChecker: Checker = {
  name: 'non-monotonic',
  invariants: 'P2, P3, P14',
  finds: 'a consumer that skipped records or whose position was out of range',
  check(history) {
    const findings = new Findings();
    for (const read of history.reads) {
      const readPosition = `${read.process} at ${read.partition}/${read.requestedOffset}, broker ${read.broker}`;
      if (read.isOutOfRange) findings.add(() => `${readPosition}: out of range, although the consumer has read all records below it`);
      if (read.offsets === undefined) continue;
      let expected = read.requestedOffset;
      for (let i = 0; i < read.values.length; i++, expected++) {
        const offset = offsetOfValue(read, i);
        if (offset === expected) continue;
        const expectedOffset = expected;
        findings.add(() => `${readPosition}: expected offset ${expectedOffset}, got ${offset}`);
        expected = offset;
      }
    }
    const ends = new Map<string, number>();
    for (const { process, partition, offset } of history.ends) {
      const key = `${process}/${partition}`;
      const before = ends.get(key) ?? 0;
      if (offset < before) findings.add(() => `${process}: the end offset of partition ${partition} decreased from ${before} to ${offset}`);
      ends.set(key, offset);
    }
    return findings;
  },
};
