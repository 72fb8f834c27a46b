import type { Reporter, SerializedError, TestModule } from 'vitest/node';
import { noteForCi } from './ci-notes.ts';

const formatError = (text: string | undefined) => (text === undefined ? '' : `: ${text.slice(0, 700)}`);

/** Lists failed, flaky and skipped tests in the .ci/run summary. Includes their errors, because long logs may be truncated. */
export class CiNotes implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly SerializedError[]): void {
    for (const error of unhandledErrors)
      noteForCi('failed', `unhandled error in ${error['VITEST_TEST_PATH'] ?? 'Vitest'}${formatError(error.stack ?? error.message)}`);
    for (const module of modules) {
      const file = module.relativeModuleId;
      const tests = [...module.children.allTests()];
      const hasFailedOutsideTests = module.state() === 'failed' && tests.every((test) => test.result().state !== 'failed');
      if (hasFailedOutsideTests) {
        // Vitest marks all tests after a failed hook as skipped.
        const errors = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors());
        noteForCi('failed', `${file}${formatError(errors[0]?.message)}`);
        continue;
      }
      for (const test of tests) {
        const { state, errors } = test.result();
        const error = formatError(errors?.[0]?.message);
        if (state === 'failed' || state === 'skipped') noteForCi(state, `${file} > ${test.fullName}${error}`);
        else if (test.diagnostic()?.flaky) noteForCi('flaky', `${file} > ${test.fullName}${error}`);
      }
    }
  }
}
