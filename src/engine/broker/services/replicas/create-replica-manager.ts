import type { EffectiveConfigs } from '#metadata';
import { ReplicaManager } from '#replication';
import type { StartupSettings } from '../../config/settings.ts';
import { ThrottledReplicas } from './throttled-replicas.ts';

type ReplicaManagerOptions = ConstructorParameters<typeof ReplicaManager>[0];
type ConfiguredOptions =
  | 'fetcherSettings'
  | 'replicaLagTimeMaxMs'
  | 'maxSilenceMs'
  | 'throttleOf'
  | 'logConfigOf'
  | 'minInsyncReplicasOf'
  | 'allowsUncleanLeaders';

/** Creates the replicas of a broker. They read their settings from the configs of the broker and of their topics. */
export function createReplicaManager(
  configs: EffectiveConfigs,
  settings: StartupSettings,
  options: Omit<ReplicaManagerOptions, ConfiguredOptions>,
): ReplicaManager {
  const throttled = { leader: new ThrottledReplicas(configs, 'leader'), follower: new ThrottledReplicas(configs, 'follower') };
  return new ReplicaManager({
    ...options,
    fetcherSettings: settings.fetcher,
    replicaLagTimeMaxMs: settings.replicaLagTimeMaxMs,
    maxSilenceMs: Math.max(settings.sessionTimeoutMs, 2 * settings.fetcher.maxWaitMs),
    throttleOf: (role, image) => throttled[role].settings(image),
    logConfigOf: (topic, image) => configs.logConfig(image, topic),
    minInsyncReplicasOf: (topic, partition, image) => configs.minInsyncReplicas(image, topic, partition),
    allowsUncleanLeaders: (topic, image) => configs.topic(image, topic, 'unclean.leader.election.enable'),
  });
}
