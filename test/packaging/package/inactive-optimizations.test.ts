import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { runSuccessfully } from '../../support/processes.ts';
import { checkCommands, checkEmbeddedClusters, describeOptimizations, type SetUp, useProject, userEnvironment } from './user-project.ts';

const project = useProject();

/** Prepares Node to load log-optimizations.cjs and other files of programs/ in each process. `usedOptimizations` returns its log. */
function setUpNode(preloads: readonly string[], variables: NodeJS.ProcessEnv = {}): SetUp & { usedOptimizations(): string[] } {
  // An empty temporary directory has no compiled code yet.
  const temporary = mkdtempSync(join(project, 'temporary-'));
  const log = join(temporary, 'optimizations.log');
  writeFileSync(log, '');
  const options = ['log-optimizations.cjs', ...preloads].map((file) => `--require=${JSON.stringify(join(project, file))}`).join(' ');
  const env = {
    ...userEnvironment,
    KAFKA_LITE_NO_TRICKS: undefined,
    NODE_OPTIONS: options,
    TMPDIR: temporary,
    OPTIMIZATION_LOG: log,
    ...variables,
  };
  const usedOptimizations = () => [...new Set(readFileSync(log, 'utf8').match(/.+/g))];
  return { runtime: [process.execPath], cwd: project, env, usedOptimizations };
}

const runHost = ({ cwd, env }: SetUp) => runSuccessfully(process.execPath, ['host.mjs'], { cwd, env, timeoutMs: 200_000 });

describe('optimizations', { timeout: 400_000 }, () => {
  test('with KAFKA_LITE_NO_TRICKS, the package works, and no process or thread uses an optimization', async () => {
    const setUp = setUpNode([], { KAFKA_LITE_NO_TRICKS: 'true' });

    await checkCommands(setUp);
    await checkEmbeddedClusters(setUp);
    await runHost(setUp);

    expect(await describeOptimizations(setUp)).toMatch(/^ok +Speed tricks: [\w, -]+ off \(KAFKA_LITE_NO_TRICKS is set\)$/);
    expect(setUp.usedOptimizations()).toEqual([]);
  });

  test("if zlib's probe fails, the package works with the other optimizations, and doctor warns", async () => {
    const setUp = setUpNode(['changed-zlib.cjs']);

    await checkCommands(setUp);
    await checkEmbeddedClusters(setUp);

    expect(await describeOptimizations(setUp)).toMatch(/^warn +Speed tricks: zlib off \(probe failed\); [\w, -]+ on$/);
    // This also shows that the log of the test above would not stay empty.
    const used = [
      'doctor: sockets',
      'broker: code-cache',
      'broker: --heap-growing-percent=200',
      'library: zlib',
      'doctor: koffi',
      'doctor: crc32',
    ];
    expect(setUp.usedOptimizations()).toEqual(expect.arrayContaining(used));
  });

  test('with an unlisted version of V8, the program sets no flag, and doctor warns', async () => {
    const setUp = setUpNode(['unlisted-v8.cjs']);

    expect(await describeOptimizations(setUp)).toMatch(/^warn .* on; v8-flags off \(unlisted V8 version\)$/);
    expect(setUp.usedOptimizations().filter((use) => use.includes('--'))).toEqual([]);
  });

  test("embedded clusters leave V8's flags, the globals and the environment of their host as they were", async () => {
    const setUp = setUpNode([]);

    expect(JSON.parse(await runHost(setUp))).toEqual([]);
    expect(setUp.usedOptimizations()).toContain('library: --expose-gc');
  });
});
