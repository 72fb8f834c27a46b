import { thirdParty } from '../installed.ts';
import { goProgram, javaProgram, nodeProgram, onlyInstalled, pythonProgram } from '../programs.ts';

const sessionSettings = ['session.timeout.ms=10000', 'heartbeat.interval.ms=500'];
const assignor = (name: string) => `partition.assignment.strategy=org.apache.kafka.clients.consumer.${name}`;
const kcatSettings = [
  '-X',
  'session.timeout.ms=10000',
  '-X',
  'heartbeat.interval.ms=500',
  '-X',
  'auto.offset.reset=earliest',
  '-X',
  'auto.commit.interval.ms=200',
];

/** The program of a group member. Its arguments are bootstrap, topic and group. */
export interface MemberProgram {
  readonly client: string;
  command(bootstrap: string, topic: string, group: string): readonly [command: string, ...args: string[]];
  /** The format of the program's output: `lines` is described in test/compatibility/clients/README.md, `kcat` is the format of kcat. */
  readonly speaks: 'lines' | 'kcat';
  /** True if the client may report assignment changes late. The tests then do not check the owners of partitions. */
  readonly isLate?: boolean;
  /**
   * True if the client, after a rebalance, still delivers records that it fetched before the rebalance, and commits their offsets. The
   * committed offsets may then decrease.
   */
  readonly isStale?: boolean;
  /**
   * True if the client's second heartbeat lists no partitions, although it then takes those of its first assignment. If another member
   * joins before that heartbeat arrives, the coordinator reassigns them, as Apache Kafka does. So the first member must start alone.
   */
  readonly startsAlone?: boolean;
}

/** Builds the command of a group member. `more` follows the arguments bootstrap, topic and group. */
function memberProgram(program: ReturnType<typeof javaProgram>, ...more: readonly string[]): MemberProgram[] {
  return onlyInstalled([program]).map(({ client, command, before }) => ({
    client,
    command: (bootstrap, topic, group) => [command, ...before, bootstrap, topic, group, ...more],
    speaks: 'lines',
  }));
}

const kcat: MemberProgram = {
  client: 'kcat',
  command: (bootstrap, topic, group) => ['kcat', '-b', bootstrap, ...kcatSettings, '-u', '-f', 'record %p %o %s\n', '-G', group, topic],
  speaks: 'kcat',
};

/**
 * All installed clients, with each group protocol that they support. The tests run the clients of one entry at the same time. Running all
 * clients at the same time would overload a machine with two cores.
 */
export const memberPrograms: Readonly<Record<string, readonly MemberProgram[]>> = {
  Java: [
    ...memberProgram(javaProgram('Java, eager', 'GroupMember'), assignor('RangeAssignor'), ...sessionSettings),
    ...memberProgram(javaProgram('Java, cooperative', 'GroupMember'), assignor('CooperativeStickyAssignor'), ...sessionSettings),
    ...memberProgram(javaProgram('Java, consumer protocol', 'GroupMember'), 'group.protocol=consumer'),
  ],
  'librdkafka and Python': [
    ...memberProgram(pythonProgram('confluent-kafka, eager', 'confluent_group.py'), 'range'),
    ...memberProgram(pythonProgram('confluent-kafka, cooperative', 'confluent_group.py'), 'cooperative-sticky'),
    ...memberProgram(pythonProgram('confluent-kafka, consumer protocol', 'confluent_group.py'), 'consumer').map((program) => ({
      ...program,
      startsAlone: true,
    })),
    ...memberProgram(pythonProgram('aiokafka', 'aiokafka_group.py')),
    // Start kcat last. The test timestamps its output on arrival, and spawning the other clients would delay that.
    ...(thirdParty.kcat === undefined ? [] : [kcat]),
  ],
  'Go and Node': [
    ...memberProgram(goProgram('franz-go', 'franz', 'group')),
    ...memberProgram(goProgram('sarama', 'sarama', 'group')),
    ...memberProgram(nodeProgram('kafkajs', 'kafkajs-group.ts')),
    ...memberProgram(nodeProgram('platformatic, eager', 'platformatic-group.ts'), 'classic').map((program) => ({
      ...program,
      isStale: true,
    })),
    ...memberProgram(nodeProgram('platformatic, consumer protocol', 'platformatic-group.ts'), 'consumer').map((program) => ({
      ...program,
      isLate: true,
      isStale: true,
    })),
  ],
};
