/** Public .proto files, with protoc as the oracle for descriptors and @bufbuild/protobuf as the oracle for payloads. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createFileRegistry, fromBinary, fromJsonString, toBinary, toJson } from '@bufbuild/protobuf';
import { type FileDescriptorProto, FileDescriptorProtoSchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { describe, expect, test } from 'vitest';
import type { SchemaReference } from '#schemas';
import { findBuiltInFile } from '#schemas/protobuf/link/built-in-files.ts';
import { descriptorOf, parse, samples, textOf } from '#schemas/protobuf/testing.ts';
import { createTestRegistry } from '#schemas/testing.ts';
import { runInstalled } from '../../support/installed-program.ts';
import { filesInJars } from './jars.ts';

/** The jars whose files have all their imports. */
const jars =
  /^(protobuf-java|proto-google-common-protos|opentelemetry-proto|protovalidate|grpc-services|hbase-protocol|beam-model|cloudevents)-/;
const publicFiles = filesInJars('.proto').filter(({ jar }) => jars.test(jar));
const texts = new Map([
  ...publicFiles.map(({ path, text }) => [path, text] as const),
  // Public files hardly use groups, defaults and editions.
  ...Object.entries(samples).map(([name, text]) => [`samples/${name}.proto`, text] as const),
  ...['confluent/meta.proto', 'confluent/type/decimal.proto'].map((path) => [path, findBuiltInFile(path)!] as const),
]);

async function compile(files: ReadonlyMap<string, string>) {
  const cwd = mkdtempSync(join(tmpdir(), 'protoc-'));
  try {
    for (const [path, text] of files) {
      mkdirSync(dirname(join(cwd, path)), { recursive: true });
      writeFileSync(join(cwd, path), text);
    }
    const { code, stderr } = await runInstalled('protoc', ['--retain_options', '--include_imports', '-oset', ...files.keys()], { cwd });
    if (code !== 0) throw new Error(`protoc has failed: ${stderr}`);
    return fromBinary(FileDescriptorSetSchema, readFileSync(join(cwd, 'set')));
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

const compiled = await compile(texts);
const oracle = createFileRegistry(compiled);
const descriptors = new Map(compiled.file.map((file) => [file.name, file]));
const base64Of = (path: string) => Buffer.from(toBinary(FileDescriptorProtoSchema, descriptors.get(path)!)).toString('base64');
const readBase64 = (base64: string) => fromBinary(FileDescriptorProtoSchema, Buffer.from(base64, 'base64'));
/** The imports that need a reference. */
const importsOf = (path: string) => descriptors.get(path)!.dependency.filter((name) => findBuiltInFile(name) === undefined);

function allImportsOf(path: string, found: Record<string, string> = {}): Record<string, string> {
  for (const name of importsOf(path)) if (!(name in found)) allImportsOf(name, found)[name] = texts.get(name)!;
  return found;
}

/** A descriptor as JSON with its custom options. protoc writes empty options for a method that ends with `{}`, which mean nothing. */
function comparable(file: FileDescriptorProto): unknown {
  const json = JSON.stringify(toJson(FileDescriptorProtoSchema, { ...file, name: '' }, { registry: oracle }));
  return JSON.parse(json.replaceAll(',"options":{}', ''));
}

const schemas = new Map([...texts].map(([path, text]) => [path, parse(text, allImportsOf(path))]));

test('the jars have more than 100 .proto files from 8 projects', () => {
  expect(publicFiles.length).toBeGreaterThan(100);
  expect(new Set(publicFiles.map(({ jar }) => jar)).size).toBe(8);
});

describe.each([...schemas])('%s', (path, schema) => {
  const imports = allImportsOf(path);

  test('the parsed file has the same descriptor that protoc writes', () => {
    expect(comparable(readBase64(descriptorOf(schema)))).toEqual(comparable(descriptors.get(path)!));
  });

  test('the file has a stable canonical text, and the same normalized text as its descriptor', () => {
    const [text, normalized] = [textOf(schema), textOf(schema, true)];

    expect(textOf(parse(text, imports))).toBe(text);
    expect(textOf(parse(normalized, imports), true)).toBe(normalized);
    expect(textOf(parse(base64Of(path), imports), true)).toBe(normalized);
  });

  test('example messages of the file survive a round trip, and encode to the same bytes as in @bufbuild/protobuf', () => {
    for (const name of schema.recordNames) {
      const example = schema.example(name);
      const payload = schema.encode(example, name);
      schema.validate(payload, 0, payload.length);
      expect([schema.recordNameOf(payload), schema.decode(payload)]).toEqual([name, example]);

      // Protobuf's own JSON has another form for an empty Any and for Confluent's decimal.
      const json = example.replaceAll('{"type_url":"","value":""}', '{}').replaceAll('"12.30"', '{"value":"BM4=","precision":4,"scale":2}');
      const type = oracle.getMessage(name)!;
      const expected = Buffer.from(toBinary(type, fromJsonString(type, json, { registry: oracle })));
      expect(payload.subarray(payload.length - expected.length).toString('hex'), name).toBe(expected.toString('hex'));
    }
  });
});

test.each([false, true])('protoc compiles the canonical texts to the same definitions, with normalize=%s', async (normalize) => {
  const { file: files } = await compile(new Map([...schemas].map(([path, schema]) => [path, textOf(schema, normalize)])));

  for (const file of files.filter(({ name }) => schemas.has(name))) {
    const descriptor = Buffer.from(toBinary(FileDescriptorProtoSchema, file)).toString('base64');
    expect(textOf(parse(descriptor, allImportsOf(file.name)), true)).toBe(textOf(schemas.get(file.name)!, true));
  }
});

test.each([...texts.keys()].filter((path) => path.startsWith('google/type/')))("the built-in %s has Google's definitions", (path) => {
  const builtIn = readBase64(descriptorOf(parse(findBuiltInFile(path)!)));

  expect(comparable(builtIn)).toEqual(comparable({ ...descriptors.get(path)!, options: undefined }));
});

test('each file registers with its references, and is found again by its text and by its descriptors', async () => {
  const registry = createTestRegistry();

  // protoc lists each file after its imports.
  for (const { name: path } of compiled.file.filter(({ name }) => texts.has(name))) {
    const references: SchemaReference[] = importsOf(path).map((name) => ({ name, subject: name, version: 1 }));
    const request = (schema: string) => ({ schemaType: 'PROTOBUF', schema, references });
    const { id } = await registry.register(path, request(texts.get(path)!), { normalize: true });
    const stored = await registry.getSchema(id);
    const serialized = await registry.getSchema(id, { format: 'serialized' });

    for (const schema of [stored.schema, serialized.schema, base64Of(path)])
      expect(await registry.lookUp(path, request(schema), { normalize: true }), path).toMatchObject({ id, version: 1 });
    expect(await registry.checkCompatibility(path, 1, request(base64Of(path))), path).toEqual([]);
  }
});
