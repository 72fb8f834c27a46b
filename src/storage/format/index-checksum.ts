import { crc32c } from '#protocol';

const crcBytes = 4;

/**
 * Returns the content of a segment's `.checksum` file: the CRC-32C of each index file, or zero if the index file does not exist. These
 * checksums detect flipped bits in the index files, because Kafka's index format has no checksums of its own.
 */
export function checksumOf(indexFiles: readonly Buffer[]): Buffer {
  const bytes = Buffer.alloc(indexFiles.length * crcBytes);
  for (const [position, file] of indexFiles.entries()) bytes.writeUInt32BE(file.length === 0 ? 0 : crc32c(file), position * crcBytes);
  return bytes;
}
