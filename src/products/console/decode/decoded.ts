/** These types have their own file, so that tests in Node.js can use them without the DOM types. */
import type { ShownBytes } from '#text';

export interface Decoded extends ShownBytes {
  /** Id or GUID in the schema registry. */
  readonly schemaId?: number | string | undefined;
  /**
   * A note to show instead of `problem` if the bytes may be plain binary data. Binary data that starts with a zero byte can be mistaken for
   * a payload with a schema id.
   */
  readonly remark?: string | undefined;
}

/**
 * Decodes a key or value. Returns a promise only if the server must decode the bytes. The promise never rejects. @param header the record
 * header with the GUID of the schema
 */
export type Decode = (bytes: Uint8Array, header: Uint8Array | null) => Decoded | Promise<Decoded>;

export type RecordPart = 'key' | 'value';

export interface PartDecoder {
  readonly part: RecordPart;
  /** Name of the record header that can contain the GUID of the schema. */
  readonly headerName: string;
  readonly decode: Decode;
}
