import { idKey, type Steps } from '#util';
import {
  compareNumbers,
  describeJson,
  didYouMean,
  type JsonNode,
  type JsonObject,
  parseSchemaJson,
  printJsonInSteps,
  quote,
} from '../json-text/index.ts';
import { invalidSchema, RegistryError } from '../model/errors.ts';
import type { ParseOptions, SchemaText } from '../model/format.ts';
import { isMalformedPattern } from './patterns.ts';
import { anything, nothing, type Resource, Schema, type SchemaDocument, typeBits } from './schema.ts';
import { isWithin, keyOptions, typeOf } from './values.ts';

/** Parses a schema and its references. @throws RegistryError INVALID_SCHEMA */
export function readSchema(text: SchemaText, options: ParseOptions): Steps<{ json: JsonNode; root: Schema }> {
  return new SchemaReader(options.isRegistered ?? false).read(text);
}

/** The draft of a schema without a known `$schema`, as in Confluent's registry. */
const defaultDraft = 7;
const metaSchemaUri = /^https?:\/\/json-schema\.org\/(?:draft-0([467])|draft\/(2019|2020)-\d\d)\/schema#?$/;
/** The base URI of a document without an absolute `$id`. It is used only to resolve relative URIs. */
const defaultBase = 'registry://schemas/';
const maxUriLength = 2000;

/** The first draft that supports each of these keywords. Earlier drafts ignore the keyword. */
const firstDrafts = new Map([
  ...['const', 'contains', 'propertyNames'].map((keyword) => [keyword, 6] as const),
  ...['if', 'then', 'else'].map((keyword) => [keyword, 7] as const),
  ...['dependentRequired', 'dependentSchemas', 'minContains', 'maxContains', 'unevaluatedItems', 'unevaluatedProperties']
    .concat('$anchor', '$recursiveRef', '$recursiveAnchor')
    .map((keyword) => [keyword, 2019] as const),
  ...['prefixItems', '$dynamicRef', '$dynamicAnchor'].map((keyword) => [keyword, 2020] as const),
]);

/**
 * Thrown for an invalid keyword. It is not an Error, because a registered schema can have thousands of invalid keywords, and stack traces
 * are slow.
 */
class Mistake {
  readonly node: JsonNode;
  readonly describe: (keyword: string) => string;

  constructor(node: JsonNode, describe: (keyword: string) => string) {
    this.node = node;
    this.describe = describe;
  }
}

function mustBe(expected: string, node: JsonNode): Mistake {
  return new Mistake(node, (keyword) => `"${keyword}" needs ${expected}, but has ${describeJson(node)}`);
}

/** Uses work lists instead of recursion, because references can form chains of any length. */
class SchemaReader {
  readonly #isRegistered: boolean;
  readonly #schemas = new Map<JsonNode, Schema>();
  readonly #unread: Schema[] = [];
  readonly #refs: { schema: Schema; keyword: string; node: JsonNode }[] = [];
  readonly #resources = new Map<string, Resource>();
  /** The root resource of each referenced schema, keyed by the name of the reference without its URI fragment. */
  readonly #references = new Map<string, Resource>();

  constructor(isRegistered: boolean) {
    this.#isRegistered = isRegistered;
  }

