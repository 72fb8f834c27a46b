import { minBrokerMemoryBytes } from '#platform';
import { splitList } from '#text';
import { authorizerConfigs } from './authorizer-configs.ts';
import { bucketConfigs, tieredStorageConfigs } from './bucket-configs.ts';
import { coordinatorConfigs } from './coordinator-configs.ts';
import {
  alwaysDefault,
  anyRule,
  atLeast,
  between,
  type ConfigDefinition,
  defineConfig,
  indexByName,
  listOfWords,
  matchingPattern,
  maxLong,
  type NamesWithScope,
  nearestIn,
  oneOf,
  onlyDefault,
  onlyElements,
  perListener,
  positiveIn,
  type Substitution,
  type ValuesOf,
} from './definition.ts';
import { fixedConfigs } from './fixed-configs.ts';
import { goalConfigs } from './goal-configs.ts';
import { groupLimitConfigs } from './group-limits.ts';
import { initConfigs } from './init-configs.ts';
import { quotaConfigs } from './quota-configs.ts';
import { saslConfigs } from './sasl-configs.ts';
import { shareConfigs } from './share-configs.ts';
import { streamsConfigs } from './streams-configs.ts';
import { tlsConfigs } from './tls-configs.ts';
import { topicConfigs } from './topic-configs.ts';
import { totalSizeRule } from './total-size.ts';

const dynamicConfig = { dynamic: true } as const;
const withoutEffect = { effect: 'inert' } as const;
const builtInSelector = /^(org\.apache\.kafka\.common\.replica\.(Leader|RackAwareReplica)Selector)?$/;

const firstDirectory: Substitution = { reason: 'a broker has one data directory', apply: (value) => splitList(String(value))[0] ?? '' };

/**
 * Replaces retention times that are not positive. A negative time means no limit, as in Kafka. 0 is replaced with the default. Kafka
 * accepts 0 only in a config that is overridden, such as log.retention.hours when log.retention.ms is set.
 */
const retentionTime: Substitution = {
  reason: 'the time must be positive, or -1 for no limit',
  apply: (value) => (value === 0 ? undefined : Math.max(Number(value), -1)),
};

/** Broker id, rack and listeners. These configs can only be set when the broker starts. */
const identityConfigs = [
  defineConfig('node.id', 'int', null, 'Id of this broker, unique in the cluster. Same as --id.', { rule: atLeast(0) }),
  defineConfig('broker.id', 'int', null, 'Old name of node.id.'),
  defineConfig(
    'process.roles',
    'list',
    'broker,controller',
    'Roles of this node. A controller votes on metadata. A broker holds partitions and serves clients.',
    {
      rule: listOfWords('broker', 'controller'),
    },
  ),
  defineConfig('broker.rack', 'string', null, 'Rack of this broker. Replicas of a partition are spread over racks.'),
  defineConfig('listeners', 'list', 'PLAINTEXT://localhost:9092', 'Addresses to listen on. Same as --listen and --port.'),
  defineConfig('advertised.listeners', 'list', null, 'Addresses that are advertised to clients and other brokers.'),
  defineConfig(
    'listener.security.protocol.map',
    'string',
    'SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT',
    'Security protocol of each listener. If it is not set, listeners with other names use security.inter.broker.protocol.',
  ),
  defineConfig(
    'inter.broker.listener.name',
    'string',
    'PLAINTEXT',
    'Name of the listener for connections between brokers: one of `listeners`.',
  ),
  defineConfig('security.inter.broker.protocol', 'string', 'PLAINTEXT', 'Security protocol for connections between brokers.', {
    rule: oneOf('PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'),
  }),
  defineConfig(
    'controller.listener.names',
    'list',
    'PLAINTEXT',
    'Names of the controller listeners. They are not advertised to clients, but serve the same requests as the inter-broker listener. In a cluster with TLS or logins, those without logins serve no clients.',
  ),
  defineConfig(
    'controller.quorum.voters',
    'list',
    '',
    'Ids and addresses of the controllers, as in 1@kafka-1:9093,2@kafka-2:9093. Used if --peers is not set.',
  ),
  defineConfig('controller.quorum.bootstrap.servers', 'list', '', 'Addresses of the controllers. Same as --peers.'),
  defineConfig(
    'controller.quorum.auto.join.enable',
    'boolean',
    false,
    'Whether this broker becomes a voter of the metadata quorum when it joins a cluster with fewer than 5 voters.',
  ),
  defineConfig(
    'controller.quorum.formation.require.all',
    'boolean',
    false,
    'Whether a new cluster forms only when all brokers in --peers are up and empty. By default, a majority is enough.',
  ),
  defineConfig('log.dir', 'string', null, 'Old name of log.dirs.', { substitution: firstDirectory }),
  defineConfig('log.dirs', 'string', null, 'The data directory. Of a list, only the first is used.', { substitution: firstDirectory }),
  defineConfig(
    'metadata.log.dir',
    'string',
    null,
    'Directory of the metadata log. No effect: the metadata log is always in the data directory.',
    withoutEffect,
  ),
  defineConfig(
    'inter.broker.protocol.version',
    'string',
    '4.4-IV2',
    'Protocol version between brokers. No effect, but some user interfaces display it.',
    withoutEffect,
  ),
];

