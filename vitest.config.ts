import { existsSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { join } from 'node:path';
import { configDefaults, defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { BlockedFiles } from './test/support/blocked-files.ts';
import { CiNotes } from './test/support/ci-notes-reporter.ts';
import { ownNetworkPool } from './test/support/own-network-pool.ts';
import { Progress } from './test/support/progress-reporter.ts';

const withProcesses = { globalSetup: 'packaging/test-program.ts' };

/**
 * The files of a project share their processes, so that the sources are loaded and optimized once per worker, not once per file. Node loads the modules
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

/** `npm test` uses every core, if the memory allows it. A worker grows to about 1.6 GB. */
const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
const onAllCores = {
  maxWorkers: Math.max(1, Math.min(availableParallelism(), Math.floor(memoryBytes / 1.8e9))),
  // Vitest cannot run projects with different numbers of workers at the same time.
  sequence: { groupOrder: 1 },
};

const withoutSockets = { setupFiles: ['test/support/set-up-unit-file.ts'], ...inSharedProcess, ...onAllCores };

/** A file with the name of one of these projects as its suffix, such as `failover.slow.test.ts`, belongs to that project in any folder. */
const suffixes = ['integration', 'slow'];

type Project = NonNullable<TestProjectInlineConfiguration['test']> & { name: string; files?: string[]; folders?: string[] };

/** A file belongs to the project that lists it. Otherwise its suffix decides, and then the first project that lists its folder. */
const projects: Project[] = [
  // `npm run test:slow`
  { name: 'slow', folders: ['test/end-to-end/console'], ...withProcesses },
  {
    name: 'own-network-slow',
    files: [
      'src/products/cli/backup/restore-cluster.slow.test.ts',
      'test/compatibility/samples/secure.slow.test.ts',
      'test/end-to-end/getting-started.slow.test.ts',
    ],
    ...withProcesses,
    pool: ownNetworkPool,
  },

  // `npm run test:integration`
  { name: 'integration', folders: ['test/end-to-end'], ...withProcesses, ...inSharedProcess },
  { name: 'own-network', files: ['test/end-to-end/addresses.test.ts'], ...withProcesses, ...inSharedProcess, pool: ownNetworkPool },
  // Each file has a new process and Vite's module runner, so it may mock modules.
  {
    name: 'isolated',
    files: [
      'simulator/preload-http-server.integration.test.ts',
      'src/engine/broker/apis/produce/batch-validator.integration.test.ts',
      'src/base/platform/node/optimizations/libc-fallback.integration.test.ts',
      'src/engine/security/certificates/certificate-proof.integration.test.ts',
      'src/engine/security/sasl/password-verifier.integration.test.ts',
      'test/end-to-end/security/cves.test.ts',
    ],
  },

  // `npm run campaign NAME`
  { name: 'clients-long', folders: ['test/compatibility/clients/long'], ...withProcesses },
  // The benchmarks need all cores, so they run after the other files.
  { name: 'benchmarks', files: ['test/compatibility/clients/long/benchmarks.test.ts'], ...withProcesses, sequence: { groupOrder: 2 } },
  { name: 'clients', folders: ['test/compatibility/clients'], ...withProcesses },
  { name: 'differential', folders: ['test/compatibility/differential'], ...withProcesses, fileParallelism: false },
  { name: 'gateway', folders: ['test/compatibility/gateway'], ...withProcesses },
  { name: 'schema-files', folders: ['test/compatibility/schema-files'] },
  { name: 'package', folders: ['test/packaging/package'], globalSetup: 'test/packaging/package/pack.ts' },
  { name: 'python', folders: ['test/packaging/python'] },
  { name: 'arm64', folders: ['test/packaging/arm64'], globalSetup: 'test/packaging/arm64/install-artifacts.ts', pool: ownNetworkPool },
  { name: 'from-git', folders: ['test/packaging/git'] },
  // The files run one after another, because Maven does not lock its local repository.
  { name: 'java-module', folders: ['test/packaging/java'], globalSetup: 'test/packaging/java/repository.ts', fileParallelism: false },
  { name: 'deployment', folders: ['test/packaging/deployment'], ...withProcesses },
  { name: 'server', folders: ['test/packaging/server'], globalSetup: 'test/packaging/package/pack.ts' },
  // The files run one after another, because compose.yaml and the recipes of the docs publish fixed ports.
  {
    name: 'docker',
    folders: ['test/packaging/docker'],
    globalSetup: 'test/packaging/docker/build-image.ts',
    fileParallelism: false,
    testTimeout: 240_000,
  },
  { name: 'kubernetes', folders: ['test/packaging/kubernetes'], ...withProcesses },

  // `npm test`
  { name: 'contract', files: ['test/contract.test.ts'], ...withProcesses, ...inSharedProcess, ...onAllCores },
  {
    name: 'unit-of-campaigns',
    files: [
      'test/compatibility/clients/chain/verdict.test.ts',
      'test/compatibility/clients/groups/checks.test.ts',
      'test/compatibility/differential/difference-check.test.ts',
      'test/packaging/docker/set-up-settings.test.ts',
    ],
    ...withoutSockets,
  },
  { name: 'unit', folders: ['src', 'simulator', 'test', 'benchmarks'], ...withoutSockets },
];

/** The tests of all code that owns files run again under the rules of other systems: `npm run campaign disks`. */
const diskProjects = ['windows', 'macos'].map(
  (personality): TestProjectInlineConfiguration => ({
    extends: true,
    test: {
      name: `disks-${personality}`,
      include: ['src/engine/{storage,raft}/**/*.test.ts'],
      // The time limits of these tests assume a fast fsync.
      exclude: personality === 'macos' ? ['src/engine/raft/{raft,raft.integration,stopped-quorum}.test.ts'] : [],
      ...inSharedProcess,
      setupFiles: ['test/support/disk-personality.ts'],
      env: { DISK_PERSONALITY: personality },
    },
  }),
);

const listedFiles = projects.flatMap(({ files = [] }) => files);
const missingFile = listedFiles.find((file) => !existsSync(join(import.meta.dirname, file)));
if (missingFile !== undefined) throw new Error(`vitest.config.ts lists ${missingFile}, which does not exist. Correct the path.`);

const filesIn = (folder: string) => `${folder}/**/!(*.@(${suffixes.join('|')})).test.ts`;

function withPatterns({ files, folders = [], ...options }: Project, index: number): TestProjectInlineConfiguration {
  if (files !== undefined) return { extends: true, test: { ...options, include: files } };
  const bySuffix = suffixes.includes(options.name) ? [`{src,simulator,test,benchmarks}/**/*.${options.name}.test.ts`] : [];
  const earlierFolders = projects.slice(0, index).flatMap((earlier) => earlier.folders ?? []);
  // The installed clients include root file systems. Searching them for tests would delay each start by many seconds.
  const exclude = [...configDefaults.exclude, '**/.cache/**', ...listedFiles, ...earlierFolders.map(filesIn)];
  return { extends: true, test: { ...options, include: [...folders.map(filesIn), ...bySuffix], exclude } };
}

/** `npm test` lists only failures, because it has hundreds of files. Other commands list each file with its duration. */
const [listReporter, ...annotationReporters] = configDefaults.reporters;
const outputReporters = process.env['npm_lifecycle_event'] === 'test' ? ['minimal', new Progress()] : [listReporter!];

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
    reporters: [...outputReporters, ...annotationReporters, new BlockedFiles(), new CiNotes()],
    // With this variable, brokers check their HTTP responses against the schemas of the API.
    // Messages depend on the second one: commands start with `npx` if the user ran the program with npx.
    // Without the third one, bash takes itself for a remote shell, because its input is a socket. It then reads ~/.bashrc.
    env: { CHECK_HTTP_RESPONSES: '1', npm_command: 'test', SHLVL: '1' },
    projects: [...projects.map(withPatterns), ...diskProjects],
  },
});
