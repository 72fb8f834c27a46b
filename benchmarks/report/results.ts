import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LoadResult } from '../load/generator.ts';
import type { LoadName } from '../load/loads.ts';

/** The committed results, relative to the repository. The performance page, its charts and a part of the README come from this file. */
export const resultsPath = 'benchmarks/results.json';

export const programNames = {
  ours: 'kafka-lite-cluster',
  kafka: 'Apache Kafka',
  floor: 'with fsync',
  bare: 'without a disk',
} as const;

/**
 * What a round measures in turn. `withoutFsync` is our broker with `flush.mode=os`, and `kafkaWithFsync` has `flush.messages=1`.
 * `script` is the baseline for a startup time, such as an empty script.
 */
export type Subject = keyof typeof programNames | 'disk' | 'withoutFsync' | 'kafkaWithFsync' | 'script';

export type Metric =
  keyof LoadResult | 'p999Ms' | 'startMs' | 'residentMb' | 'waitMs' | 'importMs' | 'startAgainMs' | 'resetMs' | 'wallMs' | 'cpuPercent';
export type Sample = Readonly<Partial<Record<Metric, number>>>;
export type Round = Partial<Record<Subject, Sample>>;

export type CaseName =
  | LoadName
  | 'busyDelivery'
  | 'lightDelivery'
  | 'transactions'
  | 'java'
  | 'start'
  | 'embedded'
  | 'embeddedScript'
  | 'upInMemory'
  | 'atRest'
  | 'failover';

export interface Warmup {
  readonly seconds: number;
  /** True if the rate was still rising at the time limit. */
  readonly isCapped: boolean;
}

export interface CaseResult {
  readonly rounds: readonly Round[];
  readonly kafkaWarmup?: Warmup;
  readonly kafkaWithFsyncWarmup?: Warmup;
  /** Set if `--only` measured this case after the others. */
  readonly laterRun?: Run;
}

/** When and where a run took place, and what it measured. */
export interface Run {
  readonly date: string;
  readonly versions: Readonly<Record<'ours' | 'kafka' | 'node' | 'java', string>>;
  readonly machine: { readonly cpu: string; readonly cores: number; readonly memoryGb: number; readonly system: string };
}

export interface Results extends Run {
  /** True for a run that only shows that every case works. */
  readonly isSmokeTest: boolean;
  readonly cases: Partial<Record<CaseName, CaseResult>>;
  /** The cases without a result, each with the reason. */
  readonly failures: readonly string[];
}

export function readResults(): Results {
  return JSON.parse(readFileSync(join(import.meta.dirname, '..', '..', resultsPath), 'utf8')) as Results;
}

/** Adds or replaces the cases of a later run. Each of them keeps the date, the versions and the machine of that run. */
export function addLaterRun(earlier: Results, { date, versions, machine, isSmokeTest, cases }: Results): Results {
  const added = Object.entries(cases).map(([name, result]) => [name, { ...result, laterRun: { date, versions, machine } }] as const);
  return {
    ...earlier,
    isSmokeTest: earlier.isSmokeTest || isSmokeTest,
    cases: { ...earlier.cases, ...Object.fromEntries(added) },
    failures: earlier.failures.filter((failure) => !added.some(([name]) => failure.startsWith(`${name}:`))),
  };
}

/** Returns the value of each round that has one. */
export function valuesOf(result: CaseResult | undefined, subject: Subject, metric: Metric): number[] {
  return (result?.rounds ?? []).flatMap((round) => round[subject]?.[metric] ?? []);
}

/** Returns our value divided by that of another subject, for each round. */
export function ratiosOf(result: CaseResult | undefined, other: Subject, metric: Metric): number[] {
  return (result?.rounds ?? []).flatMap((round) => {
    const [ours, theirs] = [round.ours?.[metric], round[other]?.[metric]];
    return ours === undefined || !theirs ? [] : ours / theirs;
  });
}

/** Whether a longer warm-up could have improved a value of Apache Kafka. Its memory only grows. */
export function isStillImproving(result: CaseResult | undefined, subject: 'kafka' | 'kafkaWithFsync', metric: Metric): boolean {
  return metric !== 'residentMb' && result?.[`${subject}Warmup`]?.isCapped === true;
}
