import { configDefaults, defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { BlockedFiles } from './test/support/blocked-files.ts';
import { CiNotes } from './test/support/ci-notes-reporter.ts';

/** Tests with real processes can miss a time limit on a busy machine. CI repeats them once, and its table names them as flaky. */
const withProcesses = { globalSetup: 'packaging/test-program.ts', retry: process.env['CI'] === undefined ? 0 : 1 };

const propertySeed = 'test/support/property-seed.ts';

/** A file with one of these suffixes, such as `failover.slow.test.ts`, belongs to that project in any folder. */
const suffixes = { unit: 'unit', process: 'process', slow: 'slow', 'clients-long': 'long' };

/**
 * A file without a suffix belongs to the first project that lists its folder.
 * `npm test` runs unit, process and isolated. `npm run test:slow` runs slow. The others are campaigns: `npm run campaign NAME`.
 */
const projects = [
  // These files share a process, which halves their CPU time. They must leave no handlers, patches or environment variables behind.
  { name: 'unit', folders: ['src/!(cli|embed)', 'benchmarks'], isolate: false, setupFiles: propertySeed },
  { name: 'slow', folders: ['test/end-to-end/console'], ...withProcesses },
  { name: 'process', folders: ['test/end-to-end'], ...withProcesses },
  { name: 'clients', folders: ['test/compatibility/clients'], ...withProcesses },
  { name: 'clients-long', folders: [], ...withProcesses },
  { name: 'differential', folders: ['test/compatibility/differential'], ...withProcesses, fileParallelism: false },
  { name: 'gateway', folders: ['test/compatibility/gateway'], ...withProcesses },
  { name: 'schema-files', folders: ['test/compatibility/schema-files'] },
  { name: 'package', folders: ['test/packaging/package'], ...withProcesses, globalSetup: 'test/packaging/package/pack.ts' },
  { name: 'python', folders: ['test/packaging/python'], retry: withProcesses.retry },
  { name: 'compose', folders: ['test/packaging/compose'], ...withProcesses },
  { name: 'deployment', folders: ['test/packaging/deployment'], ...withProcesses },
  // Each test continues with the cluster of the one before, so none can be retried.
  { name: 'kubernetes', folders: ['test/packaging/kubernetes'], globalSetup: withProcesses.globalSetup },
  // All other unit tests, each file in its own process.
  { name: 'isolated', folders: ['src', 'simulator', 'test'] },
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
      isolate: false,
      setupFiles: ['test/support/disk-personality.ts', propertySeed],
      env: { DISK_PERSONALITY: personality },
    },
  }),
);

const filesIn = (folder: string) => `${folder}/**/!(*.@(${Object.values(suffixes).join('|')})).test.ts`;

export default defineConfig({
  test: {
    testTimeout: 30_000,
    hookTimeout: 60_000,
    pool: 'forks',
    maxWorkers: 2,
    // The table of .ci/run shows only the message of an assertion. By default, it has 40 characters of each value.
    chaiConfig: { truncateThreshold: 300 },
    reporters: [...configDefaults.reporters, new BlockedFiles(), new CiNotes()],
    // With this variable, brokers check their HTTP responses against the schemas of the API.
    // Messages depend on the second one: commands start with `npx` if the user ran the program with npx.
    env: { CHECK_HTTP_RESPONSES: '1', npm_command: 'test' },
    projects: projects
      .map(({ folders, ...options }, index): TestProjectInlineConfiguration => {
        const suffix = suffixes[options.name as keyof typeof suffixes];
        const bySuffix = suffix === undefined ? [] : [`{src,simulator,test}/**/*.${suffix}.test.ts`];
        const claimed = projects.slice(0, index).flatMap((earlier) => earlier.folders.map(filesIn));
        return {
          extends: true,
          test: { ...options, include: [...folders.map(filesIn), ...bySuffix], exclude: [...configDefaults.exclude, ...claimed] },
        };
      })
      .concat(diskProjects),
  },
});
