/**
 * The targets of faults. A target is a record, not the n-th request, because batching and timers vary between runs. So the name of a fault is
 * enough to reproduce a run, and no seed is needed.
 */
import type { Input, Observation } from '../observe/observation.ts';
import { contentOf, type Delivery, type Step, topicOf } from '../observe/trace.ts';
import type { Wording } from '../wording.ts';

export interface Place {
  /** A topic, a partition as `topic-partition`, or a type of step: `call` or `write`. */
  readonly place: string;
  /** After `#` in the name of a fault: the number of a record or step, from 1. After `@`: an offset, from the start of the partition. */
  readonly at?: number;
}

/** Why a fault cannot be tried, and what the user can do about it. */
export interface Gap {
  readonly reason: string;
  readonly remedy?: string;
  /** True if the test has no place for the fault. Without a remedy, a summary leaves it out. */
  readonly lacksPlace?: boolean;
}

export interface Target {
  readonly separator: '#' | '@' | '';
  /** All places that exist in a test. */
  all(baseline: Observation): Place[];
  /** The places that are worth a run. Default: the first few and the last of each topic or partition. */
  choose?(baseline: Observation): Place[];
  /** Why a test has no such place. */
  explainNone(wording: Wording, baseline: Observation): Gap;
}

/** Limits that keep tests with many records fast. */
const maxPlaces = 3;
const maxWrites = 6;
const maxSteps = 5;

function noInput({ input, ownInput }: Wording, { inputs, trace }: Observation): Gap {
  const reason = `no service has fetched a record from ${input}`;
  const [fetched] = trace.deliveries.map(({ partition }) => topicOf(partition)).filter((topic) => trace.stored.has(topic));
  if (inputs.length > 0 || fetched === undefined || ownInput === undefined) return { reason };
  return { reason, remedy: `add ${ownInput.replace('TOPIC', fetched)} if the test writes to ${fetched} with its own client` };
}

/** Undefined if the explorer has seen calls to a database. */
export function explainNoDatabase(wording: Wording, { database }: Observation): Gap | undefined {
  if (database === 'unknown') return { reason: 'the explorer sees no database', remedy: `use ${wording.database}` };
  return database === 'unused' ? { reason: `the explorer has seen no call through ${wording.database}` } : undefined;
}

/** Leaves out the deliveries to a consumer of the test. */
export function deliveriesToServices({ readByTest, trace }: Observation): Delivery[] {
  return trace.deliveries.filter(({ partition }) => !readByTest.includes(topicOf(partition)));
}

/** The input of the topics that a service has read. */
export function consumedInputs({ inputs, trace }: Observation): Input[] {
  const topics = new Set(inputs.filter(({ partition }) => trace.positions.has(partition)).map(({ topic }) => topic));
  return inputs.filter(({ topic }) => topics.has(topic));
}

/** Whether the last input record has the topic, key and value of an earlier one. */
export function repeatsInput({ inputs }: Observation): boolean {
  const contents = inputs.map(({ topic, record: { key, value } }) => topic + contentOf(key ?? null, value ?? null));
  return contents.slice(0, -1).includes(contents.at(-1)!);
}

/** The records that the test produces. */
export const inputs: Target = {
  separator: '#',
  all: (baseline) =>
    [...Map.groupBy(consumedInputs(baseline), ({ topic }) => topic)].flatMap(([place, records]) => range(place, 1, records.length + 1)),
  explainNone: noInput,
};

/** The records that the services write. */
export const writes: Target = {
  separator: '#',
  all: ({ trace }) =>
    trace.writes.flatMap(({ topic, before, contents, isAtStart }) =>
      isAtStart ? [] : range(topic, before + 1, before + contents.length + 1),
    ),
  // A fault hits a whole request, so try only its first record.
  choose: ({ trace }) =>
    someOfEach(
      trace.writes.flatMap(({ topic, before, isAtStart }) => (isAtStart ? [] : { place: topic, at: before + 1 })),
      maxWrites,
    ),
  explainNone: () => ({ reason: 'no service has written a record after its start' }),
};

