import { goProgram, javaProgram, nodeProgram, pythonProgram } from '../../compatibility/clients/programs.ts';

/** The program of each client; undefined if it is not installed. */
export const programs = {
  kafkajs: nodeProgram('kafkajs', 'kafkajs-ordinary.ts'),
  platformatic: nodeProgram('platformatic', 'platformatic-ordinary.ts'),
  librdkafka: pythonProgram('librdkafka', 'confluent_ordinary.py'),
  java: javaProgram('java', 'OrdinaryProgram'),
  'kafka-go': goProgram('kafka-go', 'kafkaGo', 'writer'),
  'kafka-go-leader': goProgram('kafka-go-leader', 'kafkaGo', 'leader'),
  'kafka-python': pythonProgram('kafka-python', 'kafka_python_ordinary.py'),
};

export interface Situation {
  readonly name: string;
  readonly partitions: number;
  /** The number of producers, and also of consumers. Each consumer has its own group, so each must get every record. */
  readonly instances: number;
  /** A producer connects, and then sends `records` records after each of these pauses. */
  readonly pausesMs: readonly number[];
  readonly records: number;
  readonly valueBytes: number;
  /** How long the handler of a consumer works on its first record. */
  readonly firstRecordMs: number;
  readonly consumersStart: 'with producers' | 'after producers';
  /** True if another producer writes up to 10,000 records per second meanwhile. */
  readonly isBusy: boolean;
}

const usual = {
  partitions: 3,
  instances: 1,
  pausesMs: [0],
  records: 10,
  valueBytes: 700,
  firstRecordMs: 0,
  consumersStart: 'after producers',
  isBusy: false,
} as const;

export const situations: readonly Situation[] = [
  { ...usual, name: 'large-first', partitions: 1, records: 1_000 },
  { ...usual, name: 'late-first', pausesMs: [12_000] },
  { ...usual, name: 'silence', pausesMs: [0, 90_000], consumersStart: 'with producers' },
  { ...usual, name: 'slow-handler', partitions: 12, records: 2_000, valueBytes: 7_000, firstRecordMs: 90_000 },
  // The backlog is larger than the default of `fetch.max.bytes`, and has enough partitions to fill such a response.
  { ...usual, name: 'backlog', partitions: 60, records: 9_000, valueBytes: 7_000 },
  { ...usual, name: 'partitions', partitions: 2_000, records: 4_000 },
  { ...usual, name: 'crowd', instances: 100, records: 1, consumersStart: 'with producers', isBusy: true },
];

/**
 * Reduces a crowd to what two cores can log in. With 200 clients, TLS and SCRAM, kafkajs, platformatic, Java and kafka-go exceed their own
 * timeouts on Apache Kafka too.
 */
export function withLogins(situation: Situation, client: string): Situation {
  return client === 'librdkafka' ? situation : { ...situation, instances: Math.min(situation.instances, 20) };
}

/** Returns how long the programs of a situation do nothing on purpose. */
export function waitingMsOf({ pausesMs, firstRecordMs }: Situation): number {
  return pausesMs.reduce((sum, pauseMs) => sum + pauseMs, firstRecordMs);
}

/** The runs that fail on Apache Kafka too, on two busy cores. The name of a run is `CLUSTER SITUATION CLIENT`. */
export const failuresOnKafka: readonly { readonly runs: RegExp; readonly reason: string }[] = [
  { runs: /secure partitions kafka-go$/, reason: 'it logs in once per partition, which exceeds its own timeouts' },
];
