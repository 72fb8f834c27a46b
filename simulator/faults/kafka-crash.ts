import type { Random } from '#platform';
import { batchesIn } from '#protocol';
import type { SimulatedDisk } from '#simulated';
import { dataDirectory, metadataPartition, readCheckpoint, writeCheckpoint, writeFile } from '../data-files.ts';

/** The clean shutdown marker, and the files that only this broker writes. */
const missingFilePattern = /\/(\.kafka_cleanshutdown|\.broker-epoch|journal\.\w+|forgotten-deletions-checkpoint|.*\.(checksum|gap))$/;
/** Apache Kafka preallocates 10 MiB for each index of an active segment. Fewer entries have the same effect. */
const preallocatedEntries = 1000;
const indexEntryBytes = { '.index': 8, '.timeindex': 12 } as const;

/** Changes the data directory of a cleanly stopped broker to what Apache Kafka leaves after kill -9. All records stay. */
export function imitateKafkaCrash(disk: SimulatedDisk, random: Random): void {
  for (const { path } of disk.files()) if (missingFilePattern.test(path)) disk.remove(path);
  const recoveryPoints = readCheckpoint(disk, 'recovery-point-offset-checkpoint');
  const logStartOffsets = readCheckpoint(disk, 'log-start-offset-checkpoint');
  for (const partition of disk.list(dataDirectory).filter((name) => /-\d+$/.test(name))) {
    const names = disk.list(`${dataDirectory}/${partition}`).filter((name) => name.endsWith('.log'));
    if (names.length === 0) continue;
    const segments = names.map((name) => `${dataDirectory}/${partition}/${name.slice(0, -'.log'.length)}`);
    const baseOffsets = names.map((name) => BigInt(name.slice(0, -'.log'.length)));
    preallocateIndexes(disk, segments.at(-1)!);
    leaveGaps(disk, segments);
    // Kafka raises a recovery point only when it rolls a segment, and writes the file once per minute. It omits the metadata log.
    const recoveryPoint = [undefined, 0n, baseOffsets[random.below(baseOffsets.length)]][random.below(3)];
    if (recoveryPoint === undefined || partition === metadataPartition) recoveryPoints.delete(partition);
    else recoveryPoints.set(partition, recoveryPoint);
    // Kafka stores a log start offset only if it is within a segment.
    if ((logStartOffsets.get(partition) ?? 0n) <= baseOffsets[0]!) logStartOffsets.delete(partition);
  }
  writeCheckpoint(disk, 'recovery-point-offset-checkpoint', recoveryPoints);
  writeCheckpoint(disk, 'log-start-offset-checkpoint', logStartOffsets);
}

function preallocateIndexes(disk: SimulatedDisk, segment: string): void {
  for (const [suffix, entryBytes] of Object.entries(indexEntryBytes))
    disk.append(segment + suffix, Buffer.alloc(preallocatedEntries * entryBytes));
}

/**
 * Removes the empty batch with which our cleaner ends a segment, so that the next segment starts after a gap. Like Kafka's cleaner, keeps
 * the last batch of each producer.
 */
function leaveGaps(disk: SimulatedDisk, segments: readonly string[]): void {
  const laterProducers = new Set<bigint>();
  for (const segment of segments.toReversed()) {
    const log = disk.contentOf(`${segment}.log`);
    const batches = [...batchesIn(log)];
    const last = batches.at(-1);
    if (last !== undefined && [...last.records()].length === 0 && laterProducers.has(last.producerId)) {
      const size = log.length - last.sizeInBytes;
      const relativeEnd = Number(last.baseOffset - BigInt(segment.slice(-20)));
      writeFile(disk, `${segment}.log`, log.subarray(0, size));
      keepIndexEntries(disk, segment, '.index', (entry) => entry.readInt32BE(0) < relativeEnd);
      keepIndexEntries(disk, segment, '.timeindex', (entry) => entry.readInt32BE(8) < relativeEnd);
    }
    for (const { producerId } of batches) laterProducers.add(producerId);
  }
}

function keepIndexEntries(
  disk: SimulatedDisk,
  segment: string,
  suffix: keyof typeof indexEntryBytes,
  keeps: (entry: Buffer) => boolean,
): void {
  const index = disk.stat(segment + suffix) === undefined ? Buffer.alloc(0) : disk.contentOf(segment + suffix);
  let size = 0;
  while (size < index.length && keeps(index.subarray(size))) size += indexEntryBytes[suffix];
  writeFile(disk, segment + suffix, index.subarray(0, size));
}
