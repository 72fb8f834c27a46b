import { decodeRecord, RecordDecoder, type RecordSchemas, type SchemaAccess } from '#client';
import type { LogRecord } from '#protocol';
import { mergeTypes, type ParsedSchema, type RecordPart, type ValueType } from '#schemas';
import { getOrInsert, UnavailableError } from '#util';
import type { ExportedRecord, PartTypes, TypedPart } from './table.ts';

/** Decodes the records of an export, and finds the types of its columns. Methods throw UserError if the registry fails. */
export class ExportSchemas {
  readonly #topic: string;
  readonly #access: SchemaAccess;
  readonly #decoder: RecordDecoder;
  /** Caches the types of each schema, by the name of the Protobuf message. */
  readonly #types = new WeakMap<ParsedSchema, Map<string | undefined, ValueType | undefined>>();

  constructor(topic: string, access: SchemaAccess) {
    this.#topic = topic;
    this.#access = access;
    this.#decoder = new RecordDecoder(access);
  }

  /** Decodes a record. Returns a promise only if a schema must be loaded first. */
  decode(partition: number, record: LogRecord): ExportedRecord | Promise<ExportedRecord> {
    const decodeWith = (schemas: RecordSchemas = {}): ExportedRecord => {
      const decoded = decodeRecord(record, schemas);
      const typed = (part: RecordPart): TypedPart | undefined => {
        const [schema, result] = [schemaOf(schemas[part]), decoded[part]];
        return schema && result && 'json' in result ? { ...result, type: this.#typeOf(schema, result.schema.message) } : result;
      };
      return { partition, record, key: typed('key'), value: typed('value') };
    };
    const schemas = this.#decoder.findSchemas(this.#topic, record);
    return schemas instanceof Promise ? schemas.then(decodeWith) : decodeWith(schemas);
  }

  /**
   * Finds the types of the key and the value. Merges all schema versions of the topic's subjects, latest first, and then the schemas of
   * `firstRecords`. For Protobuf, `firstRecords` also determine which message types are used.
   */
  async findTypes(firstRecords: readonly ExportedRecord[]): Promise<PartTypes> {
    const find = async (part: RecordPart) => {
      const seen = firstRecords.map((each) => each[part]).filter((each) => each !== undefined && 'json' in each);
      const messages = new Set(seen.length === 0 ? [undefined] : seen.map(({ schema }) => schema.message));
      const types: (ValueType | undefined)[] = [];
      const ids = (await this.#access.hasRegistry()) ? await this.#decoder.findOwnIds(this.#topic, part) : [];
      for (const id of ids) {
        const schema = schemaOf(await this.#decoder.lookUp(this.#topic, part, id));
        if (schema !== undefined) for (const message of messages) types.push(this.#typeOf(schema, message));
      }
      const all = [...new Set([...types, ...seen.map(({ type }) => type)])].filter((type) => type !== undefined);
      return all.length === 0 ? undefined : all.reduce(mergeTypes);
    };
    return { key: await find('key'), value: await find('value') };
  }

  #typeOf(schema: ParsedSchema, message: string | undefined): ValueType | undefined {
    const types = getOrInsert(this.#types, schema, () => new Map());
    if (!types.has(message)) types.set(message, schema.valueType(message));
    return types.get(message);
  }
}

function schemaOf(found: RecordSchemas['key']): ParsedSchema | undefined {
  if (found === undefined || !('error' in found)) return found?.schema;
  if ('hasFailed' in found) throw new UnavailableError(found.error, { help: 'To export the bytes instead, add --no-decode.' });
  return undefined;
}
