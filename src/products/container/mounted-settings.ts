import { brokerConfigs } from '#metadata';
import type { Disk } from '#platform';
import { readSettingsFile } from '#text';
import { bitnamiDirectories } from './certificates.ts';

/** The directories in which other images look for a server.properties of the user. */
const directories = ['/mnt/shared/config', ...bitnamiDirectories.toReversed(), '/opt/kafka/config'];

/** Reads the server.properties that the user has mounted, if there is one. */
export function readMountedSettings(disk: Disk): { file: string; settings: Map<string, string> } | undefined {
  const file = directories.map((directory) => `${directory}/server.properties`).find((path) => disk.stat(path) !== undefined);
  return file === undefined
    ? undefined
    : { file, settings: readSettingsFile(disk.readFile(file), file, (name) => brokerConfigs.has(name)) };
}
