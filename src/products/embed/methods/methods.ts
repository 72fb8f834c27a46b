/** The parameters of every public method, for `checkMethods`. */

import type { ExploreOptions, Front } from '#explore';
import { faultKinds } from '#explore';
import { apiNames, errorNames } from '#protocol';
import { builtInTypeOf, isBytes } from '#util';
import { OptionError } from '../arguments/option-error.ts';
import {
  abortSignal,
  checkedElsewhere,
  flag,
  integer,
  mapOf,
  milliseconds,
  nameIn,
  oneOf,
  oneOrMore,
  optional,
  options,
  type Rule,
  rule,
  text,
} from '../arguments/rules.ts';
import type { Fault } from '../faults/fault.ts';
import type { RequestFilter } from '../faults/recorded-requests.ts';
import type { RecordsOptions } from '../operations/records/read-records.ts';
import type { GroupWaitOptions, LagWaitOptions, LeaderWaitOptions } from '../operations/waits/wait-until.ts';
import type { ProduceRecord } from '../record.ts';

const isDate = (value: unknown) => builtInTypeOf(value) === 'Date' && Number(value) >= 0;
const isCount = (value: unknown) => Number.isSafeInteger(value) && (value as number) >= 0;

const topic = text;
const partition = integer(0);
const broker = integer(1);
const duration = rule('0 or more milliseconds', (value) => Number.isFinite(value) && (value as number) >= 0);
const bytes = rule('a string, bytes or null', (value) => typeof value === 'string' || value === null || isBytes(value));
const aFunction = rule('a function', (value) => typeof value === 'function');
const wait = { timeout: milliseconds, signal: abortSignal };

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

const record: Rule = (value, name) => {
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

const recordsOptions = options<RecordsOptions>({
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

const requestFilter = {
  api: nameIn(apiNames, "unknown API of Kafka's protocol"),
  clientId: rule('a string or a regular expression', (value) => typeof value === 'string' || builtInTypeOf(value) === 'RegExp'),
  broker,
  topic,
};

const fault = options<Fault>(
  {
    ...requestFilter,
    error: nameIn(
      errorNames.filter((name) => name !== 'NONE'),
      'not an error of the Kafka protocol',
    ),
    delayMs: milliseconds,
    drop: oneOf(true, false, 'response'),
    times: integer(1),
  },
  (value, name) => {
    const { error, delayMs, drop = false } = value;
    if (error === undefined && delayMs === undefined && drop === false)
      throw new OptionError(name, value, 'this fault has no effect', 'Set error, delayMs or drop');
    if (error !== undefined && drop !== false)
      throw new OptionError(`${name}.drop`, drop, 'cannot be combined with error', 'Remove one of the two');
  },
);

const faultKind = nameIn(faultKinds, 'unknown kind of fault');

const front = options<Front>({ identify: aFunction, wording: mapOf(rule('a string', (value) => typeof value === 'string')) });

const exploreOptions = options<ExploreOptions>({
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

export const clusterMethods = {
  waiting: {
    setAcls: { acls: rule('an array', Array.isArray) },
    createTopics: { topics: rule('an object or an array of names', (value) => typeof value === 'object' && value !== null) },
    deleteTopics: { '...names': oneOrMore(topic) },
    produce: { topic, records: oneOrMore(record) },
    registerSchema: { topic, subject: text, schema: rule('an object', (value) => typeof value === 'object' && value !== null) },
    records: { topic, options: optional(recordsOptions) },
    explore: { test: aFunction, options: optional(exploreOptions) },
    moveLeader: { topic, partition, broker },
    advanceTime: { ms: duration },
    report: {},
    reset: { options: optional(options({ topics: checkedElsewhere, schemas: checkedElsewhere, keepSchemas: flag })) },
    snapshot: { directory: text },
    close: {},
  },
  immediate: {
    clientSettings: { user: optional(text), options: optional(options({ mechanism: text })) },
    broker: { id: broker },
    inject: { fault },
    requests: { filter: optional(options<RequestFilter>(requestFilter)) },
    createExplorer: { options: exploreOptions, front: optional(front) },
    now: {},
    ref: {},
    unref: {},
  },
};

export const brokerMethods = {
  waiting: { start: {}, stop: {}, kill: {} },
  immediate: {
    isolate: { options: optional(options({ from: oneOf('everyone', 'brokers') })) },
    slow: { delayMs: duration },
    pause: {},
    resume: {},
    heal: {},
  },
};

export const waitMethods = {
  waiting: {
    records: { topic, options: optional(recordsOptions) },
    group: {
      groupId: text,
      state: oneOf('stable', 'empty'),
      options: optional(options<GroupWaitOptions>({ ...wait, members: integer(0), mayBeIdle: flag })),
    },
    lag: { groupId: text, lag: integer(0), options: optional(options<LagWaitOptions>({ ...wait, topic })) },
    leader: { topic, options: optional(options<LeaderWaitOptions>({ ...wait, partition, broker, not: broker })) },
  },
  immediate: {},
};
