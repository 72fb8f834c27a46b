import { type Address, type Disk, NodeDisk, readTextIfExists } from '#platform';
import { checkDataFormat } from '#storage';
import { OptionError } from '../arguments/option-error.ts';
import type { DataDirectory } from '../brokers/data-directory.ts';

const manifestFile = 'cluster.json';
const snapshotFormat = 1;

/** The content of a snapshot's cluster.json. */
export interface SnapshotManifest {
  readonly brokers: readonly {
    readonly id: number;
    /** The current and former addresses of this broker. The files of any broker may contain these addresses. */
    readonly addresses: readonly Address[];
  }[];
  /** Milliseconds by which the cluster's clock was ahead of the host's clock. */
  readonly aheadMs: number;
}

/**
 * Writes a consistent snapshot of all brokers, replacing any existing snapshot. The snapshot has the files that a `kill -9` of the whole
 * cluster would leave.
 * @throws OptionError if the directory contains other files
 * @throws DiskError
 */
export function writeSnapshot(directory: string, manifest: SnapshotManifest, brokers: readonly DataDirectory[]): void {
  const host = new NodeDisk();
  if (host.stat(directory) !== undefined && host.list(directory).length > 0) {
    if (host.stat(`${directory}/${manifestFile}`) === undefined)
      throw new OptionError('snapshot', directory, 'the directory contains other files', 'Use a new directory or an existing snapshot');
    host.removeDirectory(directory);
  }
  host.makeDirectory(directory);
  // Copy synchronously, so that no broker can write between the copies.
  for (const { id, disk, path } of brokers) if (disk.stat(path) !== undefined) copyDirectory(disk, path, host, `${directory}/${id}`);
  // Write the manifest last, because a directory without a manifest is not a valid snapshot.
  const file = host.open(`${directory}/${manifestFile}`, 'create');
  try {
    file.write([Buffer.from(`${JSON.stringify({ format: snapshotFormat, ...manifest }, undefined, 2)}\n`)], 0);
  } finally {
    file.close();
  }
}

/** @throws OptionError if there is no snapshot, or its format is not supported; UnknownFormatError */
export function readManifest(directory: string): SnapshotManifest {
  const host = new NodeDisk();
  const path = `${directory}/${manifestFile}`;
  const text = readTextIfExists(host, path);
  if (text === undefined)
    throw new OptionError('fromSnapshot', directory, `not a snapshot, ${manifestFile} is missing`, 'Create one with snapshot(directory)');
  const { format: found, ...manifest } = JSON.parse(text) as SnapshotManifest & { format: number };
  if (found !== snapshotFormat)
    throw new OptionError(
      'fromSnapshot',
      directory,
      `the snapshot has format ${found}, but this version reads format ${snapshotFormat}`,
      'Use the version that wrote it, or take a new snapshot',
    );
  for (const { id } of manifest.brokers) checkDataFormat(host, `${directory}/${id}`);
  return manifest;
}

/** Copies the files of one broker to its data directory. @throws OptionError if the directory already contains data */
export function restoreBroker(directory: string, { id, disk, path }: DataDirectory): void {
  if (disk.stat(`${path}/meta.properties`) !== undefined)
    throw new OptionError('directory', path, 'the directory already contains broker data', 'Use a new directory');
  copyDirectory(new NodeDisk(), `${directory}/${id}`, disk, path);
}

/** Copies a data directory without its lock. @throws OptionError if two partition names collide on a case-insensitive target disk */
export function copyDirectory(from: Disk, source: string, to: Disk, target: string): void {
  to.makeDirectory(target);
  for (const name of from.list(source)) {
    if (name.startsWith('.lock') || name.endsWith('.tmp')) continue;
    const [sourcePath, targetPath] = [`${source}/${name}`, `${target}/${name}`];
    if (to.stat(targetPath) !== undefined && !to.list(target).includes(name))
      throw new OptionError('snapshot', target, `this disk ignores case, so ${name} collides with another name`, 'Use another topic name');
    if (from.stat(sourcePath)?.kind === 'directory') {
      copyDirectory(from, sourcePath, to, targetPath);
      continue;
    }
    const file = to.open(targetPath, 'create');
    try {
      file.write([from.readFile(sourcePath)], 0);
    } finally {
      file.close();
    }
  }
}
