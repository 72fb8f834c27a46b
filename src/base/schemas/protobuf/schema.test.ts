import { createFileRegistry, fromBinary, toBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema, file_google_protobuf_type } from '@bufbuild/protobuf/wkt';
import { describe, expect, test } from 'vitest';
import { descriptorOf, parse, proto3, samples, textOf } from './testing.ts';

const readDescriptor = (base64: string) => fromBinary(FileDescriptorProtoSchema, Buffer.from(base64, 'base64'));

describe('canonical text', () => {
  const text = `// A comment
    syntax = 'proto3'; option java_package = "b"; import "google/type/date.proto"; option go_package = "a";
    enum E { A = 0; } package p; import "google/protobuf/empty.proto";
    message M { /* another */ N n = 2 [json_name = "x", deprecated = true]; oneof o { E e = 4; bool b = 3; } message N {} map<string,N> m = 1; }
    message L {}`;

  test('the canonical text has no comments, and its order is syntax, package, imports, options, messages, enums', () => {
    expect(textOf(parse(text))).toBe(`syntax = "proto3";
package p;

import "google/type/date.proto";
import "google/protobuf/empty.proto";

option java_package = "b";
option go_package = "a";

message M {
  N n = 2 [
    json_name = "x",
    deprecated = true
  ];

  message N {}

  map<string, N> m = 1;

  oneof o {
    E e = 4;
    bool b = 3;
  }
}
message L {}
enum E {
  A = 0;
}
`);
  });

  test('normalization sorts imports, options and fields, qualifies type names, and keeps the order of messages', () => {
    expect(textOf(parse(text), true)).toBe(`syntax = "proto3";
package p;

import "google/protobuf/empty.proto";
import "google/type/date.proto";

option go_package = "a";
option java_package = "b";

message M {
  message N {}

  map<string, .p.M.N> m = 1;
  .p.M.N n = 2 [
    deprecated = true,
    json_name = "x"
  ];

  oneof o {
    bool b = 3;
    .p.E e = 4;
  }
}
message L {}
enum E {
  A = 0;
}
`);
  });

  describe.each(Object.entries(samples))('of a file in %s', (_, sample) => {
    test.each([false, true])('the canonical text stays the same when it is parsed and printed again, with normalize=%s', (normalize) => {
      const canonical = textOf(parse(sample), normalize);

      expect(textOf(parse(canonical), normalize)).toBe(canonical);
      expect(textOf(parse(canonical), true)).toBe(textOf(parse(sample), true));
    });

    test('a .proto text and its descriptor have the same normalized text', () => {
      const fromDescriptor = parse(descriptorOf(parse(sample)));

      expect(textOf(fromDescriptor, true)).toBe(textOf(parse(sample), true));
      expect(textOf(parse(textOf(fromDescriptor)), true)).toBe(textOf(parse(sample), true));
    });
  });

  test.each([false, true])(
    'the canonical text keeps the order of nested messages relative to map entries, with normalize=%s',
    (normalize) => {
      const schema = parse(proto3('message M { message A {} map<bool, A> b = 2; message C {} map<bool, A> d = 1; message E {} }'));

      const { nestedType } = readDescriptor(descriptorOf(parse(textOf(schema, normalize)))).messageType[0]!;

      expect(nestedType.map(({ name }) => name.replace(/.Entry/, 'map'))).toEqual(['A', 'map', 'C', 'map', 'E']);
    },
  );

  test('the canonical text turns an explicit map entry message, as other registries print it, into a map field', () => {
    const entry = 'message TagsEntry { option map_entry = true; string key = 1; int32 value = 2; }';

    expect(textOf(parse(proto3(`message M { repeated .M.TagsEntry tags = 1; ${entry} }`)))).toContain(
      '{\n  map<string, int32> tags = 1;\n}',
    );
  });

  test('an option whose definition is not imported stays in the canonical text, but is omitted from the descriptor', () => {
    const schema = parse(proto3('option (scalapb.options) = { flat_package: true }; message M {}'));

    expect(textOf(schema, true)).toContain('option (scalapb.options) = {\n  flat_package: true\n};');
    expect(readDescriptor(descriptorOf(schema)).options).toBeUndefined();
  });

  test('the visibility and the option imports of edition 2024 are kept, also after conversion to a descriptor', () => {
    const text = 'edition = "2024";\n\nimport option "confluent/meta.proto";\n\nlocal message M {}\nexport enum E {\n  A = 0;\n}\n';

    expect(textOf(parse(descriptorOf(parse(text))))).toBe(text);
  });
});

