import type { PartitionPosition } from '#client';
import { crc32c, VarintReader, writeVarint, writeVarlong } from '#protocol';
import { HttpProblem } from '../errors/problem.ts';
import { positionsOf, type TopicPositions } from './positions.ts';

const formatVersion = 1;
const topicIdBytes = 16;
const topicHeaderBytes = topicIdBytes + 2;
const maxBytesPerPartition = 25;
const maxOffset = 2n ** 63n - 1n;

/** Positions of a topic in a cursor. */
export interface CursorTopic {
  readonly id: string;
  /**
   * Checksum of the topic name, used if the cursor's topic id is unknown. If the checksum matches, the topic was deleted and recreated.
   * Otherwise, the cursor belongs to another topic.
   */
  readonly nameChecksum: number;
  readonly partitions: readonly PartitionPosition[];
  /** The position that was read last, if it is in this topic. */
  readonly lastRead?: PartitionPosition | undefined;
}

/**
 * Creates cursors. A cursor is a short, URL-safe string with the position of a reader in each of its partitions.
 *
 * A cursor has two parts, separated by a dot. The first part is the offset in the partition that was read last, in base 36. The second part
 * contains the rest in base64url: the offsets in the other partitions, and all leader epochs. It stays the same for all records of a batch.
 *
 * To keep the cursor short, offsets are stored as differences, and consecutive partitions with the same leader epoch share one entry. With
 * 300 partitions, a cursor has about 1,000 characters, so it fits into an HTTP header.
 */
export class CursorWriter {
  readonly #topics: readonly TopicPositions[];
  readonly #headers: readonly Buffer[];
  #moved: PartitionPosition | undefined;
  #leaderEpoch = -1;
  #others = '';

