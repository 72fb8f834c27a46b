import type { NamedPrograms } from '../test/support/named-programs.ts';

/** The benchmarks, by their name in `npm run benchmark NAME`. */
export const benchmarks: NamedPrograms = {
  load: { summary: 'rate and CPU time of one load of prepared requests', command: ['benchmarks/load/main.ts'] },
  'end-to-end': { summary: 'latency to a consumer, and transactions, on three secure brokers', command: ['benchmarks/end-to-end/main.ts'] },
  report: { summary: 'the comparison with Apache Kafka; writes performance.md', command: ['benchmarks/report/main.ts'] },
  'cpu-ratio': { summary: 'CPU time per request, relative to a bare server', command: ['benchmarks/check-cpu-ratio.ts'] },
  backup: { summary: 'CPU time, PUTs and read rates of a bucket; updates bucket-providers.md', command: ['benchmarks/backup/main.ts'] },
  partitions: { summary: 'creating, restarting and deleting thousands of partitions', command: ['benchmarks/many-partitions.ts'] },
  memory: { summary: 'resident memory of a broker under hostile load', command: ['benchmarks/memory.ts'] },
  guesses: { summary: 'how many passwords an attacker with 1,000 connections can try', command: ['benchmarks/guesses.ts'] },
  interfaces: {
    summary: 'costs of the commands, the HTTP API and the test library; can update performance.md',
    command: ['benchmarks/interfaces/main.ts'],
  },
  http: { summary: 'producing over HTTP', command: ['benchmarks/http-produce.ts'] },
  'http-batches': { summary: 'producing arrays of records over HTTP', command: ['benchmarks/http-batches.ts'] },
  follow: { summary: 'delivery to many HTTP clients with Server-Sent Events', command: ['benchmarks/http-follow.ts'] },
  console: { summary: 'searches and lists of the web console', command: ['benchmarks/console.ts'] },
  validation: { summary: 'CPU time to validate record batches, for each codec', command: ['benchmarks/validation.ts'] },
  schemas: { summary: 'CPU time and memory of schema validation and of the schema registry', command: ['benchmarks/schemas.ts'] },
  services: {
    summary: 'the time of one test of a service with each client, also on Apache Kafka',
    command: ['benchmarks/services/main.ts'],
  },
  explore: { summary: 'the time to explore one test with each client', command: ['benchmarks/explore.ts'] },
  planner: { summary: 'CPU time to plan a balance of 10,000 partitions', command: ['benchmarks/planner.ts'] },
};
