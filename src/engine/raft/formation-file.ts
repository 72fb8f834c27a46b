import type { Disk } from '#platform';
import { ownFiles } from '#storage/format/own-files.ts';
import { malformedFileError, readJson, removeFile } from './small-files.ts';
import type { FormationState } from './types.ts';

/**
 * Reads `formation.json`, which keeps the original `--peers` while a cluster is being formed. Returns undefined if the file does not exist.
 * @throws Error naming the file if it is corrupt
 */
export function readFormation(disk: Disk, directory: string): FormationState | undefined {
  const path = `${directory}/${ownFiles.formation}`;
  const state = readJson(disk, path);
  return state === undefined ? undefined : parseFormation(path, state);
}

/** Validates the content of `formation.json`. @throws Error naming the file if a field is missing or invalid */
export function parseFormation(path: string, { founded, named }: Record<string, unknown>): FormationState {
  const isAddress = (value: unknown): value is { host: string; port: number } =>
    typeof value === 'object' &&
    value !== null &&
    'host' in value &&
    'port' in value &&
    typeof value.host === 'string' &&
    Number.isInteger(value.port);
  if (typeof founded !== 'boolean' || !Array.isArray(named) || !named.every(isAddress))
    throw malformedFileError(path, 'a required field is missing or invalid');
  return { founded, named: named.map(({ host, port }) => ({ host, port })) };
}

/** Writes `formation.json`, or deletes the file if `formation` is undefined. The change is durable when the promise resolves. */
export async function writeFormation(disk: Disk, directory: string, formation: FormationState | undefined): Promise<void> {
  if (formation === undefined) await removeFile(disk, directory, ownFiles.formation);
  else await disk.replace(`${directory}/${ownFiles.formation}`, Buffer.from(JSON.stringify(formation)));
}
