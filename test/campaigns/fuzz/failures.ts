import { readFileSync, writeFileSync } from 'node:fs';
import type { Failure } from './fuzz-cluster.ts';
import type { FuzzRequest } from './request.ts';

/** The content of a replay file. */
export interface SavedFailure {
  readonly what: string;
  readonly seed: number;
  /** The smallest requests that reproduce the failure. Before they are known: the suspects, or all requests if there are none. */
  readonly requests: readonly FuzzRequest[];
}

/** Returns the description of a failure without numbers, ids and times. Failures with the same signature are reported only once. */
export function signatureOf({ what }: Pick<Failure, 'what'>): string {
  return what
    .replaceAll(/"time":"[^"]*",?/g, '')
    .replaceAll(/[\w-]{22}/g, 'ID')
    .replaceAll(/\d+/g, 'N')
    .slice(0, 200);
}

export function saveFailure(path: string, failure: SavedFailure): void {
  writeFileSync(path, `${JSON.stringify(failure, null, 1)}\n`);
}

export function loadFailure(path: string): SavedFailure {
  return JSON.parse(readFileSync(path, 'utf8')) as SavedFailure;
}