  *read({ schema: text, references }: SchemaText): Steps<{ json: JsonNode; root: Schema }> {
    const root = yield* this.#readDocument({ text, name: undefined }, defaultDraft);
    for (const { name, schema } of references) {
      const { resource } = yield* this.#readDocument({ text: schema, name }, root.resource!.draft);
      this.#references.set(splitFragment(name)[0], resource!);
    }
    // The list can grow during the loop: a pointer can lead to a schema under an unknown keyword, which has its own references.
    for (const { schema, keyword, node } of this.#refs) {
      try {
        this.#link(schema, keyword, node, root.resource!);
      } catch (error) {
        this.#report(error, keyword, schema);
      }
      if (this.#unread.length > 0) yield* this.#readPending();
      yield;
    }
    yield* this.#rejectCycles();
    return { json: root.source!, root };
  }

  *#readDocument(document: SchemaDocument, draft: number): Steps<Schema> {
    let json: JsonNode;
    try {
      json = yield* parseSchemaJson(document.text);
    } catch (error) {
      throw error instanceof RegistryError ? inDocument(error, document) : error;
    }
    if (json.type !== 'object' && json.type !== 'boolean')
      throw inDocument(invalidSchema(`a schema is an object or a boolean, not ${describeJson(json)}`, document.text, json.at), document);
    const uri = resolveUri(splitFragment(document.name ?? '')[0], defaultBase) ?? defaultBase;
    const root = new Schema(json, this.#addResource(uri, json, document, draftOf(json) ?? draft));
    this.#schemas.set(json, root);
    if (json.type === 'object') this.#unread.push(root);
    yield* this.#readPending();
    return root;
  }

  #addResource(uri: string, root: JsonNode, document: SchemaDocument, draft: number): Resource {
    const resource = { uri, root, document, draft, anchors: new Map(), dynamicAnchors: new Map() };
    if (!this.#resources.has(uri)) this.#resources.set(uri, resource);
    return resource;
  }

  *#readPending(): Steps<void> {
    let count = 0;
    for (const schema of this.#unread) {
      const { members } = schema.source as JsonObject;
      // Up to draft 7, the keywords next to a `$ref` do not apply. But other references can still point to schemas inside these keywords.
      const isOnlyRef = schema.resource!.draft <= 7 && members.has('$ref');
      const idKeyword = schema.resource!.draft === 4 && !members.has('$id') ? 'id' : '$id';
      const rules = isOnlyRef ? new Schema(schema.source, schema.resource) : schema;
      try {
        if (members.has(idKeyword) && (!isOnlyRef || schema.source === schema.resource!.root))
          this.#readId(schema, members.get(idKeyword)!);
        rules.resource = schema.resource;
      } catch (error) {
        this.#report(error, idKeyword, schema);
      }
      for (const [keyword, node] of members) {
        if (++count % 64 === 0) yield;
        if (schema.resource!.draft < (firstDrafts.get(keyword) ?? 0)) continue;
        try {
          yield* this.#readKeyword(keyword === '$ref' ? schema : rules, keyword, node);
        } catch (error) {
          this.#report(error, keyword, schema);
        }
      }
    }
    this.#unread.length = 0;
  }

  /** Throws for an invalid keyword. In an already registered schema, the keyword is only ignored. */
  #report(error: unknown, keyword: string, { resource }: Schema): void {
    if (!(error instanceof Mistake)) throw error;
    const { document } = resource!;
    if (!this.#isRegistered) throw inDocument(invalidSchema(error.describe(keyword), document.text, error.node.at), document);
  }

  #readId(schema: Schema, node: JsonNode): void {
    const [address, anchor] = splitFragment(readString(node));
    const outer = schema.resource!;
    if (address !== '') {
      const uri = resolveUri(address, outer.uri) ?? resolveUri(encodeURIComponent(address.toWellFormed()), defaultBase);
      if (uri === undefined) throw mustBe(`a URI of at most ${maxUriLength} characters`, node);
      schema.resource = this.#addResource(uri, schema.source!, outer.document, draftOf(schema.source!) ?? outer.draft);
      if (outer.root === schema.source && this.#resources.get(outer.uri) === outer) this.#resources.set(outer.uri, schema.resource);
    }
    if (anchor !== '') schema.resource!.anchors.set(anchor, schema);
  }

