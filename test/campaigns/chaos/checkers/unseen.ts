import { findMissingValues } from './acknowledged.ts';
import { type Checker, Findings } from './checker.ts';

/** Finds acknowledged values that no client ever read and whose offset is beyond the end of the log (P1). */
export const unseenValueChecker: Checker = {
  name: 'unseen',
  invariants: 'P1, L3',
  finds: 'an acknowledged value that no client ever read',
  check(history) {
    const findings = new Findings();
    for (const { wasInLog: wasThere, value, partition, offset, reading } of findMissingValues(history)) {
      if (wasThere) continue;
      findings.add(
        () =>
          `${history.text(value)} was acknowledged at ${partition}/${offset ?? '?'} but never read, not even by final reading ${reading}`,
      );
    }
    return findings;
  },
};
