/** Vitest runs this before each test file. */
import * as fc from 'fast-check';
import { afterAll, vi } from 'vitest';
import { setHeapFlags } from '#platform/node/optimizations/heap-flags.ts';
import { testSeed } from './seed.ts';
import { hideAwsAccount } from './without-aws.ts';

hideAwsAccount();
setHeapFlags();
fc.configureGlobal({ seed: testSeed });

// Undo the changes of this file, because the next one may run in the same process.
afterAll(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
});
