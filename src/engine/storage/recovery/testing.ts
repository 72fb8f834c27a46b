/** Test helpers for recovery. */
import { type Disk, NodeDisk, silentLogger } from '#platform';
import type { World } from '../testing.ts';
import type { FindingKind } from './findings.ts';

/** Lists the paths of all files below a directory, relative to it. */
function listFiles(disk: Disk, directory: string): string[] {
  return disk.list(directory).flatMap((name) => {
    const path = `${directory}/${name}`;
    return disk.stat(path)!.kind === 'file' ? name : listFiles(disk, path).map((file) => `${name}/${file}`);
  });
}

/** Reads the files below a directory, by relative path. */
export function readFiles(disk: Disk, directory: string, isWanted = (_file: string) => true): Map<string, Buffer> {
  return new Map(
    listFiles(disk, directory)
      .filter(isWanted)
      .map((file) => [file, Buffer.from(disk.readFile(`${directory}/${file}`))]),
  );
}

/** Reads a data directory that Apache Kafka wrote; see the README next to it. */
export function readKafkaFiles(name: '1-stopped' | '2-stopped' | '3-killed'): Map<string, Buffer> {
  return readFiles(new NodeDisk(), `test/compatibility/golden/kafka-histories/${name}`);
}

export function writeFile({ disk }: World, path: string, bytes: Buffer): void {
  disk.makeDirectory(path.slice(0, path.lastIndexOf('/')));
  const file = disk.open(path, 'create');
  file.write([bytes], 0);
  file.close();
}

/** Returns a list that gets the kind of each finding that recovery logs from now on. */
export function recordFindings(world: World): FindingKind[] {
  const kinds: FindingKind[] = [];
  const record = (fields: object) => void ('finding' in fields && kinds.push(fields.finding as FindingKind));
  world.log = { ...silentLogger, child: () => world.log, debug: record, info: record, warn: record, error: record };
  return kinds;
}
