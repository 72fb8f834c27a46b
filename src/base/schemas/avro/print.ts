/** The canonical text: what `Schema.toString()` of Apache Avro 1.12 prints. It is not the specification's Parsing Canonical Form. */
import type { Steps } from '#util';
import { type JsonNode, printJsonInSteps } from '../json-text/index.ts';
import { RegistryError } from '../model/errors.ts';
import { schemaLimits } from '../model/limits.ts';
import { Pacer } from './pacer.ts';
import { type AvroType, type Field, isNamed, type Name, type NamedType, type Properties, primitiveKinds, splitName } from './types.ts';

/**
 * Prints the canonical text of a schema. Each named type is defined where it is first used.
 * @param referenced the types that appear only by name, because a referenced schema defines them
 * @param normalize sorts properties, aliases and the keys of defaults
 * @throws RegistryError INVALID_SCHEMA if the printed definitions would be nested too deeply
 */
export function* printSchema(root: AvroType, referenced: Iterable<NamedType>, normalize: boolean): Steps<string> {
  const printed = new Set(referenced);
  const printer = new Printer({ sorts: normalize, omitsNotes: false }, (type) => !printed.has(type) && Boolean(printed.add(type)));
  yield* printer.type(root, '', 0);
  return printer.text;
}

/**
 * Prints a type definition for comparison with another definition of the same name. Prints only the parts that Avro compares. Other named
 * types appear by name.
 */
export function* printDefinition(type: NamedType): Steps<string> {
  const printer = new Printer({ sorts: true, omitsNotes: true }, () => printer.text === '');
  yield* printer.type(type, '', 0);
  return printer.text;
}

interface Style {
  readonly sorts: boolean;
  /** Leaves out `doc` and `aliases`. */
  readonly omitsNotes: boolean;
}

class Printer {
  text = '';
  readonly #style: Style;
  readonly #shouldDefine: (type: NamedType) => boolean;
  readonly #pacer = new Pacer();

  constructor(style: Style, shouldDefine: (type: NamedType) => boolean) {
    this.#style = style;
    this.#shouldDefine = shouldDefine;
  }

