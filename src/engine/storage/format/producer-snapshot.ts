import type { Disk } from '#platform';
import { crc32c } from '#protocol';
import type { Stamp } from './checkpoint-files.ts';

const snapshotVersion = 1;
const headerBytes = 2 + 4 + 4;
const crcPosition = 2;
const checksummedBytesStart = 6;
const entryBytes = 46;
const topicIdBytes = 16;
const stampBytes = topicIdBytes + 4;

/** A producer in a `.snapshot` file, with its last batch and its open transaction. */
export interface ProducerSnapshotEntry {
  producerId: bigint;
  producerEpoch: number;
  /**
   * Sequence number of the last record. If the producer has no batches since its last transaction marker, this is -1 and `lastOffset` is
   * -1n.
   */
  lastSequence: number;
  lastOffset: bigint;
  /** Number of records in the last batch, minus one. */
  offsetDelta: number;
  timestamp: bigint;
  coordinatorEpoch: number;
  /** First offset of the open transaction; -1n if none is open. */
  currentTxnFirstOffset: bigint;
}

/** Encodes a `.snapshot` file: a version, the CRC-32C of the following bytes, and one entry per producer. */
export function encodeProducerSnapshot(entries: readonly ProducerSnapshotEntry[]): Buffer {
  const bytes = Buffer.alloc(headerBytes + entries.length * entryBytes);
  bytes.writeInt16BE(snapshotVersion, 0);
  bytes.writeInt32BE(entries.length, checksummedBytesStart);
  let at = headerBytes;
  for (const entry of entries) {
    bytes.writeBigInt64BE(entry.producerId, at);
    bytes.writeInt16BE(entry.producerEpoch, at + 8);
    bytes.writeInt32BE(entry.lastSequence, at + 10);
    bytes.writeBigInt64BE(entry.lastOffset, at + 14);
    bytes.writeInt32BE(entry.offsetDelta, at + 22);
    bytes.writeBigInt64BE(entry.timestamp, at + 26);
    bytes.writeInt32BE(entry.coordinatorEpoch, at + 34);
    bytes.writeBigInt64BE(entry.currentTxnFirstOffset, at + 38);
    at += entryBytes;
  }
  bytes.writeUInt32BE(crc32c(bytes.subarray(checksummedBytesStart)), crcPosition);
  return bytes;
}

/**
 * Appends a stamp to a producer snapshot. The stamp contains the topic id and the leader epoch of the last batch, and ties the snapshot to
 * its log. Apache Kafka ignores bytes after the entries.
 */
export function stampProducerSnapshot(snapshot: Buffer, { topicId, epoch }: Stamp): Buffer {
  const bytes = Buffer.concat([snapshot, Buffer.alloc(stampBytes)]);
  bytes.write(topicId, snapshot.length, topicIdBytes, 'base64url');
  bytes.writeInt32BE(epoch, snapshot.length + topicIdBytes);
  bytes.writeUInt32BE(crc32c(bytes.subarray(checksummedBytesStart)), crcPosition);
  return bytes;
}

/**
 * Reads the stamp (topic id and leader epoch) of a `.snapshot` file; undefined if the file has no stamp. Does not read the rest of the
 * file, which can have many megabytes.
 */
export function readSnapshotStamp(disk: Disk, path: string): Stamp | undefined {
  const file = disk.open(path, 'read');
  try {
    if ((file.size - headerBytes) % entryBytes !== stampBytes) return undefined;
    const bytes = file.readNow(file.size - stampBytes, stampBytes);
    return { topicId: bytes.toString('base64url', 0, topicIdBytes), epoch: bytes.readInt32BE(topicIdBytes) };
  } finally {
    file.close();
  }
}

/** Reads the leader epoch from the stamp at the end of a producer snapshot; -1 if the snapshot has no stamp. */
export function epochOfSnapshot(bytes: Buffer): number {
  return (bytes.length - headerBytes) % entryBytes === stampBytes ? bytes.readInt32BE(bytes.length - 4) : -1;
}

/** Decodes a `.snapshot` file; undefined if it is corrupt. */
export function decodeProducerSnapshot(bytes: Buffer): ProducerSnapshotEntry[] | undefined {
  if (bytes.length < headerBytes || bytes.readInt16BE(0) !== snapshotVersion) return undefined;
  if (bytes.readUInt32BE(crcPosition) !== crc32c(bytes.subarray(checksummedBytesStart))) return undefined;
  const count = bytes.readInt32BE(checksummedBytesStart);
  if (![0, stampBytes].includes(bytes.length - headerBytes - count * entryBytes)) return undefined;
  return Array.from({ length: count }, (_, index) => {
    const at = headerBytes + index * entryBytes;
    return {
      producerId: bytes.readBigInt64BE(at),
      producerEpoch: bytes.readInt16BE(at + 8),
      lastSequence: bytes.readInt32BE(at + 10),
      lastOffset: bytes.readBigInt64BE(at + 14),
      offsetDelta: bytes.readInt32BE(at + 22),
      timestamp: bytes.readBigInt64BE(at + 26),
      coordinatorEpoch: bytes.readInt32BE(at + 34),
      currentTxnFirstOffset: bytes.readBigInt64BE(at + 38),
    };
  });
}
