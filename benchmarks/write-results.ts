import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';

export interface ResultFiles<Results> {
  /** The JSON file, relative to `output`. */
  readonly path: string;
  /** Default: the repository, or a temporary directory for a smoke test. */
  readonly output: string | undefined;
  pages(read: () => Results): readonly { readonly path: string; render(): string }[];
}

/** Rounds all numbers to four digits. */
export function toJson(value: unknown, indent?: number): string {
  return JSON.stringify(value, (_, each: unknown) => (typeof each === 'number' ? Number(each.toPrecision(4)) : each), indent);
}

/** Writes the results of a benchmark, and its pages. @returns the rounded results, from which `npm run docs` writes the same pages */
export function writeResults<Results extends { readonly isSmokeTest: boolean }>(measured: Results, files: ResultFiles<Results>): Results {
  const json = toJson(measured, 2);
  const results = JSON.parse(json) as Results;
  const output =
    files.output ?? (results.isSmokeTest ? mkdtempSync(join(tmpdir(), 'kafka-lite-report-')) : join(import.meta.dirname, '..'));
  for (const { path, render } of [{ path: files.path, render: () => `${json}\n` }, ...files.pages(() => results)]) {
    mkdirSync(dirname(join(output, path)), { recursive: true });
    writeFileSync(join(output, path), render());
  }
  console.log(`\nWrote the results and the pages to ${resolve(output)}\n`);
  return results;
}