/** Configs for creating and deleting topics. */
const topicCreationConfigs = [
  defineConfig('num.partitions', 'int', 1, 'Default number of partitions of new topics.', { rule: atLeast(1) }),
  defineConfig(
    'default.replication.factor',
    'int',
    null,
    'Default replication factor of new topics. If it is not set, it is the number of brokers, at most 3.',
    { substitution: positiveIn(1, 32_767) },
  ),
  defineConfig('auto.create.topics.enable', 'boolean', true, 'Whether a metadata request creates missing topics, if the client allows it.'),
  defineConfig('delete.topic.enable', 'boolean', true, 'Whether topics can be deleted.'),
  defineConfig('max.request.partition.size.limit', 'int', 2000, 'Maximum number of partitions in a DescribeTopicPartitions response.', {
    rule: atLeast(1),
  }),
];

/**
 * Broker configs that set the default of a topic config, such as log.segment.bytes for segment.bytes. Generated from the topic configs, so
 * that both always have the same type, default and validation.
 */
const defaultsOfTopicConfigs: readonly ConfigDefinition[] = [...topicConfigs.values()].flatMap((topicConfig) => {
  const [strongest] = topicConfig.synonyms;
  if (strongest === undefined || hasSeveralSynonyms(topicConfig)) return [];
  const doc = `Default of the topic config ${topicConfig.name}. ${topicConfig.doc}`;
  return [{ ...topicConfig, name: strongest.broker, doc, synonyms: [], dynamic: true }];
});

function hasSeveralSynonyms(topicConfig: ConfigDefinition): boolean {
  return topicConfig.synonyms.length > 1;
}

/**
 * Time configs that exist in several units, such as log.retention.hours and log.retention.ms. If several units are set, the smallest unit
 * takes effect.
 */
const timeConfigs = [
  defineConfig(
    'log.retention.ms',
    'long',
    null,
    'Default of the topic config retention.ms: how long records are retained, in milliseconds; -1 means no limit.',
    {
      substitution: nearestIn(-1),
      ...dynamicConfig,
    },
  ),
  defineConfig('log.retention.minutes', 'int', null, 'Like log.retention.ms, in minutes. Used if log.retention.ms is not set.', {
    substitution: retentionTime,
  }),
  defineConfig(
    'log.retention.hours',
    'int',
    168,
    'Like log.retention.ms, in hours. Used if log.retention.ms and log.retention.minutes are not set.',
    {
      substitution: retentionTime,
    },
  ),
  defineConfig(
    'log.roll.ms',
    'long',
    null,
    'Default of the topic config segment.ms: time after which a new segment is rolled, in milliseconds.',
    {
      rule: atLeast(1),
      ...dynamicConfig,
    },
  ),
  defineConfig('log.roll.hours', 'int', 168, 'Like log.roll.ms, in hours. Used if log.roll.ms is not set.', { rule: atLeast(1) }),
  defineConfig(
    'log.roll.jitter.ms',
    'long',
    null,
    'Default of the topic config segment.jitter.ms: maximum random time subtracted from log.roll.ms.',
    { rule: atLeast(0), ...dynamicConfig },
  ),
  defineConfig('log.roll.jitter.hours', 'int', 0, 'Like log.roll.jitter.ms, in hours. Used if log.roll.jitter.ms is not set.', {
    rule: atLeast(0),
  }),
  defineConfig(
    'log.flush.interval.ms',
    'long',
    null,
    'Default of the topic config flush.ms: interval after which a log is fsynced. Not needed with log.flush.mode=fsync.',
    { ...dynamicConfig, ...withoutEffect },
  ),
  defineConfig(
    'log.flush.scheduler.interval.ms',
    'long',
    maxLong,
    'Default of the topic config flush.ms if log.flush.interval.ms is not set.',
    withoutEffect,
  ),
];

