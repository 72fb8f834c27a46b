// main.ts copies this file to .cache/ and runs it there, so the path has one more level.
import { noteForCi } from '../../../support/ci-notes.ts';

/** Unlike our own tests, the suite may skip tests: those of subscriptions, an optional part of the protocol. */
const flakyTests = {
  onTestCaseResult(test) {
    if (test.diagnostic()?.flaky) noteForCi('flaky', test.fullName);
  },
};

export default {
  test: { include: ['suite.test.js'], testTimeout: 30_000, retry: process.env.CI ? 1 : 0, reporters: ['default', flakyTests] },
};
