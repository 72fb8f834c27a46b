import type { SimulatedDisk } from '#simulated';

export const dataDirectory = '/data';
export const metadataPartition = '__cluster_metadata-0';

/** The content of files, by path. */
export type Files = ReadonlyMap<string, Buffer>;

const checkpointPattern = /-offset-checkpoint$/;
const partitionHintPattern = /\/(leader-epoch-checkpoint(\.stamp)?|\d{20}\.(index|timeindex|txnindex|checksum|snapshot))$/;

/** Whether a file is one of the four checkpoints with an offset per partition. */
export function isCheckpoint(path: string): boolean {
  return checkpointPattern.test(path);
}

/** Whether a file is only a hint, whose loss must not cost records (S8). */
export function isHint(path: string): boolean {
  return isCheckpoint(path) || partitionHintPattern.test(path);
}

export function copyFiles(disk: SimulatedDisk, isWanted: (path: string) => boolean = () => true): Files {
  return new Map(disk.files().flatMap(({ path }) => (isWanted(path) ? [[path, disk.contentOf(path)]] : [])));
}

/** Creates or replaces a file, and creates its directory. */
export function writeFile(disk: SimulatedDisk, path: string, content: Buffer): void {
  disk.makeDirectory(path.slice(0, path.lastIndexOf('/')));
  disk.remove(path);
  disk.append(path, content);
}

/** Reads a checkpoint file. The keys are the names of partition directories, such as `orders-3`. A missing file has no entries. */
export function readCheckpoint(disk: SimulatedDisk, name: string): Map<string, bigint> {
  const path = `${dataDirectory}/${name}`;
  return disk.stat(path) === undefined ? new Map() : parseCheckpoint(disk.contentOf(path));
}

export function parseCheckpoint(content: Buffer): Map<string, bigint> {
  const [, , ...lines] = content.toString().trim().split('\n');
  return new Map(
    lines.map((line) => {
      const [topic, partition, offset] = line.split(' ');
      return [`${topic}-${partition}`, BigInt(offset!)];
    }),
  );
}

export function writeCheckpoint(disk: SimulatedDisk, name: string, offsets: ReadonlyMap<string, bigint>): void {
  const lines = [...offsets].map(([partition, offset]) => `${partition.replace(/-(\d+)$/, ' $1')} ${offset}`);
  writeFile(disk, `${dataDirectory}/${name}`, Buffer.from(['0', lines.length, ...lines, ''].join('\n')));
}
