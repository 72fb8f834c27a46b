import type { Isolation } from '#client';
import { createRecordFilter, type FilterQuery, type RecordFilter } from '#client/filter/record-filter.ts';
import { KafkaError } from '#protocol';
import type { PositionSpec } from '#text';
import { quoteForShell } from '#util';
import { UsageError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { parseIntegerFlag } from '../integer-flag.ts';
import { printNotice } from '../print.ts';
import { parseHeaderFlag, parsePositionFlag } from './offset-spec.ts';
import { type OutputFormat, outputFormats, parseOutput } from './outputs.ts';
import type { RegistryFlags } from './record-schemas.ts';

/** The flags of `consume` and `tail` as parsed by commander. */
export interface ConsumeFlags extends AdminFlags, RegistryFlags, FilterQuery {
  header?: string[];
  topic?: string;
  partition?: string;
  offset?: string;
  output?: string;
  o?: string[];
  format?: string;
  count?: string;
  exit?: boolean;
  until?: string;
  isolationLevel?: string;
  group?: string;
  null?: string;
  /** False if the user specified --no-decode. */
  decode?: boolean;
}

/** The validated flags of `consume` and `tail`. */
export interface ConsumePlan {
  readonly from: PositionSpec;
  readonly until: PositionSpec | undefined;
  readonly count: number | undefined;
  readonly isolation: Isolation;
  readonly filter: RecordFilter | undefined;
  readonly output: OutputFormat;
  readonly format: string | undefined;
  readonly nullText: string;
  readonly group: string | undefined;
  readonly exitAtEnd: boolean;
  /** The unparsed value of --partition. It can be validated only when the partitions of the topic are known. */
  readonly partition: string | undefined;
  /** Ends the command early when it resolves. */
  readonly stopped: Promise<void>;
}

/** @throws UsageError */
export function readConsumeFlags(flags: ConsumeFlags, defaultFrom: PositionSpec): ConsumePlan {
  const { output, offset } = readShortOptions(flags);
  if (flags.format !== undefined && output !== undefined)
    throw new UsageError('--format', flags.format, `cannot be combined with --output=${output}`, 'Remove one of the two');
  const isolation = flags.isolationLevel ?? 'read_committed';
  if (isolation !== 'read_committed' && isolation !== 'read_uncommitted')
    throw new UsageError('--isolation-level', isolation, 'unknown isolation level', 'Use read_committed or read_uncommitted');
  if (flags.group !== undefined) checkGroupFlags(flags, offset);
  const exitAtEnd = flags.exit === true;
  return {
    from: offset === undefined ? defaultFrom : parsePositionFlag('--offset', offset),
    until: flags.until === undefined ? (exitAtEnd ? { at: 'end' } : undefined) : parsePositionFlag('--until', flags.until),
    count: parseIntegerFlag('--count', flags.count, 1),
    isolation,
    filter: readFilterFlags(flags),
    output: output ?? 'text',
    format: flags.format,
    nullText: flags.null ?? '',
    group: flags.group,
    exitAtEnd,
    partition: flags.partition,
    stopped: new Promise(() => {}),
  };
}

/** Interprets -o as --output if its value is an output format, otherwise as --offset, as in kcat. */
function readShortOptions({ o = [], output, offset, json }: ConsumeFlags): {
  output: OutputFormat | undefined;
  offset: string | undefined;
} {
  const isFormat = (text: string) => (outputFormats as readonly string[]).includes(text);
  const givenFormats = [output, ...o.filter(isFormat)].filter((each) => each !== undefined);
  if (json && givenFormats.some((format) => !format.endsWith('json')))
    throw new UsageError('--output', givenFormats[0]!, 'conflicts with --json', 'Remove one of the two');
  const formats = givenFormats.length === 0 && json ? ['ndjson'] : givenFormats;
  const offsets = [offset, ...o.filter((text) => !isFormat(text))].filter((each) => each !== undefined);
  if (new Set(formats).size > 1)
    throw new UsageError('--output', formats.at(-1)!, `conflicts with --output=${formats[0]}`, 'Use one of them');
  if (offsets.length > 1) throw new UsageError('--offset', offsets.at(-1)!, `conflicts with --offset=${offsets[0]}`, 'Use one of them');
  return { output: formats[0] === undefined ? undefined : parseOutput('--output', formats[0]), offset: offsets[0] };
}

function checkGroupFlags(flags: ConsumeFlags, offset: string | undefined): void {
  const group = flags.group!;
  if (group === '') throw new UsageError('--group', '', 'must be a group name');
  const excluded = Object.entries({ '--partition': flags.partition, '--offset': offset, '--until': flags.until }).find(
    ([, value]) => value !== undefined,
  );
  if (excluded !== undefined)
    throw new UsageError(
      excluded[0],
      excluded[1]!,
      'cannot be combined with --group, which assigns partitions and offsets',
      `Remove this flag, or remove --group=${group}`,
    );
  const { key, keyBase64, header = [], contains = [], where = [] } = flags;
  const filters = { '--key': key, '--key-base64': keyBase64, '--header': header[0], '--contains': contains[0], '--where': where[0] };
  const filter = Object.entries(filters).find(([, value]) => value !== undefined);
  if (filter !== undefined)
    throw new UsageError(
      filter[0],
      filter[1]!,
      'cannot be combined with --group, which would also commit the records that the filter skips',
      `To search the group's unread records without a commit, replace --group with --offset=${quoteForShell(`group:${group}`)}`,
    );
  if (flags.isolationLevel === 'read_uncommitted')
    throw new UsageError(
      '--isolation-level',
      flags.isolationLevel,
      'cannot be combined with --group, which reads only committed records',
      'Remove it',
    );
}

/**
 * Creates the record filter for --key, --key-base64, --header, --contains and --where. If a record is too large to search, the filter skips
 * it with a warning.
 * @returns undefined without these flags
 * @throws UsageError
 */
function readFilterFlags(flags: ConsumeFlags): RecordFilter | undefined {
  const query = { ...flags, header: flags.header?.map(parseHeaderFlag) ?? [] };
  if (!/^[\w+/-]*={0,2}$/.test(query.keyBase64 ?? '')) throw new UsageError('--key-base64', query.keyBase64!, 'is not base64');
  for (const name of ['contains', 'where'] as const) for (const text of query[name] ?? []) checkFlag(name, text);
  const filter = createRecordFilter(query);
  if (filter === undefined) return undefined;
  return {
    ...filter,
    matches(record, decoded) {
      try {
        return filter.matches(record, decoded);
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        printNotice(`warning: skipping offset ${record.offset}: ${error.message}`);
        return false;
      }
    },
  };
}

function checkFlag(name: 'contains' | 'where', text: string): void {
  try {
    createRecordFilter({ [name]: [text] });
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    const problem = error.message.replace(`"${name}" `, '').replace(/(, not ".*)?\.$/s, '');
    throw new UsageError(`--${name}`, text, problem, name === 'where' ? 'Put the condition in single quotes' : undefined);
  }
}
