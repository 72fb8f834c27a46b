/**
 * The message path (Confluent's "message indexes") at the start of a payload, which identifies the message type. It is a count followed by
 * the indexes, as zigzag varints. A single zero means the first message.
 */
import { getOrInsert } from '#util';
import type { Message, ProtoFile } from '../definitions.ts';
import { protobufLimits } from '../limits.ts';
import { readZigzag } from './scalars.ts';
import { Mismatch, type Reader, Writer } from './wire.ts';

/**
 * Minimum number of indexes with which a message path can be mistaken for a Protobuf field. A shorter path starts with a byte that is not a
 * valid tag.
 */
const shortestAmbiguousPath = 4;

/**
 * Reads the message path of a payload, and returns the message type that it selects. Without a path, the type is the first message in the
 * schema. The library `@kafkajs/confluent-schema-registry` writes payloads without a path.
 * @throws Mismatch
 */
export function readMessagePath(reader: Reader, file: ProtoFile): Message {
  const first = file.messages[0];
  if (first === undefined) throw new Mismatch('the schema has no message');
  const start = reader.at;
  const byte = start < reader.end ? reader.bytes[start]! : 1;
  if (byte % 2 === 1 || byte > 2 * protobufLimits.maxDepth) return first;
  const count = byte / 2;
  let message: Message | undefined = first;
  reader.at++;
  for (let level = 0; level < count && message !== undefined; level++)
    message = messageAt(level === 0 ? file.messages : message.messages, readIndex(reader));
  if (message !== undefined) return message;
  if (count < shortestAmbiguousPath) throw new Mismatch('the payload starts with the indexes of a message that the schema does not have');
  reader.at = start;
  return first;
}

/**
 * Reads one index of the message path. Returns -1 instead of throwing if the bytes are not an index. The payload may have no path, and
 * start directly with a field.
 */
function readIndex(reader: Reader): number {
  const end = Math.min(reader.at + 3, reader.end);
  for (let at = reader.at; at < end; at++) if (reader.bytes[at]! < 0x80) return readZigzag(reader);
  return -1;
}

/**
 * Finds the message at an index. Most serializers count map entry messages in the index, as the descriptor does. The library
 * `@confluentinc/schemaregistry` does not count them, so its index can wrongly point to a map entry.
 */
function messageAt(messages: readonly Message[], index: number): Message | undefined {
  if (!messages[index]?.owner?.isMap) return messages[index];
  return getOrInsert(withoutEntries, messages, () => messages.filter(isRecordType))[index];
}

const withoutEntries = new WeakMap<readonly Message[], readonly Message[]>();

export const isRecordType = (message: Message): boolean => !message.owner?.isMap;

export function writeMessagePath(message: Message): Writer {
  const indexes: number[] = [];
  for (let type: Message | undefined = message; type !== undefined; type = type.parent)
    indexes.unshift((type.parent ?? type.file).messages.indexOf(type));
  const writer = new Writer();
  if (indexes.length === 1 && indexes[0] === 0) return writer.varint(0);
  for (const number of [indexes.length, ...indexes]) writer.varint(2 * number);
  return writer;
}