/** The records that make the services work: their input, or their output if they consume nothing. */
export const work: Target = {
  separator: '#',
  all: (baseline) => (consumedInputs(baseline).length > 0 ? inputs : writes).all(baseline),
  explainNone: noInput,
};

/** The offsets that the services fetch. */
export const offsets: Target = {
  separator: '@',
  all: (baseline) => deliveriesToServices(baseline).flatMap(({ partition, from, until }) => range(partition, from, until)),
  // Take the first and the last record of each batch. Every service commits the last one, whether it commits per record or per batch.
  choose: (baseline) =>
    some(
      someOfEach(
        deliveriesToServices(baseline).flatMap(({ partition: place, from, until }) => [from, until - 1].map((at) => ({ place, at }))),
      ),
      maxWrites,
    ),
  explainNone: noInput,
};

export const inputTopics: Target = {
  separator: '',
  all: (baseline) => [...new Set(consumedInputs(baseline).map(({ topic }) => topic))].map((place) => ({ place })),
  explainNone: noInput,
};

export const inputPartitions: Target = {
  separator: '',
  all: (baseline) => [...new Set(consumedInputs(baseline).map(({ partition }) => partition))].map((place) => ({ place })),
  explainNone: noInput,
};

/** The calls of the handlers to their database. */
export const calls: Target = {
  separator: '#',
  all: (baseline) => stepsOf(baseline, 'call'),
  choose(baseline) {
    const all = stepsOf(baseline, 'call');
    // A handler skips most of its steps for a repeat, so the first record then shows more.
    return all.length <= maxSteps || repeatsInput(baseline) ? all.slice(0, maxSteps) : ofLastRecord(baseline, 'call');
  },
  explainNone: (wording, baseline) => explainNoDatabase(wording, baseline) ?? { reason: 'no handler of a record has called the database' },
};

/** The calls and writes for the last record. After a pause in an earlier record, nearly every handler would overwrite newer data. */
export const lastSteps: Target = {
  separator: '#',
  all: (baseline) => [...stepsOf(baseline, 'call'), ...stepsOf(baseline, 'write')],
  choose: (baseline) => [...ofLastRecord(baseline, 'call'), ...ofLastRecord(baseline, 'write')],
  explainNone: () => ({ reason: 'no handler of a record has written a record or called the database' }),
};

function stepsOf({ trace }: Observation, type: Step['place']): Place[] {
  return trace.steps.filter(({ place }) => place === type).map(({ place, at }) => ({ place, at: at! }));
}

/** Estimates the steps for the last record, by the average of all records. The first record also has the steps that open a connection. */
function ofLastRecord(baseline: Observation, type: Step['place']): Place[] {
  const steps = stepsOf(baseline, type);
  const share = steps.slice(-Math.ceil(steps.length / Math.max(1, consumedInputs(baseline).length)));
  // Spread the choice over a long handler, from its last step backwards.
  const stride = Math.max(1, Math.round(share.length / maxSteps));
  return share.filter((_, index) => (share.length - 1 - index) % stride === 0);
}

/** Returns at most `count` items: the first few, and the last one. */
export function some<Item>(items: readonly Item[], count = maxPlaces): Item[] {
  return items.length <= count ? [...items] : [...items.slice(0, count - 1), items.at(-1)!];
}

/** Returns at most `count` distinct places of each topic or partition. */
export function someOfEach(places: readonly Place[], count = maxPlaces): Place[] {
  const distinct = (same: readonly Place[]) => [...new Map(same.map((each) => [each.at, each])).values()];
  return [...Map.groupBy(places, ({ place }) => place).values()].flatMap((same) => some(distinct(same), count));
}

function range(place: string, from: number, until: number): Place[] {
  return Array.from({ length: until - from }, (_, index) => ({ place, at: from + index }));
}
