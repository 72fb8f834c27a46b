/** Notices when a new version of Node breaks the package, or stops an optimization. NEWEST_NODE names its program. Default: this Node */
import { describe, expect, test } from 'vitest';
import { checkCommands, checkEmbeddedClusters, describeOptimizations, type SetUp, useProject, userEnvironment } from './user-project.ts';

const node = process.env['NEWEST_NODE'] || process.execPath;
const env = { ...userEnvironment, KAFKA_LITE_NO_TRICKS: undefined, NODE_DISABLE_COMPILE_CACHE: undefined };
const setUp: SetUp = { runtime: [node], cwd: useProject(), env };

describe(`the package on ${node}`, { timeout: 220_000 }, () => {
  test('every optimization is active', async () => {
    const advice = 'See "Optimizations" in docs/internals/platform.md';

    expect(await describeOptimizations(setUp), advice).toMatch(/^ok +Speed tricks: [\w, -]+ on$/);
  });

  test('embedded clusters return the records that they have compressed with each codec', () => checkEmbeddedClusters(setUp));

  test('up and the interactive clients return the documented responses, and V8 rejects no flag', () => checkCommands(setUp));
});
