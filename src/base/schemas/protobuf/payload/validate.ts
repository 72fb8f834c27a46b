import { isUtf8 } from 'node:buffer';
import type { Extensions, Field, Message } from '../definitions.ts';
import { findField, scalarOf } from './message-value.ts';
import type { Scalar } from './scalars.ts';
import { checkDepth, Mismatch, Reader, wireTypes, within } from './wire.ts';

const wireTypeNames = ['a varint', '8 bytes', 'a string, bytes, message or packed list', 'a group', 'the end of a group', '4 bytes'];

/**
 * Validates a message without building values. Unknown fields are accepted, because applications forward the fields of newer schema
 * versions. A known field with the wrong wire type is rejected, because it shows that the record was written with another schema.
 * Protobuf's own parsers would skip such a field.
 * @throws Mismatch
 */
export function validateMessage(reader: Reader, type: Message, extensions: Extensions, depth = 0, group = 0): void {
  checkDepth(depth);
  const start = reader.at;
  const required = type.requiredFields.length === 0 ? undefined : new Set<Field>();
  for (;;) {
    const fieldStart = reader.at;
    const tag = reader.tag(group);
    if (tag === 0) break;
    const field = findField(type, tag, extensions);
    if (field?.isRequired) required?.add(field);
    if (field === undefined) reader.skip(tag, depth);
    else {
      try {
        validateField(reader, field, tag & 7, extensions, depth);
      } catch (exception) {
        const hasIndex = field.isRepeated && (field.message !== undefined || scalarOf(field)!.wireType === (tag & 7));
        throw within(exception, field.key, ...(hasIndex ? [countTags(reader.bytes, start, fieldStart, tag)] : []));
      }
    }
  }
  if (required === undefined || required.size >= type.requiredFields.length) return;
  throw within(new Mismatch('the required field is missing'), type.requiredFields.find((field) => !required.has(field))!.name);
}

function validateField(reader: Reader, field: Field, wireType: number, extensions: Extensions, depth: number): void {
  const scalar = scalarOf(field);
  if (scalar?.wireType === wireType) validateScalar(reader, field, scalar);
  else if (field.isDelimited && wireType === wireTypes.groupStart)
    validateMessage(reader, field.message!, extensions, depth + 1, field.number);
  else if (wireType === wireTypes.length && (scalar === undefined ? !field.isDelimited : field.isRepeated)) {
    const end = reader.enter();
    if (scalar === undefined) validateMessage(reader, field.message!, extensions, depth + 1);
    else for (; reader.at < reader.end; reader.work.spend(1)) validateScalar(reader, field, scalar);
    reader.end = end;
  } else {
    const expected = field.isMap ? 'a map' : (field.scalar?.name ?? (field.message ?? field.enum)!.fullName);
    throw new Mismatch(`expected ${expected}, but found ${wireTypeNames[wireType]}`);
  }
}

function validateScalar(reader: Reader, field: Field, scalar: Scalar): void {
  if (field.enum?.isClosed) {
    const number = reader.varint() | 0;
    if (!field.enum.names.has(number)) throw new Mismatch(`expected a value of the enum ${field.enum.fullName}, but found ${number}`);
  } else if (scalar.name !== 'string') reader.skip(scalar.wireType, 0);
  else if (!isText(reader.bytes, reader.advance(reader.length()), reader.at))
    throw new Mismatch('expected a string, but found bytes that are not UTF-8');
}

/** Whether the bytes are valid UTF-8. Short ASCII text is checked in a loop, which is faster than a native call. */
function isText(bytes: Buffer, start: number, end: number): boolean {
  let at = start;
  if (end - start < 100) while (at < end && bytes[at]! < 0x80) at++;
  return at === end || isUtf8(bytes.subarray(at, end));
}

/**
 * Counts the occurrences of a tag in a byte range, which must contain valid fields. Used to find the index of a list item that has failed
 * validation.
 */
function countTags(bytes: Buffer, start: number, end: number, wanted: number): number {
  const reader = new Reader(bytes, undefined, start, end);
  let count = 0;
  for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
    if (tag === wanted) count++;
    reader.skip(tag, 0);
  }
  return count;
}
