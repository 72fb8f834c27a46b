import { type Guarantee, LoadedCluster } from './loaded-cluster.ts';
import type { MeasuredCase, Measurement, Scale } from './measurement.ts';

interface Combination {
  readonly brokers: number;
  readonly recordBytes: number;
  readonly codec: string;
  readonly partitions: number;
}

const guarantees: readonly Guarantee[] = ['on disk', 'in the page cache'];

/** The case that is measured more often than the others. */
const typicalCombination: Combination = { brokers: 1, recordBytes: 100, codec: 'none', partitions: 12 };

/**
 * Produces to one broker with each combination of record size, codec and number of partitions. The report has no such measurement for three
 * brokers: on two cores, three JVMs are still getting faster after minutes, so the ratio would flatter us.
 */
export function produceToOneBroker(scale: Scale): Measurement<LoadedCluster> {
  const others = [100, 1000]
    .flatMap((recordBytes) =>
      ['none', 'lz4'].flatMap((codec) => [1, 12, 300].map((partitions) => ({ brokers: 1, recordBytes, codec, partitions }))),
    )
    .filter((each) => JSON.stringify(each) !== JSON.stringify(typicalCombination));
  const warmupSeconds = scale.seconds(32);
  return {
    expectedStartSeconds: 15 + 2 * warmupSeconds,
    start: (program, signal) => LoadedCluster.startWarm(program, 1, warmupSeconds, signal),
    cases: [
      produceCase(typicalCombination, scale.rounds(5), scale.seconds(8)),
      ...guarantees.map((guarantee) => guaranteeCase(guarantee, scale.rounds(3), scale.seconds(5))),
      ...others.map((each) => produceCase(each, 1, scale.seconds(5))),
    ],
  };
}

function produceCase(parameters: Combination, rounds: number, seconds: number): MeasuredCase<LoadedCluster> {
  return {
    measurement: 'produce',
    parameters: { ...parameters },
    rounds,
    isEssential: parameters === typicalCombination,
    expectedSeconds: expectedSecondsOf(seconds, rounds),
    measure: async (cluster) => {
      const { name: topic } = await cluster.createTopic(parameters.partitions, parameters.brokers);
      return cluster.produce(seconds, { ...parameters, topic });
    },
  };
}

/** Produces records of 100 bytes to 12 partitions. Both programs give the same guarantee, although their defaults differ. */
function guaranteeCase(guarantee: Guarantee, rounds: number, seconds: number): MeasuredCase<LoadedCluster> {
  return {
    measurement: 'same guarantee',
    parameters: { brokers: 1, guarantee },
    rounds,
    expectedSeconds: expectedSecondsOf(seconds, rounds),
    measure: async (cluster) => {
      const { name: topic } = await cluster.createTopic(12, 1, guarantee);
      return cluster.produce(seconds, { topic, recordBytes: 100 }, guarantee);
    },
  };
}

/** The first round of a case also runs two short loads, to find out how many records take `seconds`. */
function expectedSecondsOf(seconds: number, rounds: number): number {
  return 2 * (seconds + 2 + (seconds / 2 + 4) / rounds);
}
