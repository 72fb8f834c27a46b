/**
 * The one definition of each operation of a test cluster. Its effect is the method of the same name. The library checks its arguments with
 * these rules. `test-cluster` and the control port offer it under its `remote` name, and their references come from here.
 */
import type { Parameters } from '../arguments/check-methods.ts';
import { checkedElsewhere, flag, integer, oneOf, oneOrMore, optional, options, rule, text } from '../arguments/rules.ts';
import type { RequestFilter } from '../faults/recorded-requests.ts';
import type { GroupWaitOptions, LagWaitOptions, LeaderWaitOptions } from '../operations/waits/wait-until.ts';
import {
  aFunction,
  broker,
  duration,
  exploreOptions,
  fault,
  front,
  partition,
  record,
  recordsOptions,
  requestFilter,
  topic,
  wait,
} from './parameters.ts';

/** How other processes call a method: with a JSON object that has a key for each parameter. */
export interface Remote {
  readonly name: string;
  /** One sentence, without a full stop. */
  readonly summary: string;
  readonly example: object;
  /** The keys of parameters that have another name in JSON. */
  readonly keys?: Readonly<Record<string, string>>;
  /** The fields of the method's only parameter, if they are the keys of the JSON object. */
  readonly fields?: Parameters;
  /** Keys that can name files. The control port refuses them, and offers no operation that needs one. */
  readonly fileKeys?: readonly string[];
  /** Whether the operation waits for a condition. Later operations do not wait for it. */
  readonly waits?: true;
  /** Whether the operation changes nothing. The control port runs it at once, also during a change. */
  readonly reads?: true;
  /** Whether the operation can delete records. The control port of a durable cluster does not offer it. */
  readonly deletes?: true;
}

/** A method, with its remote form, or the reason why it has none. */
export type Definition = { readonly parameters: Parameters } & ({ readonly remote: Remote } | { readonly onlyInLibrary: string });

type Definitions = Readonly<Record<'waiting' | 'immediate', Readonly<Record<string, Definition>>>>;

const local = (reason: string, parameters: Parameters = {}): Definition => ({ parameters, onlyInLibrary: reason });
const remote = (name: string, summary: string, example: object, parameters: Parameters = {}, more: Partial<Remote> = {}): Definition => ({
  parameters,
  remote: { name, summary, example, ...more },
});

const inHttpApi = 'the HTTP API has a route for it';
const ofProcess = 'it concerns the process that owns the cluster';
const takesFunctions = 'it takes functions; `test-cluster` has its own requests for that';
const resetFields = { topics: checkedElsewhere, schemas: checkedElsewhere, keepSchemas: flag };
const waits = { waits: true, keys: { groupId: 'group', options: 'wait' } } as const;
const reads = { reads: true } as const;
const anObject = (value: unknown) => typeof value === 'object' && value !== null;

export const clusterMethods = {
  waiting: {
    reset: remote(
      'reset',
      'Restore the state after the start. Running clients keep working',
      {},
      { options: optional(options(resetFields)) },
      { fields: resetFields, fileKeys: ['topics', 'schemas'], deletes: true },
    ),
    advanceTime: remote(
      'advanceTime',
      "Advance the brokers' wall clock, and run the retention, compaction and timeouts that become due",
      { ms: 3_600_000 },
      { ms: duration },
      { deletes: true },
    ),
    moveLeader: remote(
      'moveLeader',
      'Make a broker the leader of a partition',
      { topic: 'orders', partition: 0, broker: 2 },
      { topic, partition, broker },
    ),
    report: remote('report', "Describe the topics, the groups and the clients' errors, for a failed test", {}, {}, reads),
    createTopics: remote(
      'createTopics',
      'Create topics',
      { topics: { bills: 1 } },
      { topics: rule('an object or an array of names', anObject) },
      { fileKeys: ['topics'] },
    ),
    deleteTopics: local(inHttpApi, { '...names': oneOrMore(topic) }),
    setAcls: local(inHttpApi, { acls: rule('an array', Array.isArray) }),
    produce: local(inHttpApi, { topic, records: oneOrMore(record) }),
    records: local(inHttpApi, { topic, options: optional(recordsOptions) }),
    registerSchema: local(inHttpApi, { topic, subject: text, schema: rule('an object', anObject) }),
    explore: local(takesFunctions, { test: aFunction, options: optional(exploreOptions) }),
    snapshot: local(ofProcess, { directory: text }),
    close: local(ofProcess),
  },
  immediate: {
    inject: remote(
      'inject',
      'Inject an error, a delay or a dropped connection. Returns the number of the injection',
      { fault: { api: 'Produce', error: 'NOT_LEADER_OR_FOLLOWER', times: 2 } },
      { fault },
    ),
    requests: remote(
      'requests',
      'List the requests of clients since the last reset',
      { filter: { api: 'Produce' } },
      { filter: optional(options<RequestFilter>(requestFilter)) },
      reads,
    ),
    now: remote('now', "Return the brokers' wall clock, in milliseconds since 1970", {}, {}, reads),
    clientSettings: local('it returns passwords', { user: optional(text), options: optional(options({ mechanism: text })) }),
    broker: local('the operations of a broker take its id', { id: broker }),
    createExplorer: local(takesFunctions, { options: exploreOptions, front: optional(front) }),
    ref: local(ofProcess),
    unref: local(ofProcess),
  },
} satisfies Definitions;

