import type { SchemaType } from '../../../registry.ts';

/** The text with which the editor starts for a new subject. */
export const templates: Readonly<Record<SchemaType, string>> = {
  AVRO: `{
  "type": "record",
  "name": "Order",
  "fields": [
    {"name": "item", "type": "string"},
    {"name": "count", "type": "int", "default": 1}
  ]
}`,
  PROTOBUF: `syntax = "proto3";

message Order {
  string item = 1;
  int32 count = 2;
}`,
  // The template forbids additional properties. Otherwise, adding an optional property later would be an incompatible change.
  JSON: `{
  "type": "object",
  "properties": {
    "item": {"type": "string"},
    "count": {"type": "integer"}
  },
  "required": ["item"],
  "additionalProperties": false
}`,
};