  *#readKeyword(schema: Schema, keyword: string, node: JsonNode): Steps<void> {
    const resource = schema.resource!;
    switch (keyword) {
      case '$ref':
      case '$dynamicRef':
      case '$recursiveRef':
        this.#refs.push({ schema, keyword, node });
        break;
      case '$anchor':
      case '$dynamicAnchor':
        resource.anchors.set(readString(node), schema);
        if (keyword === '$dynamicAnchor') resource.dynamicAnchors.set(readString(node), schema);
        break;
      case '$recursiveAnchor':
        if (node.type === 'boolean' && node.value) resource.dynamicAnchors.set('', schema);
        break;
      case '$defs':
      case 'definitions':
        yield* this.#schemaMap(node, resource);
        break;
      case '$schema':
      case 'title':
      case 'description':
      case 'format':
        readString(node);
        break;
      case 'type':
        schema.types &= (node.type === 'array' ? readList(node) : [node]).reduce((types, name) => types | readType(name), 0);
        break;
      case 'const':
      case 'enum':
        yield* restrictValues(schema, keyword === 'const' ? [node] : readArray(node));
        break;
      case 'minimum':
      case 'maximum': {
        const flag = schema.annotation(keyword === 'minimum' ? 'exclusiveMinimum' : 'exclusiveMaximum');
        restrictNumbers(schema, keyword, node, flag?.type === 'boolean' && flag.value);
        break;
      }
      case 'exclusiveMinimum':
      case 'exclusiveMaximum':
        // The boolean form of `exclusiveMinimum` and `exclusiveMaximum` is from draft 4. Accept it in any draft, because schemas without
        // `$schema` use it too.
        if (node.type !== 'boolean') restrictNumbers(schema, keyword === 'exclusiveMinimum' ? 'minimum' : 'maximum', node, true);
        break;
      case 'multipleOf':
        if (node.type !== 'number' || compareNumbers(node.text, '0') <= 0) throw mustBe('a number above 0', node);
        schema.number = { ...schema.number, multipleOf: node };
        break;
      case 'minLength':
      case 'maxLength':
        schema.string = { ...schema.string, [keyword]: readCount(node) };
        break;
      case 'pattern':
        schema.string = { ...schema.string, pattern: checkPattern(readString(node), node) };
        break;
      case 'minItems':
      case 'maxItems':
      case 'minContains':
      case 'maxContains':
        schema.array = { ...schema.array, [keyword]: readCount(node) };
        break;
      case 'uniqueItems':
        if (node.type !== 'boolean') throw mustBe('true or false', node);
        schema.array = { ...schema.array, uniqueItems: node.value };
        break;
      case 'prefixItems':
      case 'items':
        if (keyword === 'prefixItems' || (node.type === 'array' && resource.draft < 2020))
          schema.array = { ...schema.array, prefixItems: yield* this.#schemaList(readArray(node), resource) };
        else schema.array = { ...schema.array, items: this.#schemaAt(node, resource) };
        break;
      case 'additionalItems': {
        if (resource.draft >= 2020) break;
        const items = this.#schemaAt(node, resource);
        if (schema.annotation('items')?.type === 'array') schema.array = { ...schema.array, items };
        break;
      }
      case 'contains':
      case 'unevaluatedItems':
        schema.array = { ...schema.array, [keyword]: this.#schemaAt(node, resource) };
        break;
      case 'minProperties':
      case 'maxProperties':
        schema.object = { ...schema.object, [keyword]: readCount(node) };
        break;
      case 'required':
        schema.object = { ...schema.object, required: yield* readNames(node) };
        break;
      case 'properties':
      case 'patternProperties':
        schema.object = { ...schema.object, [keyword]: yield* this.#schemaMap(node, resource, keyword === 'patternProperties') };
        break;
      case 'additionalProperties':
      case 'unevaluatedProperties':
      case 'propertyNames':
        schema.object = { ...schema.object, [keyword]: this.#schemaAt(node, resource) };
        break;
      case 'dependencies':
      case 'dependentRequired':
      case 'dependentSchemas': {
        const dependencies = [...(schema.object?.dependencies ?? [])];
        for (const [name, value] of readMembers(node)) {
          const isList = keyword === 'dependentRequired' || (keyword === 'dependencies' && value.type === 'array');
          const dependency = isList ? new Schema() : this.#schemaAt(value, resource);
          if (isList) dependency.object = { required: yield* readNames(value) };
          if (dependencies.push([name, dependency]) % 256 === 0) yield;
        }
        schema.object = { ...schema.object, dependencies };
        break;
      }
      case 'allOf':
      case 'anyOf':
      case 'oneOf':
        schema.logic = { ...schema.logic, [keyword]: yield* this.#schemaList(readList(node), resource) };
        break;
      case 'not':
      case 'if':
        schema.logic = { ...schema.logic, [keyword]: this.#schemaAt(node, resource) };
        break;
      case 'then':
      case 'else':
        schema.logic = { ...schema.logic, [keyword === 'then' ? 'ifTrue' : 'ifFalse']: this.#schemaAt(node, resource) };
    }
  }

  /** Returns the schema of a node. Its keywords are read later. */
  #schemaAt(node: JsonNode, resource: Resource): Schema {
    if (node.type === 'boolean') return node.value ? anything : nothing;
    if (node.type !== 'object') throw mustBe('a schema, which is an object or a boolean', node);
    if (node.members.size === 0) return anything;
    let schema = this.#schemas.get(node);
    if (schema === undefined) {
      schema = new Schema(node, resource);
      this.#schemas.set(node, schema);
      this.#unread.push(schema);
    }
    return schema;
  }

  *#schemaList(nodes: readonly JsonNode[], resource: Resource): Steps<Schema[]> {
    const schemas: Schema[] = [];
    for (const node of nodes) if (schemas.push(this.#schemaAt(node, resource)) % 256 === 0) yield;
    return schemas;
  }

  *#schemaMap(node: JsonNode, resource: Resource, hasPatterns = false): Steps<Map<string, Schema>> {
    const schemas = new Map<string, Schema>();
    for (const [name, value] of readMembers(node)) {
      schemas.set(hasPatterns ? checkPattern(name, value) : name, this.#schemaAt(value, resource));
      if (hasPatterns || schemas.size % 256 === 0) yield;
    }
    return schemas;
  }

  #link(schema: Schema, keyword: string, node: JsonNode, outermost: Resource): void {
    const [address, fragment] = splitFragment(readString(node));
    const resource = address === '' ? schema.resource : this.#findResource(address, schema.resource!.uri);
    if (resource === undefined && metaSchemaUri.test(address)) return;
    if (resource === undefined) {
      const fix = `Schemas are never fetched. Register it, and add a reference with the name ${quote(address)}`;
      throw new Mistake(node, () => `"${keyword}" names the unknown schema ${quote(address)}. ${fix}`);
    }
    const target = this.#findFragment(resource, decodeFragment(fragment));
    if (target === undefined) throw new Mistake(node, () => `the target of "${keyword}" does not exist: ${describeJson(node)}`);
    if (keyword === '$ref') schema.ref = target;
    else {
      const anchor = resource.dynamicAnchors.get(fragment) === target ? fragment : undefined;
      const outer = anchor === undefined ? undefined : outermost.dynamicAnchors.get(anchor);
      schema.logic = { ...schema.logic, dynamicRef: outer ? { target: outer, anchor: undefined } : { target, anchor } };
    }
  }

  /**
   * Finds the resource that a `$ref` points to. Clients name a referenced schema either by the text of the `$ref`, or by its absolute URI.
   */
  #findResource(address: string, base: string): Resource | undefined {
    return this.#resources.get(resolveUri(address, base) ?? '') ?? this.#references.get(address);
  }

  #findFragment(resource: Resource, fragment: string): Schema | undefined {
    if (fragment !== '' && !fragment.startsWith('/')) return resource.anchors.get(fragment);
    let node: JsonNode | undefined = resource.root;
    for (const token of fragment.split('/').slice(1)) {
      if (node.type === 'object') node = node.members.get(token.replaceAll('~1', '/').replaceAll('~0', '~'));
      else node = node.type === 'array' && /^\d+$/.test(token) ? node.items[Number(token)] : undefined;
      if (node === undefined) return undefined;
      resource = this.#schemas.get(node)?.resource ?? resource;
    }
    return this.#schemaAt(node, resource);
  }

  /** Rejects a cycle that consists only of references. Other cycles are allowed, because validation has a depth limit. */
  *#rejectCycles(): Steps<void> {
    const firstVisitor = new Map<Schema, Schema>();
    for (const { schema: start } of this.#refs) {
      for (let schema = start; schema.ref !== undefined && !firstVisitor.has(schema); schema = schema.ref ?? anything) {
        if (firstVisitor.set(schema, start).size % 256 === 0) yield;
        if (firstVisitor.get(schema.ref) !== start) continue;
        this.#report(new Mistake(schema.annotation('$ref')!, () => '"$ref" leads back to itself, so no check would end'), '$ref', schema);
        schema.ref = undefined;
      }
    }
  }
}

function inDocument(error: RegistryError, { name }: SchemaDocument): RegistryError {
  return name === undefined ? error : new RegistryError('INVALID_SCHEMA', `${error.message} (in the reference ${quote(name)})`);
}

function draftOf(json: JsonNode): number | undefined {
  const uri = json.type === 'object' ? json.members.get('$schema') : undefined;
  const match = uri?.type === 'string' ? metaSchemaUri.exec(uri.value) : null;
  return match === null ? undefined : Number(match[1] ?? match[2]);
}

function splitFragment(uri: string): [address: string, fragment: string] {
  const at = uri.indexOf('#');
  return at < 0 ? [uri, ''] : [uri.slice(0, at), uri.slice(at + 1)];
}

/** Decodes a URI fragment. Schema generators often leave a percent sign unescaped. */
function decodeFragment(fragment: string): string {
  try {
    return decodeURIComponent(fragment);
  } catch {
    return fragment;
  }
}

function resolveUri(address: string, base: string): string | undefined {
  if (address.length > maxUriLength || !URL.canParse(address, base)) return undefined;
  const { href } = new URL(address, base);
  return href.length > maxUriLength ? undefined : href;
}

function* restrictValues(schema: Schema, nodes: readonly JsonNode[]): Steps<void> {
  const values = new Map<string, JsonNode>();
  let types = 0;
  for (const [index, node] of nodes.entries()) {
    if (index % 256 === 255) yield;
    const key = idKey(yield* printJsonInSteps(node, keyOptions));
    if (schema.values?.has(key) === false) continue;
    values.set(key, node);
    types |= node.type === 'number' ? typeBits.number : typeOf(node);
  }
  schema.values = values;
  schema.types &= types;
}

function restrictNumbers(schema: Schema, keyword: 'minimum' | 'maximum', limit: JsonNode, isExclusive: boolean): void {
  if (limit.type !== 'number') throw mustBe('a number', limit);
  const bound = { limit, isExclusive };
  const other = schema.number?.[keyword];
  if (other === undefined || isWithin(bound, other, keyword)) schema.number = { ...schema.number, [keyword]: bound };
}

function readType(node: JsonNode): number {
  const name = readString(node);
  if (Object.hasOwn(typeBits, name)) return typeBits[name as keyof typeof typeBits];
  const names = Object.keys(typeBits);
  throw new Mistake(node, () => `unknown type ${quote(name)}${didYouMean(name, names) || `; use one of ${names.join(', ')}`}`);
}

function readString(node: JsonNode): string {
  if (node.type !== 'string') throw mustBe('a string', node);
  return node.value;
}

function readCount(node: JsonNode): number {
  if (node.type !== 'number' || typeOf(node) !== typeBits.integer || Number(node.text) < 0) throw mustBe('an integer of at least 0', node);
  return Number(node.text);
}

function readArray(node: JsonNode): readonly JsonNode[] {
  if (node.type !== 'array') throw mustBe('an array', node);
  return node.items;
}

function readList(node: JsonNode): readonly JsonNode[] {
  if (readArray(node).length === 0) throw new Mistake(node, (keyword) => `"${keyword}" must not be empty`);
  return readArray(node);
}

function* readNames(node: JsonNode): Steps<Set<string>> {
  if (node.type !== 'array') throw mustBe('an array of property names', node);
  const names = new Set<string>();
  for (const item of node.items) if (names.add(readString(item)).size % 1024 === 0) yield;
  return names;
}

function readMembers(node: JsonNode): ReadonlyMap<string, JsonNode> {
  if (node.type !== 'object') throw mustBe('an object', node);
  return node.members;
}

function checkPattern(source: string, node: JsonNode): string {
  if (isMalformedPattern(source)) throw new Mistake(node, () => `${quote(source)} is not a valid regular expression`);
  return source;
}
