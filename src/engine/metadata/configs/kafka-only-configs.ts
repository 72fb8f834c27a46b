import { type ConfigDefinition, type ConfigType, defineConfig, indexByName } from './definition.ts';

/**
 * Broker configs of Apache Kafka that this broker ignores, grouped by the reason. Ignored configs that affect access control are in {@link
 * securityNames} instead.
 */
const namesByReason: readonly (readonly [reason: string, names: string])[] = [
  [
    'A broker has one event loop instead of threads, and no queues between them.',
    `delete.records.purgatory.purge.interval.requests fetch.purgatory.purge.interval.requests group.coordinator.background.threads
    group.consumer.assignor.offload.enable group.share.assignor.offload.enable group.streams.assignor.offload.enable
    group.coordinator.threads num.replica.alter.log.dirs.threads producer.purgatory.purge.interval.requests queued.max.requests
    share.coordinator.threads share.fetch.purgatory.purge.interval.requests`,
  ],
  [
    'Coordinators and controllers append records without lingering. Their memory counts towards memory.max.bytes.',
    `controller.quorum.append.linger.ms group.coordinator.append.linger.ms group.coordinator.cached.buffer.max.bytes
    offsets.load.buffer.size share.coordinator.append.linger.ms share.coordinator.cached.buffer.max.bytes
    share.coordinator.load.buffer.size transaction.state.log.load.buffer.size`,
  ],
  ['Internal topics are not compressed.', 'offsets.topic.compression.codec share.coordinator.state.topic.compression.codec'],
  [
    'Metrics are available at /metrics. Reporters are not supported.',
    `kafka.metrics.polling.interval.secs kafka.metrics.reporters metric.reporters metrics.num.samples metrics.recording.level
    metrics.sample.window.ms`,
  ],
  [
    'Tiered storage is built in, and uses the objects of the backup. It has no plugins, thread pools or quotas.',
    `follower.fetch.last.tiered.offset.enable log.remote.copy.lag.bytes log.remote.copy.lag.ms
    remote.log.index.file.cache.total.size.bytes remote.log.index.file.cache.ttl.ms remote.log.manager.copier.thread.pool.size
    remote.log.manager.copy.max.bytes.per.second remote.log.manager.copy.quota.window.num
    remote.log.manager.copy.quota.window.size.seconds remote.log.manager.expiration.thread.pool.size
    remote.log.manager.fetch.max.bytes.per.second remote.log.manager.fetch.quota.window.num
    remote.log.manager.fetch.quota.window.size.seconds remote.log.manager.follower.thread.pool.size
    remote.log.manager.task.retry.backoff.max.ms remote.log.manager.task.retry.backoff.ms remote.log.manager.task.retry.jitter
    remote.log.manager.thread.pool.size remote.log.metadata.custom.metadata.max.bytes remote.log.metadata.manager.class.name
    remote.log.metadata.manager.class.path remote.log.metadata.manager.impl.prefix remote.log.metadata.manager.listener.name
    remote.log.reader.max.pending.tasks remote.log.reader.threads remote.log.storage.manager.class.name
    remote.log.storage.manager.class.path remote.log.storage.manager.impl.prefix`,
  ],
  [
    'Checkpoints and background tasks have built-in schedules, which do not affect durability.',
    `log.flush.offset.checkpoint.interval.ms log.flush.start.offset.checkpoint.interval.ms log.initial.task.delay.ms
    producer.id.expiration.check.interval.ms replica.high.watermark.checkpoint.interval.ms`,
  ],
  [
    'A broker has a single data directory.',
    `alter.log.dirs.replication.quota.window.num alter.log.dirs.replication.quota.window.size.seconds cordoned.log.dirs
    log.dir.failure.timeout.ms`,
  ],
  [
    'The metadata log is truncated after each snapshot.',
    `internal.metadata.delete.delay.millis internal.metadata.log.segment.bytes internal.metadata.max.batch.size.in.bytes
    metadata.log.segment.bytes metadata.log.segment.ms metadata.max.retention.bytes metadata.max.retention.ms`,
  ],
  [
    'Requests between brokers have built-in sizes, timeouts and retries.',
    `add.partitions.to.txn.retry.backoff.max.ms add.partitions.to.txn.retry.backoff.ms controller.quorum.fetch.max.bytes
    controller.quorum.fetch.snapshot.max.bytes controller.quorum.retry.backoff.ms controller.socket.timeout.ms
    group.share.initialize.retry.interval.ms replica.fetch.min.bytes replica.socket.receive.buffer.bytes
    replication.quota.window.num replication.quota.window.size.seconds share.coordinator.write.timeout.ms
    socket.connection.setup.timeout.max.ms socket.connection.setup.timeout.ms`,
  ],
  ['The accept backlog is 4096, or the maximum of the operating system.', 'socket.listen.backlog.size'],
  [
    'Streams groups support only the assignor named sticky, which ignores client tags and assigns no warm-up tasks.',
    'group.streams.assignors group.streams.num.warmup.replicas group.streams.rack.aware.assignment.tags',
  ],
  ['Topology descriptions of streams groups need a Java plugin, and are not stored.', 'group.streams.topology.description.plugin.class'],
  ['Share groups support only the assignor named simple.', 'group.share.assignors'],
  ['Regular expressions are re-evaluated whenever a topic is created or deleted.', 'group.consumer.regex.refresh.interval.ms'],
  [
    'Only for the development of Apache Kafka.',
    `controller.performance.always.log.threshold.ms controller.performance.sample.period.ms group.share.dlq.manager.class.name
    server.max.startup.time.ms unstable.api.versions.enable unstable.feature.versions.enable`,
  ],
];

