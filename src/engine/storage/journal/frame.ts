import { batchesIn, crc32c, recordBatchHeaderSize, uuidWords, writeInt64 } from '#protocol';
import { batchSizeAt } from '../format/batch-scan.ts';

/**
 * Frames start at multiples of this size. So a write never touches a block that contains an earlier frame, and a power failure during the
 * write cannot damage that frame.
 */
export const blockBytes = 4096;

const magic = 0x6a726e32; // 'jrn2'
/** Format version of the journal: the digit at the end of a frame's magic bytes. */
export const journalFormat = Number(String.fromCharCode(magic & 0xff));
const magicAt = 0;
const crcAt = 4;
const lengthAt = 8;
const sequenceAt = 12;
export const frameHeaderBytes = 20;

const partitionAt = 16;
const recordsLengthAt = 20;
const fromAt = 24;
const toAt = 32;
const entryHeaderBytes = 40;

/** Number of bytes at the start of a record batch that its CRC does not cover, including the CRC field. */
const batchPrefixBytes = 21;

/** One change to a log, as the journal stores it. */
export interface JournalEntry {
  readonly topicId: string;
  readonly partition: number;
  /** Log end offset before the change. */
  readonly from: bigint;
  /** Log end offset after the change; -1n if the log was deleted. */
  readonly to: bigint;
  /** The appended record batches. Empty if the log was created, truncated or deleted. */
  readonly records: Buffer;
  /**
   * Set only in a creation entry, which precedes the first records of a log. With the name, recovery can create the partition directory
   * again. In all other respects, the entry is a truncation to offset 0.
   */
  readonly topic?: string | undefined;
}

/** The value of `from` in a creation entry. Such an entry stores the topic name in place of the records. */
const createdFrom = -1n;
const noRecords = Buffer.alloc(0);

export function creationEntry({ topic, topicId, partition }: { topic: string; topicId: string; partition: number }): JournalEntry {
  return { topicId, partition, from: createdFrom, to: 0n, records: noRecords, topic };
}

/** Size of the creation entry of a topic's partition. Topic names are ASCII. */
export function creationEntryBytes(topic: string): number {
  return entryHeaderBytes + topic.length;
}

/** Collects the entries of the next frame. Its buffer is reused. */
export class FrameBuilder {
  #buffer: Buffer = Buffer.alloc(0);
  #length = frameHeaderBytes;

  get isEmpty(): boolean {
    return this.#length === frameHeaderBytes;
  }

  get length(): number {
    return this.#length;
  }

  /** Whether the buffer is too large to keep while the broker is idle. */
  get isLarge(): boolean {
    return this.#buffer.length > maxIdleBufferBytes;
  }