  constructor(topics: readonly TopicPositions[]) {
    this.#topics = topics;
    this.#headers = topics.map(({ id, name }) => {
      const header = Buffer.alloc(topicHeaderBytes);
      header.write(id, 'base64url');
      header.writeUInt16BE(checksumOf(name), topicIdBytes);
      return header;
    });
  }

  /**
   * Returns the cursor that continues after the records that were read so far.
   * @param moved the only position that has changed since the previous call
   */
  after(moved: PartitionPosition): string {
    if (moved !== this.#moved || moved.leaderEpoch !== this.#leaderEpoch) this.#encodeOthers(moved);
    return `${moved.offset.toString(36)}.${this.#others}`;
  }

  /**
   * Returns the cursor for the current positions. Unlike {@link after}, this method allows several positions to have changed since the
   * previous call.
   * @param lastRead a reader that continues at the cursor starts with the partition after this one. Default: the first partition
   */
  current(lastRead = this.#topics[0]!.partitions[0]!): string {
    this.#encodeOthers(lastRead);
    return this.after(lastRead);
  }

  #encodeOthers(moved: PartitionPosition): void {
    const positions = positionsOf(this.#topics);
    const target = Buffer.allocUnsafe(16 + this.#topics.length * (topicHeaderBytes + 5) + positions.length * maxBytesPerPartition);
    let at = writeVarint(target, target.writeUInt8(formatVersion, 0), positions.indexOf(moved));
    at = writeVarint(target, at, this.#topics.length);
    for (const [index, { partitions }] of this.#topics.entries()) {
      at += this.#headers[index]!.copy(target, at);
      at = writePartitionNumbers(target, at, partitions);
      at = writeOffsets(target, at, partitions, moved);
      at = writeLeaderEpochs(target, at, partitions);
    }
    this.#others = target.toString('base64url', 0, at);
    this.#moved = moved;
    this.#leaderEpoch = moved.leaderEpoch;
  }
}

/** Writes the partition numbers. For partitions 0 to n - 1, this is only the count n. Otherwise, it is -n, followed by the n numbers. */
function writePartitionNumbers(target: Buffer, from: number, partitions: readonly PartitionPosition[]): number {
  if (partitions.every(({ partition }, index) => partition === index)) return writeVarint(target, from, partitions.length);
  let at = writeVarint(target, from, -partitions.length);
  let previous = 0;
  for (const { partition } of partitions) {
    at = writeVarint(target, at, partition - previous);
    previous = partition;
  }
  return at;
}

/** Writes the offsets, each as its difference from the previous offset. */
function writeOffsets(target: Buffer, from: number, partitions: readonly PartitionPosition[], moved: PartitionPosition): number {
  let at = from;
  let previous = 0n;
  for (const position of partitions) {
    const offset = position === moved ? previous : position.offset;
    const delta = offset - previous;
    at = writeVarlong(target, at, BigInt.asIntN(32, delta) === delta ? Number(delta) : delta);
    previous = offset;
  }
  return at;
}

/** Writes the leader epochs. Consecutive partitions with the same leader epoch share one entry. */
function writeLeaderEpochs(target: Buffer, from: number, partitions: readonly PartitionPosition[]): number {
  let at = from;
  for (let index = 0; index < partitions.length;) {
    const { leaderEpoch } = partitions[index]!;
    let count = 1;
    while (partitions[index + count]?.leaderEpoch === leaderEpoch) count++;
    at = writeVarint(target, writeVarint(target, at, count), leaderEpoch);
    index += count;
  }
  return at;
}

/** True if a string looks like a cursor. {@link decodeCursor} checks whether it is valid. */
export function isCursor(text: string): boolean {
  return /^[0-9a-z]{1,13}\.[\w-]+$/.test(text);
}

/** Reads the positions in a cursor. @throws HttpProblem 400 */
export function decodeCursor(text: string): CursorTopic[] {
  const [offset, others] = text.split('.') as [string, string];
  const bytes = Buffer.from(others, 'base64url');
  const reader = new VarintReader(bytes, 1, bytes.length, invalidCursorError);
  if (bytes[0] !== formatVersion) throw invalidCursorError();
  const movedIndex = reader.varint();
  const topics = Array.from({ length: readCount(reader, reader.varint()) }, () => readTopic(reader));
  const moved = positionsOf(topics)[movedIndex];
  if (moved === undefined || reader.at !== bytes.length) throw invalidCursorError();
  moved.offset = [...offset].reduce((sum, digit) => sum * 36n + BigInt(Number.parseInt(digit, 36)), 0n);
  if (moved.offset > maxOffset) throw invalidCursorError();
  return topics.map((topic) => (topic.partitions.includes(moved) ? { ...topic, lastRead: moved } : topic));
}

function readTopic(reader: VarintReader): CursorTopic {
  const header = Buffer.from(reader.bytes.subarray(reader.at, reader.at + topicHeaderBytes));
  if (header.length < topicHeaderBytes) throw invalidCursorError();
  reader.at += topicHeaderBytes;
  const count = reader.varint();
  const partitions: PartitionPosition[] = [];
  for (let index = 0, partition = 0, length = readCount(reader, Math.abs(count)); index < length; index++)
    partitions.push({ partition: count > 0 ? index : (partition += reader.varint()), offset: 0n, leaderEpoch: -1 });
  let offset = 0n;
  for (const position of partitions) position.offset = offset += BigInt(reader.varlong());
  for (let index = 0; index < partitions.length;) {
    const end = index + readCount(reader, reader.varint());
    const leaderEpoch = reader.varint();
    if (end === index || end > partitions.length || leaderEpoch < -1) throw invalidCursorError();
    for (; index < end; index++) partitions[index]!.leaderEpoch = leaderEpoch;
  }
  if (partitions.some((each) => each.offset < 0n || each.offset > maxOffset || each.partition < 0)) throw invalidCursorError();
  return { id: header.toString('base64url', 0, topicIdBytes), nameChecksum: header.readUInt16BE(topicIdBytes), partitions };
}

/** Checks the length of a list in a cursor before the list is allocated. A valid cursor has at least one byte for each element. */
function readCount(reader: VarintReader, count: number): number {
  if (count < 0 || count > reader.bytes.length) throw invalidCursorError();
  return count;
}

export function checksumOf(topic: string): number {
  return crc32c(Buffer.from(topic)) & 0xffff;
}

function invalidCursorError(): HttpProblem {
  return new HttpProblem(
    400,
    'INVALID_REQUEST',
    'The cursor is invalid or incomplete. Copy all of it from an earlier response, or start with from=earliest.',
  );
}