/** Configs of partition logs: retention, compaction and recovery. */
const logConfigs = [
  defineConfig(
    'log.retention.check.interval.ms',
    'long',
    300_000,
    'How often retention checks for old segments, in milliseconds. Size limits apply at once, and an almost full disk is checked every 5 s.',
    {
      rule: atLeast(1),
    },
  ),
  defineConfig(
    'log.retention.total.size',
    'string',
    '-1',
    'Experimental. Limit for all logs of a broker together: a size (10GiB), or a share of the disk (70%); -1 means no limit. Above it, the largest topics lose their oldest records. It never shortens internal topics, topics that are only compacted, or topics with retention.ms=-1. Apache Kafka has no such limit.',
    { rule: totalSizeRule, ...dynamicConfig },
  ),
  defineConfig(
    'log.segment.check.interval.ms',
    'long',
    86_400_000,
    'How often closed segments are read in the background, at 4 MiB/s, to find corrupt records. They are repaired from a replica or the bucket. 0 disables the check. Apache Kafka has no such check.',
    { rule: between(0, 2_147_483_647) },
  ),
  defineConfig(
    'log.cleaner.enable',
    'boolean',
    true,
    'Enables the log cleaner. Without it, compacted topics keep all records, including __consumer_offsets.',
  ),
  defineConfig(
    'log.journal.file.bytes',
    'int',
    256 * 1024 * 1024,
    'Maximum size of each of the two journal files, at most 1/64 of the volume. With up to 64 active partitions, each file usually stays within a quarter of the configured value. The journal makes new records of all partitions durable with a single fsync. 0 disables it, so that each partition fsyncs its own files.',
    { rule: between(0, 1024 * 1024 * 1024) },
  ),
  defineConfig(
    'log.journal.max.append.bytes',
    'int',
    32 * 1024,
    'Larger appends skip the journal and are fsynced in their log file, so that they are written to the disk only once. If more than 16 partitions get such appends, the limit grows with their number, up to 3 times this value. A higher value needs fewer fsyncs, but more disk bandwidth.',
    { rule: between(0, 4 * 1024 * 1024) },
  ),
  defineConfig(
    'log.set.aside.bytes',
    'long',
    1024 * 1024 * 1024,
    'Maximum size of the bytes that recovery cannot use and keeps in `-stray` directories, such as corrupt partitions. Above it, the oldest directories are removed. A directory that is larger than the limit stays until the newer ones exceed it. The same limit applies separately to the last records of crashed leaders.',
    { rule: atLeast(0) },
  ),
  defineConfig(
    'log.cleaner.threads',
    'int',
    1,
    'Number of cleaner threads. No effect: logs are compacted one at a time on the event loop.',
    {
      rule: atLeast(0),
      ...withoutEffect,
      ...dynamicConfig,
    },
  ),
  defineConfig(
    'log.cleaner.backoff.ms',
    'long',
    15_000,
    'Pause before the log cleaner checks again when there was nothing to compact, in milliseconds.',
    {
      rule: atLeast(0),
      ...dynamicConfig,
    },
  ),
  defineConfig(
    'log.cleaner.dedupe.buffer.size',
    'long',
    134_217_728,
    'Memory for the keys of a log during compaction, 24 bytes per key, at most an eighth of memory.max.bytes. Logs with more keys are compacted in several passes.',
    { rule: atLeast(1024), substitution: nearestIn(1024, 2 ** 31 - 1), ...dynamicConfig },
  ),
  defineConfig(
    'log.cleaner.io.buffer.load.factor',
    'double',
    0.9,
    'Maximum fill level of log.cleaner.dedupe.buffer.size. Higher values allow more keys per pass, but are slower.',
    {
      substitution: nearestIn(0.01, 1),
      ...dynamicConfig,
    },
  ),
  defineConfig('log.cleaner.io.buffer.size', 'int', 524_288, 'Read buffer size of the log cleaner.', {
    rule: atLeast(0),
    substitution: nearestIn(1024, 16 * 1024 * 1024),
    ...dynamicConfig,
  }),
  defineConfig(
    'log.cleaner.io.max.bytes.per.second',
    'double',
    '1.7976931348623157E308',
    'Maximum bytes per second that the log cleaner reads and writes. It never uses more than half of the time of the event loop.',
    { substitution: positiveIn(), ...dynamicConfig },
  ),
  defineConfig(
    'producer.id.expiration.ms',
    'int',
    86_400_000,
    'Time after which the state of an inactive producer expires, in milliseconds.',
    {
      rule: atLeast(1),
      ...dynamicConfig,
    },
  ),
  defineConfig(
    'unclean.leader.election.interval.ms',
    'long',
    300_000,
    'How often to check for unclean leader elections. No effect: they take place as soon as they are allowed and possible.',
    { rule: atLeast(1), ...withoutEffect },
  ),
  defineConfig('num.recovery.threads.per.data.dir', 'int', 2, 'Number of recovery threads. No effect: recovery runs on the event loop.', {
    rule: atLeast(1),
    ...withoutEffect,
    ...dynamicConfig,
  }),
];