  /** Size of the frame on disk if another `recordsBytes` bytes of records are added. */
  sizeWith(recordsBytes: number): number {
    return roundUpToBlocks(this.#length + entryHeaderBytes + recordsBytes);
  }

  /** Adds an entry, and copies its records. */
  add({ topicId, partition, from, to, topic, records: batches }: JournalEntry): void {
    const records = topic === undefined ? batches : Buffer.from(topic);
    const at = this.#length;
    this.#length += entryHeaderBytes + records.length;
    this.#reserve(roundUpToBlocks(this.#length));
    const buffer = this.#buffer;
    const words = uuidWords(topicId);
    for (let word = 0; word < words.length; word++) buffer.writeInt32BE(words[word]!, at + 4 * word);
    buffer.writeInt32BE(partition, at + partitionAt);
    buffer.writeInt32BE(records.length, at + recordsLengthAt);
    writeInt64(buffer, at + fromAt, from);
    writeInt64(buffer, at + toAt, to);
    buffer.set(records, at + entryHeaderBytes);
  }

  /**
   * Completes the frame and starts the next one.
   * @returns the frame, which is valid until the next call of {@link add}
   */
  finish(sequence: number): Buffer {
    const size = roundUpToBlocks(this.#length);
    const frame = this.#buffer.subarray(0, size);
    frame.fill(0, this.#length);
    frame.writeUInt32BE(magic, magicAt);
    frame.writeUInt32BE(this.#length, lengthAt);
    frame.writeBigUInt64BE(BigInt(sequence), sequenceAt);
    frame.writeUInt32BE(checksumOf(frame)!, crcAt);
    this.#length = frameHeaderBytes;
    return frame;
  }

  /** Frees the buffer if it is large. Call this when no more entries are expected soon. */
  shrink(): void {
    if (this.isEmpty && this.isLarge) this.#buffer = Buffer.alloc(0);
  }

  #reserve(bytes: number): void {
    if (bytes <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafeSlow(Math.max(bytes, 2 * this.#buffer.length, minBufferBytes));
    this.#buffer.copy(larger);
    this.#buffer = larger;
  }
}

const minBufferBytes = 16 * 1024;
const maxIdleBufferBytes = 256 * 1024;

export function roundUpToBlocks(bytes: number): number {
  return Math.ceil(bytes / blockBytes) * blockBytes;
}

/** Reads the length and sequence number of the frame that starts with these bytes; undefined if no frame starts here. */
export function readFrameHeader(bytes: Buffer): { length: number; sequence: number } | undefined {
  if (bytes.length < frameHeaderBytes || bytes.readUInt32BE(magicAt) !== magic) return undefined;
  const length = bytes.readUInt32BE(lengthAt);
  const sequence = Number(bytes.readBigUInt64BE(sequenceAt));
  return length < frameHeaderBytes ? undefined : { length, sequence };
}

/**
 * Returns the format number of a journal file if it differs from the current format. Returns undefined for the current format, and for a
 * file without the magic bytes of a journal.
 * @param read returns bytes of the file
 */
export function otherFormatOf(read: (position: number, length: number) => Buffer): number | undefined {
  const header = read(0, frameHeaderBytes);
  const digit = /^jrn(\d)/.exec(header.toString('latin1', magicAt))?.[1];
  if (digit === undefined || Number(digit) === journalFormat || header.length < frameHeaderBytes) return undefined;
  // Check the next frame too, because a flipped bit can also change the format digit. If the next frame has the current format, the first
  // frame is corrupt, and recovery reports that.
  const next = readFrameHeader(read(roundUpToBlocks(header.readUInt32BE(lengthAt)), frameHeaderBytes));
  return next?.sequence === Number(header.readBigUInt64BE(sequenceAt)) + 1 ? undefined : Number(digit);
}

/** Whether a frame was written completely. @param frame at least all bytes of the frame */
export function isIntactFrame(frame: Buffer): boolean {
  if (frame.readUInt32BE(crcAt) !== checksumOf(frame)) return false;
  // Do not collect the entries in an array. With 10,000 entries per frame, the array would live long enough to reach V8's old generation.
  for (const { records } of entriesOf(frame)) for (const batch of batchesIn(records)) if (!batch.isValidCrc()) return false;
  return true;
}

/**
 * Computes the checksum of a frame. It covers everything except the records, because each record batch has its own CRC. A second checksum
 * of the records would increase the CPU time of a broker under load by 10 %.
 * @returns undefined if the lengths in the frame are wrong
 */
function checksumOf(frame: Buffer): number | undefined {
  const end = frame.readUInt32BE(lengthAt);
  const covered = new ChecksummedBytes();
  covered.add(frame, lengthAt, frameHeaderBytes);
  for (let at = frameHeaderBytes; at < end;) {
    let batchAt = at + entryHeaderBytes;
    if (batchAt > end) return undefined;
    covered.add(frame, at, batchAt);
    // Offsets are never negative, so the sign of `from` identifies a creation entry.
    const isCreation = frame.readInt8(at + fromAt) < 0;
    at = batchAt + frame.readInt32BE(at + recordsLengthAt);
    if (at < batchAt || at > end) return undefined;
    if (isCreation) {
      covered.add(frame, batchAt, at);
      continue;
    }
    while (batchAt < at) {
      const size = at - batchAt < recordBatchHeaderSize ? 0 : batchSizeAt(frame, batchAt);
      if (size < recordBatchHeaderSize || size > at - batchAt) return undefined;
      covered.add(frame, batchAt, batchAt + batchPrefixBytes);
      batchAt += size;
    }
  }
  return crc32c(covered.bytes);
}

let scratch = Buffer.allocUnsafeSlow(4096);

/** Collects the bytes that a checksum covers. All instances share one buffer, so only one instance can be in use at a time. */
class ChecksummedBytes {
  #length = 0;

  get bytes(): Buffer {
    return scratch.subarray(0, this.#length);
  }

  add(source: Buffer, from: number, to: number): void {
    if (this.#length + to - from > scratch.length) scratch = Buffer.concat([scratch], 2 * (this.#length + to - from));
    // For so few bytes, a loop is faster than a call of native code.
    for (let at = from; at < to; at++) scratch[this.#length++] = source[at]!;
  }
}

/** Lists the entries of an intact frame, in the order in which they were added. */
export function* entriesOf(frame: Buffer): Generator<JournalEntry> {
  const end = frame.readUInt32BE(lengthAt);
  for (let at = frameHeaderBytes; at < end;) {
    const recordsAt = at + entryHeaderBytes;
    const next = recordsAt + frame.readInt32BE(at + recordsLengthAt);
    const topicId = frame.toString('base64url', at, at + partitionAt);
    const partition = frame.readInt32BE(at + partitionAt);
    const from = frame.readBigInt64BE(at + fromAt);
    yield from === createdFrom
      ? creationEntry({ topic: frame.toString('utf8', recordsAt, next), topicId, partition })
      : { topicId, partition, from, to: frame.readBigInt64BE(at + toAt), records: frame.subarray(recordsAt, next) };
    at = next;
  }
}
