import { describe, expect, test } from 'vitest';
import { codeBlocksOf } from '../../support/pages.ts';
import { expandNpmCommand, runAsNpm } from '../../support/shown-commands.ts';
import { areThoroughTestsWanted, thirdParty } from './installed.ts';

const lines = codeBlocksOf('docs/internals/measurements.md')
  .filter(({ note }) => note === 'run by test/compatibility/clients/benchmarks.test.ts')
  .flatMap(({ code }) => code.trimEnd().split('\n'));

/** For each benchmark in docs/internals/measurements.md: arguments with which it finishes within seconds, and its expected output. */
const shortenedBenchmarks: readonly {
  program: string;
  shorter: readonly [shown: RegExp, instead: string][];
  more: string;
  expectedOutput: RegExp;
}[] = [
  {
    program: 'node benchmarks/compare-with-kafka.ts',
    shorter: [
      [/--brokers [\d,]+/, '--brokers 1'],
      [/--records \d+/, '--records 2000'],
      [/--rounds \d+/, ''],
      [/--rate \d+/, '--rate 1000'],
    ],
    more: '--rounds 1',
    expectedOutput: /^1 broker\(s\), replication factor 1, 1000 B: throughput [\d.]+ x Kafka's, CPU per GB [\d.]+ x$/m,
  },
  {
    program: 'node --disable-warning=TimeoutNegativeWarning benchmarks/groups.ts',
    shorter: [[/--rounds \d+/, '--rounds 1']],
    more: '--groups 5 --rate 100 --seconds 1',
    expectedOutput: /^Apache Kafka.*, round 1: 5 groups of 3 formed in [\d.]+ s\n {2}commits: [1-9]\d* of 100\/s acknowledged/m,
  },
  {
    program: 'node --disable-warning=TimeoutNegativeWarning benchmarks/embedded.ts',
    shorter: [[/--kafka/, '--kafka']],
    more: '--rounds 1 --brokers 1',
    expectedOutput: /^ {2}ratio: ready \d+ times faster/m,
  },
  {
    program: 'node benchmarks/consume.ts',
    shorter: [],
    more: '--records 1000 --rounds 1',
    expectedOutput: /^consume, 1000 B: throughput [\d.]+ x Kafka's/m,
  },
  {
    program: 'node benchmarks/validation.ts',
    shorter: [],
    more: '--seconds 0.1',
    expectedOutput: /^zstd +[\d.]+ s\/GB, +\d+ us per batch/m,
  },
  {
    program: 'node benchmarks/worker-threads.ts',
    shorter: [],
    more: '--seconds 0.1',
    expectedOutput: /^validate gzip: [\d.]+ without a worker; with one, [\d.]+ on the event loop/m,
  },
  {
    program: 'node benchmarks/many-partitions.ts',
    shorter: [],
    more: '--partitions 10 --records 1000 --idle-seconds 0.1',
    expectedOutput: /^delete: [\d.]+ s, other writes waited at most \d+ ms/m,
  },
  {
    program: 'node benchmarks/http-produce.ts',
    shorter: [],
    more: '--seconds 0.2',
    expectedOutput: /^forwarded, round 2: [1-9]\d* requests\/s/m,
  },
  {
    program: 'node --disable-warning=TimeoutNegativeWarning benchmarks/http-follow.ts',
    shorter: [],
    more: '--readers 20 --seconds 1',
    expectedOutput: /^bare node:http server: 200 of 200 deliveries, 0 wrong/m,
  },
];

test('this file runs every benchmark command in docs/internals/measurements.md', () => {
  expect(lines.length).toBeGreaterThan(5);
  for (const line of lines) {
    const command = expandNpmCommand(line);
    if (command === 'bash test/compatibility/clients/install.sh') continue;
    const cut = shortenedBenchmarks.find(({ program }) => command.startsWith(program));
    expect(cut, `no rule shortens ${command}`).toBeDefined();
    for (const [flag] of command.matchAll(/--\S+ [\d,]+/g))
      expect(flag.startsWith('--sizes') || cut!.shorter.some(([shown]) => shown.test(flag)), `${command}: no rule shortens ${flag}`).toBe(
        true,
      );
  }
});

describe.runIf(areThoroughTestsWanted && thirdParty.kafkaTools !== undefined)(
  'benchmarks in docs/internals/measurements.md',
  { timeout: 400_000 },
  () => {
    const measuring = lines.filter((line) => expandNpmCommand(line) !== 'bash test/compatibility/clients/install.sh');

    test.each(measuring)('the benchmark command "%s" succeeds and prints its result', async (line) => {
      const command = expandNpmCommand(line);
      const { shorter, more, expectedOutput } = shortenedBenchmarks.find(({ program }) => command.startsWith(program))!;

      const short = shorter.reduce((so, [shown, instead]) => so.replace(shown, instead), command);
      const ended = await runAsNpm(`${short} ${more}`, 390_000);

      expect(ended.code, ended.stdout + ended.stderr).toBe(0);
      expect(ended.stdout).toMatch(expectedOutput);
    });
  },
);