/** Configs of heartbeats, leader elections and replication. */
const clusterConfigs = [
  defineConfig('broker.heartbeat.interval.ms', 'int', 500, 'How often a broker sends heartbeats to the controller, in milliseconds.', {
    substitution: positiveIn(),
  }),
  defineConfig(
    'broker.session.timeout.ms',
    'int',
    3000,
    'Time without a heartbeat after which the controller fences a broker, in milliseconds.',
    {
      substitution: positiveIn(),
    },
  ),
  defineConfig(
    'initial.broker.registration.timeout.ms',
    'int',
    60_000,
    'No effect: a starting broker tries to register until it succeeds, and logs why the controller has rejected it.',
    withoutEffect,
  ),
  defineConfig(
    'controlled.shutdown.enable',
    'boolean',
    true,
    'Whether a broker transfers partition leadership to other brokers before it shuts down. No effect: it always does.',
    {
      substitution: alwaysDefault('a broker always transfers its leaderships before it stops'),
      ...withoutEffect,
    },
  ),
  defineConfig('controller.quorum.election.timeout.ms', 'int', 1000, 'Timeout of a controller election before a new one starts.', {
    rule: atLeast(0),
  }),
  defineConfig(
    'controller.quorum.fetch.timeout.ms',
    'int',
    2000,
    'Time without a successful fetch from the controller after which a voter starts an election.',
    { rule: atLeast(0) },
  ),
  defineConfig('controller.quorum.election.backoff.max.ms', 'int', 1000, 'Maximum backoff after a lost election.', { rule: atLeast(0) }),
  defineConfig('controller.quorum.request.timeout.ms', 'int', 2000, 'Timeout of requests between controllers.', { rule: atLeast(0) }),
  defineConfig(
    'metadata.log.max.record.bytes.between.snapshots',
    'long',
    20_971_520,
    'Maximum bytes of metadata records between two snapshots.',
    { rule: atLeast(1) },
  ),
  defineConfig(
    'metadata.log.max.snapshot.interval.ms',
    'long',
    3_600_000,
    'Maximum time between two snapshots of the metadata log if there are new records, in milliseconds; 0 disables it.',
    { rule: atLeast(0) },
  ),
  defineConfig('metadata.max.idle.interval.ms', 'int', 0, 'How often an idle controller writes a no-op record. No effect: it never does.', {
    rule: atLeast(0),
    substitution: alwaysDefault('an idle controller writes no records'),
    ...withoutEffect,
  }),
  defineConfig(
    'auto.leader.rebalance.enable',
    'boolean',
    true,
    'Whether leadership automatically returns to the preferred replica when it is in sync again.',
    dynamicConfig,
  ),
  defineConfig(
    'leader.imbalance.check.interval.seconds',
    'long',
    10,
    'How often the controller checks for partitions that are not led by their preferred replica. The default in Apache Kafka is 300.',
    { rule: atLeast(1), ...dynamicConfig },
  ),
  defineConfig('num.replica.fetchers', 'int', 1, 'Number of fetcher threads per leader broker. No effect: there is always one fetcher.', {
    rule: atLeast(1),
    ...withoutEffect,
    ...dynamicConfig,
  }),
  defineConfig(
    'replica.lag.time.max.ms',
    'long',
    10_000,
    'Time after which a lagging follower is removed from the ISR, in milliseconds. The default in Apache Kafka is 30000.',
    { substitution: positiveIn() },
  ),
  defineConfig('replica.fetch.max.bytes', 'int', 1_048_576, 'Maximum bytes per partition in a fetch request of a follower.', {
    rule: atLeast(0),
  }),
  defineConfig(
    'replica.socket.timeout.ms',
    'int',
    30_000,
    'Maximum time that a follower waits for the next bytes from its leader. The first attempt waits 2 s, and each retry twice as long.',
    { substitution: positiveIn() },
  ),
  defineConfig('replica.fetch.response.max.bytes', 'int', 10_485_760, 'Maximum bytes of all partitions in a fetch request of a follower.', {
    rule: atLeast(0),
  }),
  defineConfig(
    'replica.fetch.wait.max.ms',
    'int',
    500,
    'Maximum time that a leader waits for new records before it responds to a follower, in milliseconds.',
    {
      substitution: nearestIn(1),
    },
  ),
  defineConfig(
    'leader.replication.throttled.rate',
    'long',
    maxLong,
    'Maximum bytes per second that this broker, as a leader, sends to out-of-sync followers of the partitions in leader.replication.throttled.replicas.',
    { rule: atLeast(0), ...dynamicConfig },
  ),
  defineConfig(
    'follower.replication.throttled.rate',
    'long',
    maxLong,
    'Maximum bytes per second that this broker, as a follower, fetches for its out-of-sync replicas in follower.replication.throttled.replicas.',
    { rule: atLeast(0), ...dynamicConfig },
  ),
  defineConfig(
    'replica.alter.log.dirs.io.max.bytes.per.second',
    'long',
    maxLong,
    'Maximum bytes per second for moving replicas between data directories. No effect: a broker has only one data directory.',
    { rule: atLeast(0), ...withoutEffect, ...dynamicConfig },
  ),
  defineConfig(
    'replica.fetch.backoff.ms',
    'int',
    100,
    'Backoff of a follower after a failed fetch, in milliseconds. The default in Apache Kafka is 1000.',
    {
      rule: atLeast(0),
      substitution: nearestIn(1),
    },
  ),
  defineConfig(
    'replica.selector.class',
    'class',
    null,
    'With org.apache.kafka.common.replica.RackAwareReplicaSelector, consumers that set client.rack read from an in-sync replica in their rack. By default they read from the leader.',
    {
      substitution: {
        reason: 'Java classes are not supported, so consumers read from the leader',
        apply: (value) => (builtInSelector.test(String(value)) ? value : undefined),
      },
    },
  ),
];

