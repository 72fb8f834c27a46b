import { isInternalTopic } from '#metadata';
import type { Clock } from '#platform';
import { type HistoryReport, type Measurement, measurements, type TopicRates } from '#protocol/extensions/broker-report.ts';
import type { TopicTraffic } from '#replication';
import { schemasTopic } from '#schemas/model/subjects.ts';
import { type BucketCounts, bucketBoundsMs, durationQuantile } from '#util';
import { Series } from './series.ts';

/** Maximum number of topics with a throughput history. Their samples take 220 KB in total. */
export const maxTopicsWithHistory = 50;
/** Minimum interval for a rate. Shorter intervals are too noisy. */
const minSampleMs = 1_000;
const rateNames = ['recordsIn', 'bytesIn', 'bytesOut'] as const;
const noRequests: BucketCounts = new Float64Array(bucketBoundsMs.length + 1);

type Traffic = Readonly<Pick<TopicTraffic, 'messagesIn' | 'bytesIn' | 'bytesOut'>>;
type Amounts = Record<(typeof rateNames)[number], number>;

/** Counters of a broker since its start, and its current memory and connections. */
export interface BrokerCounters {
  readonly cpuSeconds: number;
  readonly memoryBytes: number;
  readonly connections: number;
  /** Latencies of Produce requests. Undefined before the first Produce request. */
  readonly produceLatencies: readonly number[] | undefined;
  readonly fetchLatencies: readonly number[] | undefined;
  /** The traffic of each topic. A recreated topic gets a new Traffic object. */
  readonly traffic: ReadonlyMap<string, Traffic>;
}

interface Sample {
  readonly time: number;
  readonly counters: BrokerCounters;
  readonly values: Record<Measurement, number>;
  /** The traffic of each topic. Omits topics without traffic. */
  readonly topics: ReadonlyMap<string, Amounts>;
}

interface TrackedTopic {
  readonly amounts: Record<keyof Amounts, Series>;
  /** How busy the topic is: the sum of its bytes in recent samples. The sum decays by 1 % with each new sample. */
  weight: number;
}

/** The last hour of throughput, latency and resource use of this broker, and the throughput of its busiest topics. It is only in memory. */
export class BrokerHistory {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #read: () => BrokerCounters;
  /** The time of each sample. Every measurement gets a value at each of these times, so the newest values of all measurements line up. */
  readonly #times = new Series('double');
  readonly #durationsMs = new Series();
  readonly #values = recordOf(measurements, () => new Series());
  #topics = new Map<string, TrackedTopic>();
  #previous: Pick<Sample, 'time' | 'counters'> | undefined;
  readonly #previousTraffic = new WeakMap<Traffic, Traffic>();

  constructor(clock: Pick<Clock, 'monotonic'>, read: () => BrokerCounters) {
    this.#clock = clock;
    this.#read = read;
  }

  /** Stores what has happened since the previous call. The first call only starts the history. */
  addSample(): void {
    const sample = this.#measure();
    if (this.#previous !== undefined) {
      this.#times.add(sample.time);
      this.#durationsMs.add(sample.time - this.#previous.time);
      for (const name of measurements) this.#values[name].add(sample.values[name]);
      this.#addTopics(sample.topics);
    }
    this.#previous = { time: sample.time, counters: sample.counters };
    for (const topic of sample.topics.keys()) {
      const traffic = sample.counters.traffic.get(topic)!;
      this.#previousTraffic.set(traffic, { messagesIn: traffic.messagesIn, bytesIn: traffic.bytesIn, bytesOut: traffic.bytesOut });
    }
  }

