import type { SchemaValidation } from '#metadata';
import type { RecordObserver } from '#protocol';
import { guidHeaderLength, type RecordPart, readGuidHeader, readIdPrefix, type SchemaId, schemaIdHeaders } from '#schemas/model/wire.ts';

/** Maximum number of distinct schema ids in a batch. The scan stops if it finds more. */
const maxIds = 100;

/**
 * Collects the schema ids of a batch during the pass that checks the batch's structure. A batch with known ids then needs no second pass
 * and no second decompression. The scan never rejects a batch: if it cannot prove that the batch is valid, `RecordChecker` decides.
 */
export class SchemaIdScan implements RecordObserver {
  readonly key: PartScan | undefined;
  readonly value: PartScan | undefined;

  constructor({ key, value }: SchemaValidation) {
    this.key = key && new PartScan('key');
    this.value = value && new PartScan('value');
  }

  onHeader(bytes: Buffer, keyAt: number, keySize: number, valueAt: number, valueSize: number): void {
    this.key?.onHeader(bytes, keyAt, keySize, valueAt, valueSize);
    this.value?.onHeader(bytes, keyAt, keySize, valueAt, valueSize);
  }

  onRecord(bytes: Buffer, keyAt: number, keySize: number, valueAt: number, valueSize: number): void {
    this.key?.onData(bytes, keyAt, valueSize < 0 ? -1 : keySize);
    this.value?.onData(bytes, valueAt, valueSize);
  }

  onSkippedRecord(): void {
    for (const part of [this.key, this.value]) if (part !== undefined) part.isComplete = false;
  }
}

/** Collects the schema ids of either the keys or the values of a batch. */
class PartScan {
  readonly ids: SchemaId[] = [];
  /** Whether every record is known to have a schema id that is in {@link ids}. */
  isComplete = true;
  readonly #headerName: Pattern;
  /** Whether the last schema header of the current record has a GUID. */
  #hasGuid = false;
  #lastId = 0;
  #lastHeader: Pattern | undefined;
  #viewed: { readonly bytes: Buffer; readonly view: DataView } | undefined;

  constructor(part: RecordPart) {
    this.#headerName = headerNames[part];
  }

  onHeader(bytes: Buffer, keyAt: number, keySize: number, valueAt: number, valueSize: number): void {
    if (keySize !== this.#headerName.length || !this.isComplete) return;
    if (this.#viewed?.bytes !== bytes) this.#viewed = { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length) };
    const { view } = this.#viewed;
    if (!this.#headerName.isAt(view, keyAt)) return;
    this.#hasGuid = valueSize >= guidHeaderLength;
    if (!this.#hasGuid || this.#lastHeader?.isAt(view, valueAt)) return;
    const header = bytes.subarray(valueAt, valueAt + guidHeaderLength);
    this.#lastHeader = new Pattern(header);
    this.#add(readGuidHeader(header));
  }

  /** @param size size of the key or value in bytes; -1 if there is nothing to validate */
  onData(bytes: Buffer, at: number, size: number): void {
    if (this.#hasGuid) this.#hasGuid = false;
    else if (size >= 0) {
      const id = readIdPrefix(bytes, at, at + size);
      if (id === undefined || id <= 0) this.isComplete = false;
      else if (id !== this.#lastId) this.#add((this.#lastId = id));
    }
  }

  #add(id: SchemaId | undefined): void {
    if (id === undefined || this.ids.length === maxIds) this.isComplete = false;
    else if (!this.ids.includes(id)) this.ids.push(id);
  }
}

/**
 * A byte pattern of at least four bytes. It is compared four bytes at a time, because Buffer.compare costs more than the rest of the scan.
 */
class Pattern {
  readonly length: number;
  readonly #words: Int32Array;

  constructor(bytes: Buffer) {
    const { length } = bytes;
    this.length = length;
    this.#words = Int32Array.from({ length: Math.ceil(length / 4) }, (_, index) => bytes.readInt32LE(Math.min(4 * index, length - 4)));
  }

  isAt(view: DataView, at: number): boolean {
    const words = this.#words;
    const last = words.length - 1;
    for (let index = 0; index < last; index++) if (view.getInt32(at + 4 * index, true) !== words[index]) return false;
    return view.getInt32(at + this.length - 4, true) === words[last];
  }
}

const headerNames = { key: new Pattern(Buffer.from(schemaIdHeaders.key)), value: new Pattern(Buffer.from(schemaIdHeaders.value)) };
