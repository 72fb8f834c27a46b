import { expect, test } from 'vitest';
import { explainCopiedCount } from './copy.ts';

test.each([
  [{ written: 5, left: 0, isContinued: false }, ''],
  [{ written: 0, left: 0, isContinued: false }, ': the topic is empty'],
  [{ written: 5, left: 0, isContinued: true }, ', continuing an earlier run'],
  [{ written: 0, left: 0, isContinued: true }, ': all records were copied by an earlier run'],
  [{ written: 5, left: 1, isContinued: true }, ' (1 offset left, run the same command again to continue)'],
])('for the result %o, `topic copy` prints the explanation "%s"', (outcome, remark) => {
  expect(explainCopiedCount(outcome)).toBe(remark);
});
