/** JSON Schema, drafts 4 to 2020-12. */
import { isUtf8 } from 'node:buffer';
import type { Steps } from '#util';
import { type JsonNode, parsePayloadJson, printJson, printJsonInSteps } from '../json-text/index.ts';
import { PayloadError, PayloadLimitError } from '../model/errors.ts';
import type { ComparisonOptions, Incompatibility, ParsedSchema, ParseOptions, SchemaText } from '../model/format.ts';
import { schemaLimits } from '../model/limits.ts';
import { workForPayload } from '../model/payload-work.ts';
import { Budget } from './budget.ts';
import { findIncompatibilities } from './comparison.ts';
import { explainCost, findIgnoredPattern } from './cost.ts';
import { exampleOf } from './example.ts';
import { readSchema } from './read-schema.ts';
import type { Schema } from './schema.ts';
import { toPayloadError, Validator } from './validator.ts';

/**
 * Parses a JSON Schema. A `$ref` can point only into this schema or into the schemas that it references. @throws RegistryError
 * INVALID_SCHEMA
 */
export function* parseJsonSchema(text: SchemaText, options: ParseOptions = {}): Steps<ParsedSchema> {
  const { json, root } = yield* readSchema(text, options);
  return new JsonSchema(json, root);
}

class JsonSchema implements ParsedSchema {
  readonly type = 'JSON';
  /** The `title`, which serializers use as the name of the record. */
  readonly recordNames: readonly string[];
  readonly #json: JsonNode;
  readonly #root: Schema;

  constructor(json: JsonNode, root: Schema) {
    this.#json = json;
    this.#root = root;
    const title = root.annotation('title');
    this.recordNames = title?.type === 'string' ? [title.value] : [];
  }

  canonicalText(normalize: boolean): Steps<string> {
    return printJsonInSteps(this.#json, { sortsKeys: normalize });
  }

  explainCost(): Steps<string | undefined> {
    return explainCost(this.#root);
  }

  findIgnoredPattern(): Steps<string | undefined> {
    return findIgnoredPattern(this.#root);
  }

  findIncompatibilities(writer: ParsedSchema, options: ComparisonOptions): Steps<Incompatibility[]> {
    return findIncompatibilities(this.#root, (writer as JsonSchema).#root, options);
  }

  recordNameOf(): string | undefined {
    return this.recordNames[0];
  }

  validate(bytes: Buffer, start: number, end: number): void {
    this.#read(textOf(bytes.subarray(start, end)));
  }

  decode(payload: Buffer): string {
    return printJson(this.#read(textOf(payload)));
  }

  encode(json: string): Buffer {
    return Buffer.from(printJson(this.#read(json)));
  }

  example(): string {
    return exampleOf(this.#root);
  }

  #read(text: string): JsonNode {
    const node = parsePayloadJson(text, { maxDepth: schemaLimits.maxDepth });
    const failure = new Validator(new Budget(workForPayload(text.length))).check(this.#root, node);
    if (failure !== undefined) throw toPayloadError(failure);
    return node;
  }
}

function textOf(bytes: Buffer): string {
  if (bytes.length > schemaLimits.maxPayloadBytes)
    throw new PayloadLimitError('', `the JSON has more than ${schemaLimits.maxPayloadBytes} bytes`);
  if (!isUtf8(bytes)) throw new PayloadError('', 'expected JSON, but found bytes that are not UTF-8');
  return bytes.toString();
}
