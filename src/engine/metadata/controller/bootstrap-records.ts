import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { finishSteps } from '#util';
import { clusterConfigRecords } from '../configs/goals.ts';
import {
  eligibleLeaderReplicasFeature,
  groupVersionFeature,
  shareVersionFeature,
  streamsVersionFeature,
  transactionVersionFeature,
} from '../features.ts';
import { initialMetadataVersion, metadataVersionFeature } from '../image/metadata-versions.ts';
import { partitionChangesOfConfigs } from './config-consequences.ts';
import type { MetadataView } from './partition-change.ts';

/**
 * Creates the metadata records that a new controller writes first. In a new cluster, these records set the level of each feature, such as
 * metadata.version. If the cluster has no default for min.insync.replicas, they also store the value with which the controller was started.
 * All brokers then use the same default.
 */
export function bootstrapRecords({ image, configs }: MetadataView): MetadataRecord[] {
  const records: MetadataRecord[] = [];
  if (!image.features.has(metadataVersionFeature)) {
    records.push({ name: 'FeatureLevelRecord', value: { name: metadataVersionFeature, featureLevel: initialMetadataVersion } });
    records.push({ name: 'FeatureLevelRecord', value: { name: eligibleLeaderReplicasFeature, featureLevel: 1 } });
    records.push({ name: 'FeatureLevelRecord', value: { name: groupVersionFeature, featureLevel: 1 } });
    records.push({ name: 'FeatureLevelRecord', value: { name: shareVersionFeature, featureLevel: 2 } });
    records.push({ name: 'FeatureLevelRecord', value: { name: streamsVersionFeature, featureLevel: 1 } });
    records.push({ name: 'FeatureLevelRecord', value: { name: transactionVersionFeature, featureLevel: 2 } });
  }
  const name = 'min.insync.replicas';
  const value = configs.startProperty(name);
  if (value !== undefined && !image.configs.of('broker', '').has(name)) {
    const stored = clusterConfigRecords(image, name, value);
    records.push(...stored, ...finishSteps(partitionChangesOfConfigs({ image, configs }, stored)));
  }
  return records;
}