/** The members of an `Injection`. Other processes name it with the key `injection`. */
const injectionMembers = {
  waiting: {},
  immediate: {
    hits: remote('faultHits', 'Count the requests that a fault has affected', { injection: 0 }, {}, reads),
    remove: remote('removeFault', 'Remove a fault', { injection: 0 }),
  },
} satisfies Definitions;

/** Other processes name the broker with the key `broker`. */
export const brokerMethods = {
  waiting: {
    stop: remote('stopBroker', 'Shut a broker down cleanly', { broker: 2 }),
    kill: remote('killBroker', 'Kill a broker, like `kill -9`', { broker: 2 }),
    start: remote('startBroker', 'Start a broker again, with its data', { broker: 2 }),
  },
  immediate: {
    pause: remote('pauseBroker', 'Pause a broker: its connections stay open, but get no responses', { broker: 2 }),
    resume: remote('resumeBroker', 'End the pause of a broker', { broker: 2 }),
    isolate: remote(
      'isolateBroker',
      'Cut a broker off from `everyone`, or only from other `brokers`',
      { broker: 2, from: 'brokers' },
      { options: optional(options({ from: oneOf('everyone', 'brokers') })) },
      { fields: { from: oneOf('everyone', 'brokers') } },
    ),
    slow: remote('slowBroker', 'Delay everything that a broker receives', { broker: 2, delayMs: 50 }, { delayMs: duration }),
    heal: remote('healBroker', 'End the pause, the isolation and the delay of a broker', { broker: 2 }),
  },
} satisfies Definitions;

export const waitMethods = {
  waiting: {
    group: remote(
      'waitForGroup',
      'Wait until a group is `stable` and fetches, or is `empty`. Returns its members',
      { group: 'billing', state: 'stable', wait: { members: 1, timeout: 30_000 } },
      {
        groupId: text,
        state: oneOf('stable', 'empty'),
        options: optional(options<GroupWaitOptions>({ ...wait, members: integer(0), mayBeIdle: flag })),
      },
      waits,
    ),
    lag: remote(
      'waitForLag',
      "Wait until a group's lag is at most this number in each partition",
      { group: 'billing', lag: 0, wait: { topic: 'orders' } },
      { groupId: text, lag: integer(0), options: optional(options<LagWaitOptions>({ ...wait, topic })) },
      waits,
    ),
    leader: remote(
      'waitForLeader',
      'Wait until a partition has a leader that all brokers know. Returns its id',
      { topic: 'orders', wait: { partition: 0, not: 3 } },
      { topic, options: optional(options<LeaderWaitOptions>({ ...wait, partition, broker, not: broker })) },
      waits,
    ),
    records: local(inHttpApi, { topic, options: optional(recordsOptions) }),
  },
  immediate: {},
} satisfies Definitions;

/** An operation that other processes can call. */
export interface RemoteOperation extends Remote {
  /** The object of the library that has the method. */
  readonly target: 'cluster' | 'injection' | 'broker' | 'waitFor';
  readonly method: string;
  readonly parameters: Parameters;
}

/** Lists the operations that other processes can call, by name. */
export function listRemoteOperations(): Map<string, RemoteOperation> {
  const targets = { cluster: clusterMethods, injection: injectionMembers, broker: brokerMethods, waitFor: waitMethods };
  const all = Object.entries<Definitions>(targets).flatMap(([target, { waiting, immediate }]) =>
    Object.entries({ ...waiting, ...immediate }).flatMap(([method, definition]) =>
      'remote' in definition
        ? { ...definition.remote, target: target as keyof typeof targets, method, parameters: definition.parameters }
        : [],
    ),
  );
  return new Map(all.map((operation) => [operation.name, operation]));
}