interface IgnoredSecurityConfigs {
  readonly reason: string;
  /**
   * Why it is safe to ignore these configs. Ignoring a config is safe only if none of its values makes Apache Kafka reject a client that
   * this broker accepts.
   */
  readonly whySafe: string;
  readonly names: string;
}

/**
 * Ignored configs that are related to access control. Do not add a config here if any of its values restricts access. Instead, enforce the
 * config, or reject that value in fixed-configs.ts.
 */
const securityNames: readonly IgnoredSecurityConfigs[] = [
  {
    reason: 'Kerberos is not supported.',
    whySafe: 'No client can log in with GSSAPI.',
    names: `sasl.kerberos.kinit.cmd sasl.kerberos.min.time.before.relogin sasl.kerberos.principal.to.local.rules sasl.kerberos.service.name
    sasl.kerberos.ticket.renew.jitter sasl.kerberos.ticket.renew.window.factor`,
  },
  {
    reason: 'Brokers log in to each other with a password or with OAuth client credentials, and without Java classes.',
    whySafe: 'These settings do not verify clients.',
    names: `sasl.client.callback.handler.class sasl.login.callback.handler.class sasl.login.class sasl.login.connect.timeout.ms
    sasl.login.read.timeout.ms sasl.login.refresh.buffer.seconds sasl.login.refresh.min.period.seconds sasl.login.refresh.window.factor
    sasl.login.refresh.window.jitter sasl.login.retry.backoff.max.ms sasl.login.retry.backoff.ms
    sasl.oauthbearer.assertion.algorithm sasl.oauthbearer.assertion.claim.aud
    sasl.oauthbearer.assertion.claim.exp.seconds sasl.oauthbearer.assertion.claim.iss sasl.oauthbearer.assertion.claim.jti.include
    sasl.oauthbearer.assertion.claim.nbf.seconds sasl.oauthbearer.assertion.claim.sub sasl.oauthbearer.assertion.file
    sasl.oauthbearer.assertion.private.key.file sasl.oauthbearer.assertion.private.key.passphrase
    sasl.oauthbearer.assertion.template.file sasl.oauthbearer.jwt.retriever.class`,
  },
  { reason: 'OAuth scopes do not grant access, as in Apache Kafka.', whySafe: 'Only ACLs do.', names: 'sasl.oauthbearer.scope.claim.name' },
  {
    reason: 'TLS is provided by Node.js, not by Java.',
    whySafe: 'The other ssl.* settings still decide which certificates and ciphers are valid.',
    names: 'ssl.keymanager.algorithm ssl.provider ssl.secure.random.implementation',
  },
  {
    reason: 'A new certificate may always have different names.',
    whySafe: 'Only the owner of the files can replace it, not a client.',
    names: 'ssl.allow.dn.changes ssl.allow.san.changes',
  },
  {
    reason: 'Delegation tokens are not supported. Requests for them fail.',
    whySafe: 'No client can log in with one.',
    names: `delegation.token.expiry.check.interval.ms delegation.token.expiry.time.ms delegation.token.max.lifetime.ms
    delegation.token.secret.key`,
  },
  {
    reason: 'Clients wait until the broker has loaded the ACLs.',
    whySafe: 'No request skips the authorizer.',
    names: 'early.start.listeners',
  },
  {
    reason: 'Brokers always verify that a partition belongs to the transaction.',
    whySafe: 'This is the stricter choice.',
    names: 'transaction.partition.verification.enable',
  },
  {
    reason: 'Requests for signing keys have a built-in backoff.',
    whySafe: 'A token is valid only with a key that the provider has sent.',
    names: 'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms sasl.oauthbearer.jwks.endpoint.retry.backoff.ms',
  },
];

const splitNames = (names: string) => names.split(/\s+/);

/** Names of the security configs that this broker can safely ignore. */
export const ignoredSecurityConfigs: ReadonlySet<string> = new Set(securityNames.flatMap(({ names }) => splitNames(names)));

/**
 * Broker configs of Apache Kafka that this broker ignores, with the reasons. The broker logs a warning for each, so that an existing
 * server.properties can be used unchanged.
 */
