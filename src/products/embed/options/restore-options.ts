import { parseTime } from '#text';
import { builtInTypeOf, isBytes } from '#util';
import { OptionError } from '../arguments/option-error.ts';
import { options, type Rule, rule } from '../arguments/rules.ts';

/** The backup that a cluster starts from. */
export interface RestoreOptions {
  /** `s3://name/prefix` or `file:///path`. S3 gets its credentials from the `AWS_` variables. */
  readonly bucket: string;
  /** Uses the latest restore point at or before this time: a Date, milliseconds since 1970, or ISO 8601. Default: the latest point. */
  readonly at?: Date | number | string;
  /** The content of the key file, if the backup is encrypted. */
  readonly key?: string | Uint8Array;
}

/** Creates a rule whose error never shows the value, because the value may be a secret. */
function secret(expected: string, accepts: (value: unknown) => boolean): Rule {
  return (value, name) => {
    if (!accepts(value)) throw new OptionError(`${name}: must be ${expected}.`);
  };
}

const bucketRule = secret('a URL such as s3://name/prefix', (value) => typeof value === 'string');

export const restoreRule: Rule = (value, name) => {
  if (typeof value === 'string') return;
  const fields = {
    bucket: bucketRule,
    at: rule('a Date, milliseconds since 1970, or a time such as 2026-11-25T08:30:00Z', (at) => Number.isFinite(timeOf(at))),
    key: secret('a string or bytes', (key) => typeof key === 'string' || isBytes(key)),
  };
  options<RestoreOptions>(fields, ({ bucket }) => bucketRule(bucket, `${name}.bucket`))(value, name);
};

/** Converts the value of the `at` option to a timestamp. @returns milliseconds since 1970; NaN if the value is not a valid time */
export function timeOf(at: unknown): number {
  if (typeof at === 'string' || typeof at === 'number') return Number(parseTime(String(typeof at === 'number' ? Math.floor(at) : at)));
  return builtInTypeOf(at) === 'Date' ? Number(at) : Number.NaN;
}
