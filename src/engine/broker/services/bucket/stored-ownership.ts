/**
 * Reads and writes `Ownership`, a cluster's record of the bucket prefix that it owns. The record is normally in the metadata log.
 * After a restore, it is in a file in each data directory, until the cluster's first upload.
 */
import type { Ownership } from '#bucket';
import { bucketOwnershipConfig, clusterConfigRecords, type MetadataImage } from '#metadata';
import { type Disk, readTextIfExists } from '#platform';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { ownFiles } from '#storage/format/own-files.ts';

/**
 * A successor lease, as stored in the file `bucket.claim`. With `--restore-if-empty`, the restore code takes this lease before the broker
 * starts. The file passes the lease on to the broker.
 */
export interface StoredLease {
  readonly token: string;
  /** Undefined until the restore has taken the lease by writing an entry to the bucket. */
  readonly ownership?: Ownership;
  /** The id of the restored cluster; undefined if the cluster starts empty. */
  readonly clusterId?: string;
}

export function readOwnership({ configs }: MetadataImage): Ownership | undefined {
  const text = configs.of('broker', '').get(bucketOwnershipConfig);
  return text === undefined ? undefined : JSON.parse(text);
}

export function ownershipRecords(image: MetadataImage, ownership: Ownership): MetadataRecord[] {
  return clusterConfigRecords(image, bucketOwnershipConfig, JSON.stringify(ownership));
}

export function readStoredLease(disk: Disk, directory: string): StoredLease | undefined {
  const text = readTextIfExists(disk, `${directory}/${ownFiles.successorLease}`);
  return text === undefined ? undefined : JSON.parse(text);
}

export async function saveStoredLease(disk: Disk, directory: string, lease: StoredLease): Promise<void> {
  disk.makeDirectory(directory);
  await disk.replace(`${directory}/${ownFiles.successorLease}`, Buffer.from(JSON.stringify(lease)));
}
