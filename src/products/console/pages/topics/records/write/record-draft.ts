import { indentJson } from '#text';
import type { ShownRecord } from '../shown-record.ts';
import { type EditedBytes, editBytes, findError, toBytes } from './edited-bytes.ts';
import type { NewRecord, ValueSchema } from './new-record.ts';

export const maxCopies = 100_000;

/** A record as the user edits it. Numbers are still text. */
export interface RecordDraft {
  readonly topic: string;
  readonly key: EditedBytes;
  readonly value: EditedBytes;
  readonly headers: readonly { readonly name: string; readonly value: EditedBytes }[];
  /** The schema that encodes the value, if the user edits it as JSON. */
  readonly valueSchema?: ValueSchema;
  readonly partition: string;
  readonly timestamp: string;
  readonly copies: string;
}

export function newDraft(topic: string): RecordDraft {
  const value: EditedBytes = { format: 'json', text: '' };
  const key: EditedBytes = { format: 'null', text: '' };
  return { topic, key, value, headers: [], partition: '', timestamp: '', copies: '1' };
}

/** The value of a record as JSON, and the schema with which the value was decoded. */
export interface DecodedValue {
  readonly json: string;
  readonly schema: ValueSchema;
}

export function draftOf({ key, value, headers }: ShownRecord, topic: string, decoded?: DecodedValue): RecordDraft {
  return {
    ...newDraft(topic),
    key: editBytes(key),
    value: decoded === undefined ? editBytes(value) : { format: 'json', text: indentJson(decoded.json), bytes: value! },
    ...(decoded !== undefined && { valueSchema: decoded.schema }),
    headers: headers.map(([name, content]) => ({ name, value: editBytes(content) })),
  };
}

/** Error messages by form field. The field of a header is identified by the header's position. */
export type DraftErrors = Readonly<Partial<Record<string, string>>>;

export function findErrors(draft: RecordDraft): DraftErrors {
  const errors: Record<string, string | undefined> = {
    topic: draft.topic === '' ? 'Enter the name of a topic.' : undefined,
    key: findError(draft.key),
    value: findError(draft.value),
    partition: findNumberError(draft.partition, Number.MAX_SAFE_INTEGER),
    timestamp: draft.timestamp !== '' && Number.isNaN(Date.parse(draft.timestamp)) ? 'This is not a time.' : undefined,
    copies: draft.copies === '' || draft.copies === '0' ? 'Enter at least 1.' : findNumberError(draft.copies, maxCopies),
  };
  for (const [index, header] of draft.headers.entries()) errors[index] = findError(header.value);
  return Object.fromEntries(Object.entries(errors).filter(([, error]) => error !== undefined));
}

function findNumberError(text: string, max: number): string | undefined {
  return text === '' || (/^\d+$/.test(text) && Number(text) <= max) ? undefined : `Enter a whole number up to ${max}.`;
}

/** Yields the requested number of copies of the draft's record. */
export function* recordsOf(draft: RecordDraft, defaultPartition?: number): Generator<NewRecord, void, undefined> {
  const { topic, key, value, headers, partition, timestamp } = draft;
  const record: NewRecord = {
    topic,
    key: toBytes(key),
    value: toBytes(value),
    // Encode the value with the schema only if the user has changed it. An unchanged value keeps its original bytes.
    valueSchema: value.format === 'json' && value.bytes === undefined ? draft.valueSchema : undefined,
    headers: headers.map((header) => [header.name, toBytes(header.value)]),
    partition: partition === '' ? defaultPartition : Number(partition),
    timestamp: timestamp === '' ? undefined : Date.parse(timestamp),
  };
  for (let copy = 0; copy < Number(draft.copies); copy++) yield record;
}