  /**
   * Returns the samples of the last `periodMs`. To keep charts up to date, appends a partial sample that covers the time since the last
   * sample.
   */
  describe(periodMs: number): HistoryReport {
    const now = this.#clock.monotonic();
    const times = this.#times.newest().filter((time) => now - time <= periodMs);
    const openMs = now - (this.#previous?.time ?? now);
    const open = openMs < minSampleMs ? [] : [this.#measure()];
    const durationsMs = [...this.#durationsMs.newest(times.length), ...open.map(() => openMs)];
    const seconds = sum(durationsMs) / 1000;
    const names = new Set([...this.#topics.keys(), ...open.flatMap(({ topics }) => busiest(topics))]);
    const topics = Array.from(names, (topic): TopicRates => {
      const stored = (name: keyof Amounts) => sum(this.#topics.get(topic)?.amounts[name].newest(times.length) ?? []);
      return { topic, ...recordOf(rateNames, (name) => (stored(name) + (open[0]?.topics.get(topic)?.[name] ?? 0)) / seconds) };
    });
    return {
      startAgesMs: [...times, ...open.map(() => now)].map((time, index) => Math.round(now - time + durationsMs[index]!)),
      values: recordOf(measurements, (name) =>
        [...this.#values[name].newest(times.length), ...open.map(({ values }) => values[name])].map(toJsonNumber),
      ),
      topics: topics.filter((rates) => bytesOf(rates) > 0),
    };
  }

  #measure(): Sample {
    const [time, counters] = [this.#clock.monotonic(), this.#read()];
    const before = this.#previous ?? { time, counters };
    const seconds = (time - before.time) / 1000;
    const topics = new Map<string, Amounts>();
    const total: Amounts = { recordsIn: 0, bytesIn: 0, bytesOut: 0 };
    for (const [topic, traffic] of counters.traffic) {
      const { messagesIn = 0, bytesIn = 0, bytesOut = 0 } = this.#previousTraffic.get(traffic) ?? {};
      if (traffic.bytesIn === bytesIn && traffic.bytesOut === bytesOut) continue;
      // Omit internal topics. Otherwise, offset commits would look like records from producers.
      if (isInternalTopic(topic) || topic === schemasTopic) continue;
      const amounts = {
        recordsIn: traffic.messagesIn - messagesIn,
        bytesIn: traffic.bytesIn - bytesIn,
        bytesOut: traffic.bytesOut - bytesOut,
      };
      topics.set(topic, amounts);
      total.recordsIn += amounts.recordsIn;
      total.bytesIn += amounts.bytesIn;
      total.bytesOut += amounts.bytesOut;
    }
    const produce = quantilesBetween(before.counters.produceLatencies, counters.produceLatencies);
    const fetch = quantilesBetween(before.counters.fetchLatencies, counters.fetchLatencies);
    const values = {
      ...recordOf(rateNames, (name) => total[name] / seconds),
      produceP50Ms: produce.p50,
      produceP99Ms: produce.p99,
      fetchP50Ms: fetch.p50,
      fetchP99Ms: fetch.p99,
      cpu: (counters.cpuSeconds - before.counters.cpuSeconds) / seconds,
      memoryBytes: counters.memoryBytes,
      connections: counters.connections,
    };
    return { time, counters, values, topics };
  }

  /**
   * Adds a sample to the history of each of the busiest topics. A busier topic evicts a less busy topic from the history. Old traffic
   * counts less with each sample, so a topic that was busy long ago is evicted too.
   */
  #addTopics(sampled: ReadonlyMap<string, Amounts>): void {
    const weights = Array.from(new Set([...this.#topics.keys(), ...busiest(sampled)]), (topic) => {
      const amounts = sampled.get(topic);
      return { topic, amounts, weight: (this.#topics.get(topic)?.weight ?? 0) * 0.99 + (amounts === undefined ? 0 : bytesOf(amounts)) };
    });
    const kept = new Map<string, TrackedTopic>();
    for (const { topic, amounts, weight } of weights.sort((a, b) => b.weight - a.weight).slice(0, maxTopicsWithHistory)) {
      const series = this.#topics.get(topic)?.amounts ?? recordOf(rateNames, () => new Series());
      for (const name of rateNames) series[name].add(amounts?.[name] ?? 0);
      kept.set(topic, { amounts: series, weight });
    }
    this.#topics = kept;
  }
}

/** Names of the topics with the most traffic in bytes. */
function busiest(topics: ReadonlyMap<string, Amounts>): string[] {
  const names: string[] = [];
  // Sort a plain array of numbers, because that is several times faster with 10,000 topics.
  const sizes = new Float64Array(topics.size);
  for (const [topic, amounts] of topics) sizes[names.push(topic) - 1] = bytesOf(amounts);
  const least = sizes.toSorted().at(-maxTopicsWithHistory) ?? 0;
  const larger = names.filter((_, index) => sizes[index]! > least);
  return [...larger, ...names.filter((_, index) => sizes[index] === least)].slice(0, maxTopicsWithHistory);
}

function bytesOf({ bytesIn, bytesOut }: Amounts): number {
  return bytesIn + bytesOut;
}

/** Latency quantiles of the requests between two readings of a histogram. NaN if there was no request in between. */
function quantilesBetween(before: readonly number[] = [], now: readonly number[] = []): { p50: number; p99: number } {
  const counts = noRequests.map((_, bucket) => (now[bucket] ?? 0) - (before[bucket] ?? 0));
  if (counts.every((count) => count === 0)) return { p50: Number.NaN, p99: Number.NaN };
  return { p50: durationQuantile(counts, 0.5), p99: durationQuantile(counts, 0.99) };
}

/** Rounds to four significant digits, which is enough for a chart and keeps the report small. */
function toJsonNumber(value: number): number | null {
  return Number.isFinite(value) ? Number(value.toPrecision(4)) : null;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

function recordOf<Name extends string, Value>(names: readonly Name[], create: (name: Name) => Value): Record<Name, Value> {
  return Object.fromEntries(names.map((name) => [name, create(name)])) as Record<Name, Value>;
}
