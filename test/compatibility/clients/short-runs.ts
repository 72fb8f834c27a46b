import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { codeBlocksOf, listMarkdownFiles } from '../../support/pages.ts';
import { expandNpmCommand, inlineCodeIn, npmScriptsIn } from '../../support/shown-commands.ts';

const root = join(import.meta.dirname, '..', '..', '..');

/** A rule that makes a documented command finish within seconds. */
interface ShortRun {
  readonly script: string;
  readonly shorter: readonly [shown: RegExp, instead: string][];
  readonly more: string;
  readonly expectedOutput: RegExp;
}

/** The rules for the benchmarks in docs/internals/measurements.md. */
const shortenedBenchmarks: readonly ShortRun[] = [
  { script: 'benchmark report', shorter: [], more: '--smoke', expectedOutput: / busyDelivery: [\d,.]+ ms against / },
  { script: 'benchmark backup', shorter: [], more: '--smoke', expectedOutput: /^(met|missed): restore: [\d.]+ /m },
  {
    script: 'benchmark interfaces',
    shorter: [],
    more: '--smoke --save',
    expectedOutput: /(met|missed): reset: [\d.]+, .*Wrote the results/s,
  },
  {
    script: 'benchmark load',
    shorter: [],
    more: '--seconds 0.2 --rounds 1',
    expectedOutput: /^large, bare server: [1-9][\d,]*\/s/m,
  },
  {
    script: 'benchmark planner',
    shorter: [],
    more: '--partitions 5000 --max-seconds Infinity',
    expectedOutput: /^skewed sizes +[\d.]+ s of CPU/m,
  },
  {
    script: 'benchmark validation',
    shorter: [],
    more: '--seconds 0.1',
    expectedOutput: /^zstd +[\d.]+ s\/GB, +\d+ us per batch/m,
  },
  {
    script: 'benchmark schemas',
    shorter: [],
    more: '--rounds 1 --megabytes 20 --schemas 50',
    expectedOutput: /^ +50 registered: [\d.]+ s/m,
  },
  {
    script: 'benchmark partitions',
    shorter: [],
    more: '--partitions 10 --records 1000 --idle-seconds 0.1',
    expectedOutput: /^delete: [\d.]+ s, other writes waited at most \d+ ms/m,
  },
  {
    script: 'benchmark http',
    shorter: [],
    more: '--seconds 0.2',
    expectedOutput: /^forwarded, round 2: [1-9]\d* requests\/s/m,
  },
  {
    script: 'benchmark follow',
    shorter: [],
    more: '--readers 20 --seconds 1',
    expectedOutput: /^bare node:http server: 200 of 200 deliveries, 0 sequence errors/m,
  },
  {
    script: 'benchmark services',
    shorter: [],
    more: '@platformatic/kafka aiokafka --rounds 1 --idle-seconds 0.1',
    expectedOutput: /^\| aiokafka \| [\d,]+ \/ [\d,]+ /m,
  },
  {
    script: 'benchmark explore',
    shorter: [],
    more: 'kafkajs --rounds 1',
    expectedOutput: /^(met|missed): kafkajs: [\d.]+ s for \d+ faults/m,
  },
  {
    script: 'benchmark guesses',
    shorter: [],
    more: '--connections 5 --seconds 1 --attack one-user',
    expectedOutput: /^one-user, HTTP Basic: [1-9]\.0 guesses\/s/m,
  },
];

/** The rules for the campaigns that the documentation mentions and that no other test runs. */
export const shortenedCampaigns: readonly ShortRun[] = [
  { script: 'campaign pause', shorter: [[/ --kills \d+/, '']], more: '--kills 1', expectedOutput: /^http +all +1 /m },
  { script: 'campaign crash-points', shorter: [], more: '--seeds 1 --every 20000', expectedOutput: /failed: 0$/m },
  {
    script: 'campaign copy',
    shorter: [],
    more: "--records=20000 --pair='ours to ours'",
    expectedOutput: /^ours to ours, consume \| produce: 20000 records, equal checksums/m,
  },
];

/** The benchmark commands in docs/internals/measurements.md. */
export const benchmarkCommands = codeBlocksOf('docs/internals/measurements.md')
  .flatMap(({ code }) => code.split('\n'))
  .filter((line) => line.startsWith('npm run benchmark '));

const inlineCode = new Set(
  [...listMarkdownFiles('docs'), ...listMarkdownFiles('test')].flatMap((page) => inlineCodeIn(readFileSync(join(root, page), 'utf8'))),
);

/** The documented commands that have a rule in `shortenedCampaigns`, each with its rule. */
export const campaignCommands = shortenedCampaigns.flatMap((rule) =>
  [...inlineCode].filter((span) => span.split(' -- ')[0] === `npm run ${rule.script}`).map((command) => ({ ...rule, command })),
);

/** Returns the rule for a documented benchmark command. */
export function findBenchmarkRule(command: string): ShortRun | undefined {
  return shortenedBenchmarks.find(({ script }) => npmScriptsIn(command).includes(script));
}

/** Returns the shell command that runs a documented `npm run` command with the shorter arguments of a rule. */
export function shorten(command: string, { shorter, more }: ShortRun): string {
  return `${shorter.reduce((text, [shown, instead]) => text.replace(shown, instead), expandNpmCommand(command))} ${more}`;
}
