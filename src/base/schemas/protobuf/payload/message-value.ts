/** The in-memory value of a message: the intermediate form between its bytes and its JSON. Parsed options use the same form. */
import type { Extensions, Field, Message, Oneof } from '../definitions.ts';
import { int32, type Scalar, type ScalarValue } from './scalars.ts';
import { checkDepth, type Reader, Writer, wireTypes } from './wire.ts';

export type Value = ScalarValue | MessageValue;

export class MessageValue {
  readonly type: Message;
  /** The values of each field. The list of a singular field has one element. */
  readonly fields = new Map<Field, Value[]>();
  /** The bytes of fields that the type does not have, with their tags. */
  unknown: Buffer[] | undefined;
  #oneofCases: Map<Oneof, Field> | undefined;

  constructor(type: Message) {
    this.type = type;
  }

  /** Creates a message value. `values` are assigned to the field numbers 1, 2 and so on. */
  static of(type: Message, ...values: Value[]): MessageValue {
    const result = new MessageValue(type);
    for (const [index, value] of values.entries()) result.add(type.fieldsByNumber.get(index + 1)!, value);
    return result;
  }

  /** The value of a singular field, or its zero value. */
  get(number: number): Value {
    const field = this.type.fieldsByNumber.get(number)!;
    return this.fields.get(field)?.[0] ?? zeroOf(field);
  }

  /**
   * Returns the field whose value is replaced if {@link add} is called for `field`. That is the current field of its oneof, or `field`
   * itself if it is singular and already set.
   */
  replacedBy(field: Field): Field | undefined {
    if (field.oneof !== undefined) return this.#oneofCases?.get(field.oneof);
    return !field.isRepeated && this.fields.has(field) ? field : undefined;
  }

  /** Appends to a repeated field, or sets a singular one. */
  add(field: Field, value: Value): void {
    if (field.oneof !== undefined) {
      const earlier = this.replacedBy(field);
      if (earlier !== undefined) this.fields.delete(earlier);
      (this.#oneofCases ??= new Map()).set(field.oneof, field);
    }
    const values = field.isRepeated ? this.fields.get(field) : undefined;
    if (values === undefined) this.fields.set(field, [value]);
    else values.push(value);
  }

  /**
   * Returns the nested message to fill for the next occurrence of a field. If the field is singular and already set, returns the existing
   * message, so that the occurrences are merged. Otherwise, adds a new message.
   */
  child(field: Field): MessageValue {
    const existing = field.isRepeated ? undefined : this.fields.get(field)?.[0];
    if (existing !== undefined) return existing as MessageValue;
    const child = new MessageValue(field.message!);
    this.add(field, child);
    return child;
  }

  /** The fields to encode, sorted by number. A field without presence is omitted if its value is zero. */
  presentFields(): [Field, Value[]][] {
    const isPresent = ([field, [value]]: [Field, Value[]]) => field.isRepeated || field.hasPresence || !isZero(value!);
    return [...this.fields].filter(isPresent).sort(([a], [b]) => a.number - b.number);
  }
}

/** The encoding of a scalar or enum field. */
export function scalarOf(field: Field): Scalar | undefined {
  return field.enum === undefined ? field.scalar : int32;
}

export function zeroOf(field: Field): Value {
  if (field.message !== undefined) return new MessageValue(field.message);
  return field.enum?.values[0]?.number ?? field.scalar?.zero ?? 0;
}

function isZero(value: Value): boolean {
  return Buffer.isBuffer(value) ? value.length === 0 : Object.is(value, 0) || value === 0n || value === '' || value === false;
}

/** Finds the field or extension of a tag. A field whose type is in a missing import counts as unknown. */
export function findField(type: Message, tag: number, extensions: Extensions): Field | undefined {
  const field = type.fieldsByNumber.get(tag >>> 3) ?? extensions.extensionByNumber(type, tag >>> 3);
  return (field?.scalar ?? field?.message ?? field?.enum) === undefined ? undefined : field;
}

/** Work that is charged for each message, because a message costs more time and memory than a number. */
const workPerMessage = 3;

/** Reads fields into `value`, as Protobuf does: the last value wins, and messages are merged. @throws Mismatch */
export function readMessage(reader: Reader, value: MessageValue, extensions: Extensions, depth = 0, group = 0): MessageValue {
  checkDepth(depth);
  reader.work.spend(workPerMessage);
  for (;;) {
    const start = reader.at;
    const tag = reader.tag(group);
    if (tag === 0) return value;
    const field = findField(value.type, tag, extensions);
    const scalar = field && scalarOf(field);
    const wireType = tag & 7;
    if (scalar?.wireType === wireType) value.add(field!, scalar.read(reader));
    else if (field?.message !== undefined && wireType === wireTypes.groupStart)
      readMessage(reader, value.child(field), extensions, depth + 1, field.number);
    else if (field !== undefined && wireType === wireTypes.length && (scalar === undefined || field.isRepeated)) {
      const end = reader.enter();
      if (scalar === undefined) readMessage(reader, value.child(field), extensions, depth + 1);
      else for (; reader.at < reader.end; reader.work.spend(1)) value.add(field, scalar.read(reader));
      reader.end = end;
    } else {
      reader.skip(tag, depth);
      reader.work.spend(workPerMessage);
      (value.unknown ??= []).push(reader.bytes.subarray(start, reader.at));
    }
  }
}

/** Writes the same bytes as Protobuf's libraries, so that equal keys go to the same partition. */
export function writeMessage(value: MessageValue, writer = new Writer()): Writer {
  for (const [field, values] of value.presentFields()) {
    const { number } = field;
    const scalar = scalarOf(field);
    if (field.isPacked) {
      const start = writer.startLength(number);
      for (const item of values) scalar!.write(writer, item as ScalarValue);
      writer.endLength(start);
      continue;
    }
    for (const item of values) {
      if (!(item instanceof MessageValue)) scalar!.write(writer.tag(number, scalar!.wireType), item);
      else if (field.isDelimited) writeMessage(item, writer.tag(number, wireTypes.groupStart)).tag(number, wireTypes.groupEnd);
      else {
        const start = writer.startLength(number);
        writeMessage(item, writer).endLength(start);
      }
    }
  }
  for (const bytes of value.unknown ?? []) writer.raw(bytes);
  return writer;
}
