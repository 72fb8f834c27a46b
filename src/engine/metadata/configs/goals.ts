/** The goals of a cluster. They are stored as cluster-wide broker configs, so that Apache Kafka can still read the metadata log. */

import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { configResourceCodes, type MetadataImage } from '../image/image.ts';
import { brokerConfigs } from './broker-configs.ts';
import type { bucketOwnershipConfig } from './bucket-configs.ts';
import type { EffectiveConfigs } from './effective-configs.ts';
import { type ConfigName, readConfig } from './read.ts';

export interface Goals {
  /** The brokers to remove from the cluster. */
  readonly retiring: readonly number[];
  /** The data directory of each retired broker, oldest first. Empty for a node that was only a voter. */
  readonly retired: ReadonlyMap<number, string>;
  /**
   * The brokers that an operator has removed from the voters, each with its data directory. The controller does not make such a broker a
   * voter again.
   */
  readonly removedVoters: ReadonlyMap<number, string>;
  /** Retiring a broker may lower a replication factor down to this value. Undefined if the operator allows no reduction. */
  readonly minReplicas: number | undefined;
  readonly balance: boolean;
  /** Target replication factors, by topic id, so that a goal never applies to a later topic of the same name. */
  readonly replicationFactors: ReadonlyMap<string, number>;
  /** Bytes per second; see {@link throttledRateOf}. */
  readonly throttledRate: number | undefined;
}

/** Maximum number of entries in each list of goals. Each list is stored as a config value, which has at most 32 KiB. */
export const maxGoalEntries = 900;

const parsedGoals = new WeakMap<ReadonlyMap<string, string>, Goals>();

/** True for the configs that only the controller sets, such as goals. They belong to one cluster, and must not be copied to another one. */
export function isControllerConfig(name: string): boolean {
  return brokerConfigs.get(name)?.privateTo === 'controller';
}

/** Reads the goals from the metadata. Returns the same cached object until a cluster-wide broker config changes. */
export function readGoals(image: Pick<MetadataImage, 'configs'>): Goals {
  const configs = image.configs.of('broker', '');
  const known = parsedGoals.get(configs);
  if (known !== undefined) return known;
  // Skip invalid entries. They can exist because Apache Kafka stores unknown configs without checking them.
  const matches = (name: ConfigName, pattern: RegExp) =>
    (configs.get(name) ?? '').split(',').flatMap((entry) => {
      const match = pattern.exec(entry.trim());
      return match === null ? [] : [match];
    });
  const positive = (name: ConfigName) => matches(name, /^[1-9]\d*$/).map(([text]) => Number(text))[0];
  const directories = (name: ConfigName) => new Map(matches(name, /^(\d+):(.*)$/).map(([, id, directory]) => [Number(id), directory!]));
  const goals: Goals = {
    retiring: matches('cluster.goal.retiring.brokers', /^\d+$/).map(([id]) => Number(id)),
    retired: directories('cluster.goal.retired.brokers'),
    removedVoters: directories('cluster.goal.removed.voters'),
    minReplicas: positive('cluster.goal.min.replicas'),
    balance: readConfig('broker', configs, 'cluster.goal.balance'),
    replicationFactors: new Map(
      matches('cluster.goal.replication.factors', /^(.+):([1-9]\d*)$/).map(([, id, factor]) => [id!, Number(factor)]),
    ),
    throttledRate: positive('cluster.goal.throttled.rate'),
  };
  parsedGoals.set(configs, goals);
  return goals;
}

/** True if the cluster has a goal that is not reached yet. */
export function hasOpenGoals({ retiring, balance, replicationFactors }: Goals): boolean {
  return retiring.length > 0 || balance || replicationFactors.size > 0;
}

/** True if a broker was retired with this data directory. A broker with the same id can join the cluster again with an empty directory. */
export function isRetired(image: Pick<MetadataImage, 'configs'>, brokerId: number, directoryId: string): boolean {
  return readGoals(image).retired.get(brokerId) === directoryId;
}

/** The throttle for replica moves that goals cause, in bytes per second for each broker. */
export function throttledRateOf(image: MetadataImage, configs: EffectiveConfigs): number {
  return readGoals(image).throttledRate ?? configs.broker(image, 'replica.move.throttled.rate');
}

/** Creates the records that change goals. Clears `minReplicas` when the last retirement ends, and the throttle when the last goal ends. */
export function goalRecords(image: MetadataImage, changes: Partial<Goals>): MetadataRecord[] {
  const goals = { ...readGoals(image), ...changes };
  const pairs = (map: ReadonlyMap<unknown, unknown>) => [...map].slice(-maxGoalEntries).map((pair) => pair.join(':'));
  const values = {
    'cluster.goal.retiring.brokers': goals.retiring,
    'cluster.goal.retired.brokers': pairs(goals.retired),
    'cluster.goal.removed.voters': pairs(goals.removedVoters),
    'cluster.goal.min.replicas': goals.retiring.length > 0 ? goals.minReplicas : undefined,
    'cluster.goal.balance': goals.balance || undefined,
    'cluster.goal.replication.factors': pairs(goals.replicationFactors),
    'cluster.goal.throttled.rate': hasOpenGoals(goals) ? goals.throttledRate : undefined,
  };
  return Object.entries(values).flatMap(([name, value]) =>
    clusterConfigRecords(image, name as keyof typeof values, String(value ?? '') || null),
  );
}

/**
 * Configs for which the cluster stores a value by itself. The stored value overrides the startup value, so brokers warn if the two differ.
 */
export const selfStoredConfigs = [
  'min.insync.replicas',
  'controller.quorum.target.voters',
  'offsets.retention.minutes',
  'bucket.retention.ms',
  'bucket.take.over',
] as const;

type StoredConfigName = (typeof selfStoredConfigs)[number] | Extract<ConfigName, `cluster.goal.${string}`> | typeof bucketOwnershipConfig;

/** Creates the record that sets or removes a cluster-wide broker config. Returns no record if the config already has this value. */
export function clusterConfigRecords(image: MetadataImage, name: StoredConfigName, value: string | null): MetadataRecord[] {
  if ((image.configs.of('broker', '').get(name) ?? null) === value) return [];
  return [{ name: 'ConfigRecord', value: { resourceType: configResourceCodes.broker, resourceName: '', name, value } }];
}

/**
 * Updates the goals when a broker registers for the first time. The returned records remove the broker's id from the list of retired
 * brokers. With auto.replica.rebalance.enable, they also start balancing the cluster.
 */
export function newBrokerGoalRecords(image: MetadataImage, configs: EffectiveConfigs, brokerId: number): MetadataRecord[] {
  const { retired, balance } = readGoals(image);
  const isAutomatic = configs.broker(image, 'auto.replica.rebalance.enable');
  return goalRecords(image, {
    retired: new Map([...retired].filter(([id]) => id !== brokerId)),
    balance: balance || (isAutomatic && image.topics.size > 0),
  });
}
