/** Kafka's protocol: requests and responses, error codes, record batches and compression. */

export { type Access, type AclOperation, clusterResourceName, type Resource } from './access.ts';
export {
  type AclPatternType,
  type AclPermission,
  type AclResourceType,
  aclOperationCodes,
  aclPatternTypeCodes,
  aclPermissionCodes,
  aclResourceTypeCodes,
  namesOfCodes,
} from './acl-codes.ts';
export { type ApiName, apiNames } from './api-names.ts';
export { allApis, apiByKey } from './apis/index.ts';
export { type Codec, codecById, codecId, requireCodec } from './compression/codec.ts';
export { compress } from './compression/compressor.ts';
export { Decompressor } from './compression/decompressor.ts';
export { isTooLargeError, MalformedDataError } from './compression/failures.ts';
export { type DecompressionAccount, type MemoryLease, maxLeaseBytes, withMemory } from './compression/memory.ts';
export { streamingZlib } from './compression/zlib.ts';
export { crc32c, loadCrc32c, nativeCrc32c } from './crc32c.ts';
export {
  asKafkaError,
  asSentence,
  type ErrorName,
  errorCode,
  errorName,
  errorNames,
  errorSentence,
  isRetriable,
  KafkaError,
} from './errors.ts';
export { brokerMechanism } from './extensions/broker-mechanism.ts';
export { baseOffsetOfCondition, expectedEndOffsetOf } from './extensions/conditional-append.ts';
export { privateApis } from './extensions/private-apis.ts';
export {
  decodeRequest,
  decodeRequestHeader,
  decodeResponse,
  encodeRequest,
  encodeResponse,
  encodeResponseInSteps,
  type RequestHeader,
} from './frames/frames.ts';
export { OversizedRequest } from './frames/oversized-request.ts';
export { inJavaMapOrder, javaHashCode } from './java-hash.ts';
export { AbortedBatches, type AbortedTransaction, committedBatches } from './records/aborted-batches.ts';
export { batchesIn } from './records/batches.ts';
export { buildEmptyBatch, buildRecordBatch, type RecordBatchInput, type RecordInput } from './records/build.ts';
export {
  buildControlBatch,
  buildEndTransactionMarker,
  type ControlRecordInput,
  controlRecordType,
  type EndTransactionMarker,
  readEndTransactionMarker,
} from './records/control.ts';
export { writeInt64 } from './records/int64.ts';
export { recordBatchHeaderSize } from './records/layout.ts';
export { maxOffset, minOffset } from './records/offsets.ts';
export {
  type LogRecord,
  type RawRecord,
  type RecordReader,
  type RecordSummary,
  summarizeAtOnce,
  summarizeRecords,
} from './records/read-records.ts';
export { RecordBatch } from './records/record-batch.ts';
export { RecordBatchBuilder } from './records/record-batch-builder.ts';
export { InvalidRecordsError, maxListedRecords, type RecordError } from './records/record-errors.ts';
export { filterBatch, recompressBatch } from './records/rewrite.ts';
export type { RecordObserver } from './records/scan-records.ts';
export { addToSequence, firstDerivedProducerId } from './records/sequence.ts';
export { VarintReader, writeVarint, writeVarlong } from './records/varint.ts';
export { isExpectedError, toCoordinatorError, toExpectedError } from './response-errors.ts';
export {
  type Api,
  type DecodedOf,
  decodeMessage,
  decodeMessageAt,
  encodeMessage,
  encodeWithPrefix,
  formatVersions,
  InputLimitError,
  type InputLimits,
  InputMeter,
  includesVersion,
  Message,
  maxBytesOfKind,
  maxInputLimits,
  ProtocolError,
  parseVersions,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  type ResponseOf,
  uuidWords,
  type VersionRange,
  withDefaults,
  zeroUuid,
} from './schema/index.ts';
