/** How the versions of a client are installed. `program` is a file in programs/. */
export type Source =
  | { readonly registry: 'maven' | 'npm'; readonly name: string; readonly program: string }
  | {
      readonly registry: 'pypi';
      readonly name: string;
      readonly program: string;
      /** The versions that do not run on a current Python, or have no wheel for it. */
      readonly needsOldPython: VersionRange;
    }
  | {
      readonly registry: 'go';
      readonly name: string;
      readonly program: string;
      /** The module path of older versions. */
      readonly formerly?: { readonly name: string; readonly before: string };
    };

/** The versions from `since` up to, but not including, `before`. A missing bound is open. Bounds are exact only for the tested versions. */
export interface VersionRange {
  readonly since?: string;
  readonly before?: string;
}

/** A client library, with the versions that `npm run campaign client-versions` tests. */
export interface Client {
  /** The name in the campaign's arguments and output. */
  readonly id: string;
  readonly title: string;
  readonly source: Source;
  /** The oldest version that works with Apache Kafka 4.4, some between, and the newest. */
  readonly versions: readonly string[];
  /** Why no older version is tested. */
  readonly older: string;
  /** The versions that have no admin API for groups and their offsets. */
  readonly cannotListGroups?: VersionRange;
  /** The versions that list only consumer groups. They omit share groups, also with Apache Kafka. */
  readonly omitsShareGroups?: VersionRange;
  /** The versions that commit the offset of the last record instead of the next offset, and resume after it. */
  readonly commitsLastReadOffset?: VersionRange;
  /** The versions that have a share consumer. */
  readonly shareConsumer?: VersionRange;
  /** Advice that applies to Apache Kafka 4.4 too. */
  readonly note?: string;
}

/** The tested clients. The table in docs/clients.md is generated from this list. */
export const clients: readonly Client[] = [
  {
    id: 'java',
    title: 'Java (kafka-clients)',
    source: { registry: 'maven', name: 'org.apache.kafka:kafka-clients', program: 'JavaClient.java' },
    versions: ['0.11.0.0', '2.1.1', '2.8.2', '3.9.1', '4.2.0', '4.4.0'],
    older: '0.10.2.2 cannot produce to Kafka 4.4.',
    cannotListGroups: { before: '2.0.0' },
    omitsShareGroups: { before: '4.1.0' },
    shareConsumer: { since: '4.1.0' },
  },
  {
    id: 'confluent-kafka',
    title: 'librdkafka (confluent-kafka for Python)',
    source: { registry: 'pypi', name: 'confluent-kafka', program: 'with_confluent_kafka.py', needsOldPython: { before: '2.0.2' } },
    versions: ['1.8.2', '2.0.2', '2.6.1', '2.15.0', '2.16.2'],
    older: '1.7.0 cannot consume from Kafka 4.4.',
    omitsShareGroups: { since: '2.0.0' },
    shareConsumer: { since: '2.15.0' },
  },
  {
    id: 'kafka-python',
    title: 'kafka-python',
    source: { registry: 'pypi', name: 'kafka-python', program: 'with_kafka_python.py', needsOldPython: { before: '2.0.0' } },
    versions: ['1.4.0', '2.0.2', '2.3.3', '3.0.0', '3.0.13'],
    older: '1.3.5 cannot produce to Kafka 4.4.',
    cannotListGroups: { before: '1.4.4' },
  },
  {
    id: 'aiokafka',
    title: 'aiokafka',
    source: { registry: 'pypi', name: 'aiokafka', program: 'with_aiokafka.py', needsOldPython: { before: '0.8.0' } },
    versions: ['0.5.0', '0.10.0', '0.12.0', '0.15.0'],
    older: '0.4.3 cannot produce to Kafka 4.4.',
    cannotListGroups: { before: '0.9.0' },
  },
  {
    id: 'sarama',
    title: 'sarama',
    source: {
      registry: 'go',
      name: 'github.com/IBM/sarama',
      program: 'sarama/main.go',
      formerly: { name: 'github.com/Shopify/sarama', before: '1.40.0' },
    },
    versions: ['1.19.0', '1.38.1', '1.45.2', '1.62.0'],
    older: 'Older versions have no consumer groups.',
    cannotListGroups: { before: '1.21.0' },
    note: 'The test sets `Version` and `Consumer.Offsets.Retention`. Without them, old versions send requests that Kafka 4 has removed.',
  },
  {
    id: 'franz-go',
    title: 'franz-go',
    source: { registry: 'go', name: 'github.com/twmb/franz-go', program: 'franz-go/main.go' },
    versions: ['1.0.0', '1.14.0', '1.18.1', '1.22.4'],
    older: 'Prereleases (0.x) were not tried.',
  },
  {
    id: 'kafkajs',
    title: 'kafkajs',
    source: { registry: 'npm', name: 'kafkajs', program: 'kafkajs.ts' },
    versions: ['1.5.0', '1.16.0', '2.0.0', '2.2.4'],
    older: '1.4.6 cannot consume from Kafka 4.4.',
    cannotListGroups: { before: '1.13.0' },
  },
  {
    id: 'platformatic',
    title: '@platformatic/kafka',
    source: { registry: 'npm', name: '@platformatic/kafka', program: 'platformatic.ts' },
    versions: ['1.11.0', '1.27.0', '2.2.3', '2.15.0'],
    older: 'Older versions were not available to try.',
    cannotListGroups: { before: '1.27.0' },
    commitsLastReadOffset: { before: '1.27.0' },
  },
];

/** True if the version is in the range. No version is in a missing range. */
export function isIn(version: string, range: VersionRange | undefined): boolean {
  const isBefore = (other: string) => version.localeCompare(other, 'en', { numeric: true }) < 0;
  return (
    range !== undefined && !(range.since !== undefined && isBefore(range.since)) && (range.before === undefined || isBefore(range.before))
  );
}
