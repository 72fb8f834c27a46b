/** A JSON Schema after parsing. It has the same form for all drafts, and its references are resolved, so it can have cycles. */
import { shortText } from '#util';
import type { JsonNode, JsonNumber } from '../json-text/index.ts';

/** A set of types is a sum of these bits. `number` includes `integer`. */
export const typeBits = { object: 1, array: 2, string: 4, number: 24, integer: 8, boolean: 32, null: 64 } as const;
export const allTypes = 127;

export class Schema {
  /** The allowed types, as a sum of `typeBits`. 0 for the schema `false`. */
  types: number = allTypes;
  /** The values that `enum` and `const` allow, keyed by {@link keyOf}. */
  values: ReadonlyMap<string, JsonNode> | undefined;
  number: NumberRules | undefined;
  string: StringRules | undefined;
  array: ArrayRules | undefined;
  object: ObjectRules | undefined;
  logic: LogicRules | undefined;
  ref: Schema | undefined;
  readonly source: JsonNode | undefined;
  resource: Resource | undefined;

  constructor(source?: JsonNode, resource?: Resource) {
    this.source = source;
    this.resource = resource;
    if (source?.type === 'boolean' && !source.value) this.types = 0;
  }

  /** Whether this schema has keywords that affect validation, apart from `$ref`. */
  get hasRules(): boolean {
    return this.types !== allTypes || (this.values ?? this.number ?? this.string ?? this.array ?? this.object ?? this.logic) !== undefined;
  }

  /** The value of a keyword that does not affect validation, such as `default`. */
  annotation(keyword: string): JsonNode | undefined {
    return this.source?.type === 'object' ? this.source.members.get(keyword) : undefined;
  }
}

/** The schemas `true` and `false`. */
export const anything = new Schema();
export const nothing = new Schema({ type: 'boolean', at: 0, value: false });

/** A document, or a part of it with its own `$id`. */
export interface Resource {
  readonly uri: string;
  readonly root: JsonNode;
  readonly document: SchemaDocument;
  /** The JSON Schema draft: 4, 6, 7, 2019 or 2020. */
  readonly draft: number;
  readonly anchors: Map<string, Schema>;
  /** The schemas with a dynamic anchor, by anchor name. A `$recursiveAnchor` is stored under the empty name. */
  readonly dynamicAnchors: Map<string, Schema>;
}

export interface SchemaDocument {
  readonly text: string;
  /** For a referenced schema, the name of the reference. Undefined for the main schema. */
  readonly name: string | undefined;
}

export interface Bound {
  readonly limit: JsonNumber;
  readonly isExclusive: boolean;
}

export interface NumberRules {
  minimum?: Bound;
  maximum?: Bound;
  multipleOf?: JsonNumber;
}

export interface StringRules {
  minLength?: number;
  maxLength?: number;
  pattern?: string;
}

export interface ArrayRules {
  minItems?: number;
  maxItems?: number;
  uniqueItems?: boolean;
  prefixItems?: readonly Schema[];
  /** The schema for the array items that follow those in `prefixItems`. */
  items?: Schema;
  unevaluatedItems?: Schema;
  contains?: Schema;
  minContains?: number;
  maxContains?: number;
}

export interface ObjectRules {
  minProperties?: number;
  maxProperties?: number;
  required?: ReadonlySet<string>;
  properties?: ReadonlyMap<string, Schema>;
  patternProperties?: ReadonlyMap<string, Schema>;
  additionalProperties?: Schema;
  unevaluatedProperties?: Schema;
  propertyNames?: Schema;
  /**
   * Pairs of a property name and a schema. If the object has the property, the whole object must match the schema. A dependency that is a
   * list of names is stored as a schema with `required`.
   */
  dependencies?: [name: string, schema: Schema][];
}

export interface LogicRules {
  allOf?: readonly Schema[];
  anyOf?: readonly Schema[];
  oneOf?: readonly Schema[];
  not?: Schema;
  if?: Schema;
  ifTrue?: Schema;
  ifFalse?: Schema;
  /** The `$dynamicRef`. It resolves to `target`, unless an outer resource has a dynamic anchor with the name `anchor`. */
  dynamicRef?: { readonly target: Schema; readonly anchor: string | undefined };
}

/** Names a set of types, such as `a string or null`. */
export function describeTypes(types: number): string {
  const names = Object.entries(typeBits)
    .filter(([name, bits]) => (types & bits) === bits && (name !== 'integer' || (types & typeBits.number) === bits))
    .map(([name]) => (name === 'null' ? name : `${/^[aio]/.test(name) ? 'an' : 'a'} ${name}`));
  if ((types & typeBits.number) === typeBits.number - typeBits.integer) names.push('a number with a fraction');
  return names.join(' or ') || 'no value';
}

export function describeBound({ limit, isExclusive }: Bound, keyword: 'minimum' | 'maximum'): string {
  const words = keyword === 'minimum' ? ['at least', 'more than'] : ['at most', 'less than'];
  return `${words[Number(isExclusive)]} ${shortText(limit.text, 60)}`;
}
