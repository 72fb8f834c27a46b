import { EffectiveConfigs, fenceOtherBrokers, MetadataLoader } from '#metadata';
import type { Platform } from '#platform';
import { recoverQuorum, type SurvivingLog } from '#raft';

export interface ClusterRecovery {
  readonly platform: Pick<Platform, 'disk' | 'clock' | 'log' | 'random'>;
  /** Data directory of the surviving broker. The broker must be stopped. */
  readonly directory: string;
  /** False for a dry run. */
  readonly execute: boolean;
}

/**
 * Recovers a cluster that has lost a majority of its voters. One stopped broker, whose data directory has survived, becomes the only voter.
 * All other brokers are fenced until they register again.
 * @throws KafkaError, LogDirectoryError if the directory is in use, or its metadata log is missing or corrupt
 */
export function recoverCluster({ directory, execute, platform }: ClusterRecovery): Promise<SurvivingLog> {
  const loader = new MetadataLoader({ clock: platform.clock, log: platform.log });
  const recordsToAdd = (survivor: number) => fenceOtherBrokers(loader.image, survivor, new EffectiveConfigs({ nodeId: survivor }));
  return recoverQuorum({ platform, directory, execute, listener: loader, recordsToAdd });
}
