/** General helpers that depend neither on Kafka nor on the platform. This folder imports no other folder. */

export { awaitLater } from './await-later.ts';
export { BoundedMap } from './bounded-map.ts';
export { builtInTypeOf, isBytes, isError } from './built-in-types.ts';
export { commandLine, hideSecret, quoteForShell } from './command-line.ts';
export { escapeControlCharacters, escapeTerminalSequences } from './control-characters.ts';
export { copyToKeep } from './copy-to-keep.ts';
export { type BucketCounts, bucketBoundsMs, DurationHistogram, durationQuantile } from './duration-histogram.ts';
export { firstIndexWhere } from './first-index.ts';
export { getOrInsert } from './get-or-insert.ts';
export { Heap } from './heap.ts';
export { IdMap, IdSet, idKey, maxHashedLength } from './id-map.ts';
export { InFlight } from './in-flight.ts';
export { andThen, type MaybePromise, orElse, type Waiter } from './maybe-promise.ts';
export { PartitionMap } from './partition-map.ts';
export { compileClientRe2, compileRe2, expandedSizeOf, lastAlternationOf, translateToRe2 } from './re2.ts';
export { Semaphore } from './semaphore.ts';
export { shortText } from './short-text.ts';
export { SingleFlight } from './single-flight.ts';
export { finishSteps, type MaybeSteps, type Steps, type Task, wait } from './steps.ts';
export { TokenBucket } from './token-bucket.ts';
export { InvalidInputError, UserError } from './user-error.ts';
