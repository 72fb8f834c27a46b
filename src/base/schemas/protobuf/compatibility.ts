/** Compatibility of Protobuf schemas. Messages match by name, and fields by number. The names of the rules are Confluent's. */
import type { Steps } from '#util';
import type { Incompatibility } from '../model/format.ts';
import { schemaLimits } from '../model/limits.ts';
import type { Field, Message, Oneof, ProtoFile } from './definitions.ts';
import { scalarOf } from './payload/message-value.ts';
import { scalars } from './payload/scalars.ts';

/** Finds the reasons why `reader` cannot read the data of `writer`. Each message is compared once, so the work is linear. */
export function compareFiles(reader: ProtoFile, writer: ProtoFile, readerIsNew: boolean): Steps<Incompatibility[]> {
  return new Comparison(reader, writer, readerIsNew).run();
}

class Comparison {
  readonly #reader: ProtoFile;
  readonly #writer: ProtoFile;
  readonly #readerIsNew: boolean;
  /** Maps each message of the writer to the message of the reader. Imported messages are added when a field uses them. */
  readonly #pairs = new Map<Message, Message>();
  readonly #found: Incompatibility[] = [];

  constructor(reader: ProtoFile, writer: ProtoFile, readerIsNew: boolean) {
    this.#reader = reader;
    this.#writer = writer;
    this.#readerIsNew = readerIsNew;
  }

  *run(): Steps<Incompatibility[]> {
    const [before, after] = this.#oldAndNew(this.#reader.package, this.#writer.package);
    if (before !== after) {
      const problem = `The package is "${before}" in the old schema, but "${after}" in the new schema.`;
      this.#add('PACKAGE_CHANGED', '', problem, before === '' ? 'Remove the package.' : `Keep the package ${before}.`);
    }
    const readerMessages = new Map<string, Message>();
    for (const message of this.#reader.allMessages) yield void readerMessages.set(this.#nameOf(message), message);
    for (const message of this.#writer.allMessages) {
      const match = readerMessages.get(this.#nameOf(message));
      // Do not report a removed map entry or group as a removed message, because it is part of its field. Also skip a nested message whose
      // parent was removed.
      if (match !== undefined && !message.owner?.isMap) this.#pairs.set(message, match);
      else if (message.owner === undefined && (message.parent === undefined || this.#pairs.has(message.parent)))
        this.#messageRemoved(message);
      yield;
    }
    for (const [writer, reader] of this.#pairs) {
      if (this.#found.length === schemaLimits.maxIncompatibilities) break;
      yield* this.#compareMessages(reader, writer);
    }
    return this.#found;
  }

  #oldAndNew<Value>(reader: Value, writer: Value): [Value, Value] {
    return this.#readerIsNew ? [writer, reader] : [reader, writer];
  }

  get #readerName(): string {
    return this.#readerIsNew ? 'the new schema' : 'the old schema';
  }

  get #writerName(): string {
    return this.#readerIsNew ? 'the old schema' : 'the new schema';
  }

  /** Returns the name without the schema's package, so that a renamed package is reported as only one incompatibility. */
  #nameOf({ fullName, file }: Message | Field): string {
    const isOwn = (file === this.#reader || file === this.#writer) && file.package !== '';
    return isOwn ? fullName.slice(file.package.length + 1) : fullName;
  }

  #add(rule: string, field: string, problem: string, fix: string): void {
    if (this.#found.length < schemaLimits.maxIncompatibilities) this.#found.push({ rule, field, problem, fix });
  }

  #messageRemoved(message: Message): void {
    const problem = `Message ${message.name} is in ${this.#writerName}, but not in ${this.#readerName}.`;
    const fix = this.#readerIsNew
      ? 'Keep the message, and mark it with: option deprecated = true;'
      : 'Define the message in an imported file, or use the level BACKWARD.';
    this.#add('MESSAGE_REMOVED', this.#nameOf(message), problem, fix);
  }

  *#compareMessages(reader: Message, writer: Message): Steps<void> {
    for (const field of reader.fields) {
      const written = writer.fieldsByNumber.get(field.number);
      if (written === undefined) this.#checkRequired(field, 'REQUIRED_FIELD_ADDED', this.#readerIsNew);
      else this.#compareFields(field, written);
      yield;
    }
    for (const field of writer.requiredFields)
      yield reader.fieldsByNumber.has(field.number) ? undefined : this.#checkRequired(field, 'REQUIRED_FIELD_REMOVED', !this.#readerIsNew);
    const writerOneofs = new Map(writer.oneofs.map((oneof) => [oneof.name, oneof]));
    for (const oneof of reader.oneofs) yield this.#compareOneofs(oneof, writerOneofs.get(oneof.name), writer);
    yield;
  }

