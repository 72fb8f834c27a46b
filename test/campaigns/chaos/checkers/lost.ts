import { findMissingValues } from './acknowledged.ts';
import { type Checker, Findings } from './checker.ts';

/**
 * Finds acknowledged values that were certainly in the log, but are missing at the end of the run (P1). A value was certainly in the log if
 * a consumer received it, or if the log has other records above its offset.
 */
export const lostValueChecker: Checker = {
  name: 'lost',
  invariants: 'P1',
  finds: 'an acknowledged value that is missing in the middle of the log',
  check(history) {
    const findings = new Findings();
    for (const { wasInLog: wasThere, value, partition, offset, reading } of findMissingValues(history)) {
      if (!wasThere) continue;
      findings.add(
        () => `${history.text(value)} was acknowledged at ${partition}/${offset ?? '?'} and is missing from final reading ${reading}`,
      );
    }
    return findings;
  },
};
