import { exactJson, recordJson } from '#client';
import { type Disk, DiskError } from '#platform';
import { decodeText, RecordJsonError } from '#text';
import { builtInTypeOf, isBytes, isError } from '#util';
import type { DescribedRecord, DescribedTopic, TopicOptions } from './description.ts';
import { ExactNumber, Place } from './source.ts';

interface RecordRules extends Pick<DescribedTopic, 'partitions' | 'configs'> {
  /** Whether the topic has a schema for its keys, and for its values. */
  readonly hasSchema: { readonly key: boolean; readonly value: boolean };
}

/** Reads the `records` of a topic: an array, or the path of a file with one record per line. */
export function readRecords(records: TopicOptions['records'], place: Place, topic: RecordRules, disk: Disk): DescribedRecord[] {
  if (typeof records === 'string') return readRecordFile(records, place, topic, disk);
  return (records ?? []).flatMap((record, index) => {
    // Skip a record that is undefined or has undefined fields, because an earlier check has already reported these parts as invalid.
    if (record === undefined || (typeof record === 'object' && !('value' in record) && Object.values(record).includes(undefined)))
      return [];
    const key = typeof record === 'string' ? undefined : record.key;
    if (!topic.hasSchema.key && (typeof key === 'number' || typeof key === 'bigint' || key instanceof ExactNumber))
      return place.at(index, 'key').report(key, 'must be a string. Put it in quotes') ?? [];
    const toJson = () => exactJson(typeof record === 'string' ? { value: record } : toPlainRecord(record));
    return parseRecord(toJson, place.at(index), topic) ?? [];
  });
}

/** Converts the bytes and dates in a record from a JavaScript caller to their JSON forms: base64 and milliseconds. */
function toPlainRecord({ key, value, headers, timestamp, ...rest }: Readonly<Record<string, unknown>>): object {
  const plain = (each: unknown) => (isBytes(each) ? { base64: Buffer.from(each).toString('base64') } : each);
  const pairs: unknown[] = Array.isArray(headers) ? headers : Object.entries(headers ?? {});
  return {
    ...rest,
    key: plain(key),
    value: plain(value),
    headers: pairs.map((pair) => (Array.isArray(pair) ? pair.map(plain) : pair)),
    timestamp: builtInTypeOf(timestamp) === 'Date' ? Number(timestamp) : timestamp,
  };
}

function readRecordFile(name: string, place: Place, topic: RecordRules, disk: Disk): DescribedRecord[] {
  const { mistakes } = place.source;
  const file = place.resolvePath(name);
  let text: string;
  try {
    text = decodeText(disk.readFile(file), file);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    place.report(name, `cannot read ${file} (${error.code})`, 'Name a file with one JSON record per line, or list the records in an array');
    return [];
  }
  const found: typeof mistakes = [];
  const records = text.split('\n').flatMap((json, index) => {
    if (json.trim() === '') return [];
    return parseRecord(() => json, new Place({ file, mistakes: found, locate: () => ({ line: index + 1, col: 1 }) }), topic) ?? [];
  });
  const line = place.source.locate?.(place.path, 'value').line ?? 0;
  for (const { text } of found) mistakes.push({ line, text });
  return records;
}

function parseRecord(toJson: () => string, place: Place, { partitions, configs, hasSchema }: RecordRules): DescribedRecord | undefined {
  try {
    const { key, value, headers, timestamp, partition, sourceOffset, json } = recordJson.parseRecord(toJson(), hasSchema);
    if (partition !== undefined && partitions !== undefined && partition >= partitions)
      return place.at('partition').report(partition, `the topic has only the partitions 0 to ${partitions - 1}`, 'Add partitions');
    if (key === null && configs.get('cleanup.policy')?.includes('compact'))
      return place.report(undefined, 'a record of a compacted topic needs a key', 'Add key');
    const lacking = (['key', 'value'] as const).find((part) => json?.[part] !== undefined && !hasSchema[part]);
    if (lacking !== undefined) return place.report(undefined, `the ${lacking} was decoded with a schema`, 'Add this schema to schemas');
    // For an exported record, use the original bytes of the key and value. But if the export has decoded a key or value with a schema,
    // encode it again.
    const [givenKey, givenValue] = [json?.key, json?.value].map((given) =>
      sourceOffset === undefined || given?.schema ? given : undefined,
    );
    const record = { key, value: typeof value === 'string' ? Buffer.from(value) : value, headers, timestamp, partition };
    return json === undefined ? record : { ...record, json: { key: givenKey, value: givenValue, place } };
  } catch (error) {
    if (error instanceof RecordJsonError) return place.report(undefined, error.message);
    // JSON.stringify throws a TypeError for a value that contains itself.
    if (isError(error) && ['SyntaxError', 'TypeError'].includes(error.name))
      return place.report(undefined, `not valid JSON: ${error.message}`);
    throw error;
  }
}
