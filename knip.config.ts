import type { KnipConfig } from 'knip';
import { benchmarks } from './benchmarks/benchmarks.ts';
import { campaigns } from './test/campaigns/campaigns.ts';

export default {
  project: ['{src,simulator,test,benchmarks,packaging}/**/*.{ts,tsx}'],
  // Files that run although nothing imports them. Knip finds the programs of the npm scripts itself.
  entry: [
    '**/*.test.ts',
    // The package.
    'src/index.ts',
    'src/products/{http/client/index,embed/runners/{jest,jest-cluster,jest-teardown,node-test,vitest}}.ts',
    'src/products/console/main.tsx',
    'packaging/{audit-bundle,load-program,maven-resources,publish-release,real-globals,write-python-project}.ts',
    'src/base/platform/node/optimizations/real-timers.ts', // bundle.ts gives its exports to the libraries
    // Programs that developers run.
    ...[...Object.values(campaigns), ...Object.values(benchmarks)].flatMap(({ command: [file] }) => (file.endsWith('.ts') ? [file] : [])),
    'test/compatibility/golden/our-batches.ts',
    // Programs that tests and benchmarks start.
    'benchmarks/{bare-event-server,build-bundle,embedded-process,interfaces/bare-http-server,load/bare-server,services/cluster-process}.ts',
    'simulator/mutants/set-up-file.ts',
    'test/end-to-end/security/unauthenticated/measured-broker.ts',
    'test/campaigns/chaos/dial-through-links.ts',
    'test/campaigns/explore/node/program.ts',
    'test/campaigns/explore-database/{bookings,orders-program,orders-test,seats}.ts',
    'test/campaigns/fuzz/event-loop-monitor.ts',
    'test/campaigns/handovers/faulty-disk.ts',
    'test/campaigns/services/node/suite.ts',
    'test/campaigns/soak/count-timers.ts',
    'test/campaigns/windows/scenarios.ts',
    'test/compatibility/clients/node/{confluent,kafkajs,platformatic}-*.ts',
    'test/compatibility/clients/versions/programs/*.ts',
  ],
  // The types in the signature of an exported function may be exported too.
  ignoreExportsUsedInFile: { interface: true, type: true },
  // It only brings the optional package `node`.
  ignoreDependencies: ['@kafka-lite-cluster/pinned-node'],
  // Programs of the operating system, not of npm packages.
  exclude: ['binaries'],
} satisfies KnipConfig;
