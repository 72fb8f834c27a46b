import { isUtf8 } from 'node:buffer';
import { getOrInsert } from '#util';
import { Mismatch, Reader, toPayloadError, wireTypes } from './wire.ts';

/** Messages that are nested deeper than this are shown as bytes. The depth is limited because each nesting level reads its bytes again. */
const maxDepth = 20;
/** A control character other than a tab or line break. */
const controlCharacter = /[^\P{Cc}\s]/u;

/**
 * Decodes a Protobuf message without its schema, as JSON with field numbers as names. A repeated field becomes an array. Strings, messages
 * and bytes have the same wire type, so the decoder tries them in this order. Bytes become hexadecimal digits after `0x`.
 * @throws PayloadError
 */
export function decodeWithoutSchema(payload: Buffer): string {
  try {
    return messageToJson(new Reader(payload), 0, 0);
  } catch (exception) {
    throw toPayloadError(exception);
  }
}

/** Placeholder schema for a message that is decoded without its schema. */
export const unknownSchema = { type: 'PROTOBUF', decode: decodeWithoutSchema } as const;

function messageToJson(reader: Reader, group: number, depth: number): string {
  const fields = new Map<number, string[]>();
  for (let tag = reader.tag(group); tag !== 0; tag = reader.tag(group))
    getOrInsert(fields, tag >>> 3, () => []).push(valueToJson(reader, tag, depth));
  return `{${Array.from(fields, ([number, values]) => `"${number}":${values.length === 1 ? values[0] : `[${values}]`}`)}}`;
}

function valueToJson(reader: Reader, tag: number, depth: number): string {
  switch (tag & 7) {
    case wireTypes.varint:
      return String(reader.varint64());
    case wireTypes.fixed64:
      return String(reader.bytes.readBigUInt64LE(reader.advance(8)));
    case wireTypes.fixed32:
      return String(reader.bytes.readUInt32LE(reader.advance(4)));
    case wireTypes.groupStart:
      if (depth === maxDepth) throw new Mismatch(`groups are nested more than ${maxDepth} levels deep`);
      return messageToJson(reader, tag >>> 3, depth + 1);
    default:
      return guessContent(reader, depth);
  }
}

function guessContent(reader: Reader, depth: number): string {
  const bytes = reader.lengthAndBytes();
  // Charge extra work, because guessing the type of a value costs more than decoding a known type.
  reader.work.spend(10 + (bytes.length >> 6));
  const text = isUtf8(bytes) ? bytes.toString() : undefined;
  if (text !== undefined && !controlCharacter.test(text)) return JSON.stringify(text);
  try {
    if (depth < maxDepth) return messageToJson(new Reader(bytes, reader.work), 0, depth + 1);
  } catch (exception) {
    if (!(exception instanceof Mismatch)) throw exception;
    // Rethrow the Mismatch if it was caused by the work limit. `spend(0)` throws in that case.
    reader.work.spend(0);
  }
  return `"0x${bytes.toString('hex')}"`;
}
