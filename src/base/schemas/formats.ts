import { parseAvro } from './avro/index.ts';
import { parseJsonSchema } from './json/index.ts';
import type { SchemaParser, SchemaType } from './model/format.ts';
import { parseProtobuf } from './protobuf/index.ts';

const parsers: Record<SchemaType, SchemaParser> = { AVRO: parseAvro, JSON: parseJsonSchema, PROTOBUF: parseProtobuf };

/** Parses a schema of any format. */
export const parseSchema: SchemaParser = (text, options) => parsers[text.type](text, options);
export { unknownSchema } from './protobuf/payload/without-schema.ts';