describe('a descriptor', () => {
  test('a descriptor has resolved types, map entries, oneofs for optional fields, and JSON names', () => {
    const text = proto3('package p; message M { optional E my_e = 1; map<int32, M> by_id = 2; oneof o { bool b = 3; } } enum E { A = 0; }');

    const file = readDescriptor(descriptorOf(parse(text)));

    expect(file).toMatchObject({ name: 'test.proto', package: 'p', syntax: 'proto3' });
    expect(file.messageType[0]).toMatchObject({
      field: [
        { name: 'my_e', jsonName: 'myE', type: 14, typeName: '.p.E', proto3Optional: true, oneofIndex: 1 },
        { name: 'by_id', label: 3, type: 11, typeName: '.p.M.ByIdEntry' },
        { name: 'b', oneofIndex: 0 },
      ],
      nestedType: [{ name: 'ByIdEntry', options: { mapEntry: true }, field: [{ type: 5 }, { typeName: '.p.M' }] }],
      oneofDecl: [{ name: 'o' }, { name: '_my_e' }],
    });
    expect(createFileRegistry(file, () => undefined).getMessage('p.M')!.field['byId']!.fieldKind).toBe('map');
  });

  test('a descriptor from protoc is unchanged after it was stored as text and converted back', () => {
    const original = toBinary(FileDescriptorProtoSchema, { ...file_google_protobuf_type.proto, name: 'test.proto' });

    const stored = textOf(parse(Buffer.from(original).toString('base64')));

    expect(readDescriptor(descriptorOf(parse(stored)))).toEqual(fromBinary(FileDescriptorProtoSchema, original));
  });

  test('can be a reference', () => {
    const imports = { 'a.proto': descriptorOf(parse(proto3('package a; message A { int32 n = 1; }'))) };

    expect(parse(proto3('import "a.proto"; message B { a.A a = 1; }'), imports).example()).toBe('{"a":{"n":1}}');
  });
});

describe('imports', () => {
  test.each([
    ['google/protobuf/api.proto', 'google.protobuf.Api'],
    ['google/protobuf/descriptor.proto', 'google.protobuf.FileDescriptorProto'],
    ['google/type/datetime.proto', 'google.type.DateTime'],
    ['google/type/month.proto', 'google.type.Month'],
    ['google/type/postal_address.proto', 'google.type.PostalAddress'],
    ['confluent/meta.proto', 'confluent.Meta'],
    ['confluent/type/variant.proto', 'confluent.type.Variant'],
    ['confluent/types/decimal.proto', 'confluent.type.Decimal'],
  ])('a schema can import the built-in file %s without a reference', (path, type) => {
    const schema = parse(proto3(`import "${path}"; message M { ${type} value = 1; }`));

    expect(schema.decode(schema.encode(schema.example()))).toBe(schema.example());
  });

  test('a reference replaces a built-in file', () => {
    const imports = { 'google/protobuf/timestamp.proto': proto3('package google.protobuf; message Timestamp { string text = 1; }') };

    const schema = parse(proto3('import "google/protobuf/timestamp.proto"; message M { google.protobuf.Timestamp at = 1; }'), imports);

    expect(schema.example()).toBe('{"at":{"text":"text"}}');
  });

  test('an indirect import is visible only if it is public', () => {
    const text = proto3('import "b.proto"; message M { A a = 1; }');
    const a = proto3('message A {}');

    expect(parse(text, { 'a.proto': a, 'b.proto': 'import public "a.proto";' }).recordNames).toEqual(['M']);
    expect(() => parse(text, { 'a.proto': a, 'b.proto': 'import "a.proto";' })).toThrow('Add: import "a.proto";');
  });

  test('the message for an error in a referenced schema contains the name of the reference', () => {
    expect(() => parse('import "a.proto";', { 'a.proto': 'message {' })).toThrow('In the reference "a.proto": Invalid schema at line 1');
  });
});

