/** The sizes and intervals of a backup that users do not configure. The simulator uses smaller ones. */
export interface BucketLimits {
  /** An extent is read, verified and cached as a whole. A single batch can exceed this size. */
  readonly extentBytes: number;
  /** Extents smaller than this are merged. */
  readonly smallExtentBytes: number;
  /** How many small extents one merge combines. */
  readonly mergedExtents: number;
  readonly packBytes: number;
  /** A long upload writes an entry after this many bytes, so that a failure does not force the whole upload to start again. */
  readonly entryBytes: number;
  /** A compacted log is uploaded again if its copy in the bucket exceeds this size: twice the log's current size, plus this many bytes. */
  readonly compactionSlackBytes: number;
  readonly entriesPerCatalog: number;
  readonly mergeIntervalMs: number;
  readonly sweepIntervalMs: number;
}

const mib = 1024 * 1024;

export const defaultBucketLimits: BucketLimits = {
  extentBytes: 4 * mib,
  smallExtentBytes: mib / 2,
  mergedExtents: 24,
  packBytes: 7 * mib,
  entryBytes: 128 * mib,
  compactionSlackBytes: mib,
  entriesPerCatalog: 100,
  mergeIntervalMs: 120_000,
  sweepIntervalMs: 600_000,
};
