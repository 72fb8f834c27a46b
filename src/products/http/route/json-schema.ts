/** The keywords of JSON Schema that the schemas of routes use. */
export interface JsonSchema {
  readonly type?: string | readonly string[];
  readonly title?: string;
  readonly description?: string;
  readonly format?: string;
  readonly pattern?: string;
  readonly default?: unknown;
  readonly examples?: readonly unknown[];
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly anyOf?: readonly JsonSchema[];
  readonly allOf?: readonly JsonSchema[];
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly patternProperties?: Readonly<Record<string, JsonSchema>>;
  readonly additionalProperties?: boolean | JsonSchema;
  readonly items?: JsonSchema;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly maxLength?: number;
  readonly maxProperties?: number;
  readonly propertyNames?: JsonSchema;
  readonly $ref?: string;
  /** Kind of a string in a request, such as a topic name. See `text` in schemas.ts. */
  readonly 'x-kind'?: string;
  readonly 'x-error'?: string;
}

/**
 * Returns a copy of a schema in which objects reject unknown keys. Objects that already have the keyword `additionalProperties`, or that
 * are part of an intersection, are exempt.
 */
export function closeObjects(schema: JsonSchema): JsonSchema {
  return mapSchemas(schema, (each) => (each.properties === undefined ? each : { additionalProperties: false, ...each }));
}

/** Converts a schema and all schemas in it, except the parts of intersections. */
export function mapSchemas(schema: JsonSchema, convert: (schema: JsonSchema) => JsonSchema): JsonSchema {
  const { properties, patternProperties, items, anyOf } = schema;
  const mapAll = (schemas: Readonly<Record<string, JsonSchema>>) =>
    Object.fromEntries(Object.entries(schemas).map(([key, value]) => [key, mapSchemas(value, convert)]));
  return convert({
    ...schema,
    ...(properties !== undefined && { properties: mapAll(properties) }),
    ...(patternProperties !== undefined && { patternProperties: mapAll(patternProperties) }),
    ...(items !== undefined && { items: mapSchemas(items, convert) }),
    ...(anyOf !== undefined && { anyOf: anyOf.map((each) => mapSchemas(each, convert)) }),
  });
}
