import { bytesToJson, doubleToJson, floatToJson } from '../json-text/index.ts';
import { checkJsonLength, PayloadWork, workForPayload } from '../model/payload-work.ts';
import { ByteReader } from './binary.ts';
import type { LogicalType } from './logical-types.ts';
import { deeper, freeRecordWork, Mismatch } from './mismatch.ts';
import { type AvroType, perType, type RecordType, type UnionType } from './types.ts';
import { unionToJson } from './unions.ts';

/** Converts a payload to compact JSON. @throws Mismatch */
export function decode(type: AvroType, payload: Buffer): string {
  const reader = new ByteReader(payload, 0, payload.length);
  const json = limited(new Decoder(reader).value(type, 0));
  reader.expectEnd();
  return json;
}

/** The JSON text to print before the value of each field of a record type. */
const keysOf = perType(({ fields }: RecordType) => fields.map(({ name }, index) => `${index > 0 ? ',' : ''}${JSON.stringify(name)}:`));

/**
 * Extra work that is charged for a date or decimal. Such a value is slow to format, but may take only one byte in the payload. A plain
 * value costs one unit.
 */
const logicalWork = 4;

class Decoder {
  readonly #reader: ByteReader;
  readonly #budget: PayloadWork;
  /** The key of the most recently decoded record or map, if that value has exactly one key. */
  #onlyKey: string | undefined;

  constructor(reader: ByteReader) {
    this.#reader = reader;
    this.#budget = new PayloadWork(workForPayload(reader.bytes.length));
  }

  value(type: AvroType, depth: number): string {
    const reader = this.#reader;
    switch (type.kind) {
      case 'null':
        return 'null';
      case 'boolean':
        return String(reader.readBoolean());
      case 'int':
      case 'long': {
        const value = type.kind === 'int' ? reader.readInt() : reader.readLong();
        return type.logical === undefined ? String(value) : this.#logical(type.logical, BigInt(value));
      }
      case 'float':
        return floatToJson(reader.bytes.readFloatLE(reader.skip(4)));
      case 'double':
        return doubleToJson(reader.bytes.readDoubleLE(reader.skip(8)));
      case 'string':
        return JSON.stringify(reader.readString());
      case 'bytes':
      case 'fixed': {
        const start = reader.skip(type.kind === 'fixed' ? type.size : reader.readLength());
        if (type.logical !== undefined) return this.#logical(type.logical, reader.bytes.subarray(start, reader.position));
        return bytesToJson(reader.bytes, start, reader.position);
      }
      case 'enum':
        return JSON.stringify(type.symbols[reader.readIndex(type.symbols.length, 'symbols')]);
      case 'union':
        return this.#union(type, depth);
      case 'record':
        return this.#record(type, deeper(depth));
      case 'array':
        return this.#array(type.items, deeper(depth));
      case 'map':
        return this.#map(type.items, deeper(depth));
    }
  }

  #logical<Value>(type: LogicalType<Value>, value: Value): string {
    this.#budget.spend(logicalWork);
    return type.toJson(value);
  }

  #union(type: UnionType, depth: number): string {
    const index = this.#reader.readIndex(type.branches.length, 'branches');
    const json = this.value(type.branches[index]!, depth);
    return unionToJson(type, index, json, this.#onlyKey);
  }

  #record(type: RecordType, depth: number): string {
    const { fields } = type;
    const keys = keysOf(type);
    this.#budget.spend(fields.length);
    const start = this.#reader.position;
    let json = '{';
    let index = 0;
    try {
      for (; index < fields.length; index++) json = limited(json + keys[index] + this.value(fields[index]!.type, depth));
    } catch (error) {
      throw Mismatch.within(fields[index]!.name, error);
    }
    if (this.#reader.position === start && fields.length > 0) this.#budget.spend(freeRecordWork);
    this.#onlyKey = fields.length === 1 ? fields[0]!.name : undefined;
    return `${json}}`;
  }

  #array(items: AvroType, depth: number): string {
    let json = '[';
    let index = 0;
    try {
      for (let count = this.#reader.readBlockCount(); count > 0; count = this.#reader.readBlockCount()) {
        this.#budget.spend(count);
        for (; count > 0; count--, index++) json = limited(json + (index > 0 ? ',' : '') + this.value(items, depth));
      }
    } catch (error) {
      throw Mismatch.within(index, error);
    }
    return `${json}]`;
  }

  #map(values: AvroType, depth: number): string {
    let json = '';
    let onlyKey: string | undefined;
    for (let count = this.#reader.readBlockCount(); count > 0; count = this.#reader.readBlockCount()) {
      this.#budget.spend(count);
      for (; count > 0; count--) {
        const key = this.#reader.readString();
        onlyKey = json === '' || key === onlyKey ? key : undefined;
        try {
          json = limited(`${json}${json === '' ? '' : ','}${JSON.stringify(key)}:${this.value(values, depth)}`);
        } catch (error) {
          throw Mismatch.within(key, error);
        }
      }
    }
    this.#onlyKey = onlyKey;
    return `{${json}}`;
  }
}

function limited(json: string): string {
  checkJsonLength(json.length);
  return json;
}
