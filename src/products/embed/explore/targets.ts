/**
 * The targets of faults. A target is a record, not the n-th request, because batching and timers vary between runs. So the name of a fault is
 * enough to reproduce a run, and no seed is needed.
 */
import type { Input, Observation } from './observation.ts';
import type { Wording } from './wording.ts';

export interface Place {
  /** A topic, or a partition as `topic-partition`. */
  readonly place: string;
  /** After `#` in the name of a fault: the number of a record in the topic, from 1. After `@`: an offset, from the start of the partition. */
  readonly at?: number;
}

export interface Target {
  readonly separator: '#' | '@' | '';
  /** All places that exist in a test. */
  all(baseline: Observation): Place[];
  /** The places that are worth a run. Default: the first few and the last of each topic or partition. */
  choose?(baseline: Observation): Place[];
  /** Why a test has no such place. */
  explainNone(wording: Wording, baseline: Observation): string;
}

/** Limits that keep tests with many records fast. */
const maxPlaces = 3;
const maxWrites = 6;

const noInput = ({ input }: Wording, { inputs }: Observation) =>
  inputs.length === 0 ? `they are for a service that consumes records from ${input}` : `no service has fetched a record from ${input}`;

/** The input of the topics that a service has read. */
export function consumedInputs({ inputs, trace }: Observation): Input[] {
  const topics = new Set(inputs.filter(({ partition }) => trace.positions.has(partition)).map(({ topic }) => topic));
  return inputs.filter(({ topic }) => topics.has(topic));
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
  explainNone: () => 'no service has written a record after its start',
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
  all: ({ trace }) => trace.deliveries.flatMap(({ partition, from, until }) => range(partition, from, until)),
  // Take the first and the last record of each batch. Every service commits the last one, whether it commits per record or per batch.
  choose: ({ trace }) =>
    some(
      someOfEach(trace.deliveries.flatMap(({ partition: place, from, until }) => [from, until - 1].map((at) => ({ place, at })))),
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
