import type { JsonSchema } from '../route/json-schema.ts';

/** Prints a schema as a TypeScript type, for the documentation and the generated client. Descriptions become comments. */
export function printType(schema: JsonSchema, indent = ''): string {
  const { $ref, anyOf, allOf, enum: values, const: value, type } = schema;
  if ($ref !== undefined) return $ref.slice($ref.lastIndexOf('/') + 1);
  if (anyOf !== undefined) return unionOf(anyOf.map((each) => printType(each, indent)));
  if (allOf !== undefined) return allOf.map((each) => printType(each, indent)).join(' & ');
  if (values !== undefined) return unionOf(values.map(printLiteral));
  if (value !== undefined) return printLiteral(value);
  if (typeof type === 'object') return unionOf(type.map((each) => printType({ ...schema, type: each }, indent)));
  if (type === 'array') return printArray(schema, indent);
  if (type === 'object') return printObject(schema, indent);
  return type === 'integer' ? 'number' : (type ?? 'unknown');
}

/** Prints the properties of an object, one per line with its description. */
function printProperties({ properties = {}, required = [] }: JsonSchema, indent: string): string[] {
  return Object.entries(properties).flatMap(([name, schema]) => [
    ...printComment(schema.description, indent),
    `${indent}${/^[a-z_$][\w$]*$/i.test(name) ? name : `'${name}'`}${required.includes(name) ? '' : '?'}: ${printType(schema, indent)};`,
  ]);
}

export function printComment(text: string | undefined, indent: string): string[] {
  if (text === undefined) return [];
  const lines = text.replaceAll('*/', '* /').split('\n');
  if (lines.length === 1) return [`${indent}/** ${text} */`];
  return [`${indent}/**`, ...lines.map((line) => `${indent} * ${line}`.trimEnd()), `${indent} */`];
}

function printObject(schema: JsonSchema, indent: string): string {
  const { properties, patternProperties = {}, additionalProperties } = schema;
  if (properties === undefined) {
    const [values = typeof additionalProperties === 'object' ? additionalProperties : {}] = Object.values(patternProperties);
    return `Record<string, ${printType(values, indent)}>`;
  }
  const others = additionalProperties === true ? [`${indent}  [key: string]: unknown;`] : [];
  return ['{', ...printProperties(schema, `${indent}  `), ...others, `${indent}}`].join('\n');
}

function printArray({ items = {}, minItems, maxItems }: JsonSchema, indent: string): string {
  const item = printType(items, indent);
  if (minItems === 2 && maxItems === 2) return `[${item}, ${item}]`;
  const isUnion = [items.anyOf, items.allOf, items.enum, items.type].some((parts) => typeof parts === 'object' && parts.length > 1);
  return isUnion ? `(${item})[]` : `${item}[]`;
}

function printLiteral(value: unknown): string {
  return typeof value === 'string' ? `'${value.replaceAll(/['\\]/g, '\\$&')}'` : JSON.stringify(value);
}

function unionOf(types: readonly string[]): string {
  return [...new Set(types)].join(' | ');
}
