import type { JsonSchema } from '../route/json-schema.ts';
import type { OpenApiDocument, Operation } from './openapi.ts';
import { printType } from './print-type.ts';

type Schemas = OpenApiDocument['components']['schemas'];

/** Example values for parameters and keys without an example in their schema. */
const examples: Readonly<Record<string, unknown>> = {
  topic: 'orders',
  topics: ['orders'],
  name: 'orders',
  group: 'billing',
  user: 'alice',
  broker: 1,
  quotas: { producer_byte_rate: 1048576 },
  value: 'Hello',
  partition: 0,
  offset: 0,
};

/** The server in example commands. The documentation replaces it with the address that its reader has used. */
export const exampleServer = 'localhost:8080';

/** Creates a curl command that calls the route. It has only the parameters that are required or have an example. */
export function exampleCommand(method: string, path: string, { parameters, requestBody }: Operation, schemas: Schemas): string {
  const url = parameters.reduce((text, { name, in: place, required, schema }) => {
    const value = encodeURIComponent(String([exampleOf(name, schema, schemas)].flat()[0]));
    if (place === 'path') return text.replace(`{${name}}`, value);
    return place === 'query' && (required || schema.examples !== undefined)
      ? `${text}${text.includes('?') ? '&' : '?'}${name}=${value}`
      : text;
  }, `${exampleServer}${path}`);
  const body = requestBody === undefined ? '' : exampleBody(requestBody, schemas);
  const flag = method === (body === '' ? 'GET' : 'POST') ? '' : ` -X ${method}`;
  return `curl${flag}${body} ${/[?&]/.test(url) ? `'${url}'` : url}`;
}

/** Creates the options of curl that send a body. Does not use --json, which needs curl 7.82 or later. */
function exampleBody({ content }: NonNullable<Operation['requestBody']>, schemas: Schemas): string {
  const json = content['application/json'];
  if (json === undefined) return " -H 'content-type: text/plain' -d Hello";
  return ` -H 'content-type: application/json' -d '${JSON.stringify(exampleOf('body', json.schema, schemas)).replaceAll("'", "'\\''")}'`;
}

/** Creates an example value for a schema. An example object has the required keys, or only the first key if no key is required. */
function exampleOf(name: string, schema: JsonSchema, schemas: Schemas): unknown {
  if (schema.$ref !== undefined) return exampleOf(name, schemas[printType(schema)]!, schemas);
  const { examples: given, default: initial, const: value, enum: values, anyOf, properties, required = [], items, type } = schema;
  const known = given?.[0] ?? examples[name] ?? initial ?? value ?? values?.[0];
  if (known !== undefined) return known;
  if (anyOf !== undefined) return exampleOf(name, anyOf[0]!, schemas);
  if (properties !== undefined) {
    const keys = required.length > 0 ? required : Object.keys(properties).slice(0, 1);
    return Object.fromEntries(keys.map((key) => [key, exampleOf(key, properties[key]!, schemas)]));
  }
  if (type === 'array') return [exampleOf(name, items ?? {}, schemas)];
  if (type === 'integer' || type === 'number') return schema.minimum ?? 0;
  if (type === 'boolean') return true;
  return type === 'object' ? {} : name;
}
