/** The rules for the parameters of the operations. */

import type { ExploreOptions, Front } from '#explore';
import { faultKinds } from '#explore';
import { apiNames, errorNames } from '#protocol';
import { builtInTypeOf, isBytes } from '#util';
import { OptionError } from '../arguments/option-error.ts';
import {
  abortSignal,
  checkedElsewhere,
  integer,
  mapOf,
  milliseconds,
  nameIn,
  oneOf,
  oneOrMore,
  options,
  type Rule,
  rule,
  text,
} from '../arguments/rules.ts';
import type { Fault } from '../faults/fault.ts';
import type { RecordsOptions } from '../operations/records/read-records.ts';
import type { ProduceRecord } from '../record.ts';

const isDate = (value: unknown) => builtInTypeOf(value) === 'Date' && Number(value) >= 0;
const isCount = (value: unknown) => Number.isSafeInteger(value) && (value as number) >= 0;

export const topic = text;
export const partition = integer(0);
export const broker = integer(1);
export const duration: Rule = (value, name) => {
  rule('0 or more milliseconds', () => Number.isFinite(value) && (value as number) >= 0)(value, name);
  rule('at most 1,000 years', () => (value as number) <= 1000 * 366 * 86_400_000)(value, name);
};
const bytes = rule('a string, bytes or null', (value) => typeof value === 'string' || value === null || isBytes(value));
export const aFunction = rule('a function', (value) => typeof value === 'function');
export const wait = { timeout: milliseconds, signal: abortSignal };

const recordFields = options<Exclude<ProduceRecord, string> & { topic?: unknown; offset?: unknown }>({
  // The value is validated later, when it is converted to JSON.
  value: checkedElsewhere,
  key: bytes,
  headers: mapOf(bytes),
  partition,
  timestamp: rule('a Date, or milliseconds since 1970', (value) => isDate(value) || isCount(value) || value === -1),
  // Accept these fields, so that a record that was read from a topic can be produced again unchanged.
  topic: checkedElsewhere,
  offset: checkedElsewhere,
});

export const record: Rule = (value, name) => {
  if (typeof value === 'string') return;
  if (Object(value).value === undefined)
    throw new OptionError(
      name,
      value,
      'must be a string, or an object with a value',
      'Examples: { value: { id: 1 } }, { key, value: null }',
    );
  recordFields(value, name);
};

export const recordsOptions = options<RecordsOptions>({
  ...wait,
  from: rule(
    "'start', 'end', an offset or a Date",
    (value) => value === 'start' || value === 'end' || isDate(value) || isCount(typeof value === 'bigint' ? Number(value) : value),
  ),
  n: integer(0),
  until: aFunction,
  partition,
  isolation: oneOf('read_committed', 'read_uncommitted'),
});

export const requestFilter = {
  api: nameIn(apiNames, "unknown API of Kafka's protocol"),
  clientId: rule('a string or a regular expression', (value) => typeof value === 'string' || builtInTypeOf(value) === 'RegExp'),
  broker,
  topic,
};

export const fault = options<Fault>(
  {
    ...requestFilter,
    error: nameIn(
      errorNames.filter((name) => name !== 'NONE'),
      'not an error of the Kafka protocol',
    ),
    delayMs: milliseconds,
    drop: oneOf(true, false, 'response'),
    times: integer(1),
    partition,
    group: text,
  },
  (value, name) => {
    const { error, delayMs, drop = false } = value;
    if (error === undefined && delayMs === undefined && drop === false)
      throw new OptionError(name, value, 'this fault has no effect', 'Set error, delayMs or drop');
    if (error !== undefined && drop !== false)
      throw new OptionError(`${name}.drop`, drop, 'cannot be combined with error', 'Remove one of the two');
    if (value.partition !== undefined && value.topic === undefined)
      throw new OptionError(`${name}.partition`, value.partition, 'needs a topic', 'Set topic too');
  },
);

const faultKind = nameIn(faultKinds, 'unknown kind of fault');

export const front = options<Front>({ identify: aFunction, wording: mapOf(rule('a string', (value) => typeof value === 'string')) });

export const exploreOptions = options<ExploreOptions>({
  guarantee: oneOf('at-least-once', 'exactly-once'),
  skip: (value, name) => {
    rule('an array', Array.isArray)(value, name);
    oneOrMore((each, path) => faultKind(String(each).split(':')[0], path))(value, name);
  },
  include: (value, name) => {
    rule('an array', Array.isArray)(value, name);
    oneOrMore(faultKind)(value, name);
  },
  inputs: (value, name) => {
    rule('an array', Array.isArray)(value, name);
    oneOrMore(text)(value, name);
  },
  fault: text,
  onProgress: aFunction,
});
