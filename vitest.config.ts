import { configDefaults, defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { BlockedFiles } from './test/support/blocked-files.ts';
import { CiNotes } from './test/support/ci-notes-reporter.ts';

/**
 * The gate never retries. `bash .ci/run --full` retries a test with real processes once, and its table names the test as flaky. Some tests
 * outside the gate measure real time, and can miss a limit on a busy machine.
 */
const withProcesses = { globalSetup: 'packaging/test-program.ts', retry: process.env['CI_MODE'] === 'full' ? 1 : 0 };

/**
 * The files of a project share two processes, so that the sources are loaded and optimized twice, not once per file. Node loads the modules
 * itself, as it does for the program. Vite's module runner would turn each use of an import into a call of a getter.
 */
const inSharedProcess = {
  isolate: false,
  experimental: { viteModuleRunner: false, nodeLoader: false },
  // Collect garbage and optimize less often. With V8's defaults, that takes a quarter of the CPU time, mostly for code that runs briefly.
  execArgv: [
    ...['--min-semi-space-size=64', '--max-semi-space-size=64', '--initial-old-space-size=700', '--no-flush-bytecode'],
    ...['--invocation-count-for-maglev=1500', '--invocation-count-for-turbofan=30000', '--v8-pool-size=1'],
  ],
};

/** A file with one of these suffixes, such as `failover.slow.test.ts`, belongs to that project in any folder. */
const suffixes = { unit: 'unit', process: 'process', isolated: 'isolated', slow: 'slow', 'clients-long': 'long' };

/**
 * A file without a suffix belongs to the first project that lists its folder.
 * `npm test` runs unit, process and isolated. `npm run test:slow` runs slow. The others are campaigns: `npm run campaign NAME`.
 */
const projects = [
  // Each file has its own process and Vite's module runner. It may patch classes, mock modules and import JSX.
  { name: 'isolated', folders: [] },
  { name: 'slow', folders: ['test/end-to-end/console'], ...withProcesses },
  { name: 'process', folders: ['test/end-to-end'], ...withProcesses, ...inSharedProcess },
  { name: 'clients', folders: ['test/compatibility/clients'], ...withProcesses },
  { name: 'clients-long', folders: [], ...withProcesses },
  { name: 'differential', folders: ['test/compatibility/differential'], ...withProcesses, fileParallelism: false },
  { name: 'gateway', folders: ['test/compatibility/gateway'], ...withProcesses },
  { name: 'schema-files', folders: ['test/compatibility/schema-files'] },
  { name: 'package', folders: ['test/packaging/package'], ...withProcesses, globalSetup: 'test/packaging/package/pack.ts' },
  { name: 'python', folders: ['test/packaging/python'], retry: withProcesses.retry },
  { name: 'compose', folders: ['test/packaging/compose'], ...withProcesses },
  { name: 'deployment', folders: ['test/packaging/deployment'], ...withProcesses },
  // The files run one after another, because compose.yaml and the recipes of the docs publish fixed ports.
  {
    name: 'docker',
    folders: ['test/packaging/docker'],
    globalSetup: 'test/packaging/docker/build-image.ts',
    fileParallelism: false,
    testTimeout: 240_000,
  },
  // Each test continues with the cluster of the one before, so none can be retried.
  { name: 'kubernetes', folders: ['test/packaging/kubernetes'], globalSetup: withProcesses.globalSetup },
  { name: 'unit', folders: ['src', 'simulator', 'test', 'benchmarks'], ...inSharedProcess },
];

/** The tests of all code that owns files run again under the rules of other systems: `npm run campaign disks`. */
const diskProjects = ['windows', 'macos'].map(
  (personality): TestProjectInlineConfiguration => ({
    extends: true,
    test: {
      name: `disks-${personality}`,
      include: ['src/{storage,raft}/**/*.test.ts'],
      // The time limits of these tests assume a fast fsync.
      exclude: personality === 'macos' ? ['src/raft/{raft,stopped-quorum}.test.ts'] : [],
      ...inSharedProcess,
      setupFiles: ['test/support/disk-personality.ts'],
      env: { DISK_PERSONALITY: personality },
    },
  }),
);

const filesIn = (folder: string) => `${folder}/**/!(*.@(${Object.values(suffixes).join('|')})).test.ts`;

export default defineConfig({
  test: {
    testTimeout: 60_000,
    hookTimeout: 60_000,
    // Timeouts only end a hang. The default of 1 s would fail on a busy machine.
    expect: { poll: { timeout: 30_000 } },
    setupFiles: ['test/support/set-up-file.ts', ...(process.env['MUTANT'] ? ['simulator/mutants/set-up-file.ts'] : [])],
    pool: 'forks',
    maxWorkers: 2,
    // The table of .ci/run shows only the message of an assertion. By default, it has 40 characters of each value.
    chaiConfig: { truncateThreshold: 300 },
    reporters: [...configDefaults.reporters, new BlockedFiles(), new CiNotes()],
    // With this variable, brokers check their HTTP responses against the schemas of the API.
    // Messages depend on the second one: commands start with `npx` if the user ran the program with npx.
    // Without the third one, bash takes itself for a remote shell, because its input is a socket. It then reads ~/.bashrc.
    env: { CHECK_HTTP_RESPONSES: '1', npm_command: 'test', SHLVL: '1' },
    projects: projects
      .map(({ folders, ...options }, index): TestProjectInlineConfiguration => {
        const suffix = suffixes[options.name as keyof typeof suffixes];
        const bySuffix = suffix === undefined ? [] : [`{src,simulator,test,benchmarks}/**/*.${suffix}.test.ts`];
        const claimed = projects.slice(0, index).flatMap((earlier) => earlier.folders.map(filesIn));
        return {
          extends: true,
          test: { ...options, include: [...folders.map(filesIn), ...bySuffix], exclude: [...configDefaults.exclude, ...claimed] },
        };
      })
      .concat(diskProjects),
  },
});
