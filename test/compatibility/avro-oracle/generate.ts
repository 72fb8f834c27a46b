/** Generates pairs of Avro schemas. The second is a mutation of the first, so that both verdicts are common. Some schemas are invalid. */
import type { Random } from '#platform';
import type { SchemaText } from '#schemas';

type Schema = string | Schema[] | Definition;
interface Definition {
  type: string;
  name?: string;
  namespace?: string;
  aliases?: string[];
  fields?: Field[];
  symbols?: string[];
  items?: Schema;
  values?: Schema;
  size?: number;
  [attribute: string]: unknown;
}
interface Field {
  name: string;
  type: Schema;
  aliases?: string[];
  [attribute: string]: unknown;
}

const primitives = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'];
const namespaces = ['shop', 'com.example', 'com.example.bücher', ''];
const fieldNames = ['id', 'name', 'größe', '_x', '__proto__', '名前', 'type', 'next', 'total'];
const symbols = ['A', 'B', 'C', 'Ä', 'null'];
const texts = ['', 'plain', 'Müller 😀 \u2028', '"quoted" \\ / \\u001f', '\n\t\b\f\r', '\u0000\u001f\u000b\u007f', '/* no comment */ //'];
/** Each number is marked, so that it appears in the schema exactly as it is written here. */
const number = (text: string) => `<number>${text}`;
const integers = ['0', '-0', '1', '-7', '2147483647', '-2147483648'];
const longs = [...integers, '2147483648', '9007199254740993', '-9223372036854775808'];
const doubles = [
  '0.0',
  '-0.0',
  '1.50',
  '1e2',
  '1E+7',
  '9999999.5',
  '0.001',
  '0.0009',
  '1e-7',
  '4.9e-324',
  '1.7976931348623157e308',
  '1e400',
];
const logicalTypes: readonly Definition[] = [
  { type: 'int', logicalType: 'date' },
  { type: 'int', logicalType: 'time-millis' },
  { type: 'long', logicalType: 'time-micros' },
  { type: 'long', logicalType: 'timestamp-millis' },
  { type: 'long', logicalType: 'local-timestamp-nanos' },
  { type: 'string', logicalType: 'uuid' },
  { type: 'string', logicalType: 'date' },
  { type: 'bytes', logicalType: 'decimal', precision: 100, scale: 2 },
  { type: 'bytes', logicalType: 'decimal', precision: 99 },
];

export function generatePair(random: Random): [SchemaText, SchemaText] {
  return new Generator(random).pair();
}

class Generator {
  readonly #random: Random;
  /** The types that a name can mean, by full name. */
  readonly #defined = new Map<string, Definition>();
  #nextName = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  pair(): [SchemaText, SchemaText] {
    const references = this.#chance(0.15) ? this.#some(1, 2, () => this.#named('', 2)) : [];
    const root = this.#chance(0.8) ? this.#record('', 0) : this.#type('', 0);
    const first = [...references, root];
    if (typeof root === 'object' && 'fields' in root && this.#chance(0.1)) {
      // The reversed fields use names before their definitions.
      root.fields!.reverse();
    }
    const second = JSON.parse(JSON.stringify(first)) as Schema[];
    for (let count = 1 + this.#random.below(2); count > 0; count--) {
      const index = this.#random.below(second.length);
      this.#pick(this.#mutations(second[index]!, '', (schema) => (second[index] = schema)))();
    }
    return [this.#print(first), this.#print(second)];
  }

