import { uncommittedReadChecker } from './above-high-watermark.ts';
import type { Checker } from './checker.ts';
import { dirtyReadChecker } from './dirty.ts';
import { duplicateChecker } from './duplicate.ts';
import { inconsistentOffsetChecker } from './inconsistent.ts';
import { lostValueChecker } from './lost.ts';
import { nonMonotonicReadChecker } from './non-monotonic.ts';
import { reorderedValueChecker } from './reordered.ts';
import { unseenValueChecker } from './unseen.ts';

/** All checkers in the order of the report. */
export const checkers: readonly Checker[] = [
  lostValueChecker,
  unseenValueChecker,
  duplicateChecker,
  reorderedValueChecker,
  dirtyReadChecker,
  inconsistentOffsetChecker,
  nonMonotonicReadChecker,
  uncommittedReadChecker,
];