export const ignoredConfigs: ReadonlyMap<string, string> = new Map(
  [...namesByReason, ...securityNames.map(({ reason, whySafe, names }) => [`${reason} ${whySafe}`, names] as const)].flatMap(
    ([reason, names]) => splitNames(names).map((name) => [name, reason]),
  ),
);

/**
 * Names that are common in a server.properties, although brokers of the current Apache Kafka do not define them. A name that ends with a
 * dot is a prefix.
 */
const foreignNamesByReason: readonly (readonly [reason: string, names: string])[] = [
  ['Brokers do not use ZooKeeper. They find each other through controller.quorum.voters or --peers.', 'zookeeper.'],
  ['Broker ids are not generated. Set node.id or --id.', 'broker.id.generation.enable reserved.broker.max.id'],
  ['Apache Kafka has removed it. Set listeners and advertised.listeners.', 'advertised.host.name advertised.port host.name port'],
  [
    'Apache Kafka has removed it. Set log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms.',
    'log.message.timestamp.difference.max.ms',
  ],
  ['Apache Kafka has removed it. Set a default quota for all client ids.', 'quota.consumer.default quota.producer.default'],
  [
    'Apache Kafka has removed it.',
    `auto.include.jmx.reporter control.plane.listener.name controlled.shutdown.max.retries controlled.shutdown.retry.backoff.ms
    delegation.token.master.key group.coordinator.new.enable leader.imbalance.per.broker.percentage log.message.downconversion.enable
    log.message.format.version offsets.commit.required.acks password.encoder.`,
  ],
  ['It is a setting of Confluent Platform, not of Apache Kafka.', 'confluent. kafka.rest. ldap.'],
  ['Metrics are available at /metrics. Reporters are not supported.', 'cruise.control. kafka.csv.metrics.'],
  ['Config providers are not supported.', 'config.providers.'],
  ['Tiered storage is built in, and has no plugins.', 'remote.log.metadata. rlmm.config. rsm.config.'],
  [
    'It is a setting of clients, not of brokers.',
    `acks auto.offset.reset batch.size bootstrap.servers buffer.memory client.id enable.auto.commit enable.idempotence group.id linger.ms
    max.partition.fetch.bytes max.poll.interval.ms max.poll.records max.request.size retries sasl.mechanism security.protocol`,
  ],
];

const foreignNames = foreignNamesByReason.flatMap(([reason, names]) => splitNames(names).map((name) => ({ name, reason })));

/** Explains why brokers ignore a setting of an old Apache Kafka, a plugin or another program. Returns undefined for any other name. */
export function explainForeignConfig(setting: string): string | undefined {
  return foreignNames.find(({ name }) => (name.endsWith('.') ? setting.startsWith(name) : setting === name))?.reason;
}

/** The ignored configs that Apache Kafka can change while it runs, by type. None of them is a secret. */
const dynamicNamesByType: readonly (readonly [type: ConfigType, names: string])[] = [
  ['boolean', 'follower.fetch.last.tiered.offset.enable transaction.partition.verification.enable'],
  ['short', 'sasl.login.refresh.buffer.seconds sasl.login.refresh.min.period.seconds'],
  [
    'int',
    `group.coordinator.cached.buffer.max.bytes remote.log.manager.copier.thread.pool.size
    remote.log.manager.expiration.thread.pool.size remote.log.manager.follower.thread.pool.size remote.log.reader.threads
    share.coordinator.cached.buffer.max.bytes`,
  ],
  [
    'long',
    `log.remote.copy.lag.bytes log.remote.copy.lag.ms remote.log.index.file.cache.total.size.bytes
    remote.log.manager.copy.max.bytes.per.second remote.log.manager.fetch.max.bytes.per.second sasl.kerberos.min.time.before.relogin`,
  ],
  [
    'double',
    `sasl.kerberos.ticket.renew.jitter sasl.kerberos.ticket.renew.window.factor sasl.login.refresh.window.factor
    sasl.login.refresh.window.jitter`,
  ],
  ['string', `sasl.kerberos.kinit.cmd sasl.kerberos.service.name ssl.keymanager.algorithm ssl.provider ssl.secure.random.implementation`],
  ['list', 'cordoned.log.dirs metric.reporters sasl.kerberos.principal.to.local.rules'],
];

/** Ignored broker configs that AlterConfigs accepts. DescribeConfigs lists them only while they are set. */
export const ignoredDynamicConfigs: ReadonlyMap<string, ConfigDefinition> = indexByName(
  dynamicNamesByType.flatMap(([type, names]) =>
    splitNames(names).map((name) => defineConfig(name, type, null, ignoredConfigs.get(name)!, { effect: 'inert', dynamic: true })),
  ),
);

/** Topic configs that exist only for Apache Kafka's own tests. They are stored, and DescribeConfigs lists them only while they are set. */
export const ignoredTopicConfigs: ReadonlyMap<string, ConfigDefinition> = indexByName([
  defineConfig('internal.segment.bytes', 'int', null, 'No effect: tiny segments would use up the open files. Set segment.bytes.', {
    effect: 'inert',
  }),
]);
