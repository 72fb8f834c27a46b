import { zeroUuid } from '#protocol';
import { alterReplicaLogDirs } from '#protocol/apis/alter-replica-log-dirs.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { describeLogDirs } from '#protocol/apis/describe-log-dirs.ts';
import { getTelemetrySubscriptions } from '#protocol/apis/get-telemetry-subscriptions.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { type PushTelemetryRequestInput, pushTelemetry } from '#protocol/apis/push-telemetry.ts';
import { unregisterBroker } from '#protocol/apis/unregister-broker.ts';
import { unregisterController } from '#protocol/apis/unregister-controller.ts';
import { updateFeatures } from '#protocol/apis/update-features.ts';
import { type ComparisonCase, send } from '../case.ts';

const upgradeTypes = { upgrade: 1, downgrade: 2, 'unsafe downgrade': 3, unknown: 9 } as const;

export const setFeature = (type: keyof typeof upgradeTypes, feature: string, maxVersionLevel: number) =>
  send(`${type} of ${feature} to ${maxVersionLevel}`, updateFeatures, 1, {
    timeoutMs: 10_000,
    featureUpdates: [{ feature, maxVersionLevel, allowDowngrade: false, upgradeType: upgradeTypes[type] }],
    validateOnly: false,
  });

const moveReplica = (what: string, topic: string, path?: string) =>
  send(`move ${what}`, alterReplicaLogDirs, 2, (side) => ({
    dirs: [{ path: path ?? side.id('directory'), topics: [{ name: topic, partitions: [0] }] }],
  }));

const subscribe = (name: string, value: string) =>
  send(`subscribe to client metrics with ${name}=${value}`, incrementalAlterConfigs, 1, {
    resources: [{ resourceType: 16, resourceName: 'all', configs: [{ name, value, configOperation: 0 }] }],
    validateOnly: false,
  });

const askForMetrics = (what: string, { isNew = false } = {}) =>
  send(
    `ask for requested metrics ${what}`,
    getTelemetrySubscriptions,
    0,
    (side) => ({ clientInstanceId: isNew ? zeroUuid : side.id('client') }),
    ({ clientInstanceId, subscriptionId }, side) => {
      if (clientInstanceId === zeroUuid) return;
      side.ids.set('client', clientInstanceId);
      side.ids.set('subscription', String(subscriptionId));
    },
  );

const pushMetrics = (what: string, change: Partial<PushTelemetryRequestInput> = {}) =>
  send(`push metrics ${what}`, pushTelemetry, 0, (side) => ({
    clientInstanceId: side.id('client'),
    subscriptionId: Number(side.id('subscription')),
    terminating: false,
    compressionType: 0,
    metrics: Buffer.alloc(0),
    ...change,
  }));

/** Features, log directories and client metrics. */
export const administrationCases: readonly ComparisonCase[] = [
  // Apache Kafka responds before the subscription takes effect, so its requests come last.
  subscribe('metrics', 'org.apache.kafka.producer.'),
  subscribe('interval.ms', '60000'),

  setFeature('upgrade', 'metadata.version', 33),
  setFeature('upgrade', 'metadata.version', 32),
  setFeature('downgrade', 'metadata.version', 32),
  setFeature('unsafe downgrade', 'metadata.version', 32),
  setFeature('upgrade', 'metadata.version', 99),
  setFeature('upgrade', 'metadata.version', 0),
  setFeature('upgrade', 'kraft.version', 9),
  setFeature('upgrade', 'unknown.feature', 1),
  ...['group.version', 'share.version', 'streams.version', 'transaction.version', 'eligible.leader.replicas.version'].flatMap((feature) => [
    setFeature('upgrade', feature, 1),
    setFeature('upgrade', feature, 0),
    setFeature('unknown', feature, 0),
    setFeature('downgrade', feature, 9),
    setFeature('downgrade', feature, 0),
    setFeature('downgrade', feature, 1),
    setFeature('upgrade', feature, 1),
    setFeature('unsafe downgrade', feature, 0),
    setFeature('upgrade', feature, 1),
  ]),
  setFeature('upgrade', 'transaction.version', 2),
  setFeature('upgrade', 'share.version', 2),
  send('unregister the active controller', unregisterController, 0, { controllerId: 1 }),
  send('unregister an unknown controller', unregisterController, 0, { controllerId: 77 }),

  send('find the log directory', describeLogDirs, 4, { topics: null }, ({ results }, side) => {
    side.ids.set('directory', results[0]!.logDir);
  }),
  send('create a topic whose replica is moved', createTopics, 7, {
    topics: [{ name: 'moved', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 10_000,
  }),
  moveReplica('a replica to its own log directory', 'moved'),
  moveReplica('a replica to an unknown log directory', 'moved', '/unknown'),
  moveReplica('a replica to a relative log directory', 'moved', 'unknown'),
  moveReplica('a replica that does not exist', 'missing'),

  askForMetrics('for the first time', { isNew: true }),
  askForMetrics('too early'),
  pushMetrics('for the first time'),
  pushMetrics('too early'),
  pushMetrics('for the last time', { terminating: true }),
  pushMetrics('after the last time', { terminating: true }),
  askForMetrics('as another client', { isNew: true }),
  pushMetrics('with an unknown codec', { compressionType: 9 }),
  askForMetrics('after an unknown codec'),
  pushMetrics('for an unknown subscription', { subscriptionId: 7, terminating: true }),
  pushMetrics('without a client id', { clientInstanceId: zeroUuid }),
];

/** Must be the last requests to a pair of brokers, because Apache Kafka does not work afterwards. */
export const unregistrationCases: readonly ComparisonCase[] = [send('unregister a running broker', unregisterBroker, 0, { brokerId: 1 })];
