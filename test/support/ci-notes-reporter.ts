import type { Reporter, TestModule } from 'vitest/node';
import { noteForCi } from './ci-notes.ts';

/** Names the failed, flaky and skipped tests in the table of .ci/run. */
export class CiNotes implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    for (const module of modules) {
      const file = module.relativeModuleId;
      const tests = [...module.children.allTests()];
      const hasFailedOutsideTests = module.state() === 'failed' && tests.every((test) => test.result().state !== 'failed');
      if (hasFailedOutsideTests) {
        // Vitest marks all tests after a failed hook as skipped.
        noteForCi('failed', file);
        continue;
      }
      for (const test of tests) {
        const { state, errors } = test.result();
        // The table may be the only part of a long log that is kept, so it includes the error of the first attempt.
        const error = errors?.[0] === undefined ? '' : `: ${errors[0].message.slice(0, 700)}`;
        if (state === 'failed' || state === 'skipped') noteForCi(state, `${file} > ${test.fullName}${error}`);
        else if (test.diagnostic()?.flaky) noteForCi('flaky', `${file} > ${test.fullName}${error}`);
      }
    }
  }
}
