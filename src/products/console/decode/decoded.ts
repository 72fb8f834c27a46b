/** Types that tests in Node.js can use without the types of the DOM. */
import type { ShownBytes } from '#text';

export interface Decoded extends ShownBytes {
  /** Id or GUID in the schema registry. */
  readonly schemaId?: number | string | undefined;
  /** Like `problem`, for bytes that may only look like a schema id: other binary data can start with a zero byte, too. */
  readonly remark?: string | undefined;
}

/** Returns a promise only if the server must decode the bytes. It never rejects. @param header the record header with the GUID of the schema */
export type Decode = (bytes: Uint8Array, header: Uint8Array | null) => Decoded | Promise<Decoded>;

export type RecordPart = 'key' | 'value';

export interface PartDecoder {
  readonly part: RecordPart;
  /** Name of the record header that can contain the GUID of the schema. */
  readonly headerName: string;
  readonly decode: Decode;
}