  /**
   * Prints a type.
   * @param namespace the namespace of the enclosing record
   */
  *type(type: AvroType, namespace: string, depth: number): Steps<void> {
    if (this.#pacer.isDue()) yield;
    if (type.kind === 'union') {
      this.text += '[';
      for (const [index, branch] of type.branches.entries()) {
        if (index > 0) this.text += ',';
        yield* this.type(branch, namespace, depth);
      }
      this.text += ']';
    } else if (isNamed(type)) {
      if (this.#shouldDefine(type)) yield* this.#definition(type, namespace, depth);
      else this.text += printString(relativeName(type, namespace));
    } else if (type.kind === 'array' || type.kind === 'map') {
      this.text += `{"type":"${type.kind}","${type.kind === 'array' ? 'items' : 'values'}":`;
      yield* this.type(type.items, namespace, deeper(depth));
      yield* this.#properties(type.properties);
      this.text += '}';
    } else if (type.properties === undefined) this.text += `"${type.kind}"`;
    else {
      this.text += `{"type":"${type.kind}"`;
      yield* this.#properties(type.properties);
      this.text += '}';
    }
  }

  *#definition(type: NamedType, namespace: string, depth: number): Steps<void> {
    this.text += `{"type":"${type.kind === 'record' && type.isError ? 'error' : type.kind}"`;
    this.#member('name', type.name);
    if (type.namespace !== namespace) this.#member('namespace', type.namespace);
    if (!this.#style.omitsNotes) this.#member('doc', type.doc);
    if (type.kind === 'fixed') this.text += `,"size":${type.size}`;
    else if (type.kind === 'enum') {
      yield* this.#list('symbols', type.symbols);
      this.#member('default', type.default);
    } else {
      const inner = deeper(depth);
      this.text += ',"fields":[';
      for (const [index, field] of type.fields.entries()) {
        if (index > 0) this.text += ',';
        yield* this.#field(field, type.namespace, inner);
      }
      this.text += ']';
    }
    yield* this.#properties(type.properties);
    yield* this.#aliases(type.aliases, (alias) =>
      alias.includes('.') || keywords.has(alias) ? relativeName(splitName(alias, type.namespace), type.namespace) : alias,
    );
    this.text += '}';
  }

  *#field(field: Field, namespace: string, depth: number): Steps<void> {
    this.text += `{"name":${printString(field.name)},"type":`;
    yield* this.type(field.type, namespace, depth);
    if (!this.#style.omitsNotes) this.#member('doc', field.doc);
    if (field.default !== undefined) yield* this.#json('default', field.default);
    this.#member('order', field.order);
    yield* this.#aliases(field.aliases, String);
    yield* this.#properties(field.properties);
    this.text += '}';
  }

  *#aliases(aliases: readonly string[], format: (alias: string) => string): Steps<void> {
    if (aliases.length > 0 && !this.#style.omitsNotes)
      yield* this.#list('aliases', this.#style.sorts ? aliases.toSorted() : aliases, format);
  }

  *#list(key: string, names: readonly string[], format: (name: string) => string = String): Steps<void> {
    this.text += `,"${key}":[`;
    for (const [index, name] of names.entries()) {
      if (this.#pacer.isDue()) yield;
      this.text += (index > 0 ? ',' : '') + printString(format(name));
    }
    this.text += ']';
  }

  *#properties(properties: Properties): Steps<void> {
    if (properties === undefined) return;
    for (const key of this.#style.sorts ? [...properties.keys()].sort() : properties.keys()) yield* this.#json(key, properties.get(key)!);
  }

  *#json(key: string, node: JsonNode): Steps<void> {
    const json = yield* printJsonInSteps(node, { sortsKeys: this.#style.sorts, printNumber });
    this.text += `,${printString(key)}:${capitalizeEscapes(json)}`;
    if (this.#pacer.isDue(1 + (json.length >> 3))) yield;
  }

  #member(key: string, value: string | undefined): void {
    if (value !== undefined) this.text += `,"${key}":${printString(value)}`;
  }
}

function deeper(depth: number): number {
  if (depth < schemaLimits.maxDepth) return depth + 1;
  const reason = `with each type defined where it is first used, it is nested more than ${schemaLimits.maxDepth} levels deep`;
  throw new RegistryError('INVALID_SCHEMA', `Invalid schema: ${reason}. Define types before you use them.`);
}

const keywords = new Set<string>([...primitiveKinds, 'record', 'enum', 'array', 'map', 'union', 'fixed']);

function relativeName({ name, namespace, fullName }: Name, enclosing: string): string {
  return namespace === enclosing && !keywords.has(name) ? name : fullName;
}

function printString(text: string): string {
  return capitalizeEscapes(JSON.stringify(text));
}

/** Jackson, the JSON library of Avro, writes the hexadecimal digits of control characters in upper case. */
function capitalizeEscapes(json: string): string {
  if (!json.includes('\\u00')) return json;
  return json.replace(/(?:\\\\)+|\\u00[01][a-f]/g, (match) => match.slice(0, -1) + match.at(-1)!.toUpperCase());
}

/**
 * Prints a number as Jackson, the JSON library of Avro, does. Integers keep all their digits. Other numbers follow `Double.toString`, which
 * prints the shortest form since Java 19.
 */
function printNumber(text: string): string {
  if (/^-?\d+$/.test(text)) return text === '-0' ? '0' : text;
  const value = Number(text);
  if (!Number.isFinite(value)) return `"${value}"`;
  if (value === 0) return Object.is(value, -0) ? '-0.0' : '0.0';
  if (Math.abs(value) >= 1e-3 && Math.abs(value) < 1e7) return Number.isInteger(value) ? `${value}.0` : String(value);
  const shortest = value.toExponential();
  return (shortest.includes('.') ? shortest : value.toExponential(1)).replace(/e\+?/, 'E');
}
