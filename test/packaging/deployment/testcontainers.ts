/** How a Kafka module of Testcontainers starts a container. The scripts are our own, and have the same effects as those of the module. */
export interface Handshake {
  readonly module: string;
  /** True if the module replaces the entry point of the image, and not only its command. */
  readonly replacesEntrypoint: boolean;
  readonly environment: Readonly<Record<string, string>>;
  /** The module copies this script into the running container, when it knows the mapped port. */
  readonly script: readonly string[];
  /** The shell that runs the script. */
  readonly shell: 'bash' | 'sh';
  /** The log line and the ports that the module waits for. */
  readonly awaited: RegExp;
  readonly ports?: readonly number[];
}

const common = {
  KAFKA_BROKER_ID: '1',
  KAFKA_LISTENERS: 'PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
  KAFKA_INTER_BROKER_LISTENER_NAME: 'BROKER',
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
  KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: '1',
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: '1',
  KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: '9223372036854775807',
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: '0',
};
const withController = {
  ...common,
  CLUSTER_ID: 'b3JkZXJzLWFuZC1iaWxscw',
  KAFKA_NODE_ID: '1',
  KAFKA_LISTENERS: `CONTROLLER://0.0.0.0:9094,${common.KAFKA_LISTENERS}`,
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `${common.KAFKA_LISTENER_SECURITY_PROTOCOL_MAP},CONTROLLER:PLAINTEXT`,
  KAFKA_CONTROLLER_QUORUM_VOTERS: '1@localhost:9094',
};
const kraft = { ...withController, KAFKA_PROCESS_ROLES: 'broker,controller', KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER' };
const zooKeeper = { KAFKA_ZOOKEEPER_CONNECT: 'localhost:2181' };

const confluent = '/etc/confluent/docker';
const advertise = (broker: string, more = '') => `export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://other:9093,BROKER://${broker}:9092${more}`;
const skipChecks = `echo > ${confluent}/ensure`;
const startZooKeeper = ['echo clientPort=2181 > zk.properties', 'zookeeper-server-start zk.properties &'];
const formatStorage = [
  `sed -i /ZOOKEEPER/d ${confluent}/configure`,
  `echo 'kafka-storage format -t "$(kafka-storage random-uuid)" -c /etc/kafka/kafka.properties --ignore-formatted' >> ${confluent}/configure`,
];
const runSteps = [`. ${confluent}/bash-config`, `${confluent}/configure`, `${confluent}/launch`];

const running = /Transitioning from RECOVERY to RUNNING/;
const started = /\[KafkaServer id=\d+\] started/;

/** The different handshakes. In each, clients connect to other:9093. */
export const handshakes: readonly Handshake[] = [
  {
    module: 'KafkaContainer in Java, with an extra listener',
    replacesEntrypoint: false,
    environment: {
      ...kraft,
      KAFKA_LISTENERS: `TC-0://other:19092,${kraft.KAFKA_LISTENERS}`,
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `TC-0:PLAINTEXT,${kraft.KAFKA_LISTENER_SECURITY_PROTOCOL_MAP}`,
    },
    script: [advertise('other', ',TC-0://other:19092'), '/etc/kafka/docker/run'],
    shell: 'bash',
    awaited: running,
  },
  {
    module: 'ConfluentKafkaContainer in Java, and the old KafkaContainer and Node with KRaft',
    replacesEntrypoint: true,
    environment: kraft,
    script: [advertise('other'), skipChecks, ...formatStorage, `${confluent}/run`],
    shell: 'bash',
    awaited: running,
  },
  {
    module: 'Node and the old KafkaContainer in Java, with ZooKeeper',
    replacesEntrypoint: true,
    environment: { ...common, ...zooKeeper, KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE: 'false' },
    script: [advertise('other'), skipChecks, ...startZooKeeper, `${confluent}/run`],
    shell: 'bash',
    awaited: started,
    ports: [2181, 9093],
  },
  {
    module: 'Python with ZooKeeper',
    replacesEntrypoint: false,
    environment: common,
    script: [...startZooKeeper, 'export KAFKA_ZOOKEEPER_CONNECT=localhost:2181', advertise('$(hostname -i)'), ...runSteps],
    shell: 'sh',
    awaited: started,
  },
  {
    module: 'Python with KRaft, and Go',
    replacesEntrypoint: false,
    environment: { ...kraft, KAFKA_REST_BOOTSTRAP_SERVERS: kraft.KAFKA_LISTENERS },
    script: [...formatStorage, advertise('$(hostname -i)'), ...runSteps],
    shell: 'sh',
    awaited: /Kafka Server started/,
  },
  {
    module: '.NET with ZooKeeper',
    replacesEntrypoint: true,
    environment: { ...withController, ...zooKeeper, KAFKA_LISTENERS: 'PLAINTEXT://:9093,BROKER://:9092,CONTROLLER://:9094' },
    script: [skipChecks, ...startZooKeeper, advertise('$(hostname -i)', ','), `exec ${confluent}/run`],
    shell: 'bash',
    awaited: started,
  },
];