describe('an invalid schema', () => {
  test('an invalid schema gets the error 42201, with the line and column', () => {
    expect(() => parse('syntax = "proto3";\nmessage M {\n  string a = 1\n}')).toThrow(
      expect.objectContaining({ errorCode: 42201, message: 'Invalid schema at line 4, column 1: expected ";", but found "}".' }),
    );
  });

  test.each([
    ['', 'expected a .proto file'],
    ['garbage', 'neither a .proto file nor a valid FileDescriptorProto'],
    ['{"type":"string"}', 'expected message, enum'],
    ['syntax = "proto4";', 'Use proto2 or proto3'],
    ['message M { /* a', 'the comment does not end'],
    ['option a = "\\q";', 'invalid escape'],
    [proto3('message M { int32 a = 0; }'), 'a field number must be from 1 to 536870911'],
    [proto3('message M { int32 a = 1; bool b = 1; }'), 'fields a and b both have the number 1'],
    [proto3('message M { int32 a = 1; bool a = 2; }'), 'field M.a is defined twice'],
    [proto3('message M { map<float, bool> a = 1; }'), 'the keys of map a must be'],
    [proto3('message M { oneof o { repeated bool a = 1; } }'), 'cannot have a label'],
  ])('%j is rejected, even if it is registered: %s', (text, message) => {
    expect(() => parse(text, {}, { isRegistered: true })).toThrow(message);
  });

  test.each([
    [proto3('import "a.proto";'), 'the import "a.proto" has no reference'],
    [proto3('message M { strin a = 1; }'), 'the type strin of a is not defined; did you mean "string"?'],
    [proto3('message M {} message M {}'), 'M is already defined'],
    [proto3('enum A { X = 0; } enum B { X = 0; }'), 'Enum values share one scope'],
    [proto3('enum A { X = 1; }'), 'the first value of enum A must be 0'],
    [proto3('enum A { X = 0; Y = 0; }'), 'allow_alias'],
    [proto3('message M { reserved 1 to 3; bool a = 2; }'), 'the number 2 of a is reserved'],
    [proto3('message M { reserved "a"; bool a = 2; }'), 'the name a is reserved'],
    [proto3('message M { reserved 1 to 3, 3; }'), 'two ranges of M contain the number 3'],
    [proto3('message M { bool a = 19000; }'), 'reserves the numbers 19000'],
    [proto3('message M { bool a_b = 1; bool aB = 2; }'), 'both have the JSON name "aB"'],
    [proto3('message M { required bool a = 1; }'), 'only proto2 has required fields'],
    [proto3('message M { optional bool a = 1 [default = true]; }'), 'cannot have a default'],
    [proto3('message M { bool a = 1 [packed = true]; }'), 'cannot be packed'],
    [proto3('message M { oneof o {} }'), 'oneof o has no fields'],
    [proto3('option java_package = 1;'), 'option java_package is invalid: expected a value of the type string'],
    ['package google.type.Date; import "google/type/date.proto";', 'Rename the package'],
    ['enum E { A = 1; } message M { map<bool, E> a = 1; }', 'because a map uses the enum'],
    ['message M { bool a = 1; }', 'field a has no label'],
    ['message M { optional int32 a = 1 [default = "x"]; }', 'expected a value of the type int32'],
    ['message M { extensions 5; } extend M { optional bool a = 6; }', 'M has no extension range with the number 6'],
  ])('%j is rejected as a new schema, but accepted if it is already registered: %s', (text, message) => {
    expect(() => parse(text)).toThrow(message);
    expect(textOf(parse(text, {}, { isRegistered: true }))).not.toBe('');
  });
});
