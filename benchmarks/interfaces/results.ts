import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Run } from '../report/results.ts';

export const resultsPath = 'benchmarks/interfaces/results.json';

export interface Comparison {
  /** What is measured. */
  readonly cost: string;
  /** What it is divided by. */
  readonly reference: string;
  readonly unit: string;
  /** The highest ratio that we accept. */
  readonly target: number;
}

/** The comparisons, by their name in `npm run benchmark interfaces NAME`. */
export const comparisons = {
  'cli-memory': { cost: 'peak memory of `produce` for 1 GB of lines', reference: 'for 100 MB', unit: 'MB', target: 1.2 },
  'cli-produce': {
    cost: 'CPU time per record of `produce` and the broker, 500 partitions',
    reference: 'with kcat',
    unit: 'µs',
    target: 2,
  },
  'queue-delay': { cost: 'time until an idle HTTP worker has a new job', reference: 'a long poll', unit: 'ms', target: 2 },
  'queue-delay-3': { cost: 'that time with three brokers and six partitions', reference: 'a long poll', unit: 'ms', target: 2 },
  newest: { cost: 'CPU time for the newest 100 records of 200 partitions', reference: 'of 20 partitions', unit: 'ms', target: 3 },
  pages: { cost: 'CPU time per record in pages of 100, 200 partitions', reference: 'in an NDJSON stream', unit: 'µs', target: 3 },
  'consume-route': { cost: 'CPU time of `GET /consume` in batches of 5,000', reference: 'in batches of 50', unit: 'µs', target: 1.3 },
  upload: { cost: 'CPU time per record of an NDJSON upload', reference: "with Kafka's protocol", unit: 'µs', target: 8 },
  'http-produce': { cost: 'CPU time of `POST /produce`', reference: 'a bare `node:http` server', unit: 'µs', target: 2.5 },
  'http-consume': { cost: 'CPU time of `GET /consume`', reference: 'a bare `node:http` server', unit: 'µs', target: 2.5 },
  reset: { cost: 'CPU time of `reset()` after one record, 300 topics', reference: 'with 30 topics', unit: 'ms', target: 2 },
} as const satisfies Record<string, Comparison>;

export type ComparisonName = keyof typeof comparisons;
export const comparisonNames = Object.keys(comparisons) as ComparisonName[];

/** Both sides of a comparison, measured one after the other. */
export interface Round {
  readonly cost: number;
  readonly reference: number;
}

export interface ComparisonResult {
  readonly run: { readonly date: string; readonly version: string; readonly machine: Run['machine'] };
  readonly rounds: readonly Round[];
}

export interface InterfaceResults {
  readonly isSmokeTest: boolean;
  readonly comparisons: { readonly [Name in ComparisonName]?: ComparisonResult };
}

/** Reads the committed results. */
export function readInterfaceResults(): InterfaceResults {
  return JSON.parse(readFileSync(join(import.meta.dirname, '..', '..', resultsPath), 'utf8')) as InterfaceResults;
}

/** Returns the ratio of each round. */
export function ratiosOf(rounds: readonly Round[]): number[] {
  return rounds.map(({ cost, reference }) => cost / reference);
}