/** Configs of client connections and requests. */
const requestConfigs = [
  defineConfig(
    'socket.request.max.bytes',
    'int',
    104_857_600,
    'Maximum size of a request. A value above 100 MiB counts as 100 MiB. A broker with less than 728 MiB accepts less.',
    {
      rule: atLeast(1),
      substitution: nearestIn(1, 104_857_600),
    },
  ),
  defineConfig(
    'telemetry.max.bytes',
    'int',
    1_048_576,
    'Maximum size of the metrics that a client pushes in one request, before and after decompression.',
    { rule: atLeast(1), substitution: nearestIn(1, 104_857_600) },
  ),
  defineConfig(
    'memory.max.bytes',
    'long',
    -1,
    'Memory that this broker may use. Its caches and the memory for requests are derived from it. Default (-1) and maximum: the memory limit of the container, or the memory of the machine.',
    { rule: anyRule(atLeast(minBrokerMemoryBytes), onlyDefault(-1, 'the available memory')) },
  ),
  defineConfig(
    'queued.max.request.bytes',
    'long',
    -1,
    'Memory for the requests and responses of one user. All users together get half as much again. While it is used up, large requests wait. Default (-1): (memory.max.bytes - 128 MiB) / 4, from 16 to 256 MiB.',
    { substitution: positiveIn(8_388_608) },
  ),
  defineConfig(
    'test.timing.enable',
    'boolean',
    false,
    'Whether the broker shortens the waits that slow tests down. An empty fetch ends after 10 to 500 ms, unless it asks for more than one byte. By default, members of consumer, share and streams groups then send heartbeats every 500 ms, and a new streams group does not wait for more members. Test clusters set it to true.',
  ),
  defineConfig('fetch.max.bytes', 'int', 57_671_680, 'Maximum bytes of records in a fetch response.', { rule: atLeast(1024) }),
  defineConfig('max.incremental.fetch.session.cache.slots', 'int', 1000, 'Maximum number of fetch sessions.', { rule: atLeast(0) }),
  defineConfig(
    'connections.max.idle.ms',
    'long',
    600_000,
    'Time after which an idle connection is closed, in milliseconds; -1 means never.',
    { substitution: { reason: 'connections in use must stay open', apply: (value) => (value === 0n ? 1 : value) } },
  ),
  defineConfig(
    'max.connections',
    'int',
    2_147_483_647,
    'Maximum number of open connections. The limit of open files (ulimit -n) may allow fewer. Other brokers can connect above the limit. The limit of a listener applies in addition to that of the broker.',
    { rule: atLeast(0), ...dynamicConfig, ...perListener },
  ),
  defineConfig(
    'max.connections.per.ip',
    'int',
    2_147_483_647,
    'Maximum number of open connections from each IP address, including HTTP and connections from other brokers.',
    { rule: atLeast(0), ...dynamicConfig },
  ),
  defineConfig(
    'max.connections.per.ip.overrides',
    'list',
    '',
    'Overrides max.connections.per.ip for individual IP addresses, as in 10.0.0.1:100,10.0.0.2:200.',
    {
      // Require an IP address if the limit is 0, which bans the host. A ban by host name would have no effect, because entries with a host
      // name are ignored.
      rule: matchingPattern(
        /^([\d.]+|\S*:\S*)\s*:\s*\d{1,10}$|^[\w.-]+\s*:\s*[1-9]\d{0,9}$/,
        'a list of address:number, with an IP address if the number is 0',
      ),
      substitution: onlyElements((entry) => /^([\d.]+|\S*:\S*)\s*:/.test(entry), 'host names are not looked up, so give IP addresses'),
      ...dynamicConfig,
    },
  ),
  defineConfig('request.timeout.ms', 'int', 30_000, 'Timeout of requests to other brokers, in milliseconds.', {
    substitution: positiveIn(),
  }),
  defineConfig(
    'socket.send.buffer.bytes',
    'int',
    102_400,
    'Send buffer size of sockets. No effect: the size is chosen automatically.',
    withoutEffect,
  ),
  defineConfig(
    'socket.receive.buffer.bytes',
    'int',
    102_400,
    'Receive buffer size of sockets. No effect: the size is chosen automatically.',
    withoutEffect,
  ),
  defineConfig('num.network.threads', 'int', 3, 'Number of network threads. No effect: a broker has a single event loop.', {
    rule: atLeast(1),
    ...withoutEffect,
    ...dynamicConfig,
  }),
  defineConfig('num.io.threads', 'int', 8, 'Number of request handler threads. No effect: a broker has a single event loop.', {
    rule: atLeast(1),
    ...withoutEffect,
    ...dynamicConfig,
  }),
  defineConfig('background.threads', 'int', 10, 'Number of background threads. No effect: a broker has a single event loop.', {
    rule: atLeast(1),
    ...withoutEffect,
    ...dynamicConfig,
  }),
];

