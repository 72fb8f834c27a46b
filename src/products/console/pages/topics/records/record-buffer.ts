import type { KafkaRecord } from '#http/client/index.ts';

/** Estimated memory of a record without its key, value and headers. */
const recordBytes = 200;
/**
 * The factor by which a buffer may exceed its limits before it is trimmed. Removing many records at once is faster than removing them one
 * by one.
 */
const tolerance = 1.1;

export const maxShownRecords = 50_000;
export const maxShownBytes = 64 * 1024 * 1024;

/** The records in a list. Keeps the latest ones if they exceed the limits, so that the page never runs out of memory. */
export class RecordBuffer {
  readonly records: KafkaRecord[] = [];
  /** How many records were removed. */
  removed = 0;
  /** True to keep all records, instead of removing the oldest. The caller must then stop adding records when the buffer {@link isFull}. */
  isHeld = false;
  #bytes = 0;

  add(record: KafkaRecord): void {
    this.records.push(record);
    this.#bytes += sizeOf(record);
    if (!this.isHeld && (this.records.length > maxShownRecords * tolerance || this.#bytes > maxShownBytes * tolerance)) this.trim();
  }

  /** Whether the buffer holds twice its normal limit of records. */
  get isFull(): boolean {
    return this.records.length >= 2 * maxShownRecords || this.#bytes >= 2 * maxShownBytes;
  }

  /** Removes the oldest records that exceed the limits. */
  trim(): void {
    const { records } = this;
    let count = 0;
    while (records.length - count > maxShownRecords || (this.#bytes > maxShownBytes && count < records.length - 1))
      this.#bytes -= sizeOf(records[count++]!);
    records.splice(0, count);
    this.removed += count;
  }
}

/** Estimates the memory of a record in bytes. */
export function sizeOf({ key, value, headers }: KafkaRecord): number {
  return headers.reduce((sum, [name, content]) => sum + lengthOf(name) + lengthOf(content), recordBytes + lengthOf(key) + lengthOf(value));
}

function lengthOf(bytes: unknown): number {
  if (typeof bytes === 'string') return bytes.length;
  return bytes === null ? 0 : (bytes as { base64: string }).base64.length;
}
