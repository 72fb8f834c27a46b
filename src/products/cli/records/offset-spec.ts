import type { KnownTopic } from '#client';
import { datetimeExamples, type PositionSpec, parseHeader, parsePosition, parseTime, positionSyntax, type TextHeader } from '#text';
import { UsageError } from '../cli-error.ts';
import { parseInteger } from '../integer-flag.ts';

/** @throws UsageError */
export function parsePositionFlag(flag: string, text: string): PositionSpec {
  const position = parsePosition(text);
  if (position === undefined) throw new UsageError(flag, text, 'not a position', `Use ${positionSyntax}`);
  return position;
}

/** Parses a number since 1970, or a date and time. @throws UsageError */
export function parseTimeFlag(flag: string, text: string): bigint {
  const time = parseTime(text);
  if (time === undefined)
    throw new UsageError(flag, text, 'not a time', `Use seconds or milliseconds since 1970, or for example ${datetimeExamples}`);
  return time;
}

/** Parses a comma-separated list of partitions. Without a list it returns all partitions. @throws UsageError */
export function parsePartitions(flag: string, text: string | undefined, topic: KnownTopic): number[] {
  if (text === undefined) return topic.partitions.map(({ partition }) => partition);
  const partitions = text.split(',').map((each) => parseInteger(each.trim()));
  const invalid = partitions.find((each) => each === undefined || each >= topic.partitions.length);
  if (partitions.includes(undefined) || invalid !== undefined)
    throw new UsageError(flag, text, `${topic.name} has partitions 0 to ${topic.partitions.length - 1}`);
  return [...new Set(partitions as number[])];
}

/** Parses --header: name=value, or name:value as in the HTTP API. @throws UsageError */
export function parseHeaderFlag(text: string): TextHeader {
  const header = parseHeader(text, ['=', ':']);
  if (header === undefined) throw new UsageError('--header', text, 'not in the form name=value');
  return header;
}