  /** Checks a field that exists in only one of the two schemas. Reports an incompatibility if the field is required. */
  #checkRequired(field: Field, rule: string, isInNew: boolean): void {
    if (!field.isRequired) return;
    const [has, lacks] = isInNew ? ['new', 'old'] : ['old', 'new'];
    const problem = `The required field ${field.name} = ${field.number} is in the ${has} schema, but not in the ${lacks} schema.`;
    this.#add(rule, this.#nameOf(field), problem, isInNew ? 'Make the field optional.' : 'Keep the field.');
  }

  #compareFields(reader: Field, writer: Field): void {
    const [before, after] = this.#oldAndNew(reader, writer);
    const changed = (rule: string, from: string, to: string, fix: string) =>
      this.#add(rule, this.#nameOf(after), `Field ${after.number} is ${from} in the old schema, but ${to} in the new schema.`, fix);
    const orAdd = 'or add a field with a new number.';
    const typeRule = this.#compareTypes(reader, writer);
    const labelOf = (field: Field) => (field.isRequired ? 'required' : field.label);
    const [oldLabel, newLabel] = [labelOf(before), labelOf(after)];
    const [from, to] = [oldLabel ?? 'singular', newLabel ?? 'singular'];
    const isRelabeled = reader.isRepeated !== writer.isRepeated || (oldLabel && newLabel && oldLabel !== newLabel);
    if (typeRule !== undefined) {
      const encoding = scalarOf(before)?.encoding;
      const allowed = [...scalars.values()].filter((scalar) => scalar.encoding === encoding).map(({ name }) => name);
      const keep = allowed.length > 1 ? `Use one of the types ${allowed.join(', ')},` : `Keep the type ${describeType(before)},`;
      changed(typeRule, describeType(before), describeType(after), `${keep} ${orAdd}`);
    } else if (isRelabeled && (scalarOf(reader)?.encoding ?? 'bytes') !== 'bytes')
      changed('FIELD_NUMERIC_LABEL_CHANGED', from, to, `Keep the field ${from}, ${orAdd}`);
    else if (reader.isRequired && !writer.isRequired)
      changed('REQUIRED_FIELD_ADDED', oldLabel ?? 'optional', newLabel ?? 'optional', `Keep the field ${oldLabel ?? 'optional'}.`);
  }

  /** Compares the types of two fields. Returns the name of the violated rule, or undefined if the types are compatible. */
  #compareTypes(reader: Field, writer: Field): string | undefined {
    if (reader.isMap && writer.isMap) {
      const compare = (number: number) =>
        this.#compareTypes(reader.message!.fieldsByNumber.get(number)!, writer.message!.fieldsByNumber.get(number)!);
      return compare(1) ?? compare(2);
    }
    const [readerScalar, writerScalar] = [scalarOf(reader), scalarOf(writer)];
    if (readerScalar && writerScalar) return readerScalar.encoding === writerScalar.encoding ? undefined : 'FIELD_SCALAR_KIND_CHANGED';
    if (reader.message && writer.message) {
      if (reader.isMap !== writer.isMap || reader.isDelimited !== writer.isDelimited) return 'FIELD_KIND_CHANGED';
      const isMoved = reader.message.file === this.#reader && writer.message.file === this.#writer;
      const isSame =
        reader.message.fullName === writer.message.fullName || (isMoved && this.#nameOf(reader.message) === this.#nameOf(writer.message));
      if (isSame && reader.message !== writer.message && !this.#pairs.has(writer.message)) this.#pairs.set(writer.message, reader.message);
      return isSame ? undefined : 'FIELD_NAMED_TYPE_CHANGED';
    }
    if ((reader.scalar ?? writer.scalar) !== undefined || ((reader.message ?? reader.enum) && (writer.message ?? writer.enum)))
      return 'FIELD_KIND_CHANGED';
    // Compare only the type names, because the definitions are in a missing import.
    return reader.typeName.split('.').at(-1) === writer.typeName.split('.').at(-1) ? undefined : 'FIELD_NAMED_TYPE_CHANGED';
  }

  #compareOneofs(reader: Oneof, writer: Oneof | undefined, writerMessage: Message): void {
    const { name } = reader;
    const pick = (ifReaderIsNew: string, otherwise: string) => (this.#readerIsNew ? ifReaderIsNew : otherwise);
    for (const field of writer?.fields ?? []) {
      if (reader.parent!.fieldsByNumber.get(field.number)?.oneof === reader) continue;
      const problem = `Field ${field.name} = ${field.number} is in oneof ${name} in ${this.#writerName}, but not in ${this.#readerName}.`;
      this.#add(
        'ONEOF_FIELD_REMOVED',
        this.#nameOf(field),
        problem,
        pick('Keep the field in the oneof.', 'Put the field outside the oneof.'),
      );
    }
    const moved = reader.fields
      .flatMap(({ number }) => writerMessage.fieldsByNumber.get(number) ?? [])
      .filter(({ oneof }) => !writer || oneof !== writer);
    const fix = pick('Keep the existing fields outside the oneof, and give its fields new numbers.', 'Keep the fields in the oneof.');
    if (writer !== undefined) {
      for (const field of moved) {
        const problem = `Field ${field.name} = ${field.number} is in oneof ${name} in ${this.#readerName}, but outside it in ${this.#writerName}.`;
        this.#add('FIELD_MOVED_TO_EXISTING_ONEOF', this.#nameOf(field), problem, fix);
      }
      return;
    }
    // A renamed oneof is compatible, because its fields were already mutually exclusive.
    const other = moved.find((field) => (field.oneof ?? field) !== (moved[0]!.oneof ?? moved[0]));
    if (other === undefined) return;
    const problem = `Fields ${moved[0]!.name} and ${other.name} are in oneof ${name} in ${this.#readerName}, but ${this.#writerName} can set both.`;
    this.#add('MULTIPLE_FIELDS_MOVED_TO_ONEOF', `${this.#nameOf(reader.parent!)}.${name}`, problem, fix);
  }
}

function describeType(field: Field): string {
  if (field.isMap) return `map<${[1, 2].map((number) => describeType(field.message!.fieldsByNumber.get(number)!)).join(', ')}>`;
  return (field.isDelimited ? 'group ' : '') + (field.scalar?.name ?? (field.message ?? field.enum)?.fullName ?? field.typeName);
}
