/** Parses a schema with the rules of Apache Avro 1.12: comments are allowed, and a name may be used before its definition. */
import type { Steps } from '#util';
import {
  describeJson,
  didYouMean,
  expectedButFound,
  type JsonNode,
  type JsonObject,
  type JsonString,
  parseSchemaJson,
  quote,
} from '../json-text/index.ts';
import { invalidSchema, RegistryError } from '../model/errors.ts';
import type { SchemaText } from '../model/format.ts';
import { schemaLimits } from '../model/limits.ts';
import { DefaultChecker } from './defaults.ts';
import { findBytesType, findIntegerType } from './logical-types.ts';
import { Pacer } from './pacer.ts';
import { printDefinition } from './print.ts';
import {
  type AvroType,
  type Definition,
  describeType,
  type Field,
  isNamed,
  type NamedType,
  nameOf,
  type Properties,
  primitiveKinds,
  splitName,
} from './types.ts';

export interface AvroSchema {
  readonly root: AvroType;
  /** The top-level types of the referenced schemas. */
  readonly referenced: readonly NamedType[];
}

/** @throws RegistryError INVALID_SCHEMA */
export function* parseTypes({ schema, references }: SchemaText, isRegistered: boolean): Steps<AvroSchema> {
  const definitions = new Map<string, NamedType>();
  const referenced: NamedType[] = [];
  for (const reference of references) {
    try {
      const type = yield* new Parser(reference.schema, definitions, true).parse();
      if (isNamed(type)) referenced.push(type);
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
      throw new RegistryError('INVALID_SCHEMA', `The reference ${quote(reference.name)} is not an Avro schema. ${error.message}`);
    }
    yield;
  }
  return { root: yield* new Parser(schema, definitions, isRegistered).parse(), referenced };
}

/**
 * Maximum length of a name. The limit bounds the memory of a schema, because a namespace is repeated in the full name of each of its types.
 */
const maxNameLength = 1000;
/** Maximum nesting depth of the schema's JSON. Java clients cannot parse deeper JSON. */
const maxJsonDepth = 1000;
/** Letters and digits of any script, as in Java. */
const validName = /^[\p{L}_][\p{L}\p{Nd}_]*$/u;

const reservedInType = new Set(['type', 'name', 'namespace', 'doc', 'aliases', 'fields', 'symbols', 'items', 'values', 'size']);
const reservedInEnum = new Set([...reservedInType, 'default']);
const reservedInField = new Set(['name', 'type', 'doc', 'default', 'order', 'aliases']);
const complexKinds = ['record', 'enum', 'array', 'map', 'fixed'];
const none: readonly string[] = [];

function createPrimitive(kind: (typeof primitiveKinds)[number], properties: Properties): AvroType {
  if (kind === 'int' || kind === 'long') return { kind, properties, logical: findIntegerType(kind, properties) };
  return kind === 'bytes' ? { kind, properties, logical: findBytesType(properties, undefined) } : { kind, properties };
}

const primitives = new Map<string, AvroType>(primitiveKinds.map((kind) => [kind, createPrimitive(kind, undefined)]));

/** Parses one schema text. Each `namespace` parameter is the namespace of the enclosing record. */
class Parser {
  readonly #text: string;
  /** The named types by full name, including the types of referenced schemas. */
  readonly #definitions: Map<string, NamedType>;
  /** Tolerates invalid names and defaults, which older versions of Avro accept. */
  readonly #isLenient: boolean;
  readonly #pacer = new Pacer();
  /**
   * The names that are used but not yet defined. `type` is an empty placeholder object, which is filled in when the definition is parsed.
   */
  readonly #undefinedNames = new Map<string, { type: NamedType; use: JsonString }>();
  readonly #openRecords = new Set<string>();
  /** Checks that run at the end of parsing, because they need complete types. */
  readonly #lastChecks: Steps<void>[] = [];
  readonly #defaults = new DefaultChecker();

  constructor(text: string, definitions: Map<string, NamedType>, isLenient: boolean) {
    this.#text = text;
    this.#definitions = definitions;
    this.#isLenient = isLenient;
  }

