/**
 * Functions to define Kafka messages, with the same options as in Kafka's message definitions. The types, decoders and encoders of a
 * message are derived from its definition.
 */
export {
  array,
  bool,
  bytes,
  type DecodedObject,
  errorCode,
  type Field,
  type Fields,
  float64,
  type InputObject,
  int8,
  int16,
  int32,
  int64,
  records,
  string,
  struct,
  uint16,
  uuid,
} from './fields.ts';
export { type InputLimits, InputMeter, maxInputLimits } from './input-meter.ts';
export {
  type Api,
  type DecodedOf,
  decodeMessage,
  decodeMessageAt,
  defineApi,
  defineKey,
  defineMessage,
  encodeMessage,
  encodeWithPrefix,
  type InputOf,
  type ListenerKind,
  Message,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  type ResponseOf,
} from './message.ts';
export { InputLimitError, ProtocolError } from './protocol-error.ts';
export { Reader } from './reader.ts';
export { maxBytesOfKind } from './string-kinds.ts';
export { uuidWords, zeroUuid } from './uuid.ts';
export { formatVersions, includesVersion, parseVersions, type VersionRange } from './versions.ts';
export { withDefaults } from './with-defaults.ts';
export { Writer } from './writer.ts';
