/** Confluent's wire format: how a record names the schema of its key or value. */

export type RecordPart = 'key' | 'value';

/** Length of the schema id prefix: the magic byte 0, followed by the id as a big-endian int32. */
export const idPrefixLength = 5;
export const guidHeaderLength = 17;

/**
 * The record headers that can contain the GUID of a schema. With such a header, the payload has no schema id prefix. If a header is
 * repeated, its last occurrence applies.
 */
export const schemaIdHeaders = { key: '__key_schema_id', value: '__value_schema_id' } as const;

/** An id, or a GUID in the form of a UUID. */
export type SchemaId = number | string;

/** Reads the schema id from the prefix of the bytes between `start` and `end`. Returns undefined if there is no such prefix. */
export function readIdPrefix(bytes: Buffer, start = 0, end = bytes.length): number | undefined {
  return end - start >= idPrefixLength && bytes[start] === 0 ? bytes.readInt32BE(start + 1) : undefined;
}

export function addIdPrefix(id: number, payload: Buffer): Buffer {
  const prefix = Buffer.alloc(idPrefixLength);
  prefix.writeInt32BE(id, 1);
  return Buffer.concat([prefix, payload]);
}

/** The GUID in the value of one of the {@link schemaIdHeaders}; undefined if the value has another form. */
export function readGuidHeader(value: Buffer): string | undefined {
  return value.length >= guidHeaderLength && value[0] === 1 ? formatGuid(value.subarray(1, guidHeaderLength)) : undefined;
}

export function formatGuid(bytes: Buffer): string {
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** A payload, and the schema that its record names. */
export interface NamedPayload {
  readonly id: SchemaId;
  readonly payload: Buffer;
}

/**
 * Finds the schema id or GUID of a record's key or value, in a record header or in the prefix of the bytes. Valid ids start at 1.
 * @returns undefined for a tombstone, and if the record names no schema
 */
export function findPayload(
  part: RecordPart,
  bytes: Buffer | null,
  headers: readonly { readonly key: string; readonly value: Buffer | null }[],
): NamedPayload | undefined {
  if (bytes === null) return undefined;
  const header = headers.length === 0 ? undefined : headers.findLast(({ key }) => key === schemaIdHeaders[part])?.value;
  const guid = header ? readGuidHeader(header) : undefined;
  if (guid !== undefined) {
    // For Protobuf, the header also contains the path of the message.
    const path = header!.subarray(guidHeaderLength);
    return { id: guid, payload: path.length === 0 ? bytes : Buffer.concat([path, bytes]) };
  }
  const id = readIdPrefix(bytes);
  return id === undefined || id <= 0 ? undefined : { id, payload: bytes.subarray(idPrefixLength) };
}

/** The reverse of {@link findPayload} for a GUID. @param hasPath whether the payload starts with the path of a Protobuf message */
export function createGuidHeader(guid: string, payload: Buffer, hasPath: boolean): { header: Buffer; rest: Buffer } {
  let at = 0;
  const readVarint = () => {
    let value = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = payload[at++]!;
      value |= (byte & 0x7f) << shift;
      if (!(byte >= 0x80)) return value;
    }
  };
  // The message path consists of a count, followed by the indexes. All are zigzag varints, so the stored count is twice the real count.
  if (hasPath) for (let left = readVarint() >> 1; left > 0; left--) readVarint();
  const header = Buffer.concat([Buffer.of(1), Buffer.from(guid.replaceAll('-', ''), 'hex'), payload.subarray(0, at)]);
  return { header, rest: payload.subarray(at) };
}
