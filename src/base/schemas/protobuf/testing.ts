import { finishSteps } from '#util';
import type { ParsedSchema, ParseOptions } from '../model/format.ts';
import { parseProtobuf } from './index.ts';

/** @param imports the text of each reference, by its path */
export function parse(schema: string, imports: Record<string, string> = {}, options?: ParseOptions): ParsedSchema {
  const references = Object.entries(imports).map(([name, schema]) => ({ name, schema }));
  return finishSteps(parseProtobuf({ type: 'PROTOBUF', schema, references }, options));
}

export const proto3 = (definitions: string): string => `syntax = "proto3"; ${definitions}`;
export const textOf = (schema: ParsedSchema, normalize = false): string => finishSteps(schema.canonicalText(normalize));
export const descriptorOf = (schema: ParsedSchema): string => finishSteps(schema.serializedText!('test.proto'));
export const bytes = (hex: string): Buffer => Buffer.from(hex.replaceAll(' ', ''), 'hex');

/** Files that use each part of the language. */
export const samples = {
  proto3: `syntax = "proto3";
    package shop.v1;
    import "google/protobuf/timestamp.proto"; import "confluent/meta.proto"; import "google/protobuf/struct.proto";
    import public "google/type/money.proto"; import "google/protobuf/any.proto"; import "confluent/type/decimal.proto";
    option java_package = "com." 'shop'; option optimize_for = SPEED;
    message Order {
      message Item { sint64 count = 2; string name = 1 [json_name = "title", deprecated = true]; }
      reserved 20 to 30, 19; reserved "old";
      option (confluent.message_meta) = { doc: "An \\"order\\"\\n" tags: ["a", "b"] params [{ key: "z" value: "" }, { key: "a" value: "1" }] };
      string order_id = 1 [(confluent.field_meta).tags = "PII", (confluent.field_meta).tags = "é"];
      map<string, Item> items = 3;
      message Note { optional int32 stars = 1; repeated fixed32 codes = 2; repeated bool flags = 3 [packed = false]; }
      oneof payment { google.type.Money cash = 5; bytes token = 4; }
      optional double weight = 2;
      google.protobuf.Timestamp at = 6; State state = 7; repeated Note notes = 8; Order parent = 9;
      google.protobuf.Struct extra = 10; google.protobuf.Any any = 11; confluent.type.Decimal price = 12; map<int64, State> states = 13;
    }
    enum State { option allow_alias = true; NEW = 0; PAID = 1; DONE = 1 [deprecated = true]; LOST = -1; reserved 5 to max; }
    service Shop { rpc Buy (Order) returns (stream Order.Item); rpc Get (stream Order) returns (Order) { option idempotency_level = IDEMPOTENT; } }`,
  proto2: `package old;
    import "google/protobuf/descriptor.proto";
    message Rule { optional float min = 1; repeated Rule any = 2; optional group Limit = 3 { optional uint64 max = 1; } extensions 10 to 20; }
    extend google.protobuf.FieldOptions { optional Rule rule = 50000; repeated sint32 marks = 50001; }
    extend Rule { optional string why = 10; }
    message Search {
      required string query = 1 [default = "a\\x01\\u00e9", (rule) = { min: -inf any < min: 0.1 > Limit { max: 0xFF } [old.why]: "x" }];
      optional bytes raw = 2 [default = "\\377\\0"]; optional double rate = 3 [default = -1.50e3, (marks) = -1, (marks) = 2];
      optional int64 big = 4 [default = -0x10]; optional Kind kind = 5 [default = B]; repeated int32 packed = 6 [packed = true];
      repeated group Result = 7 { required string url = 1; }
      oneof choice { group Pick = 8 { optional bool on = 1 [default = true]; } float f = 9; }
      enum Kind { A = 1; B = 2; }
      extensions 100 to max;
      extend Search { optional int32 page = 100; }
    }
    extend Search { optional group Extra = 101 { optional int32 a = 1; } }
    message Last {}`,
  editions: `edition = "2023";
    package next;
    option features.field_presence = IMPLICIT;
    message Event {
      int32 id = 1 [features.field_presence = LEGACY_REQUIRED]; string name = 2;
      int32 level = 3 [features.field_presence = EXPLICIT, default = 3];
      repeated int32 packed = 4; repeated int32 expanded = 5 [features.repeated_field_encoding = EXPANDED];
      Event cause = 6 [features.message_encoding = DELIMITED]; map<bool, Event> others = 7;
      reserved gone;
    }
    enum Closed { option features.enum_type = CLOSED; ONE = 1; }`,
};
