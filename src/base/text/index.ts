/** The text formats that the command line, the HTTP API and the console share. This folder also runs in browsers. */
export { formatBytes, formatRecordBound, listFirst, parseSize, pluralize } from './amounts.ts';
export { originOfDeadLetter, resendGroupOf, warnOfResendGroup } from './dead-letters.ts';
export { decodeExactly, decodeText, InvalidTextError, readByteOrderMark } from './decode-text.ts';
export { durationExamples, formatDuration, parseDuration } from './duration.ts';
export { entityTagOf, type Facts, formatFact, offsetsFact } from './entity-tag.ts';
export { parseHeader, type TextHeader } from './header.ts';
export { allElements, formatJsonPath, type JsonStep, parseJsonPath } from './json-path.ts';
export {
  endOfString,
  endOfValue,
  hasTooManyEscapes,
  hasTooManyValues,
  isNestedDeeper,
  skipMatch,
  skipSpace,
} from './json-source.ts';
export {
  compactJson,
  findJsonError,
  indentJson,
  isJsonStructure,
  maxIndentedDepth,
  membersOf,
  readableJson,
  tryParseJson,
  valuesAt,
} from './json-text.ts';
export { keptPartition } from './kept-partition.ts';
export { ascending, chunksOf, formatBrokerIds, isSameList, rotate, splitList } from './lists.ts';
export { shapeOfMessage } from './message-shape.ts';
export { namesPipe } from './names-pipe.ts';
export { parsePassword } from './password.ts';
export { type PositionSpec, parsePosition, positionSyntax } from './position.ts';
export { parseProperties, parsePropertyValue, readSettingsFile } from './properties.ts';
export {
  type DecodedPart,
  type DecodedRecord,
  type GivenJson,
  type GivenParts,
  isJsonArray,
  type JsonRecord,
  jsonOfPart,
  maxEmbeddedDepth,
  RecordJson,
  RecordJsonError,
  type SchemaName,
  type ValueFormat,
} from './record-json.ts';
export { describeShortening, findExceededRetention, findShortest, type RetentionSettings } from './retention.ts';
export { convertSynonym, explainSetting, formatSetting, parseBoolean, parseSetting, settingExamples } from './settings.ts';
export {
  type ByteFormat,
  byteFormats,
  decodeUtf8,
  escapeControls,
  readableText,
  type ShownBytes,
  showBytes,
  showHeader,
  toHex,
} from './show-bytes.ts';
export { findSimilarNames } from './similar-names.ts';
export { datetimeExamples, isInSeconds, parseDate, parseDatetime, parseTime, parseTimeOfDay, parseTimestamp } from './time.ts';
