import { type ConsumedTopic, readAllRecords } from '../consumer-load.ts';
import { evictLogFiles } from '../page-cache.ts';
import { runProducerLoad } from '../producer-load.ts';
import { measureIdle, restart } from './idle.ts';
import { LoadedCluster } from './loaded-cluster.ts';
import type { MeasuredCase, Measurement, Scale, Subject } from './measurement.ts';

const recordBytes = 1000;
const partitions = 3;
/** Where old records are before a consumer reads them. */
const sources = ['page cache', 'disk'] as const;
const recordsPerMegabyte = 1_000_000 / recordBytes;

/** One broker, with a topic that grows in each case. */
class StoredRecords implements Subject {
  readonly loaded: LoadedCluster;
  #topic: ConsumedTopic | undefined;

  constructor(loaded: LoadedCluster) {
    this.loaded = loaded;
  }

  /** Fills the topic up to a size. */
  async fill(megabytes: number, signal: AbortSignal): Promise<ConsumedTopic> {
    const topic = (this.#topic ??= { ...(await this.loaded.createTopic(partitions)), partitions, records: 0 });
    const missing = megabytes * recordsPerMegabyte - topic.records;
    if (missing <= 0) return topic;
    await runProducerLoad(this.loaded.cluster, { topic: topic.name, records: missing, recordBytes }, signal);
    return (this.#topic = { ...topic, records: topic.records + missing });
  }

  /**
   * Fills the topic and reads it, so that the code is compiled and the data is in the page cache. Call this before each round, because some
   * virtual machines evict unused pages within seconds.
   */
  async fillAndRead(megabytes: number, signal: AbortSignal): Promise<ConsumedTopic> {
    const topic = await this.fill(megabytes, signal);
    await readAllRecords(this.loaded.cluster, topic, signal);
    return topic;
  }

  stop(): Promise<void> {
    return this.loaded.stop();
  }
}

/** Starts and stops a broker with more and more data, reads the data, and measures the latency of producers at the same time. */
export function storeRecords(scale: Scale): Measurement<StoredRecords> {
  const sizes = scale.sizes([1, 10, 100, 1000, 3000]);
  const largest = sizes.at(-1)!;
  return {
    expectedStartSeconds: 10,
    start: async (program, signal) => new StoredRecords(await LoadedCluster.start(program, 1, signal)),
    cases: [
      ...sizes.map(
        (megabytes): MeasuredCase<StoredRecords> => ({
          measurement: 'retained MB',
          parameters: { size: megabytes },
          rounds: 1,
          expectedSeconds: 10 + megabytes / 50,
          measure: async (stored, signal) => {
            await stored.fill(megabytes, signal);
            const { cluster } = stored.loaded;
            return { ...(await restart(cluster)), ...(await measureIdle(cluster, scale.seconds(3))) };
          },
        }),
      ),
      ...sources.map((source) => measureOldData(source, largest, scale)),
      ...['nothing', 'old data'].map((read) => measureLatency(read, largest, scale)),
    ],
  };
}

function measureOldData(source: (typeof sources)[number], megabytes: number, scale: Scale): MeasuredCase<StoredRecords> {
  return {
    measurement: 'old data',
    parameters: { megabytes, source },
    rounds: scale.rounds(3),
    isEssential: true,
    expectedSeconds: 2 + megabytes / 200,
    measure: async (stored, signal) => {
      const { cluster } = stored.loaded;
      const topic = await (source === 'disk' ? stored.fill(megabytes, signal) : stored.fillAndRead(megabytes, signal));
      if (source === 'disk') await evictLogFiles(cluster.processes.directory);
      return readAllRecords(cluster, topic, signal);
    },
  };
}

function measureLatency(read: string, megabytes: number, scale: Scale): MeasuredCase<StoredRecords> {
  const seconds = scale.seconds(8);
  return {
    measurement: 'latency',
    parameters: { read },
    rounds: scale.rounds(2),
    expectedSeconds: 2 * (seconds + 4),
    measure: async (stored, signal) => {
      const { loaded } = stored;
      const { name } = await loaded.createTopic(partitions);
      if (read === 'nothing') return loaded.measureLatency(seconds, name);
      const topic = await stored.fillAndRead(megabytes, signal);
      const end = new AbortController();
      const reading = readUntil(end.signal, () => readAllRecords(loaded.cluster, topic, AbortSignal.any([signal, end.signal])));
      try {
        return await loaded.measureLatency(seconds, name);
      } finally {
        end.abort();
        await reading;
      }
    },
  };
}

/** Repeats a read until the signal aborts, which also ends the last read. */
async function readUntil(end: AbortSignal, read: () => Promise<unknown>): Promise<void> {
  while (!end.aborted) {
    try {
      await read();
    } catch (error) {
      if (!end.aborted) throw error;
    }
  }
}
