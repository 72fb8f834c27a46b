/**
 * Names of partition directories and of the files in them, as in Kafka. Only the suffixes `.checksum`, `.truncated`, `.fresh`,
 * `.guessed-start` and `.log-start` do not exist in Kafka.
 */

/** Files of a segment that can be rebuilt from its `.log` file. */
export const derivedSuffixes = ['.index', '.timeindex', '.txnindex', '.checksum'] as const;
export type DerivedSuffix = (typeof derivedSuffixes)[number];
export type SegmentSuffix = '.log' | '.snapshot' | DerivedSuffix;

/** Suffix for the files of deleted segments, until file.delete.delay.ms has passed and they are removed. */
export const deletedSuffix = '.deleted';
/**
 * Suffix for the files of truncated segments, until the truncation is durable. These files tell recovery that records are missing because
 * of a truncation, not because of corruption.
 */
export const truncatedSuffix = '.truncated';
/** Suffix for the files of a segment that is created after a truncation. It is removed once the old segments are durably renamed. */
export const freshSuffix = '.fresh';
/** Suffix for segments that the log cleaner is writing. Recovery deletes them, because they may be incomplete. */
export const cleanedSuffix = '.cleaned';
/** Suffix for complete segments of the log cleaner that are about to replace the original segments. */
export const swapSuffix = '.swap';
/**
 * Suffix of an empty marker file next to the first segment of a log. The marker means that the log start offset is only a guess, because
 * earlier segments may have been removed by mistake. Apache Kafka ignores the file.
 */
export const guessedStartSuffix = '.guessed-start';
/**
 * Suffix of an empty marker file. The marker means that all records below the offset in its name were deleted on purpose. Apache Kafka
 * ignores the file.
 */
export const logStartSuffix = '.log-start';
export const temporarySuffix = '.tmp';
/** Maximum length of a file name in common file systems. */
const maxFileNameLength = 255;

/** Returns the name of a segment file: `00000000000000000042.log` for base offset 42. */
export function segmentFileName(baseOffset: bigint, suffix: SegmentSuffix | typeof guessedStartSuffix | typeof logStartSuffix): string {
  return baseOffset.toString().padStart(20, '0') + suffix;
}

/** Parses the offset in the name of a segment file; undefined if the name has another suffix or format. */
export function offsetOfFileName(name: string, suffix: string): bigint | undefined {
  const digits = name.slice(0, 20);
  return name.length === 20 + suffix.length && name.endsWith(suffix) && /^\d{20}$/.test(digits) ? BigInt(digits) : undefined;
}

/** Returns the offsets of the segment files with a suffix, in ascending order. */
export function offsetsOfFiles(names: readonly string[], suffix: string): bigint[] {
  return names.flatMap((name) => offsetOfFileName(name, suffix) ?? []).sort((a, b) => (a < b ? -1 : 1));
}

/** Returns the name of a partition directory, such as `orders-3`. */
export function partitionDirectoryName(topic: string, partition: number): string {
  return `${topic}-${partition}`;
}

/** Parses the name of a partition directory such as `orders-3`; undefined for any other name. */
export function parsePartitionDirectoryName(name: string): { topic: string; partition: number } | undefined {
  const match = /^([a-zA-Z0-9._-]{1,249})-(\d{1,10})$/.exec(name);
  if (!match) return undefined;
  const partition = Number(match[2]);
  return partition <= 0x7fffffff && String(partition) === match[2] ? { topic: match[1]!, partition } : undefined;
}

/**
 * Returns the name for the directory of a deleted partition: `orders-3.<uniqueId>-delete`. A long topic name is shortened to fit into a
 * file name.
 */
export function deletedPartitionDirectoryName(topic: string, partition: number, uniqueId: string): string {
  const ending = `-${partition}.${uniqueId}-delete`;
  return topic.slice(0, maxFileNameLength - ending.length) + ending;
}

export function isDeletedPartitionDirectoryName(name: string): boolean {
  return /^.+-\d+\.[0-9a-zA-Z_-]+-delete$/.test(name);
}

/**
 * Returns the name for a directory with bytes of a partition that were quarantined: `orders-3.<uniqueId>-stray`. Neither Kafka nor this
 * broker serves such directories. A long topic name is shortened to fit into a file name.
 */
export function strayPartitionDirectoryName(topic: string, partition: number, uniqueId: string): string {
  const ending = `-${partition}.${uniqueId}-stray`;
  return topic.slice(0, maxFileNameLength - ending.length) + ending;
}

/**
 * Parses the name of a `-stray` directory that this broker has created; undefined for any other name. The `-stray` directories of Apache
 * Kafka do not match, because their names contain longer ids.
 */
export function parseStrayDirectoryName(name: string): { partition: string; uniqueId: string } | undefined {
  const match = /^(.+)\.([0-9a-f]{8,16})-stray$/.exec(name);
  return match ? { partition: match[1]!, uniqueId: match[2]! } : undefined;
}

export function isMetadataTopic(topic: string): boolean {
  return topic === '__cluster_metadata';
}