/** Configs of the HTTP API, which Apache Kafka does not have. */
const httpConfigs = [
  defineConfig('cluster.name', 'string', '', 'Name of the cluster in the web console, such as production. Give all brokers the same name.'),
  defineConfig(
    'http.allowed.hosts',
    'list',
    '',
    'Additional host names accepted in HTTP requests: kafka, *.example.org for all subdomains, or * for any. IP addresses, localhost, the host name of the machine and the names of the brokers are always accepted.',
    { rule: matchingPattern(/^(\*|(\*\.)?[a-z0-9_.-]+)$/i, 'a list of host names, *.names, or *') },
  ),
  defineConfig(
    'http.allowed.origins',
    'list',
    '',
    'Origins of web pages that may use the HTTP API: https://app.example.org, or * for any. By default only the broker itself.',
    {
      rule: matchingPattern(
        /^(\*|null|[a-z][a-z0-9+.-]*:\/\/[^/\s]+\/?)$/i,
        'a list of origins with http:// or https://, as in http://localhost:3000, or *',
      ),
    },
  ),
  defineConfig(
    'http.ticket.secret',
    'password',
    null,
    'Secret of at least 16 characters that encrypts the tickets of browsers. It must be the same on all brokers. A secure cluster creates it from its CA. Without it, a broker accepts only its own tickets.',
    { rule: matchingPattern(/^.{16,}$/s, 'at least 16 characters') },
  ),
  defineConfig(
    'http.read.only',
    'boolean',
    false,
    'Whether the HTTP API and the web console reject all changes with status 403. Kafka clients can still make them.',
  ),
  defineConfig(
    'schema.registry.url',
    'string',
    '',
    'Addresses of an external schema registry, such as http://registry:8081, separated by commas. Records are then decoded and validated with its schemas, and the built-in registry is read-only.',
    {
      rule: matchingPattern(
        /^(https?:\/\/[^\s/@,]+(\/[^\s@,]*)?( *, *|$))*$/i,
        'addresses with http:// or https://, without a user and a password',
      ),
    },
  ),
  defineConfig(
    'schema.registry.basic.auth.user.info',
    'password',
    null,
    'User and password for the schema registry, separated by a colon.',
    { rule: matchingPattern(/^[^:]+:/, 'a user and a password, separated by a colon') },
  ),
];

