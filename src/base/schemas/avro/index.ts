/** Avro schemas. Canonical text and compatibility follow Apache Avro 1.12 for Java, which Confluent's registry uses. */
import assert from 'node:assert/strict';
import type { Steps } from '#util';
import { didYouMean, parsePayloadJson, quote } from '../json-text/index.ts';
import { PayloadError } from '../model/errors.ts';
import type { ComparisonOptions, Incompatibility, ParsedSchema, SchemaParser } from '../model/format.ts';
import { ByteReader, ByteWriter } from './binary.ts';
import { findIncompatibilities } from './compatibility.ts';
import { explainCost } from './cost.ts';
import { decode } from './decode.ts';
import { encode } from './encode.ts';
import { createExample } from './example.ts';
import { Mismatch } from './mismatch.ts';
import { type AvroSchema, parseTypes } from './parse.ts';
import { printSchema } from './print.ts';
import { type AvroType, isNamed, type NamedType, nameOf } from './types.ts';
import { validate } from './validate.ts';

/** Parses an Avro schema, and the schemas that it references. */
export const parseAvro: SchemaParser = function* (text, options) {
  return new ParsedAvro(yield* parseTypes(text, options?.isRegistered === true));
};

class ParsedAvro implements ParsedSchema {
  readonly type = 'AVRO';
  /** If the schema is a union, the names of the branches that are named types. */
  readonly recordNames: readonly string[];
  readonly #root: AvroType;
  readonly #referenced: readonly NamedType[];

  constructor({ root, referenced }: AvroSchema) {
    this.#root = root;
    this.#referenced = referenced;
    this.recordNames = (root.kind === 'union' ? root.branches : [root]).filter(isNamed).map(nameOf);
  }

  canonicalText(normalize: boolean): Steps<string> {
    return printSchema(this.#root, this.#referenced, normalize);
  }

  resolvedText(normalize: boolean): Steps<string> {
    return printSchema(this.#root, [], normalize);
  }

  explainCost(): Steps<string | undefined> {
    return explainCost(this.#root);
  }

  findIncompatibilities(writer: ParsedSchema, { readerIsNew }: ComparisonOptions): Steps<Incompatibility[]> {
    assert(writer instanceof ParsedAvro);
    return findIncompatibilities(this.#root, writer.#root, readerIsNew);
  }

  recordNameOf(payload: Buffer): string | undefined {
    const root = this.#root;
    if (root.kind !== 'union') return this.recordNames[0];
    const index = withPayloadErrors(() => new ByteReader(payload, 0, payload.length).readIndex(root.branches.length, 'branches'));
    const branch = root.branches[index]!;
    return isNamed(branch) ? branch.fullName : undefined;
  }

  validate(bytes: Buffer, start: number, end: number): void {
    if (this.#root.kind !== 'bytes') withPayloadErrors(() => validate(this.#root, bytes, start, end));
  }

  decode(payload: Buffer): string {
    return withPayloadErrors(() => decode(this.#root, this.#root.kind === 'bytes' ? withLength(payload) : payload));
  }

  encode(json: string, recordName?: string): Buffer {
    const payload = withPayloadErrors(() => encode(this.#root, parsePayloadJson(json), json.length, this.#branchNamed(recordName)));
    return this.#root.kind === 'bytes' ? withoutLength(payload) : payload;
  }

  example(recordName = this.recordNames[0]): string {
    return createExample(this.#root, this.#branchNamed(recordName));
  }

  /** Returns the index of the branch with this name, if the schema is a union. */
  #branchNamed(name: string | undefined): number | undefined {
    if (name === undefined) return undefined;
    if (!this.recordNames.includes(name))
      throw new PayloadError('', `the schema has no type ${quote(name)}${didYouMean(name, this.recordNames)}`);
    return this.#root.kind === 'union' ? this.#root.branches.findIndex((branch) => nameOf(branch) === name) : undefined;
  }
}

/** Removes the length prefix from an encoded `bytes` value. If the whole schema is `bytes`, Confluent's serializers omit this prefix. */
function withoutLength(value: Buffer): Buffer {
  const reader = new ByteReader(value, 0, value.length);
  return reader.readBytes(reader.readLength());
}

function withLength(payload: Buffer): Buffer {
  const writer = new ByteWriter();
  writer.writeInt(payload.length);
  writer.writeBytes(payload);
  return writer.finish();
}

function withPayloadErrors<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    throw Mismatch.toPayloadError(error);
  }
}
