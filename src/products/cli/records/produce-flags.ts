import type { Codec } from '#protocol';
import { UsageError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { parseIntegerFlag } from '../integer-flag.ts';
import { type InputFormat, inputFormats, type TextOptions } from './inputs.ts';
import { parseHeaderFlag, parseTimeFlag } from './offset-spec.ts';
import type { EncodingFlags } from './record-schemas.ts';

/** The flags of `produce` as parsed by commander. */
export interface ProduceFlags extends AdminFlags, EncodingFlags {
  topic?: string;
  input?: string;
  partition?: string;
  keepPartitions?: boolean;
  key?: string;
  keySeparator?: string;
  header?: string[];
  tombstone?: boolean;
  timestamp?: string;
  allowExpired?: boolean;
  compression?: string;
  acks?: string;
  /** False if the user specified --no-idempotence. */
  idempotence?: boolean;
  resume?: string;
  append?: boolean;
}

/** The validated flags of `produce`. */
export interface ProducePlan {
  readonly input: InputFormat;
  readonly text: TextOptions;
  readonly partition: number | undefined;
  readonly keepPartitions: boolean;
  readonly key: Buffer | undefined;
  readonly headers: { readonly key: string; readonly value: Buffer }[];
  readonly timestamp: bigint | undefined;
  readonly compression: Codec;
  readonly isIdempotent: boolean;
  readonly resume: string | undefined;
  readonly mayAppend: boolean;
}

export const codecs: readonly Codec[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];

/** @throws UsageError */
export function readProduceFlags(flags: ProduceFlags): ProducePlan {
  const input = inputFormats.find((known) => known === (flags.json && flags.input === undefined ? 'text' : (flags.input ?? 'text')));
  if (input === undefined) throw new UsageError('--input', flags.input!, 'unknown input format', `Use one of ${inputFormats.join(', ')}`);
  const partition = parseIntegerFlag('--partition', flags.partition, 0);
  if (partition !== undefined && flags.keepPartitions)
    throw new UsageError('--partition', partition, 'cannot be combined with --keep-partitions', 'Remove one of the two');
  checkAcks(flags.acks ?? 'all');
  if (flags.resume !== undefined) checkResumeFlags(flags, input);
  if (flags.append && flags.resume === undefined) throw new UsageError('--append', 'true', 'only allowed with --resume', 'Remove it');
  return {
    input,
    text: { keySeparator: parseSeparator(flags, input), emptyIsNull: flags.tombstone === true },
    partition,
    keepPartitions: flags.keepPartitions === true,
    key: flags.key === undefined ? undefined : Buffer.from(flags.key),
    headers: (flags.header ?? []).map(parseHeaderFlag).map(({ key, value }) => ({ key, value: Buffer.from(value) })),
    timestamp: flags.timestamp === undefined ? undefined : parseTimeFlag('--timestamp', flags.timestamp),
    compression: parseCompression(flags.compression ?? 'none'),
    isIdempotent: flags.idempotence !== false,
    resume: flags.resume,
    mayAppend: flags.append === true,
  };
}

/** Accepts the values with which a broker acknowledges a record. They all mean the same, so the producer always sends acks=all. */
function checkAcks(text: string): void {
  if (['all', '-1', '1'].includes(text)) return;
  const problem = text === '0' ? 'not supported, because lost records would go unnoticed' : 'unknown value';
  throw new UsageError('--acks', text, problem, 'Use all, or remove the flag');
}

function checkResumeFlags(flags: ProduceFlags, input: InputFormat): void {
  const name = flags.resume!;
  if (name === '') throw new UsageError('--resume', '', 'must be a name');
  if (input !== 'ndjson')
    throw new UsageError(
      '--resume',
      name,
      'needs --input=ndjson, because other formats do not contain the source offset',
      'Use the output of consume --output=ndjson',
    );
  if (flags.idempotence === false) throw new UsageError('--resume', name, 'needs idempotence', 'Remove --no-idempotence');
}

/** Parses a separator. \t and \n stand for tab and newline. */
function parseSeparator({ keySeparator, key }: ProduceFlags, input: InputFormat): string | undefined {
  if (keySeparator === undefined) return undefined;
  if (keySeparator === '') throw new UsageError('--key-separator', '', 'must not be empty');
  if (input !== 'text') throw new UsageError('--key-separator', keySeparator, 'only allowed with --input=text', 'Remove it');
  if (key !== undefined) throw new UsageError('--key', key, 'cannot be combined with --key-separator', 'Remove one of the two');
  return keySeparator.replaceAll('\\t', '\t').replaceAll('\\n', '\n');
}

export function parseCompression(text: string): Codec {
  const codec = codecs.find((known) => known === text);
  if (codec === undefined) throw new UsageError('--compression', text, 'unknown compression codec', `Use one of ${codecs.join(', ')}`);
  return codec;
}
