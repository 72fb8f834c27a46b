/** Tasks that process one record key or value. They are plain data, so that both the main thread and the worker thread can run them. */

import { PayloadError, PayloadLimitError } from '#schemas/model/errors.ts';
import type { ParsedSchema } from '#schemas/model/format.ts';
import type { NamedPayload } from '#schemas/model/wire.ts';
import { type DecodedPart, isNestedDeeper, maxEmbeddedDepth } from '#text';

export type PayloadSchema = Pick<ParsedSchema, 'type' | 'decode'> &
  Partial<Pick<ParsedSchema, 'validate' | 'encode' | 'example' | 'recordNameOf'>>;

export type PayloadTask =
  | { readonly action: 'validate'; readonly payload: Buffer }
  | { readonly action: 'decode'; readonly payload: Buffer; readonly recordName?: string | undefined }
  | ({ readonly action: 'decodePart' } & NamedPayload)
  | { readonly action: 'encode'; readonly json: string; readonly recordName: string | undefined }
  | { readonly action: 'example'; readonly recordName: string | undefined };

interface Results {
  readonly validate: undefined;
  readonly decode: string;
  readonly decodePart: DecodedPart;
  readonly encode: Buffer;
  readonly example: string;
}
export type PayloadResult<Task extends PayloadTask> = Results[Task['action']];

/** @throws PayloadError */
export function runPayloadTask(schema: PayloadSchema, task: PayloadTask): unknown {
  switch (task.action) {
    case 'validate':
      return schema.validate!(task.payload, 0, task.payload.length);
    case 'decode':
      return schema.decode(task.payload, task.recordName);
    case 'decodePart':
      return decodePart(schema, task);
    case 'encode':
      return schema.encode!(task.json, task.recordName);
    case 'example':
      return schema.example!(task.recordName);
  }
}

/** Decodes a key or value. If it does not match its schema, the result contains the reason instead. */
export function decodePart(schema: PayloadSchema, { id, payload }: NamedPayload): DecodedPart {
  try {
    const json = schema.decode(payload);
    if (isNestedDeeper(json, maxEmbeddedDepth)) return { error: `The JSON would have more than ${maxEmbeddedDepth} levels.` };
    const { type } = schema;
    const message = type === 'PROTOBUF' ? schema.recordNameOf?.(payload) : undefined;
    return { json, schema: typeof id === 'number' ? { id, type, message } : { guid: id, type, message } };
  } catch (error) {
    if (!(error instanceof PayloadError)) throw error;
    if (error instanceof PayloadLimitError) return { error: describeDecodingLimit(error) };
    return { error: `The bytes do not match schema ${id}: ${error.message}` };
  }
}

export function describeDecodingLimit({ reason }: PayloadLimitError): string {
  return `The data is too large to show as JSON: ${reason}. Read its bytes without decoding (decode=false), or use a Kafka client.`;
}