  *parse(): Steps<AvroType> {
    const json = yield* parseSchemaJson(this.#text, { allowsComments: true, maxDepth: (this.#isLenient ? 2 : 1) * maxJsonDepth });
    const root = yield* this.#type(json, '', 0);
    for (const [fullName, { use }] of this.#undefinedNames) {
      if (complexKinds.includes(use.value)) {
        throw this.#error(`"${use.value}" needs an object of its own, as in "type": {"type": "${use.value}", ...}`, use);
      }
      const keyword = didYouMean(use.value, [...primitiveKinds, ...complexKinds]);
      const hint = didYouMean(fullName, this.#definitions.keys()) || '; define it, or add a reference to its schema';
      throw this.#error(`unknown type ${keyword === '' ? quote(fullName) + hint : quote(use.value) + keyword}`, use);
    }
    for (const check of this.#lastChecks) {
      yield* check;
      if (this.#pacer.isDue()) yield;
    }
    return root;
  }

  *#type(node: JsonNode, namespace: string, depth: number): Steps<AvroType> {
    if (this.#pacer.isDue()) yield;
    if (node.type === 'string') return this.#find(node, namespace);
    if (node.type === 'array') return yield* this.#union(node.items, namespace, depth);
    if (node.type !== 'object') throw this.#error(expectedButFound('a type: a name, an object or an array', node), node);
    const typeNode = this.#required(node, 'type', 'string');
    const kind = typeNode.value;
    const properties = yield* this.#properties(node, kind === 'enum' ? reservedInEnum : reservedInType);
    const primitive = primitiveKinds.find((name) => name === kind);
    if (primitive !== undefined) return createPrimitive(primitive, properties);
    if (kind === 'array' || kind === 'map') {
      const items = this.#required(node, kind === 'array' ? 'items' : 'values');
      return { kind, properties, items: yield* this.#type(items, namespace, this.#deeper(depth, node)) };
    }
    if (kind !== 'record' && kind !== 'error' && kind !== 'enum' && kind !== 'fixed') return this.#find(typeNode, namespace);
    const definition = yield* this.#definition(node, namespace, properties);
    if (kind === 'enum') return yield* this.#enum(node, definition);
    if (kind === 'fixed') return this.#fixed(node, definition);
    return yield* this.#record(node, definition, kind === 'error', this.#deeper(depth, node));
  }

  #find(use: JsonString, namespace: string): AvroType {
    const primitive = primitives.get(use.value);
    if (primitive !== undefined) return primitive;
    const { fullName } = splitName(use.value, namespace);
    // Inside a namespace, a name can also refer to a type that has no namespace. Since Avro 1.12, the definition of that type must already
    // be complete.
    const withoutNamespace = this.#openRecords.has(use.value) && !this.#isLenient ? undefined : this.#definitions.get(use.value);
    const known = this.#definitions.get(fullName) ?? withoutNamespace ?? this.#undefinedNames.get(fullName)?.type;
    if (known !== undefined) return known;
    const type = {} as NamedType;
    this.#undefinedNames.set(fullName, { type, use });
    return type;
  }

  /**
   * Defines a named type, and returns the object that represents it. If the name was already used or defined, returns the existing object
   * instead of `type`.
   */
  #define(type: NamedType, node: JsonObject): NamedType {
    const { fullName } = type;
    const first = this.#definitions.get(fullName);
    if (first !== undefined) {
      this.#lastChecks.push(this.#checkRedefinition(first, type, node));
      return first;
    }
    const used = this.#undefinedNames.get(fullName)?.type;
    const defined = used === undefined ? type : Object.assign(used, type);
    this.#undefinedNames.delete(fullName);
    this.#definitions.set(fullName, defined);
    return defined;
  }

  *#definition(node: JsonObject, enclosing: string, properties: Properties): Steps<Definition> {
    const nameNode = this.#required(node, 'name', 'string');
    const { name, namespace, fullName } = splitName(nameNode.value, optionalText(node, 'namespace') ?? enclosing);
    this.#checkLength(fullName, nameNode);
    this.#checkName(name, nameNode);
    if (namespace !== '' && namespace !== enclosing) {
      const source = nameNode.value.includes('.') ? nameNode : node.members.get('namespace')!;
      for (const part of namespace.split('.')) this.#checkName(part, source);
    }
    if (primitives.has(fullName)) throw this.#error(`${quote(name)} is a primitive type; choose another name`, nameNode);
    const aliases = yield* this.#aliases(node, (alias) => {
      const split = splitName(alias.value, namespace);
      this.#checkName(split.name, alias);
      return split.namespace === namespace ? split.name : alias.value;
    });
    return { name, namespace, fullName, properties, doc: optionalText(node, 'doc'), aliases };
  }

  *#record(node: JsonObject, definition: Definition, isError: boolean, depth: number): Steps<NamedType> {
    const fields: Field[] = [];
    const type = this.#define({ kind: 'record', ...definition, isError, fields }, node);
    const names = new Set<string>();
    this.#openRecords.add(type.fullName);
    for (const item of this.#required(node, 'fields', 'array').items) {
      if (item.type !== 'object') throw this.#error(expectedButFound('a field, such as {"name": "id", "type": "long"}', item), item);
      const name = this.#required(item, 'name', 'string');
      this.#addUniqueName(names, name, 'field');
      fields.push(yield* this.#field(item, name.value, definition.namespace, depth));
    }
    this.#openRecords.delete(type.fullName);
    return type;
  }

  *#field(node: JsonObject, name: string, namespace: string, depth: number): Steps<Field> {
    const type = yield* this.#type(this.#required(node, 'type'), namespace, depth);
    const written = node.members.get('default');
    const isFloat = type.kind === 'float' || type.kind === 'double';
    const field: Field = {
      name,
      type,
      doc: optionalText(node, 'doc'),
      default: isFloat && written?.type === 'string' ? parseFloatDefault(written) : written,
      order: this.#order(node.members.get('order')),
      aliases: yield* this.#aliases(node, (alias) => alias.value),
      properties: yield* this.#properties(node, reservedInField),
    };
    if (field.default !== undefined && !this.#isLenient) this.#lastChecks.push(this.#checkDefault(field, field.default));
    return field;
  }

  #order(node: JsonNode | undefined): string | undefined {
    const order = node?.type === 'string' ? node.value.toLowerCase() : undefined;
    if (order === 'descending' || order === 'ignore') return order;
    if (node === undefined || order === 'ascending' || this.#isLenient) return undefined;
    throw this.#error(expectedButFound('"ascending", "descending" or "ignore"', node), node);
  }

  *#enum(node: JsonObject, definition: Definition): Steps<NamedType> {
    const symbols = new Set<string>();
    for (const symbol of this.#required(node, 'symbols', 'array').items) {
      if (this.#pacer.isDue()) yield;
      if (symbol.type !== 'string') throw this.#error(expectedButFound('a symbol in quotes', symbol), symbol);
      this.#addUniqueName(symbols, symbol, 'symbol');
    }
    const fallback = optionalText(node, 'default');
    if (fallback !== undefined && !symbols.has(fallback) && !this.#isLenient) {
      const reason = `the default ${quote(fallback)} is not a symbol of ${definition.fullName}${didYouMean(fallback, symbols)}`;
      throw this.#error(reason, node.members.get('default')!);
    }
    return this.#define({ kind: 'enum', ...definition, symbols: [...symbols], default: fallback }, node);
  }

  #fixed(node: JsonObject, definition: Definition): NamedType {
    const sizeNode = this.#required(node, 'size', 'number');
    const size = Number(sizeNode.text);
    if (!/^\d+$/.test(sizeNode.text) || size >= 2 ** 31) throw this.#error(expectedButFound('a number of bytes', sizeNode), sizeNode);
    return this.#define({ kind: 'fixed', ...definition, size, logical: findBytesType(definition.properties, size) }, node);
  }

  *#union(nodes: readonly JsonNode[], namespace: string, depth: number): Steps<AvroType> {
    const branches: AvroType[] = [];
    const seen = new Set<AvroType | string>();
    for (const node of nodes) {
      if (node.type === 'array') throw this.#error('a union cannot contain a union; list all types in one array', node);
      const branch = yield* this.#type(node, namespace, depth);
      // Detect a duplicate named type by object identity, because each name has only one object. A named type has no `kind` until it is
      // defined.
      const key = branch.kind === undefined || isNamed(branch) ? branch : branch.kind;
      if (seen.has(key)) throw this.#error(`the union already contains ${nameOf(branch) ?? describeJson(node)}`, node);
      seen.add(key);
      branches.push(branch);
    }
    if (seen.has('array') || seen.has('map')) this.#lastChecks.push(this.#checkBranchNames(branches, nodes));
    return { kind: 'union', branches };
  }

  /** Checks for name collisions in a union: a type named `array` or `map` has the same branch name as a real array or map. */
  *#checkBranchNames(branches: readonly AvroType[], nodes: readonly JsonNode[]): Steps<void> {
    for (const name of ['array', 'map']) {
      const [, second] = nodes.filter((_, index) => nameOf(branches[index]!) === name);
      if (second !== undefined) throw this.#error(`the union already contains ${name}`, second);
    }
    if (this.#pacer.isDue(branches.length)) yield;
  }

  *#aliases(node: JsonObject, format: (alias: JsonString) => string): Steps<readonly string[]> {
    if (!node.members.has('aliases')) return none;
    const aliases = new Set<string>();
    for (const alias of this.#required(node, 'aliases', 'array').items) {
      if (this.#pacer.isDue()) yield;
      if (alias.type !== 'string') throw this.#error(expectedButFound('an alias in quotes', alias), alias);
      aliases.add(format(alias));
    }
    return [...aliases];
  }

  *#properties({ members }: JsonObject, reserved: ReadonlySet<string>): Steps<Properties> {
    let properties: Map<string, JsonNode> | undefined;
    for (const [key, value] of members) {
      if (this.#pacer.isDue()) yield;
      if (!reserved.has(key)) (properties ??= new Map()).set(key, value);
    }
    return properties;
  }

  *#checkDefault({ name, type }: Field, node: JsonNode): Steps<void> {
    if (yield* this.#defaults.isValid(type, node)) return;
    if (this.#defaults.isOverLimit) throw this.#error(`the default of the field ${name} is too deep or too complex to check`, node);
    const fix = node.type === 'null' ? '; add "null" to a union, or change the default' : '';
    throw this.#error(`invalid default of the field ${name}: ${expectedButFound(describeType(type), node)}${fix}`, node);
  }

  /**
   * Checks that two definitions of the same name are equal. Avro allows a repeated definition only in that case. Two referenced schemas
   * often define the same type.
   */
  *#checkRedefinition(first: NamedType, second: NamedType, node: JsonObject): Steps<void> {
    let text = definitionTexts.get(first);
    if (text === undefined) definitionTexts.set(first, (text = yield* printDefinition(first)));
    if (this.#pacer.isDue(text.length >> 5)) yield;
    if (text === (yield* printDefinition(second))) return;
    throw this.#error(`${first.fullName} is already defined in another way; use only its name here, or choose another name`, node);
  }

  #addUniqueName(names: Set<string>, node: JsonString, what: string): void {
    this.#checkLength(node.value, node);
    this.#checkName(node.value, node);
    if (names.has(node.value)) throw this.#error(`duplicate ${what} ${quote(node.value)}`, node);
    names.add(node.value);
  }

  #checkLength(name: string, node: JsonNode): void {
    if (name.length > maxNameLength) throw this.#error(`the name ${quote(name)} has more than ${maxNameLength} characters`, node);
  }

  #checkName(name: string, node: JsonNode): void {
    // Reject characters above U+FFFF, as Java does. Java checks each half of a surrogate pair separately, and a half is never a letter.
    if (this.#isLenient || (validName.test(name) && !/[\ud800-\udfff]/.test(name))) return;
    throw this.#error(`invalid name ${quote(name)}; use only letters, digits and "_", and do not start with a digit`, node);
  }

  #deeper(depth: number, node: JsonNode): number {
    if (depth >= schemaLimits.maxDepth) throw this.#error(`types are nested more than ${schemaLimits.maxDepth} levels deep`, node);
    return depth + 1;
  }

  #required<Type extends JsonNode['type']>(node: JsonObject, key: string, type?: Type): JsonNode & { type: Type } {
    const member = node.members.get(key);
    if (member === undefined) throw this.#error(`the object has no "${key}"`, node);
    if (type === undefined || member.type === type) return member as JsonNode & { type: Type };
    throw this.#error(expectedButFound(`${type === 'array' ? 'an' : 'a'} ${type} for "${key}"`, member), member);
  }

  #error(reason: string, node: JsonNode): RegistryError {
    return invalidSchema(reason, this.#text, node.at);
  }
}

/** Cache of printed definitions, so that many redefinitions of one large type do not take quadratic time. */
const definitionTexts = new WeakMap<NamedType, string>();

/** Reads an optional string attribute. Avro ignores such an attribute if it is not a string. */
function optionalText({ members }: JsonObject, key: string): string | undefined {
  const node = members.get(key);
  return node?.type === 'string' ? node.value : undefined;
}

/** The default of a float or double may be a string such as "NaN" or "1.5". Returns other strings as they are. */
function parseFloatDefault(node: JsonString): JsonNode {
  const [, word, digits] =
    /^(?:([+-]?(?:NaN|Infinity))|([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?)[fFdD]?)$/.exec(node.value.trim()) ?? [];
  if (word === undefined && digits === undefined) return node;
  const value = Number(word ?? digits);
  return { type: 'number', at: node.at, text: Object.is(value, -0) ? '-0.0' : value.toExponential() };
}