  #type(namespace: string, depth: number): Schema {
    return depth < 4 && this.#chance(0.25) ? this.#union(namespace, depth) : this.#branch(namespace, depth);
  }

  #union(namespace: string, depth: number): Schema[] {
    const branches = [...(this.#chance(0.6) ? ['null'] : []), ...this.#some(0, 3, () => this.#branch(namespace, depth + 1))];
    const keyOf = (branch: Schema) => (typeof branch === 'string' ? branch : ((branch as Definition).name ?? (branch as Definition).type));
    return [...new Map(branches.map((branch) => [keyOf(branch).split('.').at(-1), branch] as const).reverse()).values()].reverse();
  }

  #branch(namespace: string, depth: number): Schema {
    const roll = this.#random.below(depth < 4 ? 20 : 12);
    if (roll < 2 && this.#defined.size > 0) {
      const fullName = this.#pick([...this.#defined.keys()]);
      const dot = fullName.lastIndexOf('.');
      // Java cannot find a recursive type of the null namespace from inside another namespace.
      if (dot >= 0 || namespace === '')
        return fullName.slice(0, dot) === namespace && this.#chance(0.7) ? fullName.slice(dot + 1) : fullName;
    }
    if (roll < 9) return this.#pick(primitives);
    if (roll < 10) return this.#decorate({ type: this.#pick(primitives) });
    if (roll < 12) return this.#decorate({ ...this.#pick(logicalTypes) });
    if (roll < 14) return this.#decorate({ type: 'array', items: this.#type(namespace, depth + 1) });
    if (roll < 15) return this.#decorate({ type: 'map', values: this.#type(namespace, depth + 1) });
    return this.#named(namespace, depth);
  }

  #named(namespace: string, depth: number): Definition {
    const roll = this.#random.below(5);
    if (roll < 2) return this.#record(namespace, depth);
    const [type] = this.#define(roll < 4 ? 'enum' : 'fixed', namespace);
    if (type.type === 'fixed') return Object.assign(type, this.#pick([{ size: 0 }, { size: 4 }, { size: 16, logicalType: 'uuid' }]));
    type.symbols = [...new Set(this.#some(1, 4, () => this.#pick(symbols)))];
    if (this.#chance(0.3)) type['default'] = this.#pick(type.symbols);
    return type;
  }

  #record(enclosing: string, depth: number): Definition {
    const [type, namespace] = this.#define(this.#chance(0.05) ? 'error' : 'record', enclosing);
    const names = new Set(this.#some(depth === 0 ? 1 : 0, 4, () => this.#pick(fieldNames)));
    type.fields = [...names].map((name) => this.#field(name, namespace, depth + 1));
    return type;
  }

  #define(kind: string, enclosing: string): [Definition, string] {
    const name = `${this.#pick(['Order', 'Größe', '_'])}${this.#nextName++}`;
    const namespace = this.#chance(0.4) ? this.#pick(namespaces) : enclosing;
    const fullName = namespace === '' ? name : `${namespace}.${name}`;
    const spellings: object[] = [{ name, namespace }];
    if (namespace !== '') spellings.push({ name: fullName }, { name: fullName, namespace: 'ignored' });
    if (namespace === enclosing) spellings.push({ name }, { name });
    const type: Definition = this.#decorate({ type: kind, ...this.#pick(spellings) });
    if (this.#chance(0.15)) type.aliases = this.#some(0, 3, () => this.#pick(['Old', 'shop.Old', 'other.Old', '.Old', 'map', 'Order0']));
    this.#defined.set(fullName, type);
    return [type, namespace];
  }

  #field(name: string, namespace: string, depth: number): Field {
    const field: Field = this.#decorate({ name, type: this.#type(namespace, depth) });
    if (this.#chance(0.4)) field['default'] = this.#chance(0.02) ? this.#json(1) : this.#defaultOf(field.type, true);
    if (this.#chance(0.1)) field['order'] = this.#pick(['ascending', 'descending', 'IGNORE']);
    if (this.#chance(0.05)) field.aliases = this.#some(0, 2, () => this.#pick(['old', 'older', 'any text']));
    return field;
  }

  /** Returns undefined if it finds no value. */
  #defaultOf(schema: Schema, isField = false): unknown {
    if (Array.isArray(schema)) return schema.length === 0 ? undefined : this.#defaultOf(this.#pick(schema));
    const type: Definition = typeof schema === 'string' ? { type: schema } : schema;
    switch (type.type) {
      case 'null':
        return null;
      case 'boolean':
        return this.#chance(0.5);
      case 'int':
      case 'long':
        return number(this.#pick(type.type === 'int' ? integers : longs));
      case 'float':
      case 'double':
        return isField && this.#chance(0.15) ? this.#pick(['NaN', '-Infinity', '1', ' .5f', '-0']) : this.#number();
      case 'string':
      case 'bytes':
      case 'fixed':
        return this.#pick(texts);
      case 'enum':
        return this.#pick(symbols);
      case 'array':
        return this.#some(0, 2, () => this.#defaultOf(type.items!)).filter((item) => item !== undefined);
      case 'map':
        return { [this.#pick(texts)]: this.#defaultOf(type.values!) };
      default: {
        const entries = type.fields?.map((field) => [field.name, this.#defaultOf(field.type)]);
        return entries?.every(([, value]) => value !== undefined) ? Object.fromEntries(entries) : undefined;
      }
    }
  }

  #number(): string {
    const randomDouble = `${this.#random.below(1e6)}.${this.#random.below(1e3)}e${this.#random.below(64) - 32}`;
    return number(this.#pick([this.#pick(longs), this.#pick(doubles), randomDouble, String(this.#random.fraction())]));
  }

  #json(depth: number): unknown {
    const roll = this.#random.below(depth > 2 ? 4 : 6);
    if (roll < 4) return [this.#pick(texts), this.#number(), this.#chance(0.5), null][roll];
    const values = this.#some(0, 3, () => this.#json(depth + 1));
    return roll === 4 ? values : Object.fromEntries(values.map((value) => [this.#pick([...fieldNames, ...texts]), value]));
  }

  #decorate<Target extends object>(target: Target): Target {
    const keys = ['connect.name', 'z', 'a', '10', 'avro.java.string', 'é\n'];
    const properties = this.#chance(0.15) ? this.#some(1, 3, () => [this.#pick(keys), this.#json(0)]) : [];
    return { ...target, ...Object.fromEntries(properties), ...(this.#chance(0.15) && { doc: this.#pick([...texts, null]) }) };
  }

  /** Lists the possible changes to a schema and its parts. */
  #mutations(schema: Schema, enclosing: string, replace: (schema: Schema) => void): (() => unknown)[] {
    const changes: (() => unknown)[] = [];
    if (typeof schema === 'string' || primitives.includes((schema as Definition).type) || this.#chance(0.2))
      changes.push(() => replace(this.#chance(0.7) ? this.#pick(primitives) : this.#type(enclosing, 3)));
    if (Array.isArray(schema)) {
      changes.push(
        () => schema.push(this.#branch(enclosing, 3)),
        () => this.#removeOne(schema),
        () => schema.reverse(),
        () => replace(schema.at(-1) ?? 'null'),
      );
      return [...changes, ...schema.flatMap((branch, index) => this.#mutations(branch, enclosing, (next) => (schema[index] = next)))];
    }
    if (this.#chance(0.3)) changes.push(() => replace(['null', schema]));
    if (typeof schema === 'string') return changes;
    for (const key of ['items', 'values'] as const)
      if (schema[key] !== undefined) changes.push(...this.#mutations(schema[key], enclosing, (next) => (schema[key] = next)));
    if (schema.name === undefined) return changes;

    const dot = schema.name.lastIndexOf('.');
    const namespace = dot < 0 ? (schema.namespace ?? enclosing) : schema.name.slice(0, dot);
    const name = schema.name.slice(dot + 1);
    const aliases = this.#pick([[], [name], [`${namespace}.${name}`], [`other.${name}`]]);
    changes.push(() =>
      Object.assign(schema, { name: `New${this.#nextName++}`, namespace: this.#pick([namespace, namespace, 'moved']), aliases }),
    );
    if (this.#chance(0.5)) changes.push(() => Object.assign(schema, { name, namespace: 'moved' }));
    if (this.#chance(0.05)) changes.push(() => (schema.name = this.#pick(['1st', 'a-b', 'a..b', 'int', '', '𝒳'])));
    const { symbols: list, fields } = schema;
    if (schema.size !== undefined) changes.push(() => (schema.size = this.#pick([4, 8, -1])));
    if (list !== undefined)
      changes.push(
        () => list.push(this.#pick(['D', 'E', 'A'])),
        () => this.#removeOne(list),
        () => (schema['default'] = list[0]),
      );
    if (fields === undefined) return changes;
    changes.push(
      () => fields.push(this.#field('added', namespace, 3)),
      () => fields.push(this.#field('more', namespace, 3)),
      () => this.#removeOne(fields),
    );
    for (const field of fields) {
      const aliases = this.#pick([[], [field.name], [field.name], [field.name, this.#pick(fieldNames)]]);
      if (this.#chance(0.7)) changes.push(() => Object.assign(field, { name: `renamed${this.#nextName++}`, aliases }));
      const retype = (type: Schema) => Object.assign(field, { type, default: this.#chance(0.5) ? this.#defaultOf(type, true) : undefined });
      changes.push(...this.#mutations(field.type, namespace, retype));
    }
    return changes;
  }

  /** The last schema references the others. Keys are in random order, and there may be white space and comments. */
  #print(schemas: readonly Schema[]): SchemaText {
    const shuffle = (_: string, value: unknown) =>
      typeof value === 'object' && value !== null && !Array.isArray(value) && this.#chance(0.3)
        ? Object.fromEntries(Object.entries(value).reverse())
        : value;
    const printed = schemas.map((schema) => {
      const text = JSON.stringify(schema, shuffle, this.#pick([0, 0, 1])).replace(/"<number>([^"]+)"/g, '$1');
      return this.#chance(0.1) ? `// a comment\n${text.replaceAll('\n', ' /* another */\n').replaceAll('ü', '\\u00fc')}` : text;
    });
    return { type: 'AVRO', schema: printed.pop()!, references: printed.map((schema, index) => ({ name: `r${index}`, schema })) };
  }

  #removeOne(items: unknown[]): void {
    items.splice(this.#random.below(Math.max(1, items.length)), 1);
  }

  #some<Item>(min: number, max: number, create: () => Item): Item[] {
    return Array.from({ length: min + this.#random.below(max - min + 1) }, create);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)]!;
  }

  #chance(probability: number): boolean {
    return this.#random.fraction() < probability;
  }
}
