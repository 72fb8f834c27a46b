import { KafkaError } from '../errors.ts';
import type { Format } from './format.ts';
import { lz4 } from './lz4.ts';
import { snappy } from './snappy.ts';
import { gzip, zstd } from './zlib.ts';

const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;

/** The compression codec of a record batch. */
export type Codec = (typeof codecs)[number];

/** Returns the id of a codec, 0 to 4, as stored in the attributes of a record batch. */
export function codecId(codec: Codec): number {
  return codecs.indexOf(codec);
}

/** Returns the codec with this id; undefined if Kafka has no such codec. */
export function codecById(id: number): Codec | undefined {
  return codecs[id];
}

/** @throws KafkaError UNSUPPORTED_COMPRESSION_TYPE if Kafka has no codec with this id */
export function requireCodec(id: number): Codec {
  const codec = codecs[id];
  if (codec === undefined) throw new KafkaError('UNSUPPORTED_COMPRESSION_TYPE', `unknown compression codec id ${id}`);
  return codec;
}

export const formats: Record<Exclude<Codec, 'none'>, Format> = { gzip, snappy, lz4, zstd };
