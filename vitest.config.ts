import { configDefaults, defineConfig } from 'vitest/config';
import { BlockedFiles } from './test/support/blocked-files.ts';

/** Tests that can share a process, because they leave no child processes, handlers or environment variables behind. */
const selfContained = [
  'src/{platform,protocol,transport,storage,raft,metadata,replication,coordinators,security,broker,client,metrics,http,console}/**/*.test.ts',
  'src/cli/{addresses,broker-options,environment,http-access,kafka-tool-options,listeners,own-address,settings}.test.ts',
  'src/cli/{admin/admin-flags,admin/kafka-failure,admin/quorum-voters,admin/reset-flags,admin/with-cluster,up/up-options}.test.ts',
  'src/cli/{completion/suggestions,completion/values,doctor/*-findings}.test.ts',
  'src/cli/records/{copied-count,copied-settings,flags,format,inputs,record-json}.test.ts',
  'benchmarks/report/*.test.ts',
  'simulator/{shrink,checkers/*,plan/*}.test.ts',
  'test/campaigns/chaos/{history,pauses,plan}.test.ts',
  'test/compatibility/clients/{campaigns,chain/chain,groups/checks}.test.ts',
  'test/campaigns/follow/received-records.test.ts',
  'test/{support/load,campaigns/upgrade}/*.test.ts',
  'test/campaigns/crash/{check-files,check-history,kafkas-producer}.test.ts',
  'test/{settings,metrics-in-deploy,published-ports,compatibility/golden/messages,compatibility/protocol-check/compare}.test.ts',
];

/** Tests that need other software or Docker, or take minutes. Each folder has its own npm script, which sets the variable. */
const optional = Object.entries({
  CLIENTS: 'test/compatibility/clients/**/!(node-clients).test.ts',
  DEPLOYMENT: 'test/packaging/deployment/**',
  DIFFERENTIAL: 'test/compatibility/differential/**',
  GATEWAY: 'test/end-to-end/{http,console}/kafka.test.ts',
  PACKAGE: 'test/packaging/package/**',
}).flatMap(([variable, files]) => (process.env[variable] === undefined ? [files] : []));

/** Test files that wait for real processes for a long time: `npm run test:slow`. CI runs them after `npm test`, which must take only a few minutes. */
const slow = [
  // Killed brokers, and lost, full and damaged disks.
  'simulator/commands.test.ts',
  'test/campaigns/crash/{compacted,kill-all}.test.ts',
  'test/campaigns/crash-points/**/*.test.ts',
  'test/end-to-end/{change-to-tls,contract-failures,failover,left-alone,lost-quorum,metadata-repair,replaced-disks}.test.ts',
  'test/end-to-end/console/!(kafka).test.ts',
  'test/campaigns/follow/follow.test.ts',
  'test/campaigns/graduate/rounds.test.ts',
  'test/end-to-end/hostile/full-disk.test.ts',
  'test/end-to-end/http/gateway.test.ts',
  // Whole programs, as users run them.
  'test/compatibility/clients/{groups,transactions}.test.ts',
  'test/end-to-end/{command-line,examples,getting-started,graduate,groups,many-partitions,open-files,up,up-with-command}.test.ts',
];

export default defineConfig({
  test: {
    testTimeout: 30_000,
    hookTimeout: 60_000,
    pool: 'forks',
    maxWorkers: 2,
    reporters: [...configDefaults.reporters, new BlockedFiles()],
    // With this variable, brokers check their HTTP responses against the schemas of the API.
    // Messages depend on the second one: commands start with `npx` if the user ran the program with npx.
    env: { CHECK_HTTP_RESPONSES: '1', npm_command: 'test' },
    // In CI, retry a failed test once, because tests of real processes can miss their time limits on a busy machine.
    // The output marks retried tests. Find out why they failed.
    retry: process.env['CI'] === undefined ? 0 : 1,
    projects: [
      // Run many files in one process.
      // Otherwise these tests would spend half of their CPU time on starting processes and loading the same modules.
      { extends: true, test: { name: 'units', include: selfContained, isolate: false } },
      {
        extends: true,
        test: {
          name: 'whole',
          globalSetup: 'packaging/test-program.ts',
          include: ['src/**/*.test.ts', 'simulator/**/*.test.ts', 'test/**/*.test.ts'],
          exclude: [...configDefaults.exclude, ...selfContained, ...slow, ...optional],
        },
      },
      { extends: true, test: { name: 'slow', globalSetup: 'packaging/test-program.ts', include: slow } },
    ],
  },
});
