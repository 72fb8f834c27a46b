import { KafkaError } from '../errors.ts';
import { type DecodedOf, type InputOf, type Message, ProtocolError, Reader, Writer } from '../schema/index.ts';
import { metadataRecords } from './metadata-log.ts';

type MetadataRecords = typeof metadataRecords;
export type MetadataRecordName = keyof MetadataRecords;

/** A decoded record of the metadata log. Its `name` determines the type of `value`. */
export type MetadataRecord = { [Name in MetadataRecordName]: { name: Name; value: DecodedOf<MetadataRecords[Name]> } }[MetadataRecordName];

/** Version of the frame around each metadata record. The frame contains this version, the key and version of the record, and its body. */
const frameVersion = 1;

const recordsByKey = new Map<number, [MetadataRecordName, Message]>(
  Object.entries(metadataRecords).map(([name, record]) => [record.apiKey!, [name as MetadataRecordName, record]]),
);

/** Writer for all metadata records. It is reused, because creating a writer takes longer than encoding a small record. */
const writer = new Writer();

/**
 * Encodes a metadata record: frame version, record key and record version as varints, then the fields.
 * @throws KafkaError UNSUPPORTED_VERSION if a field has a value that this record version cannot contain
 */
export function encodeMetadataRecord<M extends Message>({
  record,
  version = record.versions.max,
  value,
}: {
  readonly record: M;
  /** Record version to encode. Default: the highest version */
  readonly version?: number;
  readonly value: InputOf<M>;
}): Buffer {
  writer.unsignedVarint(frameVersion);
  writer.unsignedVarint(record.apiKey!);
  writer.unsignedVarint(version);
  let pieces: Buffer[] = [];
  try {
    record.encode(version, writer, value);
  } finally {
    pieces = writer.finish(); // empties the writer for the next record, even after an error
  }
  return pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces);
}

/**
 * Decodes a metadata record.
 * @throws ProtocolError if the bytes are malformed, so that no version of Kafka could have written them
 * @throws KafkaError UNSUPPORTED_VERSION for a frame version, record key or record version that Kafka 4.4.0 does not have
 */
export function decodeMetadataRecord(buffer: Buffer): MetadataRecord {
  const reader = new Reader(buffer);
  const frame = reader.unsignedVarint();
  if (frame !== frameVersion)
    throw new KafkaError('UNSUPPORTED_VERSION', `the metadata record has the unknown frame version ${frame}, expected ${frameVersion}`);
  const key = reader.unsignedVarint();
  const found = recordsByKey.get(key);
  if (found === undefined) throw new KafkaError('UNSUPPORTED_VERSION', `the metadata record has the unknown key ${key}`);
  const [name, record] = found;
  const value = record.decode(reader.unsignedVarint(), reader);
  if (reader.remaining > 0) throw new ProtocolError(`the metadata record ${name} has ${reader.remaining} extra bytes at its end`);
  return { name, value } as MetadataRecord;
}