const definitions = [
  ...identityConfigs,
  ...topicCreationConfigs,
  ...timeConfigs,
  ...logConfigs,
  ...clusterConfigs,
  ...requestConfigs,
  ...quotaConfigs,
  ...goalConfigs,
  ...initConfigs,
  ...bucketConfigs,
  ...tieredStorageConfigs,
  ...httpConfigs,
  ...authorizerConfigs,
  ...coordinatorConfigs,
  ...fixedConfigs,
  ...shareConfigs,
  ...streamsConfigs,
  ...saslConfigs,
  ...tlsConfigs,
];

/**
 * All broker configs, with Kafka's names and types. Some configs have no effect, and exist only because clients and tools read them. Some
 * defaults differ from Kafka's.
 */
export const brokerConfigs = indexByName([...definitions, ...defaultsOfTopicConfigs, ...groupLimitConfigs]);

/**
 * The value type of each broker config, by name. Omits the broker configs that set topic defaults, and most limits of group configs. Code
 * reads those values through the topic or group config.
 */
export type BrokerValues = ValuesOf<typeof definitions> & { readonly 'group.share.max.record.lock.duration.ms': number };

/** Names of the configs that can be set per listener, but not per SASL mechanism. */
export type ListenerConfigName = NamesWithScope<typeof definitions, 'listener'>;
/** Names of the configs that can be set per listener, and also per SASL mechanism of a listener. */
export type MechanismConfigName = NamesWithScope<typeof definitions, 'mechanism'>;
