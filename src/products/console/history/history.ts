import type { BrokerHistory } from '#http/client/index.ts';

export const maxSeconds = 3_600;

export type Measurement = Exclude<keyof BrokerHistory, 'broker'>;

/** Measurements of the brokers. Each list has one value per timestamp. */
export interface History {
  /** One timestamp every 10 s. The last timestamp is the time of the response. */
  readonly timestamps: readonly number[];
  readonly brokers: readonly BrokerHistory[];
}

/** Merges a newer response into a history. The earlier values of a broker are kept even if it has stopped or restarted. */
export function continueHistory(old: History, recent: History): History {
  const earlier = old.timestamps.slice(0, -1).filter((time) => time < recent.timestamps[0]!);
  const timestamps = [...earlier, ...recent.timestamps].filter((time) => time >= recent.timestamps.at(-1)! - maxSeconds * 1000);
  const [readOld, readRecent] = [readerOf(old), readerOf(recent)];
  const brokers = [...new Map([...old.brokers, ...recent.brokers].map((each) => [each.broker, each])).values()].map(
    ({ broker, ...lists }) => {
      const valuesOf = (name: Measurement) => timestamps.map((time) => readRecent(broker, name, time) ?? readOld(broker, name, time));
      return { broker, ...Object.fromEntries(Object.keys(lists).map((name) => [name, valuesOf(name as Measurement)])) } as BrokerHistory;
    },
  );
  return { timestamps, brokers: brokers.filter(({ cpu }) => cpu.some((value) => value !== null)).sort((a, b) => a.broker - b.broker) };
}

/** The sum of all brokers at each timestamp. Null if no broker has a value. */
export function totalOf({ timestamps, brokers }: History, name: Measurement): (number | null)[] {
  return timestamps.map((_, index) => {
    const values = brokers.flatMap((broker) => broker[name][index] ?? []);
    return values.length === 0 ? null : values.reduce((sum, value) => sum + value);
  });
}

function readerOf({ timestamps, brokers }: History) {
  const indexes = new Map(timestamps.map((time, index) => [time, index]));
  const byId = new Map(brokers.map((each) => [each.broker, each]));
  return (broker: number, name: Measurement, time: number) => byId.get(broker)?.[name][indexes.get(time) ?? -1] ?? null;
}
